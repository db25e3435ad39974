//! The dependencies of transactions on registers.
//!
//! Source: Elle 0.2.2, with Maelstrom's option that writes follow reads.

use std::collections::BTreeSet;

use super::external::{Access, External, accesses};
use crate::{
    Value,
    checker::{
        CheckError, Evidence,
        compact::CompactSort,
        format,
        txn::{
            Anomaly, AnomalyCases, Graph, Transactions,
            graph::{Edge, check_size},
            rel,
        },
    },
    history::Kind,
};

/// Returns the edges of the dependency graph, and whether a transaction overwrote what it had read.
pub(super) fn edges(
    transactions: &Transactions<'_>,
    external: &External,
    cases: &mut AnomalyCases,
) -> Result<(Vec<Edge>, bool), CheckError> {
    let (mut edges, mut has_overwritten) = (Vec::new(), false);
    for element in (0..).take(transactions.elements.len()) {
        // As in Elle, there can be an edge from a transaction to itself.
        for writer in external.writers.of(element) {
            let readers = external.readers.of(element).iter();
            edges.extend(readers.map(|reader| (*writer, (*reader, rel::WR))));
            check_size(&edges)?;
        }
    }
    for (before, after) in known_pairs(transactions, cases) {
        for to in external.writers.of(after) {
            let mut link = |from: &u32, relation| {
                if from == to {
                    has_overwritten = true;
                } else {
                    edges.push((*from, (*to, relation)));
                }
            };
            external.writers.of(before).iter().for_each(|writer| link(writer, rel::WW));
            external.readers.of(before).iter().for_each(|reader| link(reader, rel::RW));
            check_size(&edges)?;
        }
    }
    Ok((edges, has_overwritten))
}

/// Returns the reason for an edge between two transactions, given their names.
pub(in super::super) fn why(
    transactions: &Transactions<'_>,
    from: u32,
    to: u32,
    label: u8,
    [first, second]: [&str; 2],
) -> Option<String> {
    let value = |element: u32| format::value(transactions.value(element));
    let before = accesses(transactions.mops(from));
    let after = accesses(transactions.mops(to));
    before.iter().find_map(|one| {
        let other = after.iter().find(|other| other.key == one.key)?;
        let key = format::value(transactions.key(one.key));
        match (label, *one, *other) {
            (rel::WR, Access { written: Some(written), .. }, Access { read: Some(read), .. })
                if written == read =>
            {
                Some(format!("{second} read {} from key {key}, which {first} had written", value(read)))
            }
            (rel::RW, Access { read: Some(read), .. }, Access { read: base, written: Some(written), .. }) => {
                let follows = base == Some(read);
                let is_null = transactions.value(read).is_null();
                (follows || is_null).then(|| {
                    let over = if follows { ", having read the same" } else { "" };
                    format!(
                        "{first} read {} from key {key}, to which {second} wrote {}{over}",
                        value(read),
                        value(written)
                    )
                })
            }
            (rel::WW, Access { written: Some(base), .. }, Access { written: Some(written), .. }) => {
                Some(format!(
                    "{second} wrote {} to key {key} after {first} had written {}",
                    value(written),
                    value(base)
                ))
            }
            _ => None,
        }
    })
}

/// Returns the known pairs of values of which the second directly follows the first.
///
/// Null is the first value of each key. A transaction that read a value and wrote another wrote the next one; these pairs are
/// not used if they have a cycle, which is an anomaly.
fn known_pairs(transactions: &Transactions<'_>, cases: &mut AnomalyCases) -> Vec<(u32, u32)> {
    let mut is_known = vec![false; transactions.elements.len()];
    let mut rewritten: BTreeSet<(u32, u32)> = BTreeSet::new();
    for (entry, of) in transactions.possible() {
        for Access { read, written, .. } in accesses(transactions.mops(entry)) {
            let not_null = |element: &u32| !transactions.value(*element).is_null();
            let read = read.filter(not_null).filter(|_| of.kind == Kind::Ok);
            let written = written.filter(not_null);
            read.into_iter().chain(written).for_each(|element| is_known[element as usize] = true);
            rewritten.extend(read.zip(written));
        }
    }
    add_cycles(transactions, &rewritten, cases);
    // The null of each key, if it was read or written.
    let mut nulls = vec![None; transactions.keys.len()];
    for (element, of) in (0..).zip(&transactions.elements).filter(|(_, of)| of.value.is_null()) {
        nulls[of.key as usize] = Some(element);
    }
    let known = (0..).zip(&transactions.elements).filter(|(element, _)| is_known[*element as usize]);
    let mut pairs: Vec<_> =
        known.filter_map(|(element, of)| Some((nulls[of.key as usize]?, element))).collect();
    if !cases.by_anomaly.contains_key(&Anomaly::CyclicVersions) {
        pairs.extend(rewritten);
    }
    pairs
}

fn add_cycles(transactions: &Transactions<'_>, rewritten: &BTreeSet<(u32, u32)>, cases: &mut AnomalyCases) {
    let edges: Vec<_> = rewritten.iter().map(|(before, after)| (*before, (*after, rel::WW))).collect();
    let graph = Graph::new(transactions.elements.len(), &edges);
    for component in graph.large_components() {
        let key = transactions.key(transactions.elements[component[0] as usize].key);
        let mut values: Vec<&Value> = component.iter().map(|element| transactions.value(*element)).collect();
        values.compact_sort();
        let values: Value = values.into_iter().cloned().collect();
        let field = || {
            Value::object([
                ("key", key.clone()),
                ("scc", values.clone()),
                ("sources", ["initial-state", "wfr-keys"].into_iter().collect()),
            ])
        };
        let is_in_cycle =
            |element: Option<u32>| element.is_some_and(|it| component.binary_search(&it).is_ok());
        let is_link = |entry: &u32| {
            accesses(transactions.mops(*entry))
                .iter()
                .any(|it| is_in_cycle(it.read) && is_in_cycle(it.written))
        };
        let explain = |_: &mut Evidence| {
            format!(
                "the values {} of key {} form a cycle: each was written by a transaction that had read another one{}",
                format::value(&values),
                format::value(key),
                transactions.see(transactions.of_kind(Kind::Ok).map(|(entry, _)| entry).filter(is_link)),
            )
        };
        cases.add(Anomaly::CyclicVersions, field, explain);
    }
}

//! Transactions that read lists and append to them.

mod compat;
mod dependencies;
mod orders;

use std::collections::BTreeMap;

pub(super) use self::dependencies::Lists;
use self::orders::Orders;
use super::{
    Anomaly, AnomalyCases, Mop, NONE, Source, Transactions, describe,
    graph::Edge,
    noncyclic::{Writers, common_anomalies},
};
use crate::{
    Value,
    checker::{CheckError, Evidence, format},
    history::Kind,
};

/// Finds the anomalies that are not cycles. Returns the edges of the dependency graph, what they follow from, and why Elle
/// fails on the history, if it does.
pub(super) fn analyse(
    transactions: &Transactions<'_>,
    cases: &mut AnomalyCases,
) -> Result<(Vec<Edge>, Source, Option<String>), CheckError> {
    unique_appends(transactions)?;
    let writers = Writers::new(transactions);
    let all = Orders::new(transactions, |_| true);
    let elle_error = compat::error(transactions, &writers, &all);
    common_anomalies(transactions, &writers, |_| false, cases);
    dirty_updates(transactions, &writers, &all, cases);
    duplicates(transactions, cases);
    drop(all);
    let orders = Orders::new(transactions, |kind| matches!(kind, Kind::Ok | Kind::Info));
    orders::incompatible(transactions, &orders, cases);
    let lists = Lists { writers: writers.possible, orders };
    Ok((lists.edges(transactions)?, Source::Lists(lists), elle_error))
}

/// Fails if an element is appended to a key more than once, since then reads do not show an order.
fn unique_appends(transactions: &Transactions<'_>) -> Result<(), String> {
    let mut appended = vec![NONE; transactions.elements.len()];
    for (entry, _) in transactions.entries().filter(|(_, of)| !of.is_completion()) {
        for mop in transactions.mops(entry) {
            let Mop::Write { key, element } = *mop else { continue };
            let earlier = std::mem::replace(&mut appended[element as usize], entry);
            if earlier != NONE {
                return Err(format!(
                    "clients append {} to key {} more than once, so that its order is unknown{}",
                    transactions.value(element),
                    transactions.key(key),
                    transactions.see([earlier].into_iter().chain((earlier != entry).then_some(entry))),
                ));
            }
        }
    }
    Ok(())
}

/// Adds reads with duplicated elements.
fn duplicates(transactions: &Transactions<'_>, cases: &mut AnomalyCases) {
    // The last read that has each element.
    let mut last_read = vec![0_usize; transactions.elements.len()];
    for (read, (entry, mop, seen)) in (1..).zip(transactions.reads(&[Kind::Ok, Kind::Info])) {
        let list = transactions.elements_of(seen);
        let is_repeated = |element: &u32| std::mem::replace(&mut last_read[*element as usize], read) == read;
        let Some(repeated) = list.iter().position(is_repeated) else { continue };

        let mut counts: BTreeMap<u32, usize> = BTreeMap::new();
        for element in list {
            *counts.entry(*element).or_default() += 1;
        }
        let duplicates = counts.into_iter().filter(|(_, count)| *count > 1).map(|(element, count)| {
            let value = transactions.value(element);
            (value.as_str().map_or_else(|| value.to_string(), str::to_owned), count.into())
        });
        let fields = [("duplicates", Value::object(duplicates))];
        cases.add_read(Anomaly::DuplicateElements, transactions, (entry, mop, repeated), &fields, |_| {
            // The excerpt of the list may omit the element's first occurrence.
            let element = format::value(transactions.value(list[repeated]));
            let element = if transactions.history.is_of_file() { &element } else { "an element" };
            format!("which has {element} more than once")
        });
    }
}

/// Adds appends of successful transactions that follow one of a failed transaction. `orders` are those of all reads, failed
/// ones included.
fn dirty_updates(
    transactions: &Transactions<'_>,
    writers: &Writers,
    orders: &Orders,
    cases: &mut AnomalyCases,
) {
    for (key, order) in (0..).zip(&orders.of_key) {
        // The last transaction of known outcome, and the elements since.
        let (mut base, mut since) = (NONE, Vec::new());
        for element in order {
            let writer = writers.completed[*element as usize];
            if writer == NONE {
                continue;
            }
            since.push(*element);
            let is_failed = |entry: u32| entry != NONE && transactions.entry(entry).kind == Kind::Fail;
            match transactions.entry(writer).kind {
                Kind::Ok => {
                    if is_failed(base) {
                        dirty_update(transactions, key, &since, (base, writer), cases);
                    }
                }
                Kind::Fail if !is_failed(base) => {}
                _ => continue,
            }
            (base, since) = (writer, vec![*element]);
        }
    }
}

fn dirty_update(
    transactions: &Transactions<'_>,
    key: u32,
    elements: &[u32],
    (failed, ok): (u32, u32),
    cases: &mut AnomalyCases,
) {
    let values = transactions.values(elements);
    let field = || {
        Value::object([
            ("key", transactions.key(key).clone()),
            ("values", values.clone()),
            ("txns", Value::List(vec![transactions.index(failed), "...".into(), transactions.index(ok)])),
        ])
    };
    let explain = |evidence: &mut Evidence| {
        format!(
            "of {} in key {}, the first was appended by a failed transaction, that of {}, and the last by a successful one, \
             that of {}",
            format::value(&values),
            format::value(transactions.key(key)),
            describe(evidence, transactions, failed),
            describe(evidence, transactions, ok),
        )
    };
    cases.add(Anomaly::DirtyUpdate, field, explain);
}

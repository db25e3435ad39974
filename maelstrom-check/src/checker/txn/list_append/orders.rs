//! The order in which elements were appended to each key, as far as reads show it.

use std::{cmp::Ordering, collections::BTreeMap, slice};

use crate::{
    Value,
    checker::{
        Evidence,
        clojure::{hash_of_list, position_in_set},
        compact::{CompactCollect, CompactSort},
        format,
        txn::{
            Anomaly, AnomalyCases, Mop, NONE, Seen, Transactions, describe, excerpt::first_difference,
            transactions::number,
        },
    },
    history::Kind,
};

/// The order of the elements of each key.
#[derive(Debug)]
pub(super) struct Orders {
    /// The distinct elements of the longest list that was read.
    pub(super) of_key: Vec<Vec<u32>>,
    /// The place of each element in the order of its key, or [`NONE`].
    places: Vec<u32>,
}

impl Orders {
    /// Infers the order of each key from the transactions whose outcome `counts` accepts. If no element of a key was read, and
    /// only one was appended, the order consists of that element.
    pub(super) fn new(transactions: &Transactions<'_>, counts: impl Fn(Kind) -> bool) -> Self {
        let mut longest: Vec<Seen> = vec![Seen::Null; transactions.keys.len()];
        let mut appends: Vec<(u32, u32)> = vec![(0, NONE); transactions.keys.len()];
        for (entry, of) in transactions.entries() {
            if !counts(of.kind) {
                continue;
            }
            for mop in transactions.mops(entry) {
                match *mop {
                    Mop::Read { key, seen } => {
                        let longest = &mut longest[key as usize];
                        let lists = [&*longest, &seen].map(|seen| transactions.elements_of(seen));
                        if compare(transactions, lists) == Ordering::Less {
                            *longest = seen;
                        }
                    }
                    Mop::Write { key, element } => {
                        let (count, only) = &mut appends[key as usize];
                        (*count, *only) = (*count + 1, element);
                    }
                }
            }
        }
        let mut of_key = Vec::with_capacity(longest.len());
        let mut places = vec![NONE; transactions.elements.len()];
        for (longest, (count, only)) in longest.into_iter().zip(appends) {
            let list = match transactions.elements_of(&longest) {
                [] if count == 1 => slice::from_ref(&only),
                list => list,
            };
            let mut order = Vec::with_capacity(list.len());
            for element in list {
                let place = &mut places[*element as usize];
                if *place == NONE {
                    *place = number(order.len());
                    order.push(*element);
                }
            }
            of_key.push(order);
        }
        Self { of_key, places }
    }

    /// Returns the element before another in the order, if there is one. An element that was never read comes after all
    /// others.
    pub(super) fn before(&self, key: u32, element: u32) -> Option<u32> {
        let order = &self.of_key[key as usize];
        match self.places[element as usize] {
            NONE => order.last().copied(),
            place => Some(order[place.checked_sub(1)? as usize]),
        }
    }
}

/// Compares two lists by length, and then as Elle does.
fn compare(transactions: &Transactions<'_>, [one, other]: [&[u32]; 2]) -> Ordering {
    if one == other {
        return Ordering::Equal;
    }
    // Of lists of equal length it takes the last one of a set.
    let position =
        |list: &[u32]| position_in_set(hash_of_list(list.iter().map(|element| transactions.value(*element))));
    one.len().cmp(&other.len()).then_with(|| position(one).cmp(&position(other)))
}

/// Adds reads of one key of which neither is a prefix of the other.
pub(super) fn incompatible(transactions: &Transactions<'_>, orders: &Orders, cases: &mut AnomalyCases) {
    let reads = || transactions.reads(&[Kind::Ok, Kind::Info]);
    let is_other = |(_, mop, seen): &(u32, Mop, &Seen)| {
        !orders.of_key[mop.key() as usize].starts_with(transactions.elements_of(seen))
    };
    // The lists that were read of keys with such a read, each with its first reader.
    let keys = reads().filter(is_other).map(|(_, mop, _)| (mop.key(), BTreeMap::new()));
    let mut by_key: BTreeMap<u32, BTreeMap<&[u32], u32>> = keys.compact_collect();
    for (entry, mop, seen) in reads() {
        if let Some(lists) = by_key.get_mut(&mop.key()) {
            lists.entry(transactions.elements_of(seen)).or_insert(entry);
        }
    }
    for (key, lists) in by_key {
        let mut lists: Vec<_> = lists.iter().collect();
        lists.compact_sort_by(|(one, _), (other, _)| compare(transactions, [one, other]));
        let Some(pair) = lists.windows(2).find(|pair| !pair[1].0.starts_with(pair[0].0)) else {
            // A list with a duplicate is not a prefix of an order, but can be one of a longer list.
            continue;
        };
        let values: Vec<_> = pair.iter().map(|(list, _)| transactions.values(list)).collect();
        let field = || {
            Value::object([
                ("key", transactions.key(key).clone()),
                ("values", values.iter().cloned().collect()),
            ])
        };
        let explain = |evidence: &mut Evidence| {
            let focus = first_difference(*pair[0].0, *pair[1].0);
            let [one, other] = [0, 1].map(|at| {
                format!(
                    "{} by {}",
                    transactions.show_list(pair[at].0, focus),
                    describe(evidence, transactions, *pair[at].1)
                )
            });
            format!(
                "key {} was read as {one} and as {other}, and neither is a prefix of the other",
                format::value(transactions.key(key)),
            )
        };
        cases.add(Anomaly::IncompatibleOrder, field, explain);
    }
}

//! The dependencies of transactions on lists.
//!
//! Source: Elle 0.2.2; Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations" (2020).

use super::orders::Orders;
use crate::{
    checker::{
        CheckError, format,
        txn::{
            Mop, NONE, Seen, Transactions,
            excerpt::END,
            graph::{Edge, Rows, check_size},
            rel,
            transactions::number,
        },
    },
    history::Kind,
};

/// The history of each list, from which dependencies follow.
pub(in super::super) struct Lists {
    /// The transaction that appended each element.
    pub(super) writers: Vec<u32>,
    pub(super) orders: Orders,
}

impl Lists {
    pub(super) fn edges(&self, transactions: &Transactions<'_>) -> Result<Vec<Edge>, CheckError> {
        // The transactions that read each state of a key.
        let mut readers = Vec::new();
        for (entry, _) in transactions.possible() {
            let states =
                transactions.mops(entry).iter().filter_map(|mop| read_state(transactions, entry, *mop));
            readers.extend(states.map(|state| (state, entry)));
        }
        let readers = Rows::new(transactions.elements.len() + transactions.keys.len(), &readers);
        let mut edges = Vec::new();
        for (entry, _) in transactions.possible() {
            for mop in transactions.mops(entry) {
                check_size(&edges)?;

                let mut edge = |from: u32, relation| {
                    if from != NONE && from != entry {
                        edges.push((from, (entry, relation)));
                    }
                };
                match *mop {
                    Mop::Read { seen, .. } => {
                        if let Some(last) = transactions.elements_of(&seen).last() {
                            edge(self.writers[*last as usize], rel::WR);
                        }
                    }
                    Mop::Write { key, element } => {
                        let before = self.orders.before(key, element);
                        if let Some(before) = before {
                            edge(self.writers[before as usize], rel::WW);
                        }
                        let readers = readers.of(state(transactions, key, before));
                        for reader in readers {
                            edge(*reader, rel::RW);
                        }
                    }
                }
            }
        }
        Ok(edges)
    }

    /// Returns the reason for an edge between two transactions, given their names.
    pub(in super::super) fn why(
        &self,
        transactions: &Transactions<'_>,
        from: u32,
        to: u32,
        label: u8,
        [first, second]: [&str; 2],
    ) -> Option<String> {
        let value = |element: u32| format::value(transactions.value(element));
        transactions.mops(to).iter().find_map(|mop| {
            let key = format::value(transactions.key(mop.key()));
            match (*mop, label) {
                (Mop::Read { seen, .. }, rel::WR) => {
                    let end = *transactions.elements_of(&seen).last()?;
                    (self.writers[end as usize] == from).then(|| {
                        let list = transactions.show_read(seen, END);
                        format!(
                            "{second} read key {key} as {list}, to which {first} had appended {}",
                            value(end)
                        )
                    })
                }
                (Mop::Write { key: number, element }, rel::WW) => {
                    let before = self.orders.before(number, element)?;
                    (self.writers[before as usize] == from).then(|| {
                        format!(
                            "{second} appended {} to key {key} after {first} had appended {}",
                            value(element),
                            value(before)
                        )
                    })
                }
                (Mop::Write { key: number, element }, rel::RW) => {
                    let state = state(transactions, number, self.orders.before(number, element));
                    let mut mops = transactions.mops(from).iter();
                    let read = mops.find(|mop| read_state(transactions, from, **mop) == Some(state))?;
                    let Mop::Read { seen, .. } = *read else { return None };
                    let list = transactions.show_read(seen, END);
                    Some(format!(
                        "{first} read key {key} as {list}, without the {} that {second} appended next",
                        value(element)
                    ))
                }
                _ => None,
            }
        })
    }
}

/// Returns a number that identifies the state of a list: that of its `last` element, or for an empty list a number that is
/// specific to the key and greater than that of any element.
fn state(transactions: &Transactions<'_>, key: u32, last: Option<u32>) -> u32 {
    last.unwrap_or_else(|| number(transactions.elements.len()) + key)
}

/// Returns the state that an operation read. An indeterminate read of null has no result.
fn read_state(transactions: &Transactions<'_>, entry: u32, mop: Mop) -> Option<u32> {
    let Mop::Read { key, seen } = mop else { return None };
    let is_answered = seen != Seen::Null || transactions.entry(entry).kind == Kind::Ok;
    is_answered.then(|| state(transactions, key, transactions.elements_of(&seen).last().copied()))
}

//! The behaviour on list-append histories that is specific to Elle.

use super::orders::Orders;
use crate::checker::txn::{NONE, Transactions, noncyclic::Writers};

/// Returns Elle's error if the order of a key has an element that no completed transaction appended (`Quirk::PhantomElements`).
pub(super) fn error(transactions: &Transactions<'_>, writers: &Writers, orders: &Orders) -> Option<String> {
    let elements = orders.of_key.iter().flatten();
    let unknown = elements.copied().find(|element| writers.completed[*element as usize] == NONE)?;
    let key = transactions.elements[unknown as usize].key;
    Some(format!("No transaction wrote {} {}", transactions.key(key), transactions.value(unknown)))
}

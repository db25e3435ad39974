//! The records of the durable fields, as the checks of a test compare them.

use std::{
    any::Any,
    collections::BTreeMap,
    panic::{AssertUnwindSafe, catch_unwind},
};

use super::registry::{Registry, part_and_key};
use crate::{
    runtime::Runtime,
    storage::{Json, Record, Snapshot},
};

/// Where a field, or one of its entries, is stored.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address {
    part: String,
    field: &'static str,
    key: String,
}

/// What was at some addresses before they were written.
pub(crate) type OldValues = BTreeMap<Address, Option<Json>>;

impl Address {
    /// Returns the field after its parts: `ledger.accounts`.
    pub fn field(&self) -> String {
        let parts = self.part.split('/').filter(|part| !part.is_empty());
        parts.chain([self.field]).collect::<Vec<_>>().join(".")
    }

    pub(crate) fn value_in<'s>(&self, data: &'s Snapshot) -> Option<&'s Json> {
        data.part(&self.part).get(&self.key)
    }
}

impl Registry {
    /// Saves the fields of a node that is not atomic within a step. Returns `None` after a failure, which the end of the step meets again.
    pub(crate) fn save_early(&self, runtime: &Runtime, node: &mut dyn Any) -> Option<OldValues> {
        let store = &runtime.store;
        let first_of_step = runtime.transactions.step_size.first_record.get();
        let first = store.next_record();

        store.begin();
        let outcome = catch_unwind(AssertUnwindSafe(|| self.save(store, Some(node), first_of_step)));
        let old_values = store.commit_with_old_values();

        // Otherwise the records before a failure would count as those of `ctx.storage()`.
        if !old_values.is_empty() {
            self.first_unsaved.set(store.next_record());
        }
        outcome.ok()?.ok()?;

        let records = store.records_from(first);
        let oldest_last = records.iter().zip(old_values).rev();
        Some(oldest_last.filter_map(|(record, old)| Some((self.address_of(record)?, old))).collect())
    }

    /// Returns `None` for a record that belongs to no field.
    pub(crate) fn address_of(&self, record: &Record) -> Option<Address> {
        let (part, key) = part_and_key(record)?;
        let listed = self.groups.borrow().iter().find_map(|group| group.owner(part, key))?;

        Some(Address { part: part.to_owned(), field: listed.field, key: key.to_owned() })
    }
}

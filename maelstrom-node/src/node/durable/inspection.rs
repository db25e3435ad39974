//! Reads the records of the durable fields for the checks of a test.

use std::{
    any::Any,
    collections::BTreeMap,
    panic::{AssertUnwindSafe, catch_unwind},
};

use super::{
    Loaded,
    registry::{Registry, part_and_key},
};
use crate::{
    base::error::Result,
    shared_state::Runtime,
    storage::{Json, Record, Snapshot},
};

/// Where a field, or one of its entries, is stored.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address {
    part: String,
    field: &'static str,
    key: String,
}

/// The values that some addresses had before they were written.
pub(crate) type OldValues = BTreeMap<Address, Option<Json>>;

impl Address {
    /// Returns the field's name, prefixed with the path of its part, as in `ledger.accounts`.
    pub fn field(&self) -> String {
        let parts = self.part.split('/').filter(|part| !part.is_empty());
        parts.chain([self.field]).collect::<Vec<_>>().join(".")
    }

    pub(crate) fn value_in<'s>(&self, data: &'s Snapshot) -> Option<&'s Json> {
        data.part(&self.part).get(&self.key)
    }
}

impl Loaded {
    /// Gives the fields in a copy of the node the values that are stored.
    pub(crate) fn restore(&self, runtime: &Runtime, copy: &mut dyn Any) -> Result<()> {
        let storage = runtime.storage().part(&self.0.part);

        self.0.slots.iter().try_for_each(|slot| {
            slot.listed.with(copy, |field| {
                field.touch_all();
                field.revert(&[], &slot.home.records(storage))
            })
        })
    }
}

impl Registry {
    /// Saves the fields of a non-atomic node before the end of the step, and returns the stored values that this overwrites.
    /// Returns `None` if saving fails. The regular save at the end of the step then fails again.
    pub(crate) fn save_early(&self, runtime: &Runtime, node: &mut dyn Any) -> Option<OldValues> {
        let store = &runtime.store;
        let first_of_step = runtime.transactions.step_size.first_record.get();
        let first = store.next_record();

        store.begin();
        let outcome = catch_unwind(AssertUnwindSafe(|| self.save(store, Some(node), first_of_step)));
        let old_values = store.commit_with_old_values();

        // Skip the records that were just saved. Otherwise the records written before a failure would be
        // attributed to `ctx.storage()`.
        if !old_values.is_empty() {
            self.first_unsaved.set(store.next_record());
        }
        outcome.ok()?.ok()?;

        let records = store.records_from(first);
        let oldest_last = records.iter().zip(old_values).rev();
        Some(oldest_last.filter_map(|(record, old)| Some((self.address_of(record)?, old))).collect())
    }

    /// Whether a field has changed from this record of the step on. Storing its initial value does not count
    /// as a change.
    pub(crate) fn has_written_since(&self, runtime: &Runtime, first_record: u64) -> bool {
        self.groups.borrow().iter().any(|group| {
            let records = runtime.store.records_from(first_record.max(group.first_record));
            records.iter().filter_map(part_and_key).any(|(part, key)| group.owner(part, key).is_some())
        })
    }

    /// Lets the field at an address [compare](super::field::Field::are_equal) two records.
    pub(crate) fn are_equal(&self, address: &Address, node: &mut dyn Any, texts: [&str; 2]) -> Option<bool> {
        let groups = self.groups.borrow();
        let group = groups.iter().find(|group| group.part == address.part)?;
        let slot = group.slots.iter().position(|slot| slot.listed.field == address.field)?;

        group.with_field(slot, node, |field| field.are_equal(texts))?
    }

    /// Returns the durable field and the storage key that a record changes, or `None` if the record belongs to no field.
    pub(crate) fn address_of(&self, record: &Record) -> Option<Address> {
        let (part, key) = part_and_key(record)?;
        let listed = self.groups.borrow().iter().find_map(|group| group.owner(part, key))?;

        Some(Address { part: part.to_owned(), field: listed.field, key: key.to_owned() })
    }
}

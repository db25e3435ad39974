//! Prevents data loss when `#[init]` turns stored data into the initial value of a field that already has a
//! stored value.
//!
//! An `#[init]` may remove the data of a field, and return it as the initial value of another. That works
//! only once: after a rollback and a second upgrade, the other field has a stored value, which replaces the
//! initial one.

use std::any::Any;

use serde_json::Value;

use super::catalog::Catalog;
use crate::{
    base::error::{Error, Result},
    node::part::Messages,
    storage::{FieldHome, Storage, Store},
};

/// Fails if `#[init]` has removed a field's stored data, and all the initial values that it may have made from that data are
/// about to be replaced by stored values. The data would then be lost.
pub(super) fn refuse_replaced(
    store: &Store,
    node: &Messages,
    catalog: &Catalog,
    state: &mut dyn Any,
) -> Result<()> {
    let Some((removed, _)) = catalog.emptied(store).next() else { return Ok(()) };

    // `#[init]` has written to the storage, so it is assumed to have stored its result itself.
    if store.additions() > catalog.additions {
        return Ok(());
    }

    let mut replaced = None;
    for listed in node.durable {
        let home = FieldHome::new(listed.name, false);
        let records = home.records(Storage::new(store).part(&catalog.part));

        if listed.with(state, |field| Ok(field.is_blank()))? {
            continue;
        }
        if !records.has_data() && !catalog.is_stored_empty(listed.name) {
            return Ok(());
        }
        replaced = Some(listed.field);
    }

    let Some(field) = replaced else { return Ok(()) };
    Err(Error::crash(format_args!(
        "`#[init]` removes the stored data of `{removed}`, but the value that it gives `{field}` would be replaced by a stored \
         one: raise the `version`, and move the old data with `convert(…)` instead"
    )))
}

/// Whether a value has nothing but zeros and empty collections.
pub(super) fn is_blank(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(flag) => !flag,
        Value::Number(number) => number.as_f64() == Some(0.0),
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.values().all(is_blank),
    }
}

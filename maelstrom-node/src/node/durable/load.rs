//! Gives the durable fields of a new node or part their stored values.
//!
//! Everything is decoded before the node answers `init`, so unreadable data never shows in the middle of a handler. A driver that
//! has other work meanwhile lets that happen in slices.

use std::{any::Any, cell::OnceCell, future::poll_fn, mem, sync::Arc, task::Poll};

use super::{
    catalog::{Catalog, Shape},
    field::Field,
    first_values,
    generated::Listed,
    registry::{Group, Registry, Slot, follow_values},
    tag::Watch,
};
use crate::{
    base::error::{Error, Result},
    node::{context::AnyContext, part::Messages},
    shared_state::{Runtime, held_start::finish_start, observed::notice::Notice},
    storage::{FieldHome, FieldRecords},
};

/// The number of entries that are loaded from the storage at a time, unless the driver has chosen another
/// number.
const SLICE_ENTRIES: usize = 1024;

/// The loaded fields of a node or a part, for the [`Registry`].
pub(crate) struct Loaded(pub(super) Group);

/// Loads the fields, and stores the initial values of new ones.
pub(crate) async fn load(
    ctx: &AnyContext,
    node: &Messages,
    mut catalog: Catalog,
    state: &mut dyn Any,
) -> Result<Loaded> {
    let (runtime, part) = (ctx.runtime(), ctx.storage_name());
    first_values::refuse_replaced(&runtime.store, node, &catalog, state)?;
    let is_under_test = runtime.observed.rules.is_some();
    let mut slots = Vec::new();

    for listed in node.durable {
        let home = FieldHome::new(listed.name, runtime.fingerprints().is_some());
        let records = home.records(runtime.storage().part(part));

        let named =
            |error: Error| error.context(format_args!("loading the durable field `{}`", listed.field));
        let shape = listed
            .with(state, |field| {
                field.set_owner(listed.field, is_under_test);
                Ok(field.as_map().map_or(Shape::Value, |_| Shape::Map))
            })
            .map_err(named)?;

        runtime.store.note_load(|report| report.begin_field(part, listed.name, shape == Shape::Map));
        refuse_moved(&mut catalog, listed.name, shape, &records)
            .inspect_err(|_| runtime.notify(Notice::NewerData))
            .map_err(named)?;
        load_field(ctx, listed, shape, state, &records, &catalog).await.map_err(named)?;
        runtime.store.note_load(|report| report.place = None);

        let value = listed.with(state, |field| Ok(field.tag().adopt()))?;
        slots.push(Slot { listed, home, shape, value, watchers: OnceCell::new(), is_under_test });
    }

    runtime.store.note_part_read(part);
    Ok(Loaded(Group::new(part, node.name, slots, &runtime.store)))
}

/// Builds the indexes that loading has left incomplete, or that `#[loaded]` has dropped, a limited number of entries per step. If
/// the driver has set no such limit, does nothing, and the first save builds them all at once.
pub(crate) async fn complete_indexes(fields: &Registry, runtime: &Runtime, node: &mut dyn Any) -> Result<()> {
    let Some(entries) = fields.entries_per_step.get() else { return Ok(()) };

    while fields.build_index_slice(node, entries.get())? {
        // The engine does not have the node yet, so it can't save the changes of `#[loaded]` at the end of this step.
        save_within_start(fields, runtime, node)?;

        next_step(runtime).await;
    }
    Ok(())
}

/// Lets the writes of a [held start](crate::shared_state::held_start) reach the disk, unless the start has made a change that can't be stored.
pub(crate) fn release_start(fields: &Registry, runtime: &Runtime, node: &mut dyn Any) -> Result<()> {
    if runtime.held_start.is_held() {
        save_within_start(fields, runtime, node)?;
        if runtime.store.raises_version.get() {
            runtime.store.refuse_unwritable()?;
        }
        finish_start(&runtime.store);

        runtime.held_start.end();
        runtime.store.raises_version.set(false);
    }
    Ok(())
}

fn save_within_start(fields: &Registry, runtime: &Runtime, node: &mut dyn Any) -> Result<()> {
    let first_record = runtime.transactions.step_size.first_record.get();
    fields.save_groups(&runtime.store, Some(node), first_record, false)
}

/// Fails if a durable value exists outside of the fields in `durable(…)` when `#[loaded]` has returned. Such a value is not
/// stored, so a crash would lose it.
pub(crate) fn refuse_taken(parts: &Registry, own: Option<&mut Loaded>, state: &mut dyn Any) -> Result<()> {
    parts.follow_values_of_parts()?;
    if let Some(Loaded(group)) = own {
        follow_values(&mut group.slots, state)?;
    }

    Watch::first_unlisted_error().map_or(Ok(()), |unlisted_error| Err(Error::crash(unlisted_error)))
}

/// Fails if the catalog says that another version has [moved](super::former) the field's data away. If the field has data again,
/// only clears that mark.
fn refuse_moved(catalog: &mut Catalog, name: &str, shape: Shape, records: &FieldRecords<'_>) -> Result<()> {
    let was_moved = catalog.moved(shape).remove(name);
    if !was_moved || records.has_data() || catalog.has_found(name) {
        return Ok(());
    }

    Err(Error::crash(format_args!(
        "another version has moved or removed the data of {name:?}: run that version, or restore a backup. If this is a new \
         field, give it another name with `rename`"
    )))
}

async fn load_field(
    ctx: &AnyContext,
    listed: &Listed,
    shape: Shape,
    state: &mut dyn Any,
    records: &FieldRecords<'_>,
    catalog: &Catalog,
) -> Result<()> {
    let name = listed.name;
    let is_map = shape == Shape::Map;
    let has_entries = records.has_entries();

    match records.value() {
        Some(_) if has_entries => Err(Error::crash(format_args!(
            "the storage has both a value and a map with the name {name:?}: move or remove one of them in a conversion"
        ))),
        None if has_entries && !is_map => {
            ctx.runtime().notify(Notice::NewerData);
            Err(Error::crash(format_args!(
                "{name:?} is stored as a map: make the field a `DurableMap`, or convert the data"
            )))
        }
        Some(value) => listed.with(state, |field| {
            ctx.runtime().store.note_load(|report| report.place = Some(name.into()));
            records.note_value_read(field.load(&value, records))?;

            // A map that was stored as one value becomes entries.
            if is_map {
                records.remove(name);
                save_all(field, records)?;
            }
            Ok(())
        }),
        None if is_map && (has_entries || catalog.is_stored_empty(name)) => {
            load_entries(ctx, listed, state, records).await
        }
        None => listed.with(state, |field| save_all(field, records)),
    }
}

async fn load_entries(
    ctx: &AnyContext,
    listed: &Listed,
    state: &mut dyn Any,
    records: &FieldRecords<'_>,
) -> Result<()> {
    let entries_per_step = ctx.whole().durable.entries_per_step.get();
    let store = &ctx.runtime().store;

    // A report has to know at which entry an index panics.
    let is_one_by_one = listed.update_indexes.is_some() && store.load_report.borrow().is_some();
    let count = if is_one_by_one { 1 } else { entries_per_step.map_or(SLICE_ENTRIES, usize::from) };
    let mut last: Option<Arc<str>> = None;

    loop {
        let (mut slice, has_more) = records.entries_after(last.as_deref(), count);
        listed.with(state, |field| {
            let map = field.as_map().expect("the field is a map");
            if last.is_none() {
                map.begin_loading();
            }

            for (place, value) in &slice {
                store.note_load(|report| report.place = Some(Arc::clone(place)));
                map.load_entry(place, value, records)
                    .map_err(|error| records.unreadable_entry(error, place))?;
            }
            Ok(())
        })?;

        if let Some(update) = listed.update_indexes {
            update(state);
        }

        if !has_more {
            return Ok(());
        }
        last = slice.pop().map(|(place, _)| place);

        if entries_per_step.is_some() {
            next_step(ctx.runtime()).await;
        }
    }
}

fn save_all(field: &mut dyn Field, records: &FieldRecords<'_>) -> Result<()> {
    field.touch_all();
    field.save(records)
}

/// Yields to the driver, and continues in its next step, which is due at once.
async fn next_step(runtime: &Runtime) {
    let mut has_waited = false;

    poll_fn(|cx| {
        if mem::replace(&mut has_waited, true) {
            return Poll::Ready(());
        }

        runtime.use_up_polls();
        cx.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}

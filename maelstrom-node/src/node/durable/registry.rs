//! The durable fields of a running node and its parts, and how they are saved.

use std::{
    any::Any,
    cell::{Cell, OnceCell, RefCell},
    mem,
    num::NonZeroUsize,
    rc::Rc,
};

use super::{
    Loaded,
    catalog::{CATALOGS, Shape},
    field::Field,
    generated::Listed,
    tag::Noted,
    timers::{CLOCK, Schedule},
    watchers::AnyWatchers,
};
use crate::{
    base::error::{Error, Result},
    node::{any_node::AnyEvent, context::WrapEvent, part::MergeFields},
    shared_state::{Runtime, observed::notice::DataName},
    storage::{Batch, FieldHome, Record, Snapshot, Storage, Store},
};

/// What a failure of [`Registry::save`] is reported as.
pub(crate) const SAVING: &str = "storing the durable fields";

/// How the registry reaches a part.
pub(crate) struct PartState {
    pub(crate) lend: LendState,
    /// Makes an event of the whole node from one of the part.
    pub(crate) wrap_event: WrapEvent,
}

/// Passes the state of a part to a function. Returns `None` if the part is borrowed or gone.
type LendState = Box<dyn Fn(StateWork<'_>) -> Option<Result<()>>>;
type StateWork<'w> = &'w mut dyn FnMut(&mut dyn Any) -> Result<()>;

#[derive(Default)]
pub(crate) struct Registry {
    pub(super) groups: RefCell<Vec<Group>>,
    /// The number of the first record since the fields were last saved. An atomic node saves them several times in a step.
    pub(super) first_unsaved: Cell<u64>,
    /// The number of the first storage record that has not been checked yet against the entries that waiting handlers watch.
    pub(super) first_unwatched: Cell<u64>,
    pub(crate) schedule: Schedule,
    /// The names of the `Merge` struct fields within each durable gossiped field, collected while the node starts.
    pub(crate) merge_fields: RefCell<Vec<MergeFields>>,
    /// How many entries a start decodes before it returns to the driver. By default it decodes all.
    pub(crate) entries_per_step: Cell<Option<NonZeroUsize>>,
}

/// The fields of the node itself, or of one part.
pub(super) struct Group {
    /// The name of their storage.
    pub(super) part: String,
    /// The name of the type that has them.
    node: &'static str,
    pub(super) slots: Vec<Slot>,
    /// `None` for the node itself, whose state the engine has.
    state: Option<PartState>,
    /// The number of the first record after the fields were loaded. Earlier ones may migrate their data.
    pub(super) first_record: u64,
}

pub(super) struct Slot {
    pub(super) listed: &'static Listed,
    pub(super) home: FieldHome,
    pub(super) shape: Shape,
    /// The value that was in the field when it was last saved.
    pub(super) value: Noted,
    pub(super) watchers: OnceCell<Rc<dyn AnyWatchers>>,
    pub(super) is_under_test: bool,
}

impl Registry {
    pub(crate) fn add(&self, Loaded(group): Loaded, state: Option<PartState>) {
        let mut groups = self.groups.borrow_mut();

        for (index, _) in group.slots.iter().enumerate().filter(|(_, slot)| slot.listed.on_due.is_some()) {
            self.schedule.add_field((groups.len(), index));
        }
        groups.push(Group { state, ..group });
    }

    pub(crate) fn clear(&self) {
        self.groups.take();
    }

    /// Returns the name of the type whose durable fields are stored in a part.
    pub(super) fn node_of(&self, part: &str) -> Option<&'static str> {
        self.groups.borrow().iter().find(|group| group.part == part).map(|group| group.node)
    }

    /// Returns the stored names of all fields.
    pub(super) fn field_names(&self) -> Vec<DataName> {
        let mut names = Vec::new();

        for Group { part, slots, .. } in self.groups.borrow().iter() {
            names.extend(slots.iter().map(|slot| DataName::new(part, Some(slot.listed.name))));
        }
        names
    }

    /// Returns how the field with this part and stored name is stored (as a value or as a map), if there is such a field.
    pub(super) fn shape_of(&self, part: &str, name: &str) -> Option<Shape> {
        let groups = self.groups.borrow();
        let mut slots = groups.iter().filter(|group| group.part == part).flat_map(|group| &group.slots);

        slots.find(|slot| slot.listed.name == name).map(|slot| slot.shape)
    }

    /// Writes the changes of all durable fields to the storage. `first_record` is the number of the first storage record of this
    /// step.
    pub(crate) fn save(&self, store: &Store, node: Option<&mut dyn Any>, first_record: u64) -> Result<()> {
        // A start in slices builds the indexes of its parts at its end.
        let builds_indexes = node.is_some() || self.entries_per_step.get().is_none();
        self.save_groups(store, node, first_record, builds_indexes)
    }

    pub(super) fn save_groups(
        &self,
        store: &Store,
        mut node: Option<&mut dyn Any>,
        first_record: u64,
        builds_indexes: bool,
    ) -> Result<()> {
        let mut groups = self.groups.borrow_mut();
        let first_record = first_record.max(self.first_unsaved.get());
        if store.next_record() > first_record {
            groups.iter().try_for_each(|group| group.refuse_other_writers(store, first_record))?;
        }

        for Group { part, slots, state, .. } in groups.iter_mut() {
            let storage = Storage::new(store).part(part);
            let mut save = |state: &mut dyn Any| {
                slots.iter_mut().try_for_each(|slot| slot.save(state, storage, builds_indexes))
            };

            lend_state(part, state.as_ref(), node.as_deref_mut(), &mut save)?;
        }

        self.first_unsaved.set(store.next_record());
        Ok(())
    }

    /// Rolls all durable fields back to what is stored. `saved` are the records that the fields had written, and that have been
    /// undone.
    pub(crate) fn revert(&self, store: &Store, node: &mut dyn Any, saved: &[Record]) -> Result<()> {
        self.first_unsaved.set(store.next_record());

        for Group { part, slots, state, .. } in self.groups.borrow_mut().iter_mut() {
            let storage = Storage::new(store).part(part);
            let of_part = saved.iter().filter_map(part_and_key).filter(|(name, _)| name == part);
            let keys: Vec<&str> = of_part.map(|(_, key)| key).collect();

            lend_state(part, state.as_ref(), Some(node), &mut |state| {
                slots.iter_mut().try_for_each(|slot| slot.revert(state, storage, &keys))
            })?;
        }
        Ok(())
    }

    /// Detects the durable fields of the parts whose value was replaced, and makes each [follow](follow_values) its new value.
    pub(super) fn follow_values_of_parts(&self) -> Result<()> {
        for Group { part, slots, state, .. } in self.groups.borrow_mut().iter_mut() {
            lend_state(part, state.as_ref(), None, &mut |state| follow_values(slots, state))?;
        }
        Ok(())
    }

    /// Adds some entries to the indexes of the first map that has incomplete ones. Returns whether another call is needed.
    pub(super) fn build_index_slice(&self, node: &mut dyn Any, entries: usize) -> Result<bool> {
        let mut has_more = false;

        for Group { part, slots, state, .. } in self.groups.borrow().iter() {
            lend_state(part, state.as_ref(), Some(node), &mut |state| {
                for slot in slots {
                    has_more = has_more || slot.build_index_slice(state, entries)?;
                }
                Ok(())
            })?;
        }
        Ok(has_more)
    }

    /// Whether the node has durable fields, and the stored records of each are fully determined by its value in memory.
    pub(crate) fn is_mirrored(&self) -> bool {
        let groups = self.groups.borrow();
        !groups.is_empty()
            && groups.iter().flat_map(|group| &group.slots).all(|slot| slot.home.mirrors_field())
    }

    /// Returns the stored data that does not belong to a field.
    pub(crate) fn other_data(&self, stored: &Snapshot) -> Batch {
        let groups = self.groups.borrow();
        let is_of_field = |(part, key)| {
            part == CATALOGS || part == CLOCK || groups.iter().any(|group| group.owner(part, key).is_some())
        };

        let all = stored.to_batch();
        let mut others = Batch::default();
        for record in all.records().iter().filter(|record| !part_and_key(record).is_some_and(is_of_field)) {
            others.push(record.clone());
        }
        others
    }
}

impl Group {
    pub(super) fn new(part: &str, node: &'static str, slots: Vec<Slot>, store: &Store) -> Self {
        Self { part: part.to_owned(), node, slots, state: None, first_record: store.next_record() }
    }

    /// Fails if `ctx.storage()` has written to the records of a durable field. The field would not see such a
    /// write, so one of the two writes would be lost.
    fn refuse_other_writers(&self, store: &Store, first_record: u64) -> Result<()> {
        let records = store.records_from(first_record.max(self.first_record));
        let mut written = records.iter().filter_map(part_and_key);
        let Some(Listed { field, name, .. }) = written.find_map(|(part, key)| self.owner(part, key)) else {
            return Ok(());
        };

        Err(Error::crash(format_args!(
            "`{field}`: `ctx.storage()` has written to {name:?}, where this field is stored: change only the field"
        )))
    }

    pub(super) fn owner(&self, part: &str, key: &str) -> Option<&'static Listed> {
        Some(self.slot_of(part, key)?.listed)
    }

    pub(super) fn slot_of(&self, part: &str, key: &str) -> Option<&Slot> {
        self.slots.iter().find(|slot| self.part == part && slot.home.has_key(key))
    }

    /// Passes the field in a slot to `work`, unless it is borrowed.
    pub(super) fn with_field<R>(
        &self,
        slot: usize,
        node: &mut dyn Any,
        mut work: impl FnMut(&mut dyn Field) -> R,
    ) -> Option<R> {
        let mut result = None;
        let lent = lend_state(&self.part, self.state.as_ref(), Some(node), &mut |state| {
            result = Some(self.slots[slot].listed.with(state, |field| Ok(work(field)))?);
            Ok(())
        });

        lent.ok().and(result)
    }

    /// Returns the node's event for a timer of the field in a slot.
    pub(super) fn due_event(&self, slot: usize, key: Box<dyn Any>) -> AnyEvent {
        let on_due = self.slots[slot].listed.on_due.expect("the field has timers");
        let event = on_due(key).0;

        match &self.state {
            Some(part) => (part.wrap_event)(event),
            None => event,
        }
    }
}

impl Slot {
    fn save(&mut self, state: &mut dyn Any, storage: Storage<'_>, builds_indexes: bool) -> Result<()> {
        self.reconcile(state, |field, home| field.save(&home.records(storage)))?;

        if builds_indexes {
            self.update_indexes(state);
        }
        Ok(())
    }

    fn revert(&mut self, state: &mut dyn Any, storage: Storage<'_>, saved: &[&str]) -> Result<()> {
        let own: Vec<&str> = saved.iter().copied().filter(|key| self.home.has_key(key)).collect();
        self.reconcile(state, |field, home| field.revert(&own, &home.records(storage)))?;

        self.update_indexes(state);
        Ok(())
    }

    #[inline]
    fn update_indexes(&self, state: &mut dyn Any) {
        if let Some(update) = self.listed.update_indexes {
            update(state);
        }
    }

    /// Returns whether an index needs another slice.
    fn build_index_slice(&self, state: &mut dyn Any, entries: usize) -> Result<bool> {
        const IS_MAP: &str = "only a map has indexes";
        let Some(update) = self.listed.update_indexes else { return Ok(false) };

        self.listed.with(state, |field| {
            field.as_map().expect(IS_MAP).begin_index_slice(entries);
            Ok(())
        })?;
        update(state);
        self.listed.with(state, |field| Ok(field.as_map().expect(IS_MAP).end_index_slice()))
    }

    /// Calls `work`, which saves or reverts the field. If the field's value was replaced, first marks all of the new value as
    /// changed.
    #[inline]
    fn reconcile(
        &mut self,
        state: &mut dyn Any,
        work: impl Fn(&mut dyn Field, &FieldHome) -> Result<()>,
    ) -> Result<()> {
        let result = (self.listed.lend)(state, &mut |field| {
            // The field's value was assigned, taken or swapped, so its change tracking does not describe
            // these records.
            if !field.tag().is(&self.value) {
                mem::replace(&mut self.value, field.tag().adopt()).release();
                field.set_owner(self.listed.field, self.is_under_test);
                field.touch_all();
            }

            work(field, &self.home)
        });

        result.map_err(|error| error.context(format_args!("`{}`", self.listed.field)))
    }
}

/// Detects the fields whose value was replaced, and makes the new value the one that will be stored. A previous value that still
/// exists is tracked as being in no field. Writes nothing to the storage.
pub(super) fn follow_values(slots: &mut [Slot], state: &mut dyn Any) -> Result<()> {
    slots.iter_mut().try_for_each(|slot| slot.reconcile(state, |_, _| Ok(())))
}

/// Passes the state of a part to `work`, or else that of the node, if it has started.
#[inline]
fn lend_state(
    name: &str,
    part: Option<&PartState>,
    node: Option<&mut dyn Any>,
    work: StateWork<'_>,
) -> Result<()> {
    let Some(part) = part else { return node.map_or(Ok(()), work) };

    let result = (part.lend)(work).unwrap_or_else(|| Err(unreachable_part()));
    result.map_err(|error| error.context(format_args!("in the part `{name}`")))
}

#[cold]
fn unreachable_part() -> Error {
    Error::crash(
        "it is borrowed or was replaced: keep the `Part`, and end its borrows before the next `.await`",
    )
}

/// Returns what a record changes, unless that is a log.
pub(super) fn part_and_key(record: &Record) -> Option<(&str, &str)> {
    match record {
        Record::Put { key, .. } | Record::Remove { key } => Some(("", key)),
        Record::Part { name, record } => Some((name, part_and_key(record)?.1)),
        Record::Append { .. } | Record::Truncate { .. } | Record::DropPrefix { .. } => None,
    }
}

/// Fails if one of the durable values in `noted` still exists but is in no field listed in `durable(…)`, and so would not be
/// stored. With `may_be_elsewhere`, a task or a test may own the value, so this is only logged.
#[cold]
pub(crate) fn refuse_unlisted(runtime: &Runtime, noted: &[Noted], may_be_elsewhere: bool) -> Result<()> {
    let Some(unlisted_error) = noted.iter().find_map(Noted::unlisted_error) else { return Ok(()) };
    if !may_be_elsewhere {
        return Err(Error::crash(unlisted_error));
    }

    // A task may well keep a clone to read it.
    if let Some(unlisted_error) =
        noted.iter().filter(|noted| !noted.is_unchanged_clone()).find_map(Noted::unlisted_error)
    {
        runtime.warn(unlisted_error);
    }
    Ok(())
}

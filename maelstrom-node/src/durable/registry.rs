//! The durable fields of a running node and its parts, and how they are saved.

use std::{
    any::Any,
    cell::{Cell, RefCell},
    mem,
    num::NonZeroUsize,
};

use super::{
    Loaded,
    catalog::{CATALOGS, Shape},
    generated::Listed,
    tag::Noted,
};
use crate::{
    engine::Runtime,
    error::{Error, Result},
    storage::{Batch, FieldHome, Record, Snapshot, Storage},
};

/// Passes the state of a part to a function. Returns `None` if the part is borrowed or gone.
pub(crate) type PartState = Box<dyn Fn(&mut dyn FnMut(&mut dyn Any) -> Result<()>) -> Option<Result<()>>>;

#[derive(Default)]
pub(crate) struct Registry {
    groups: RefCell<Vec<Group>>,
    /// How many entries a start decodes before it returns to the host. By default it decodes all.
    pub(crate) entries_per_step: Cell<Option<NonZeroUsize>>,
}

/// The fields of the node itself, or of one part.
pub(super) struct Group {
    /// The name of their storage.
    part: String,
    /// The name of the type that has them.
    node: &'static str,
    slots: Vec<Slot>,
    /// `None` for the node itself, whose state the engine has.
    state: Option<PartState>,
    /// The number of the first record after the fields were loaded. Earlier ones may migrate their data.
    first_record: u64,
}

pub(super) struct Slot {
    pub(super) listed: &'static Listed,
    pub(super) home: FieldHome,
    pub(super) shape: Shape,
    /// The value that was in the field when it was last saved.
    pub(super) value: Noted,
}

impl Registry {
    pub(crate) fn add(&self, Loaded(group): Loaded, state: Option<PartState>) {
        self.groups.borrow_mut().push(Group { state, ..group });
    }

    pub(crate) fn clear(&self) {
        self.groups.take();
    }

    /// Returns the name of the type whose durable fields are stored in a part.
    pub(super) fn node_of(&self, part: &str) -> Option<&'static str> {
        self.groups.borrow().iter().find(|group| group.part == part).map(|group| group.node)
    }

    /// Returns the shape of the field that is stored under a name, if there is one.
    pub(super) fn shape_of(&self, part: &str, name: &str) -> Option<Shape> {
        let groups = self.groups.borrow();
        let mut slots = groups.iter().filter(|group| group.part == part).flat_map(|group| &group.slots);

        slots.find(|slot| slot.listed.name == name).map(|slot| slot.shape)
    }

    /// Makes the storage equal to all fields, after a step whose records begin with this number.
    pub(crate) fn save(
        &self,
        runtime: &Runtime,
        mut node: Option<&mut dyn Any>,
        first_record: u64,
    ) -> Result<()> {
        let mut groups = self.groups.borrow_mut();
        if runtime.store.next_record() > first_record {
            groups.iter().try_for_each(|group| group.refuse_other_writers(runtime, first_record))?;
        }

        for Group { part, slots, state, .. } in groups.iter_mut() {
            let storage = runtime.storage().part(part);
            let mut save =
                |state: &mut dyn Any| slots.iter_mut().try_for_each(|slot| slot.save(state, storage));

            match (state, &mut node) {
                (Some(part_state), _) => {
                    let saved = part_state(&mut save).unwrap_or_else(|| Err(unreachable_part()));
                    saved.map_err(|error| error.context(format_args!("in the part `{part}`")))?;
                }
                (None, Some(node)) => save(&mut **node)?,
                (None, None) => {}
            }
        }
        Ok(())
    }

    /// Whether there are fields, and their values determine their records.
    pub(crate) fn is_mirrored(&self) -> bool {
        let groups = self.groups.borrow();
        !groups.is_empty()
            && groups.iter().flat_map(|group| &group.slots).all(|slot| slot.home.mirrors_field())
    }

    /// Returns the stored data that does not belong to a field.
    pub(crate) fn other_data(&self, stored: &Snapshot) -> Batch {
        let groups = self.groups.borrow();
        let is_of_field =
            |(part, key)| part == CATALOGS || groups.iter().any(|group| group.owner(part, key).is_some());

        let all = stored.to_batch();
        let mut others = Batch::default();
        for record in all.records().iter().filter(|record| !part_and_key(record).is_some_and(is_of_field)) {
            others.push(record.clone());
        }
        others
    }
}

impl Group {
    pub(super) fn new(part: &str, node: &'static str, slots: Vec<Slot>, runtime: &Runtime) -> Self {
        Self { part: part.to_owned(), node, slots, state: None, first_record: runtime.store.next_record() }
    }

    /// The field would not see such a write, so one of the two would be lost.
    fn refuse_other_writers(&self, runtime: &Runtime, first_record: u64) -> Result<()> {
        let records = runtime.store.records_from(first_record.max(self.first_record));
        let mut written = records.iter().filter_map(part_and_key);
        let Some(Listed { field, name, .. }) = written.find_map(|(part, key)| self.owner(part, key)) else {
            return Ok(());
        };

        Err(Error::crash(format_args!(
            "`{field}`: `ctx.storage()` has written to {name:?}, where this field is stored: change only the field"
        )))
    }

    fn owner(&self, part: &str, key: &str) -> Option<&'static Listed> {
        let slot = self.slots.iter().find(|slot| self.part == part && slot.home.has_key(key))?;
        Some(slot.listed)
    }
}

impl Slot {
    fn save(&mut self, state: &mut dyn Any, storage: Storage<'_>) -> Result<()> {
        let saved = (self.listed.lend)(state, &mut |field| {
            // It was assigned, taken or swapped, so what it remembers says nothing about these records.
            if !field.tag().is(&self.value) {
                mem::replace(&mut self.value, field.tag().adopt()).release();
                field.touch_all();
            }

            field.save(&self.home.records(storage))
        });

        saved.map_err(|error| error.context(format_args!("`{}`", self.listed.field)))
    }
}

#[cold]
fn unreachable_part() -> Error {
    Error::crash(
        "it is borrowed or was replaced: keep the `Part`, and end its borrows before the next `.await`",
    )
}

/// Returns what a record changes, unless that is a log.
fn part_and_key(record: &Record) -> Option<(&str, &str)> {
    match record {
        Record::Put { key, .. } | Record::Remove { key } => Some(("", key)),
        Record::Part { name, record } => Some((name, part_and_key(record)?.1)),
        Record::Append { .. } | Record::Truncate { .. } | Record::DropPrefix { .. } => None,
    }
}

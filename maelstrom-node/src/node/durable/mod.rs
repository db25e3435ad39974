//! Durable fields: [`Durable`], [`DurableMap`] and [`DurableTimers`].
//!
//! All are plain values that remember what was touched. None knows its storage, so it can be moved, cloned and swapped. The
//! [`Registry`] has a slot for each listed field, and after every step it makes the storage equal to whatever is in that field.

pub(crate) mod catalog;
mod field;
mod first_values;
mod former;
pub(crate) mod generated;
pub(crate) mod index;
pub(crate) mod inspection;
mod load;
mod map;
mod map_records;
pub(crate) mod offline;
mod registry;
mod replaced_maps;
mod tag;
mod timers;
mod value;
pub(crate) mod version;
mod watchers;

pub(crate) use self::{
    catalog::Catalog,
    former::FoundFields,
    load::{Loaded, complete_indexes, load, refuse_taken, release_start},
    registry::{PartState, Registry, SAVING, refuse_unlisted},
    tag::{Noted, Watch},
    timers::{DueTimer, FieldId, UPKEEP_INTERVAL, WallClockScope, without_running_times},
};
pub use self::{map::DurableMap, timers::DurableTimers, value::Durable};

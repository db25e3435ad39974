//! The fields of pending events in the model checker's fingerprints.
//!
//! A generated event has only its name in `Debug`, since its fields need not implement any trait. The flag `-` asks for
//! the fields too. If one has no `Hash`, the event is known by the step that has made it instead, as a task is.

use std::{fmt, hash::Hasher};

use super::{
    debug_text::{has_omission, hash_text},
    stable_hasher::{StableHasher, hash},
};

/// The hash of an event's field, if it has one. For generated code.
pub struct EventField(Option<u64>);

impl EventField {
    /// Hashes a field of an event, together with its `Debug` text if it has one. `write` feeds the field to the hasher, and
    /// returns whether the field implements `Hash`.
    pub fn new(write: &dyn Fn(&mut dyn Hasher) -> bool, debug: Option<&dyn fmt::Debug>) -> Self {
        let mut hasher = StableHasher::default();
        if !write(&mut hasher) {
            return Self(None);
        }

        // A `Hash` that was written for another purpose may omit what `Debug` shows.
        if let Some(debug) = debug {
            hash_text(&format!("{debug:-?}"), &mut hasher);
        }
        Self(Some(hasher.finish()))
    }
}

impl fmt::Debug for EventField {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Some(hash) => write!(f, "{hash:x}"),
            None => f.write_str("(..)"),
        }
    }
}

/// Returns a hash of an event and its fields. `origin` is the hash that the creating step had when it made the event. It is
/// included only if the event's `Debug` text omits something.
pub(crate) fn hash_event(event: &dyn fmt::Debug, origin: u64) -> u64 {
    let text = format!("{event:-?}");
    hash(&(&text, has_omission(&text).then_some(origin)))
}

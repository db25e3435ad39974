//! Reports the state of a program's storage to its host, so that the host can warn before the disk is full.

use serde_json::json;

use crate::{
    base::{error::Error, limits::shortened},
    shared_state::Runtime,
};

/// The state that was reported last.
#[derive(Default, PartialEq)]
pub(super) struct StorageState {
    stored_bytes: Option<usize>,
    compaction_error: Option<String>,
}

impl StorageState {
    pub(super) fn report(&mut self, runtime: &Runtime, compaction_error: Option<&Error>) {
        let Some(supervisor) = &runtime.supervision.supervisor else { return };

        let present = Self {
            stored_bytes: Some(runtime.store.snapshot().size()),
            compaction_error: compaction_error.map(|error| shortened(error.text())),
        };
        if present == *self {
            return;
        }

        // Without the last field, a host would demand more free space than this program needs.
        let state = json!({"stored_bytes": present.stored_bytes, "compaction_error": present.compaction_error, "compacts_early": true});

        supervisor.note_storage(format!("{state}\n").as_bytes());
        *self = present;
    }
}

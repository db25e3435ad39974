//! Decides when to make the [backup copy](crate::storage::kept_copies) of the data from before a migration.
//!
//! An unreplicated node's copy is written right before the batch that raises a version, so a migration that
//! fails leaves none. A wrapper asks for the copies of its inner node. Those are written on a separate
//! thread, because a member that is silent for so long would lose its leadership.

use std::{
    path::PathBuf,
    thread::{self, JoinHandle},
};

use crate::{
    base::error::{Error, Result},
    node::{
        durable::{catalog::versions_set_by, offline::needs_conversion, version::program_versions},
        part::Messages,
    },
    shared_state::Runtime,
    storage::{
        Batch, Snapshot,
        kept_copies::{CopyOutcome, UnmigratedData},
    },
};

/// Writes the backup copies of the data from before a migration. Must be dropped before the data directory is
/// unlocked.
pub(super) struct Copier {
    directory: PathBuf,
    /// The data that the node found at startup, kept until its migration is stored.
    unconverted: Option<Snapshot>,
    running: Option<(JoinHandle<Result<String>>, CopyOutcome)>,
}

impl Copier {
    pub(super) fn new(directory: PathBuf, found: &Snapshot, node: &Messages) -> Self {
        let unconverted = needs_conversion(found, &program_versions(node)).then(|| found.clone());
        Self { directory, unconverted, running: None }
    }

    /// Writes the backup copy if this batch contains the migration. After an error, the batch must not be
    /// stored.
    pub(super) fn before_storing(&mut self, runtime: &Runtime, batch: &Batch) -> Result<()> {
        let is_converted =
            |data: &mut Snapshot| !batch.is_empty() && needs_conversion(data, &versions_set_by(batch));
        let Some(data) = self.unconverted.take_if(is_converted) else { return Ok(()) };

        let unconverted = UnmigratedData { node: runtime.identity().id.to_string(), data, cluster: None };
        let kept = unconverted.keep_in(&self.directory);
        let name =
            kept.map_err(|error| error.context("the data is unchanged, since its conversion needs a copy"))?;

        self.announce(runtime, &name);
        Ok(())
    }

    /// Starts the backup copy that a wrapper node has requested, on another thread, and collects the result of a finished copy.
    /// Only one copy runs at a time. This function does not block.
    pub(super) fn serve_wrapper(&mut self, runtime: &Runtime) {
        if let Some((thread, outcome)) = self.running.take_if(|(thread, _)| thread.is_finished()) {
            let kept = thread.join().unwrap_or_else(|_| Err(Error::crash("copying the data has panicked")));
            self.finish(runtime, &outcome, kept);
        }

        if self.running.is_none()
            && let Some((unconverted, outcome)) = runtime.store.wanted_copy.take()
        {
            let directory = self.directory.clone();

            match thread::Builder::new().spawn(move || unconverted.keep_in(&directory)) {
                Ok(thread) => self.running = Some((thread, outcome)),
                Err(error) => self.finish(runtime, &outcome, Err(error.into())),
            }
        }
    }

    fn finish(&self, runtime: &Runtime, outcome: &CopyOutcome, kept: Result<String>) {
        match &kept {
            Ok(name) => self.announce(runtime, name),
            Err(error) => runtime
                .log(format_args!("copying the data from before the migration failed: {}", error.text())),
        }
        outcome.set(kept.map(drop)).ok();
    }

    fn announce(&self, runtime: &Runtime, name: &str) {
        let copy = self.directory.join(name);

        runtime.log(format_args!("the unconverted data stays in {} until you remove that", copy.display()));
    }
}

impl Drop for Copier {
    fn drop(&mut self) {
        if let Some((thread, _)) = self.running.take() {
            thread.join().ok();
        }
    }
}

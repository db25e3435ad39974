//! The file in which a program keeps its node's status, for the workbench's command `run`.

use std::{
    env,
    fs::File,
    io::{Seek, Write},
};

use crate::engine::{any_engine::AnyEngine, probes::status::StatusWatch};

/// The environment variable with the path of the status file.
const VARIABLE: &str = "MAELSTROM_STATUS";

/// A file whose first line is the status. Errors are ignored, since the node works without it.
pub(super) struct StatusFile {
    file: File,
    watch: StatusWatch,
    /// The size of the file, in bytes.
    length: usize,
}

impl StatusFile {
    pub(super) fn if_requested() -> Option<Self> {
        let file = File::create(env::var_os(VARIABLE)?).ok()?;
        Some(Self { file, watch: StatusWatch::default(), length: 0 })
    }

    pub(super) fn update(&mut self, engine: &AnyEngine) {
        let Some(status) = self.watch.change(|| engine.status()) else { return };

        // A status can change with each request, and replacing a file takes far longer than writing over it.
        self.length = self.length.max(status.len() + 1);
        let mut bytes = status.as_bytes().to_vec();
        bytes.resize(self.length, b'\n');

        let _ = self.file.rewind().and_then(|()| self.file.write_all(&bytes));
    }
}

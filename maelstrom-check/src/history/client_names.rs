//! The names of clients that call several nodes, and so are several processes: those of scenarios and of traces.
//!
//! Any other client is named by its process, although it gets a new process after each timeout. The entries of a
//! history have no other name for it.

use std::collections::BTreeMap;

use super::{History, Process};

/// Lets explanations use this name in place of a process.
pub fn name_client(history: &mut History, process: u64, name: &str) {
    history.client_names.insert(process, name.to_owned());
}

/// Returns the processes that have a name.
pub fn client_names(history: &History) -> &BTreeMap<u64, String> {
    &history.client_names
}

impl History {
    /// Returns what explanations call the client of a process: `process 7`, or `c0`.
    pub(crate) fn client_name(&self, process: Process) -> String {
        let name = match process {
            Process::Client(number) => self.client_names.get(&number),
            Process::Nemesis => None,
        };
        name.cloned().unwrap_or_else(|| process.to_string())
    }
}

//! Recognises the workload of a file by the functions of its operations.

use std::collections::BTreeSet;

use super::HistoryFile;
use crate::registry::Workload;

impl HistoryFile {
    /// Returns the workloads that have all functions of the history, and whose write is among them.
    ///
    /// Values are not looked at, so a set and a counter, which both have `add` and `read`, are candidates together.
    pub fn candidate_workloads(&self) -> Vec<&'static str> {
        let entries = self.history.outline().client_operations();
        let functions: BTreeSet<&str> = entries.map(|(_, entry)| entry.f.as_str()).collect();

        let fits = |workload: &&Workload| {
            functions.contains(workload.write) && functions.iter().all(|f| workload.has_function(f))
        };
        Workload::recorded().filter(fits).map(Workload::name).collect()
    }
}

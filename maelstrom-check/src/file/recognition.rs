//! Recognises the workload of a file by the functions and values of its operations.

use super::HistoryFile;
use crate::{Value, registry::Workload};

impl HistoryFile {
    /// Returns the workloads that the history can belong to: those that match the functions and values of all its operations.
    ///
    /// If there is none, returns the workloads that match best, for which [`check`](Self::check) names the mismatch. The list
    /// is empty if the history has no operations, or none that is the write of any workload.
    pub fn candidate_workloads(&self) -> Vec<&'static str> {
        let fitting = self.fitting_workloads();
        if !fitting.is_empty() {
            return fitting;
        }

        let related = names().filter(|name| self.has_write_of(name));
        let related: Vec<_> = related.map(|name| (name, self.nearness(name))).collect();
        let best = related.iter().map(|(_, nearness)| *nearness).max();

        let nearest = related.into_iter().filter(|(_, nearness)| Some(*nearness) == best);
        self.with_one_counter(nearest.map(|(name, _)| name).collect())
    }

    /// Returns the workloads that all operations of the history match.
    pub(super) fn fitting_workloads(&self) -> Vec<&'static str> {
        if self.history.outline().client_operations().next().is_none() {
            return Vec::new();
        }
        self.with_one_counter(names().filter(|name| self.fits(name)).collect())
    }

    /// If the only candidates are the two counters, which share a checker, picks one: `pn-counter` if the counter ever decreases.
    fn with_one_counter(&self, workloads: Vec<&'static str>) -> Vec<&'static str> {
        if workloads != ["g-counter", "pn-counter"] {
            return workloads;
        }

        let is_negative = |value: &Value| {
            let amount = value.as_list().and_then(<[_]>::last).unwrap_or(value);
            amount.as_i64().is_some_and(i64::is_negative)
        };
        let mut entries = self.history.outline().client_operations().map(|(_, entry)| entry);
        let goes_down = entries.any(|entry| entry.f.starts_with("dec") || is_negative(&entry.value));

        vec![if goes_down { "pn-counter" } else { "g-counter" }]
    }
}

fn names() -> impl Iterator<Item = &'static str> {
    Workload::recorded().map(Workload::name)
}

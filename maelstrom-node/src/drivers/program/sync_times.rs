//! Reports a program's fsync latencies to its host, for metrics.

use std::{
    mem,
    time::{Duration, Instant},
};

use serde_json::json;

use crate::{
    engine::{Output, hosting::wrapper::METRICS},
    shared_state::Runtime,
};

/// The minimum interval between two reports. No timer is set, so the last latencies of a burst are reported
/// at the node's next step.
const INTERVAL: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(super) struct SyncTimes {
    seconds: Vec<f64>,
    last_report: Option<Instant>,
}

impl SyncTimes {
    pub(super) fn add(&mut self, runtime: &Runtime, time: Duration) {
        if runtime.identity().deployment.is_some_and(|deployment| deployment.wants.sync_times) {
            self.seconds.push(time.as_secs_f64());
        }
    }

    /// Returns a message to the host, if one is due.
    pub(super) fn report(&mut self, runtime: &Runtime) -> Option<Output> {
        if self.seconds.is_empty() || self.last_report.is_some_and(|time| time.elapsed() < INTERVAL) {
            return None;
        }
        self.last_report = Some(Instant::now());

        let body = json!({"type": "sync_times", "seconds": mem::take(&mut self.seconds)});
        let message = json!({"src": runtime.identity().id, "dest": METRICS, "body": body});

        let mut output = Output::default();
        output.bytes.extend(format!("{message}\n").bytes());
        Some(output)
    }
}

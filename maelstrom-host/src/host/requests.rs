//! Tracks the clients' requests that a node has yet to answer, and counts all requests.

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

use maelstrom::Error;

use super::{metrics::RequestMetrics, node::Types};
use crate::transport::budget::{Budget, Reservation};

/// The time within which an ordinary request gets its reply. An older request is a long poll, or a one-way message, which gets no
/// reply. A stopping host waits for neither.
const USUAL_TIME: Duration = Duration::from_secs(10);
/// How long an open request is tracked. After this time it gets no error if the node ends, but a late reply is still delivered.
const MEMORY: Duration = Duration::from_secs(120);
/// The number of open requests above which requests are forgotten after only [`USUAL_TIME`].
const MAX_LONG_REQUESTS: usize = 100_000;
/// The memory limit for tracking open requests. A request beyond it is served, but not tracked.
const MAX_OPEN_BYTES: usize = 64 << 20;

pub(super) struct Requests {
    /// The open requests, keyed by their inboxes.
    open: HashMap<String, Open>,
    budget: Budget,
    pub(super) totals: Totals,
    metrics: Option<RequestMetrics>,
}

/// The requests of one run of a host.
#[derive(Default)]
pub struct Totals {
    pub count: u64,
    pub errors: u64,
    pub last_error: Option<Error>,
    pub processing_time: Duration,
}

struct Open {
    arrival: Instant,
    /// The request's message type, if its reply is to be counted in the metrics.
    kind: Option<Box<str>>,
    _reservation: Reservation,
}

impl Requests {
    pub(super) fn new(metrics: Option<RequestMetrics>) -> Self {
        Self { metrics, open: HashMap::new(), budget: Budget::new(MAX_OPEN_BYTES), totals: Totals::default() }
    }

    pub(super) fn declare(&mut self, types: &Types) {
        let Some(metrics) = &mut self.metrics else { return };

        for (kind, is_one_way) in types {
            metrics.add_type(kind, *is_one_way);
        }
    }

    pub(super) fn begin(&mut self, inbox: &str, kind: &str, payload: &[u8]) {
        self.totals.count += 1;
        let kind = self.metrics.as_ref().and_then(|metrics| metrics.begin(kind, payload));

        if let Some(reservation) = self.budget.try_reserve(inbox.len()) {
            self.open
                .insert(inbox.to_owned(), Open { arrival: Instant::now(), kind, _reservation: reservation });
        }
    }

    pub(super) fn is_open(&self, inbox: &str) -> bool {
        self.open.contains_key(inbox)
    }

    pub(super) fn end(&mut self, inbox: &str, error: Option<Error>) {
        if let Some(Open { arrival, kind, .. }) = self.open.remove(inbox) {
            let time = arrival.elapsed();
            self.totals.processing_time += time;

            if let Some((metrics, kind)) = self.metrics.as_mut().zip(kind) {
                metrics.end(&kind, time, error.as_ref().map(Error::code));
            }
        }

        if error.is_some() {
            self.totals.errors += 1;
            self.totals.last_error = error;
        }
    }

    pub(super) fn are_recent_ones_answered(&self) -> bool {
        self.open.values().all(|open| open.arrival.elapsed() >= USUAL_TIME)
    }

    pub(super) fn open_inboxes(&self) -> Vec<String> {
        self.open.keys().cloned().collect()
    }

    pub(super) fn forget_old(&mut self) {
        let memory = if self.open.len() > MAX_LONG_REQUESTS { USUAL_TIME } else { MEMORY };
        self.open.retain(|_, open| open.arrival.elapsed() < memory);
    }
}

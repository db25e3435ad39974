//! The requests that a node under test has sent to itself.
//!
//! They are also among its sent messages, and the test may take one and answer it. So a call is delivered only when the test
//! waits for its result, or could no longer answer it in time.

use std::{collections::BTreeSet, time::Duration};

#[derive(Default)]
pub(super) struct OwnCalls {
    /// The calls that were neither delivered to the node nor taken by the test.
    pub(super) undelivered: Vec<OwnCall>,
    pub(super) unanswered: BTreeSet<u64>,
    pub(super) replies: Vec<String>,
    /// Whether the node calls itself in an endless loop, which only network latency would slow down. Each
    /// call is then delayed until its deadline, so that time advances.
    pub(super) are_endless: bool,
}

pub(super) struct OwnCall {
    pub(super) msg_id: u64,
    pub(super) line: String,
    /// When it times out: by its `timeout`, by its `deadline`, or by a `within` around it.
    pub(super) deadline: Option<Duration>,
    /// Whether the call was sent before the current `request` or `run`.
    pub(super) is_earlier: bool,
}

impl OwnCalls {
    /// Notes that a `request` or a `run` begins.
    pub(super) fn begin_client(&mut self) {
        for call in &mut self.undelivered {
            call.is_earlier = true;
        }
    }

    /// Returns the calls that are due, and marks them as delivered.
    pub(super) fn take(&mut self, is_due: impl Fn(&OwnCall) -> bool) -> Vec<OwnCall> {
        let due: Vec<OwnCall> = self.undelivered.extract_if(.., |call| is_due(call)).collect();

        self.unanswered.extend(due.iter().map(|call| call.msg_id));
        due
    }
}

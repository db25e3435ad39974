//! Computes where the fault of a single message goes in a schedule, so that a replay hits the same message.

use std::{collections::BTreeMap, time::Duration};

use smol_str::SmolStr;

use crate::harness::nemesis::MessageFault;

/// Tracks the last messages of each link and type, so that a fault in a schedule can identify one of them. Times count from the
/// beginning of the main phase.
pub(super) struct Aims {
    /// The time at which tracking began. Earlier messages are unknown, so no fault may wait for one of them.
    since: Duration,
    series: BTreeMap<([usize; 2], SmolStr), Series>,
}

struct Series {
    last_time: Duration,
    /// The number of messages that were sent at `last_time`.
    at_once: u32,
    /// The time at which a fault has to begin waiting to hit one of the messages of `last_time`.
    start: Duration,
}

impl Aims {
    pub(super) fn new(since: Duration) -> Self {
        Self { since, series: BTreeMap::new() }
    }

    /// Records a message. Returns the start time and the `skip` count of a fault that would hit it in a replay, or `None` if no
    /// start time lies before the message.
    pub(super) fn add(&mut self, link: [usize; 2], kind: SmolStr, now: Duration) -> Option<(Duration, u32)> {
        let first = Series { last_time: self.since, at_once: 0, start: self.since };
        let series = self.series.entry((link, kind)).or_insert(first);

        if series.last_time < now {
            let start = MessageFault::start_of_wait(now, series.last_time);
            *series = Series { last_time: now, at_once: 0, start };
        }
        series.at_once += 1;

        // At the same instant, a replay could send the message first.
        (series.start < now).then_some((series.start, series.at_once - 1))
    }
}

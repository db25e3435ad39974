//! Detects handlers that stop answering. Nearly every run of a derived test has faults, so it looks for a
//! stall between them.
//!
//! A stall is no failure, because a correct handler may wait for something that no drawn call brings about.

use std::{collections::BTreeMap, time::Duration};

use maelstrom_check::__private::rule::MIN_SILENT_REQUESTS;

use crate::{
    base::history::{History, NO_REPLY},
    harness::nemesis::FaultLog,
};

/// The time that several nodes may need for an election, after their start or a fault.
const RECOVERY: Duration = Duration::from_secs(3);

/// Calls that have timed out, after which their handlers have answered nothing until the next fault or the end of the run.
#[derive(Debug, Default)]
pub(super) struct Stall {
    /// By the type of the request.
    timeouts: BTreeMap<String, usize>,
}

impl Stall {
    /// Returns the first stall of a run.
    pub(super) fn find(history: &History, faults: &FaultLog, nodes: &[String]) -> Option<Self> {
        let disturbances = disturbances(faults, nodes);
        let mut stalls: BTreeMap<usize, Self> = BTreeMap::new();

        for (invocation, completion) in history.outline().invocations() {
            let Some(completion) = completion else { continue };
            let (began, ended) =
                (Duration::from_nanos(invocation.time), Duration::from_nanos(completion.time));
            if disturbances.iter().any(|(start, end)| *start <= ended && began < *end) {
                continue;
            }

            let earlier_faults = disturbances.iter().filter(|(start, _)| *start <= began).count();
            let timeouts = &mut stalls.entry(earlier_faults).or_default().timeouts;

            if completion.error_name() == Some(NO_REPLY) {
                *timeouts.entry(completion.f.to_string()).or_default() += 1;
            } else {
                timeouts.remove(&*completion.f);
            }
        }
        stalls.into_values().find(|stall| stall.count() >= MIN_SILENT_REQUESTS)
    }

    pub(super) fn into_handlers(self) -> impl Iterator<Item = String> {
        self.timeouts.into_keys()
    }

    fn count(&self) -> usize {
        self.timeouts.values().sum()
    }
}

/// Returns the spans of time in which a fault can explain a timeout.
fn disturbances(faults: &FaultLog, nodes: &[String]) -> Vec<(Duration, Duration)> {
    let recovery = if nodes.len() > 1 { RECOVERY } else { Duration::ZERO };

    let lasting = faults.windows(nodes).into_iter().flat_map(|fault| fault.windows);
    let changes = faults.changes.iter().map(|change| change.time);
    let messages = faults.messages.iter().map(|message| message.time);
    let instant = [0].into_iter().chain(changes).chain(messages).map(|time| (time, Some(time)));

    let span = |(start, end): (u64, Option<u64>)| {
        (Duration::from_nanos(start), end.map_or(Duration::MAX, |end| Duration::from_nanos(end) + recovery))
    };
    lasting.chain(instant).map(span).collect()
}

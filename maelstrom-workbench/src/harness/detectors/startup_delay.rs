//! Reports the time for which the runtime has held back the first messages of nodes. That delay is not a
//! fault, but can look like one.

use std::{collections::BTreeMap, time::Duration};

use crate::harness::record::{Diagnostic, Run};

#[derive(Default)]
pub(crate) struct StartupHolds {
    /// The starting nodes whose outgoing messages are being held back, each with the time of its first such message.
    since: BTreeMap<usize, Duration>,
    /// The nodes whose messages were held back earlier, with the start and the end of each delay.
    ended: Vec<(usize, Duration, Duration)>,
}

impl StartupHolds {
    #[inline]
    pub(crate) fn observe(&mut self, node: usize, now: Duration, is_holding: bool) {
        if is_holding {
            self.since.entry(node).or_insert(now);
        } else if !self.since.is_empty()
            && let Some(start) = self.since.remove(&node)
        {
            self.ended.push((node, start, now));
        }
    }

    /// Reports the longest time for which a starting node's messages were held back, if the run has a problem. Ignores delays
    /// that began after the first problem, and those that ended as soon as the first requests came.
    pub(crate) fn warning(&self, run: &Run) -> Option<Diagnostic> {
        const AT_ONCE: Duration = Duration::from_millis(10);

        let failure = run.problems.first()?.time;
        let lasting = self.since.iter().map(|(&node, &start)| (node, start, run.duration));

        let holds = self.ended.iter().copied().chain(lasting);
        let holds = holds.filter(|(_, start, end)| *start < failure && *end > run.history_start + AT_ONCE);
        let (length, node) = holds.map(|(node, start, end)| (end.saturating_sub(start), node)).max()?;

        Some(Diagnostic::remark(format!(
            "the runtime held back the first messages of {} for {} ms, as it does at start-up until a node receives one",
            run.schedule.nodes[node],
            length.as_millis()
        )))
    }
}

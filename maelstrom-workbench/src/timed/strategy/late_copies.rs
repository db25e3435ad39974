//! A strategy that delivers copies of old messages to a node that is out of date, to test whether it mistakes
//! them for new ones.

use std::time::Duration;

use super::{Conditions, Controls, Named, Stimulus, Strategy, Test};
use crate::{base::random::Stream, harness::nemesis::FaultKind};

pub(crate) const LATE_COPIES: &Named = &Named { name: "late-copies", lack, draw };

/// The maximum time between two isolations of a node, and the maximum length of an isolation.
const MAX_WAIT: Duration = Duration::from_secs(2);
const MAX_CUT: Duration = Duration::from_secs(6);

/// A strategy that isolates the busiest node now and then. After half of the requests to that node, a sequence of its earlier
/// messages is delivered again, in order. Single messages rarely do harm: it takes a request together with its replies.
struct LateCopies {
    /// The number of consecutive messages that are delivered again.
    length: usize,
}

fn lack(test: &Test) -> Option<&'static str> {
    if !test.tolerance.has_duplicates() {
        Some("nodes that survive duplication")
    } else if test.has_ordered_links {
        Some("links that are not ordered")
    } else if test.lack_for_cuts().is_none() && !test.tolerance.has(FaultKind::Hold) {
        Some("nodes that survive delays")
    } else {
        test.lack_for_cuts()
    }
}

fn draw(random: &mut Stream) -> Box<dyn Strategy> {
    Box::new(LateCopies { length: random.one_of(&[16, 64]) })
}

impl Strategy for LateCopies {
    fn conditions(&self, test: &Test, random: &mut Stream) -> Conditions {
        test.for_reacting(LATE_COPIES, random)
    }

    fn react(&mut self, event: Stimulus<'_>, controls: &mut Controls<'_>) {
        match event {
            Stimulus::Start => controls.set_alarm(controls.scaled(MAX_WAIT)),
            Stimulus::Alarm => {
                let busiest = controls.busiest();
                controls.cut(busiest, controls.scaled(MAX_CUT), FaultKind::Partition);
                controls.set_alarm(controls.scaled(MAX_WAIT));
            }
            Stimulus::Request { node } if controls.victim() == Some(node) && controls.random().coin() => {
                self.replay(node, controls);
            }
            _ => {}
        }
    }
}

impl LateCopies {
    fn replay(&self, node: usize, controls: &mut Controls<'_>) {
        let inbox = controls.inbox(node);
        if inbox.is_empty() {
            return;
        }

        // The request has to arrive first, also in a replay in which it takes longer.
        let mut wait = Duration::from_millis(5);
        let first = controls.random().index(inbox.len());
        for (place, _) in inbox[first..].iter().take(self.length) {
            controls.copy(node, *place, wait);
            wait += Duration::from_micros(1);
        }
    }
}

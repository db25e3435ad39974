//! Short runs in which about every second message is late, each by a time of its own.
//!
//! A hold treats all messages of a link alike, and `reordering` delays a message by some milliseconds. Many bugs need one message to
//! arrive after a timeout, while others are in time.

use std::time::Duration;

use super::{Conditions, Controls, Named, Strategy, Test};
use crate::{
    base::random::Stream,
    harness::nemesis::{Fate, FaultKind},
};

pub(crate) const STRAGGLERS: &Named = &Named { name: "stragglers", lack, draw };

struct Stragglers {
    /// The share of the messages that are late. A bug needs several late ones, and several that are not.
    share: f64,
    /// The timeouts of protocols differ, so runs differ in it too.
    max_lateness: Duration,
}

fn lack(test: &Test) -> Option<&'static str> {
    test.lack_for_cuts().or((!test.tolerance.has(FaultKind::Hold)).then_some("nodes that survive delays"))
}

fn draw(random: &mut Stream) -> Box<dyn Strategy> {
    Box::new(Stragglers {
        share: random.one_of(&[0.3, 0.5, 0.65]),
        max_lateness: Duration::from_millis(random.one_of(&[200, 600, 2_000])),
    })
}

impl Strategy for Stragglers {
    fn conditions(&self, test: &Test, random: &mut Stream) -> Conditions {
        let time_limit = test.given.time_limit.min(Duration::from_secs(random.one_of(&[3, 10])));
        let mut conditions = Conditions { time_limit, ..test.under_strategy(STRAGGLERS) };

        // Some bugs also need a node to be gone, but other faults hide some races.
        if random.coin() {
            let interval = Duration::from_millis(random.one_of(&[150, 600, 2_500]));
            for fault in test.tolerance.faults_beside_late_messages(self.max_lateness) {
                conditions.set(fault.interval_at_most(interval));
            }
        }
        conditions
    }

    fn chooses_fates(&self) -> bool {
        true
    }

    fn fate(&mut self, link: [usize; 2], controls: &mut Controls<'_>) -> Option<Fate> {
        if controls.chance(self.share) { controls.make_late(link, self.max_lateness) } else { None }
    }
}

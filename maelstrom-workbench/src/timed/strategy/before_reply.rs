//! A strategy that kills a node between a write and its reply, to test whether a retry takes effect a second
//! time.

use super::{Conditions, Controls, Named, Stimulus, Strategy, Test};
use crate::{base::random::Stream, harness::nemesis::FaultKind};

pub(crate) const BEFORE_REPLY: &Named = &Named { name: "before-reply", lack, draw };

/// Restarts a node while it syncs its disk. The messages that wait for the sync are lost, and about every second time the
/// writes are not. A sync takes a millisecond, so a kill at a random time hardly ever hits one.
struct BeforeReply {
    /// The probability of a kill in a sync for which a reply waits.
    with_reply: f64,
    /// The probability of a kill in any other sync, since an `async` handler may reply long after its write.
    without_reply: f64,
}

fn lack(test: &Test) -> Option<&'static str> {
    if !test.tolerance.has(FaultKind::Kill) {
        Some("nodes that survive kills")
    } else if test.has_schedule {
        Some("a test without a schedule")
    } else {
        None
    }
}

fn draw(random: &mut Stream) -> Box<dyn Strategy> {
    Box::new(BeforeReply {
        with_reply: random.one_of(&[0.3, 0.7]),
        without_reply: random.one_of(&[0.02, 0.3]),
    })
}

impl Strategy for BeforeReply {
    fn conditions(&self, test: &Test, _: &mut Stream) -> Conditions {
        test.under_strategy(BEFORE_REPLY)
    }

    fn react(&mut self, event: Stimulus<'_>, controls: &mut Controls<'_>) {
        let Stimulus::Sync { node, holds_reply } = event else { return };

        if controls.chance(if holds_reply { self.with_reply } else { self.without_reply }) {
            controls.crash(&[node]);
        }
    }
}

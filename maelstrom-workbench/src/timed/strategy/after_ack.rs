//! A strategy that injects faults right after a client was told that its operation succeeded, to test that
//! the operation is not lost.

use std::time::Duration;

use super::{Conditions, Controls, Named, Stimulus, Strategy, Test};
use crate::{base::random::Stream, harness::nemesis::FaultKind};

pub(crate) const AFTER_ACK: &Named = &Named { name: "after-ack", lack: Test::lack_for_cuts, draw };

/// The number of the isolated node's most recent messages to a peer from which one is chosen to be delivered again.
const LAST_WORDS: usize = 10;

/// Cuts off the busiest node after some successes, so that others have to take over from it.
struct AfterAck {
    /// The fraction of successful operations after which a node is isolated.
    probability: f64,
    max_cut: Duration,
    /// The fault that isolates the node: a partition, or a hold, which delays its messages.
    kind_of_cut: FaultKind,
    /// The probability that the previously isolated node crashes when another is isolated. With `crashes_all`, so do all other
    /// connected nodes.
    crash_probability: f64,
    crashes_all: bool,
    share_of_writes: f64,
}

fn draw(random: &mut Stream) -> Box<dyn Strategy> {
    Box::new(AfterAck {
        probability: random.one_of(&[0.05, 0.2]),
        max_cut: Duration::from_millis(random.one_of(&[1_400, 6_000])),
        kind_of_cut: random.one_of(&[FaultKind::Hold, FaultKind::Partition]),
        crash_probability: random.one_of(&[0.0, 0.5, 1.0]),
        crashes_all: random.coin(),
        share_of_writes: random.one_of(&[0.2, 1.0]),
    })
}

impl Strategy for AfterAck {
    fn conditions(&self, test: &Test, random: &mut Stream) -> Conditions {
        test.for_reacting(AFTER_ACK, random)
    }

    fn react(&mut self, event: Stimulus<'_>, controls: &mut Controls<'_>) {
        if !matches!(event, Stimulus::Success { .. }) || !controls.chance(self.probability) {
            return;
        }

        let previous = controls.victim();
        let victim = controls.busiest();
        if !controls.cut(victim, controls.scaled(self.max_cut), self.kind_of_cut) {
            return;
        }
        self.repeat_last_words(victim, controls);

        if let Some(previous) = previous
            && controls.chance(self.crash_probability)
        {
            let mut nodes = vec![previous];
            if self.crashes_all {
                nodes
                    .extend(controls.members().into_iter().filter(|node| ![previous, victim].contains(node)));
            }
            controls.crash(&nodes);
        }
    }

    fn share_of_writes(&self) -> f64 {
        self.share_of_writes
    }
}

impl AfterAck {
    /// Delivers to each node a copy of one of the last messages that it had from the isolated `victim`. If the copy undoes
    /// something, the victim can't repair it.
    fn repeat_last_words(&self, victim: usize, controls: &mut Controls<'_>) {
        for node in controls.members() {
            let mut messages = controls.inbox(node);
            messages.retain(|(_, sender)| *sender == victim);

            let last = &messages[messages.len().saturating_sub(LAST_WORDS)..];
            if !last.is_empty() {
                let (place, _) = controls.random().one_of(last);
                controls.copy(node, place, Duration::from_micros(1));
            }
        }
    }
}

//! A strategy that injects faults right after a node has taken the initiative, as a new leader does, while
//! its work is half done.

use std::{collections::HashMap, time::Duration};

use foldhash::fast::FixedState;

use super::{Conditions, Controls, Named, Stimulus, Strategy, Test};
use crate::{
    base::{
        journal::message_kind,
        random::{Stream, hash},
    },
    harness::nemesis::FaultKind,
};

pub(crate) const NEW_LEADER: &Named = &Named { name: "new-leader", lack, draw };

/// The time without a message of some kind after which the next one is new.
const PAUSE: Duration = Duration::from_millis(300);
/// The time after an arrival in which a message counts as caused by it. A node may have to sync its disk first.
const REACTION_TIME: Duration = Duration::from_millis(10);
const MAX_CUT: Duration = Duration::from_secs(8);
/// The maximum time until the busiest node is isolated, if no node is isolated yet. An undisturbed cluster gets no new leader.
const MAX_QUIET: Duration = Duration::from_secs(1);

/// A strategy that targets new leaders and coordinators: nodes that answer a message with a broadcast which they have not made
/// for a while. It isolates half of these at once. Either way it isolates the next node that acknowledges an operation. Only
/// isolated nodes get writes, so that nothing covers up what they leave unfinished.
#[derive(Default)]
struct NewLeader {
    /// The last message of each node and kind.
    sent: HashMap<(usize, u64), Sent, FixedState>,
    /// When each node has last heard from another.
    heard: HashMap<usize, Duration, FixedState>,
    /// Whether a node has made a new leader's broadcast since the last successful operation.
    awaits_success: bool,
}

struct Sent {
    time: Duration,
    peer: usize,
    /// Whether the message was the first of its type after a pause.
    is_new: bool,
}

fn lack(test: &Test) -> Option<&'static str> {
    test.lack_for_cuts().or((test.nodes < 3).then_some("three nodes"))
}

fn draw(_: &mut Stream) -> Box<dyn Strategy> {
    Box::<NewLeader>::default()
}

impl Strategy for NewLeader {
    fn conditions(&self, test: &Test, random: &mut Stream) -> Conditions {
        test.for_reacting(NEW_LEADER, random)
    }

    fn react(&mut self, event: Stimulus<'_>, controls: &mut Controls<'_>) {
        let now = controls.now();

        match event {
            Stimulus::Start => {
                controls.leave_bare_majority();
                controls.set_alarm(controls.scaled(MAX_QUIET));
            }
            Stimulus::Alarm => {
                if controls.victim().is_none() {
                    let busiest = controls.busiest();
                    controls.cut(busiest, controls.scaled(MAX_CUT), FaultKind::Partition);
                }
                controls.set_alarm(controls.scaled(MAX_QUIET));
            }
            Stimulus::Arrival { node, .. } => {
                self.heard.insert(node, now);
            }
            Stimulus::Message { node, peer, line } => {
                let is_reaction = self.heard.get(&node).is_some_and(|heard| now <= *heard + REACTION_TIME);

                if self.is_new_broadcast(node, peer, line, controls) && is_reaction {
                    self.awaits_success = true;
                    if controls.random().coin() {
                        controls.cut(node, controls.scaled(MAX_CUT), FaultKind::Partition);
                    }
                }
            }
            Stimulus::Success { node, .. } if self.awaits_success => {
                self.awaits_success = false;
                controls.cut(node, controls.scaled(MAX_CUT), FaultKind::Partition);
            }
            Stimulus::Success { .. }
            | Stimulus::Denial { .. }
            | Stimulus::Request { .. }
            | Stimulus::Sync { .. } => {}
        }
    }

    fn share_of_writes(&self) -> f64 {
        0.0
    }
}

impl NewLeader {
    /// Records a message. Returns whether it is the second message of a broadcast whose type the node has not sent for a while.
    fn is_new_broadcast(&mut self, node: usize, peer: usize, line: &str, controls: &Controls<'_>) -> bool {
        let time = controls.now();
        let key = (node, hash(message_kind(line).as_bytes()));
        let previous = self.sent.get(&key);

        let is_new = previous.is_none_or(|previous| time > previous.time + controls.scaled(PAUSE));
        let is_second =
            previous.is_some_and(|first| first.is_new && first.time == time && first.peer != peer);

        self.sent.insert(key, Sent { time, peer, is_new });
        is_second
    }
}

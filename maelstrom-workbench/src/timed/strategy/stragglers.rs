//! Strategies for short runs in which about every second message is late, each by a different delay.
//!
//! A hold treats all messages of a link alike, and `reordering` delays a message by some milliseconds. Many bugs need one message to
//! arrive after a timeout, while others are in time.
//!
//! `overtaking` also takes the two freedoms of `explore`: messages overtake each other, and in some runs each node has two clients.

use std::time::Duration;

use super::{Conditions, Controls, Named, Strategy, Test, conditions::FREE_LOAD};
use crate::{
    base::random::Stream,
    harness::nemesis::{Fate, FaultKind, Nemesis},
};

pub(crate) const STRAGGLERS: &Named =
    &Named { name: "stragglers", lack, draw: |random| draw(STRAGGLERS, random) };
pub(crate) const OVERTAKING: &Named =
    &Named { name: "overtaking", lack: lack_of_freedom, draw: |random| draw(OVERTAKING, random) };

struct Stragglers {
    named: &'static Named,
    /// The share of the messages that are late. A bug needs several late ones, and several that are not.
    share: f64,
    /// The maximum delay of a message. It varies between runs, since protocols differ in their timeouts.
    max_lateness: Duration,
}

fn lack(test: &Test) -> Option<&'static str> {
    test.lack_for_cuts().or((!test.tolerance.has(FaultKind::Hold)).then_some("nodes that survive delays"))
}

fn lack_of_freedom(test: &Test) -> Option<&'static str> {
    if !test.has_free_load() {
        Some(FREE_LOAD)
    } else if !test.may_add_overtaking() && !test.may_add_clients {
        Some("a test that leaves the order of messages or the number of clients open")
    } else {
        None
    }
}

fn draw(named: &'static Named, random: &mut Stream) -> Box<dyn Strategy> {
    Box::new(Stragglers {
        named,
        share: random.one_of(&[0.3, 0.5, 0.65]),
        max_lateness: Duration::from_millis(random.one_of(&[200, 600, 2_000])),
    })
}

impl Strategy for Stragglers {
    fn conditions(&self, test: &Test, random: &mut Stream) -> Conditions {
        let time_limit = test.given.time_limit.min(test.scaled_ms(random.one_of(&[3_000, 10_000])));
        let mut conditions = Conditions { time_limit, ..test.under_strategy(self.named) };
        let mut steering = test.steering(self.named);

        // Some bugs also need a node to be gone, but other faults hide some races.
        if random.coin() {
            let interval = test.scaled_ms(random.one_of(&[150, 600, 2_500]));
            let max_lateness = self.max_lateness * test.time_scale;
            for fault in test.tolerance.faults_beside_late_messages(max_lateness) {
                conditions.set(fault.interval_at_most(interval));
            }
            steering.awaited_lateness = test.tolerance.calm_recovery().map(|_| max_lateness);
        }

        if self.named == OVERTAKING {
            steering.adds_overtaking = test.may_add_overtaking();
            take_freedoms(&mut conditions, test, random);
        }
        Conditions { steering: Some(steering), ..conditions }
    }

    fn chooses_fates(&self) -> bool {
        true
    }

    fn fate(&mut self, link: [usize; 2], controls: &mut Controls<'_>) -> Option<Fate> {
        let max_lateness = controls.scaled(self.max_lateness);
        if controls.chance(self.share) { controls.make_late(link, max_lateness) } else { None }
    }
}

/// Adds the conditions that `explore` needs besides late messages between nodes: in some runs a second client at each node, more
/// latency, and reordered messages of services.
fn take_freedoms(conditions: &mut Conditions, test: &Test, random: &mut Stream) {
    // More operations at once also make a run longer, and most bugs need none.
    let has_two_clients = test.may_add_clients && random.below(3) == 0;
    conditions.further_clients = if has_two_clients { test.nodes } else { 0 };

    if !test.tolerance.allows_more_latency() || random.coin() {
        return;
    }

    // Without added latency, the operations of a node that only calls a service would hardly ever overlap.
    if has_two_clients {
        conditions.latency += Duration::from_millis(random.one_of(&[5, 25]));
    }
    if test.may_add_overtaking() {
        conditions.set(Nemesis::reordering().with_services());
    }
}

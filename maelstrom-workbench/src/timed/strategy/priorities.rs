//! Probabilistic concurrency testing (PCT), which uses random priorities with a few change points: S.
//! Burckhardt et al., "A Randomized Scheduler with Probabilistic Guarantees of Finding Bugs", 2010.
//!
//! There the thread with the highest priority runs. Here the bare majority with the highest priorities is connected. A run has
//! too many steps to draw change points from all, so there is one in each [`Stage`] of a node's attempt to take over.

use std::{collections::BTreeSet, time::Duration};

use super::{
    Conditions, Controls, Named, Offer, Stimulus, Strategy, Test,
    controls::DOWNTIME,
    news::{News, ObservedMessage},
};
use crate::{
    base::random::Stream,
    harness::nemesis::{FaultKind, Targets},
};

pub(crate) const PRIORITIES: &Named = &Named { name: "priorities", lack: Test::lack_for_cuts, draw };

/// The fraction of operations that are admitted while a stage waits for non-routine messages. Without a leader, only operations
/// cause any.
const PROBES: f64 = 0.15;
/// The fraction of takeovers that begin by isolating the node that serves requests. In the others it stays connected.
const SUCCESSIONS: f64 = 0.3;

#[derive(Default)]
struct Priorities {
    /// The number of non-routine messages, per node of the minority, from which the change point of an exchange is drawn.
    depth: u64,
    /// The probability that the node with the highest priority restarts at the change point of an exchange.
    restarts: f64,
    /// The maximum length of a stage. It varies between runs, since protocols differ in their timeouts.
    max_stage_length: Duration,
    /// The nodes, with the highest priority first.
    ranking: Vec<usize>,
    stage: Stage,
    deadline: Duration,
    sent: News,
    arrived: News,
    /// The nodes that have had an operation.
    called: BTreeSet<usize>,
}

/// What the next change point waits for.
#[derive(Clone, Copy, Default)]
enum Stage {
    /// An isolated node sends a non-routine message. That node gets the highest priority.
    Attempt,
    /// A non-routine message arrives, after this many others. Its sender or its receiver gets the lowest priority.
    Exchange(u64),
    /// A node acknowledges a write, and gets the lowest priority.
    #[default]
    Write,
    /// A read returns, after this many others. They show a loss before writes cover it up. Some node gets the lowest priority.
    Reads(u64),
}

fn draw(random: &mut Stream) -> Box<dyn Strategy> {
    Box::new(Priorities {
        depth: random.one_of(&[3, 5]),
        restarts: random.one_of(&[0.0, 0.5]),
        max_stage_length: Duration::from_millis(random.one_of(&[1_500, 3_000])),
        ..Priorities::default()
    })
}

impl Strategy for Priorities {
    fn conditions(&self, test: &Test, _: &mut Stream) -> Conditions {
        test.for_picking(PRIORITIES)
    }

    fn react(&mut self, event: Stimulus<'_>, controls: &mut Controls<'_>) {
        let now = controls.now();

        match event {
            Stimulus::Start => {
                self.ranking = controls.members();
                controls.random().shuffle(&mut self.ranking);
                self.begin(Stage::Write, controls);
            }
            Stimulus::Alarm if now >= self.deadline => {
                let busiest = controls.busiest();
                self.start_over(busiest, controls);
            }
            Stimulus::Message { node, peer, line } => {
                self.send(ObservedMessage::new(now, node, peer, line), controls);
            }
            Stimulus::Arrival { node, peer, line } => {
                self.arrive(ObservedMessage::new(now, node, peer, line), controls);
            }
            Stimulus::Success { node, is_write } => self.serve(node, is_write, controls),
            Stimulus::Denial { node } => self.serve(node, false, controls),
            Stimulus::Alarm | Stimulus::Request { .. } | Stimulus::Sync { .. } => {}
        }
    }

    fn admits(&mut self, offer: Offer, controls: &mut Controls<'_>) -> bool {
        // Until its first request a node may hold its messages back, which would add to the delay that a test allows.
        if self.called.insert(offer.node) {
            return true;
        }

        match self.stage {
            // A refused operation is only put off, and its client would have no other for a whole stage.
            _ if !offer.is_optional => controls.random().coin(),
            _ if self.minority().contains(&offer.node) => false,
            Stage::Attempt | Stage::Exchange(_) => controls.chance(PROBES),
            Stage::Write => offer.is_write,
            Stage::Reads(_) => !offer.is_write || !offer.has_reads,
        }
    }
}

impl Priorities {
    fn send(&mut self, message: ObservedMessage, controls: &mut Controls<'_>) {
        let is_news = self.sent.add(message, controls);

        if is_news && matches!(self.stage, Stage::Attempt) && self.minority().contains(&message.node) {
            // The ranking of the majority is shuffled, so that the sender may displace any of its nodes.
            let connected = self.majority_size();
            controls.random().shuffle(&mut self.ranking[..connected]);

            self.raise(message.node);
            self.begin_exchange(controls);
        }
    }

    fn arrive(&mut self, message: ObservedMessage, controls: &mut Controls<'_>) {
        if !self.arrived.add(message, controls) {
            return;
        }

        match &mut self.stage {
            Stage::Exchange(0) => {
                self.lower(controls.random().one_of(&[message.peer, message.node]));
                self.begin(Stage::Write, controls);

                if controls.chance(self.restarts) {
                    controls.kill(&self.ranking[..1], DOWNTIME);
                }
            }
            Stage::Exchange(left) => *left -= 1,
            _ => {}
        }
    }

    fn serve(&mut self, node: usize, is_write: bool, controls: &mut Controls<'_>) {
        match &mut self.stage {
            Stage::Write if is_write => {
                self.lower(node);
                self.begin(Stage::Reads(2), controls);
            }
            Stage::Reads(0) => self.start_over(node, controls),
            Stage::Reads(left) => *left -= 1,
            _ => {}
        }
    }

    /// Gives some node a reason to take over: it cuts off either the node that serves, or another one.
    fn start_over(&mut self, server: usize, controls: &mut Controls<'_>) {
        if controls.chance(SUCCESSIONS) {
            self.lower(server);
            self.begin_exchange(controls);
        } else {
            self.raise(server);
            if let Some(other) = self.ranking.get(1) {
                self.lower(*other);
            }
            self.begin(Stage::Attempt, controls);
        }
    }

    fn begin_exchange(&mut self, controls: &mut Controls<'_>) {
        let skipped = controls.random().below(self.depth * self.minority().len().max(1) as u64);
        self.begin(Stage::Exchange(skipped), controls);
    }

    /// Begins a stage, and isolates the nodes that now have the lowest priorities, as far as they tolerate it.
    fn begin(&mut self, stage: Stage, controls: &mut Controls<'_>) {
        self.stage = stage;
        let max_length = controls.scaled(self.max_stage_length);
        self.deadline = controls.now() + max_length;
        controls.set_alarm_after(max_length);

        controls.heal();
        for node in self.minority() {
            if !controls.take_away(*node, FaultKind::Partition, max_length) {
                controls.take_away(*node, FaultKind::Hold, max_length);
            }
        }
    }

    fn raise(&mut self, node: usize) {
        self.ranking.retain(|other| *other != node);
        self.ranking.insert(0, node);
    }

    fn lower(&mut self, node: usize) {
        self.ranking.retain(|other| *other != node);
        self.ranking.push(node);
    }

    fn majority_size(&self) -> usize {
        let nodes = self.ranking.len();
        nodes.saturating_sub(Targets::Minority.count(nodes).max(1))
    }

    fn minority(&self) -> &[usize] {
        &self.ranking[self.majority_size()..]
    }
}

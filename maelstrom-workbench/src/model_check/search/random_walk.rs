//! Random walks: single runs that go far deeper than an exhaustive search.
//!
//! For a while, each starves one node or one link, since rare bugs need a node that misses what the others
//! do.
//!
//! A walk runs real nodes instead of looking up their steps. Most of its states are new, so memoizing them would only
//! cost time.

use super::shrink::shrink;
use crate::{
    base::random::{Stream, Streams},
    model_check::{
        Action, Address, Choice, NodeIndex, StateSpace, messages::Message, state_space::Counterexample,
        trace::Outcome,
    },
};

const MAX_STEPS_PER_WALK: usize = 300;
/// The mean number of steps after which a walk picks another node or link whose messages are starved.
const MEAN_STARVATION_STEPS: u64 = 12;

// How likely choices are, relative to each other.
const DELIVERY_WEIGHT: u64 = 1_000;
const REQUEST_WEIGHT: u64 = 200;
/// The weight of all enumerated requests together.
const ENUMERATED_WEIGHT: u64 = 2 * REQUEST_WEIGHT;
const TIMER_WEIGHT: u64 = 150;
const FAULT_WEIGHT: u64 = 20;
/// The weight of a kill within a step. It is low, since each delivery and each timer has such a variant.
const KILL_IN_STEP_WEIGHT: u64 = 5;
const STARVED_WEIGHT: u64 = 1;

pub(super) struct RandomWalks {
    random: Stream,
    pub(super) made: WalkCount,
}

/// A number of walks, and of steps in all of them.
#[derive(Clone, Copy, Default)]
pub(super) struct WalkCount {
    pub(super) walks: u64,
    pub(super) steps: usize,
}

/// The part of the network whose messages are hardly ever delivered.
#[derive(Clone, Copy, Debug)]
enum Starved {
    Nothing,
    Node(Address),
    Link { src: Address, dest: Address },
}

impl RandomWalks {
    pub(super) fn new(seed: u64) -> Self {
        Self { random: Streams::new(seed).stream("walks"), made: WalkCount::default() }
    }

    /// Makes random walks until `goal` or a limit is reached. Returns the first walk that fails, shrunk.
    ///
    /// Starts and recoveries count towards the steps of the goal, since they can take most of the time.
    pub(super) fn run(&mut self, space: &mut StateSpace, goal: WalkCount) -> Option<Counterexample> {
        while !self.has_reached(space, goal) && !space.must_stop() {
            self.made.walks += 1;
            if let Some(watch) = &space.pruning.limits.watch {
                watch.add_walk();
            }

            if let Some(counterexample) = self.walk(space) {
                return Some(shrink(space, counterexample, &mut self.random));
            }
        }
        None
    }

    pub(super) fn has_reached(&self, space: &StateSpace, goal: WalkCount) -> bool {
        space.servers.executed_steps() >= goal.steps && self.made.walks >= goal.walks
    }

    fn walk(&mut self, space: &mut StateSpace) -> Option<Counterexample> {
        let end = self.made.steps + MAX_STEPS_PER_WALK;
        let mut starved = Starved::Nothing;

        space.walk(|space, actions| {
            if self.random.below(MEAN_STARVATION_STEPS) == 0 {
                starved = Starved::draw(space.servers.nodes.len(), &mut self.random);
            }

            let action = self.choose(space, starved, actions);
            if self.made.steps == end {
                return None;
            }

            self.made.steps += 1;
            Some(Choice { action, outcome: self.outcome_of(space, action) })
        })
    }

    fn choose(&mut self, space: &StateSpace, starved: Starved, actions: &[Action]) -> Action {
        let enumerated = actions.iter().filter(|action| matches!(action, Action::Request(_))).count() as u64;

        let weight = |action: &Action| match *action {
            Action::Deliver(message) => match space.messages.get(message) {
                message if starved.contains(message) => STARVED_WEIGHT,
                message if message.src.is_client() => REQUEST_WEIGHT,
                _ => DELIVERY_WEIGHT,
            },
            Action::Request(_) => ENUMERATED_WEIGHT.div_ceil(enumerated),
            Action::TimeOut(_) => REQUEST_WEIGHT,
            Action::Timer(_) => TIMER_WEIGHT,
            Action::DeliverAndKill(_) | Action::TimerAndKill(_) => KILL_IN_STEP_WEIGHT,
            // Timers without a visible effect would use up the few that a walk has.
            Action::NextTimer(_) => 0,
            Action::Duplicate(_) | Action::Lose(_) | Action::Kill(_) | Action::Change(..) => FAULT_WEIGHT,
        };

        let drawn = self.random.below(actions.iter().map(weight).sum());
        let mut sum = 0;
        let chosen = actions.iter().find(|action| {
            sum += weight(action);
            drawn < sum
        });
        *chosen.expect("the number is below the sum of all weights")
    }

    /// Picks a random outcome for an action. The action's number of outcomes is known only after it is applied, so the result may
    /// exceed that number.
    fn outcome_of(&mut self, space: &StateSpace, action: Action) -> Outcome {
        let outcomes = match action.actor(&space.messages) {
            Some(Address::Services) => Outcome::MAX_COUNT,
            Some(Address::Node(_)) if space.setup.bounds.outcomes > 1 => space.setup.bounds.outcomes,
            _ => return Outcome::FIRST,
        };

        Outcome(u16::try_from(self.random.below(outcomes.into())).expect("it is below a `u16`"))
    }
}

impl Starved {
    fn draw(nodes: usize, random: &mut Stream) -> Self {
        let kind = random.below(4);
        let mut node = || Address::Node(NodeIndex::new(random.index(nodes)));

        match kind {
            0 => Self::Nothing,
            1 => Self::Link { src: node(), dest: node() },
            _ => Self::Node(node()),
        }
    }

    fn contains(self, message: &Message) -> bool {
        match self {
            Self::Nothing => false,
            Self::Node(node) => message.src == node || message.dest == node,
            Self::Link { src, dest } => message.src == src && message.dest == dest,
        }
    }
}

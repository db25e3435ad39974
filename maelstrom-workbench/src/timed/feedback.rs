//! The feedback that a run gives to its search besides its verdict: the timers that its nodes set, and the
//! moments at which `sometimes` properties became true.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use crate::harness::{node::SimulatedNode, properties::Evaluation};

/// The number of pending timers that are examined in one run. Listing them after each step would otherwise take quadratic time.
const MAX_EXAMINED_TIMERS: usize = 50_000;

/// The feedback of one run. Each part is empty unless the run's [`Variation`](super::config::Variation) asks for it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Feedback {
    /// The length of each timer, sleep and timeout that a node has set.
    pub(crate) timer_lengths: Vec<Duration>,
    pub(crate) moments: Vec<RareMoment>,
}

/// A moment at which a `sometimes` property became true.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RareMoment {
    pub(crate) situation: Situation,
    /// The time of the main phase at which a branch takes over.
    pub(crate) time: Duration,
    /// The node that made the last step.
    pub(crate) node: usize,
    /// The number of steps that a branch has to repeat.
    pub(crate) steps: u64,
}

/// A class of moments. Each field is a set of `sometimes` properties, with one bit for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Situation {
    /// The properties that have just become true.
    rising: u64,
    /// The properties that are true.
    holding: u64,
}

impl Situation {
    pub(crate) fn holding_count(self) -> u32 {
        self.holding.count_ones()
    }
}

/// Collects the lengths of the timers that nodes set.
#[derive(Default)]
pub(crate) struct TimerSampler {
    /// The node, the deadline and the id of each timer so far.
    known: BTreeSet<(usize, Duration, u64)>,
    examined: usize,
    pub(crate) lengths: Vec<Duration>,
}

/// Collects the moments at which `sometimes` properties become true.
#[derive(Default)]
pub(crate) struct MomentSampler {
    holding: u64,
    counts: BTreeMap<Situation, u64>,
    pub(crate) last_node: usize,
    pub(crate) moments: Vec<RareMoment>,
}

impl TimerSampler {
    /// Records the timers that a node has set in its last step. `now` is by the node's clock.
    #[cold]
    pub(crate) fn add(&mut self, node: usize, now: Duration, stepped: &dyn SimulatedNode) {
        if self.examined >= MAX_EXAMINED_TIMERS {
            return;
        }

        // A program reveals only its earliest deadline.
        let mut pending = stepped.pending_timers();
        pending.extend(stepped.deadline().filter(|_| stepped.state().is_none()).map(|due| (due, 0)));
        self.examined += pending.len() + 1;

        let new = pending.iter().filter(|(due, id)| *due > now && self.known.insert((node, *due, *id)));
        self.lengths.extend(new.map(|(due, _)| due.saturating_sub(now)));
    }
}

impl MomentSampler {
    /// Updates the set of properties that hold. Returns the situation if one of them has just become true.
    #[inline]
    pub(crate) fn update(&mut self, holding: u64, evaluation: Evaluation) -> Option<Situation> {
        let rising = holding & !std::mem::replace(&mut self.holding, holding);

        // Unless evaluation is continuous, the bits of the other properties are out of date.
        let holding = if evaluation == Evaluation::Continuous { holding } else { rising };
        (rising != 0).then_some(Situation { rising, holding })
    }

    /// Counts a moment of a situation, and keeps it if it is the first, second, fourth, eighth and so on. Early moments are
    /// cheaper to repeat.
    pub(crate) fn add(&mut self, situation: Situation, time: Duration, steps: u64) {
        let count = self.counts.entry(situation).or_default();
        *count += 1;

        if count.is_power_of_two() {
            self.moments.push(RareMoment { situation, time, node: self.last_node, steps });
        }
    }
}

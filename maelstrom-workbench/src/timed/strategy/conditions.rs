//! The facts that strategies know about a test, and the conditions that they choose before a run.

use std::time::Duration;

use super::{Named, Steering};
use crate::{
    base::random::Stream,
    harness::{
        nemesis::{FaultKind, Nemesis},
        tolerance::Tolerance,
    },
};

/// The maximum rate of a varied run. The program accepts no higher one.
pub(super) const MAX_RATE: f64 = 1_000_000.0;

/// The name of the missing requirement for a test that does not [have a free load](Test::has_free_load).
pub(super) const FREE_LOAD: &str = "a random load";

/// The facts that strategies know about the test that is searched.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Test {
    pub(crate) given: Conditions,
    pub(crate) tolerance: Tolerance,
    /// The factor by which strategies multiply their durations.
    pub(crate) time_scale: u32,
    pub(crate) nodes: usize,
    pub(crate) has_ordered_links: bool,
    /// Whether the test leaves the number of clients open. By default each node then has one.
    pub(crate) may_add_clients: bool,
    /// Whether a scenario or a schedule gives the times of operations.
    pub(crate) is_scripted: bool,
    /// Whether a schedule gives the faults, too.
    pub(crate) has_schedule: bool,
}

/// The options that differ between the runs of a search. Times are whole seconds and milliseconds, so that the command line
/// can repeat a run.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Conditions {
    pub(crate) nemeses: Vec<Nemesis>,
    /// The strategy that reacts to the run, if one does.
    pub(crate) steering: Option<Steering>,
    pub(crate) rate: f64,
    pub(crate) time_limit: Duration,
    /// The mean latency.
    pub(crate) latency: Duration,
    /// The number of clients beyond those of the test.
    pub(crate) further_clients: usize,
}

impl Test {
    /// Converts milliseconds at time scale 1 to a duration at the test's scale.
    pub(super) fn scaled_ms(&self, millis: u64) -> Duration {
        Duration::from_millis(millis) * self.time_scale
    }

    /// Whether late messages may overtake each other, although the test has no fault that says so.
    pub(crate) fn may_add_overtaking(&self) -> bool {
        !self.has_ordered_links && !self.tolerance.has_reordering() && self.tolerance.has(FaultKind::Hold)
    }

    /// Whether the test has a random load, whose times a strategy may choose.
    pub(super) fn has_free_load(&self) -> bool {
        !self.is_scripted && self.given.rate > 0.0 && !self.given.time_limit.is_zero()
    }

    /// Returns what the test lacks for a strategy that isolates nodes, if anything.
    pub(super) fn lack_for_cuts(&self) -> Option<&'static str> {
        if !self.has_free_load() {
            Some(FREE_LOAD)
        } else if self.nodes < 2 {
            Some("two nodes")
        } else if !self.tolerance.has(FaultKind::Hold) && !self.tolerance.has(FaultKind::Partition) {
            Some("nodes that survive delays or partitions")
        } else {
            None
        }
    }

    /// Returns the conditions for a strategy that reacts to events. The strategy itself causes the kinds of faults that
    /// [`Controls`](super::Controls) offer. A third of the runs also have some of the other faults, at random times, and a third
    /// have a varied load.
    pub(super) fn for_reacting(&self, strategy: &'static Named, random: &mut Stream) -> Conditions {
        let is_controlled = |fault: &Nemesis| {
            matches!(fault.kind, FaultKind::Partition | FaultKind::OneWay | FaultKind::Hold | FaultKind::Kill)
        };

        let mut conditions = self.under_strategy(strategy);
        let share = random.one_of(&[0.0, 0.0, 0.5]);
        let interval = self.scaled_ms(random.one_of(&[150, 600, 2_500]));
        for fault in self.tolerance.faults().iter().filter(|fault| !is_controlled(fault)) {
            if random.fraction() < share {
                conditions.set(fault.interval_at_most(interval));
            }
        }

        if random.below(3) == 0 {
            conditions.vary_load(&self.tolerance, random);
        }
        conditions
    }

    /// Returns the conditions for a strategy that causes all faults itself, and admits only a few operations. The rate is
    /// doubled, so that it waits less for a suitable operation.
    pub(super) fn for_picking(&self, strategy: &'static Named) -> Conditions {
        Conditions { rate: (2.0 * self.given.rate).min(MAX_RATE), ..self.under_strategy(strategy) }
    }

    /// Returns the conditions for a strategy that causes all faults itself, under the test's own load.
    pub(super) fn under_strategy(&self, strategy: &'static Named) -> Conditions {
        Conditions { nemeses: Vec::new(), steering: Some(self.steering(strategy)), ..self.given }
    }

    /// Lets a strategy cause all the faults that the test allows.
    pub(super) fn steering(&self, strategy: &'static Named) -> Steering {
        let faults = self.tolerance.faults().to_vec();
        Steering { strategy, faults, adds_overtaking: false, awaited_lateness: None }
    }
}

impl Conditions {
    /// Adds a fault, in place of an earlier one of its kind and role.
    pub(super) fn set(&mut self, fault: Nemesis) {
        self.nemeses.retain(|other| (other.kind, other.aimed_at()) != (fault.kind, fault.aimed_at()));
        self.nemeses.push(fault);
    }

    /// Draws the rate, the length and the latency. Operations overlap more if they follow each other sooner, and if they
    /// take longer.
    pub(super) fn vary_load(&mut self, tolerance: &Tolerance, random: &mut Stream) {
        let seconds = self.time_limit.as_secs().div_ceil(random.one_of(&[1, 3, 5, 10])).max(1);
        let operations = self.rate * self.time_limit.as_secs_f64() * random.one_of(&[0.25, 1.0, 2.0]);

        self.time_limit = Duration::from_secs(seconds).min(self.time_limit);
        self.rate = (operations / self.time_limit.as_secs_f64()).ceil().clamp(1.0, MAX_RATE);

        let further = Duration::from_millis(random.one_of(&[0, 5, 25]));
        if tolerance.allows_more_latency() {
            self.latency += further;
        }
    }
}

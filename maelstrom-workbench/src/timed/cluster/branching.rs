//! Branch points: the time at which a search can continue a run differently, and the handover at that time.

use std::{collections::BTreeSet, time::Duration};

use super::{Cluster, phases::Phase};
use crate::harness::{
    nemesis::{Fault, windows},
    properties::Evaluation,
    schedule::Scheduled,
};

/// A branch takes over this long before the step that made a property true, so that it can delay the messages of that step.
const LEAD: Duration = Duration::from_nanos(4);

/// The time that a branch needs to end the faults that it takes over.
const MARGIN: Duration = Duration::from_millis(1);

/// The period in which a run that is not a branch reports every moment at which a `sometimes` property becomes true: this many
/// steps or `1 / SAMPLED_PART` of its time, whichever is longer. After that, it reports only the first moment of each property. A
/// late moment takes long to repeat, and evaluating properties can double the cost of a step.
const SAMPLED_STEPS: u64 = 3_000;
const SAMPLED_PART: u32 = 4;

impl Cluster<'_> {
    /// Returns which properties have to be evaluated now, in a run that reports its moments.
    pub(crate) fn evaluation(&self) -> Evaluation {
        let is_late = || {
            let is_trunk = self.config.variation.branches.is_none();
            is_trunk
                && self.run().steps > SAMPLED_STEPS
                && self.main_elapsed() > self.config.time_limit / SAMPLED_PART
        };

        match self.phases.current {
            _ if self.main_phase.awaits_branch() => Evaluation::MemoriesOnly,
            Phase::Handshake | Phase::SetUp { .. } | Phase::SetupScript { .. } | Phase::Ready => {
                Evaluation::Continuous
            }
            Phase::Main if !is_late() => Evaluation::Continuous,
            _ => Evaluation::UntilReached,
        }
    }

    /// Returns the time of the main phase at which a branch from the present moment takes over, if there can be such a branch.
    pub(crate) fn time_of_branch(&self) -> Option<Duration> {
        let now = self.main_elapsed();
        let last_point = self.config.variation.branches.as_ref().and_then(|branches| branches.list.last());

        // The search already knows the moment from which this branch started, and all earlier ones.
        let is_new = last_point.is_none_or(|last| now > last.point.time + LEAD);
        let is_free = self.phases.is_main() && !self.is_scenario_running();
        if !is_new || !is_free || now + MARGIN >= self.config.time_limit {
            return None;
        }

        // A fault may have caused the step, so the branch has to come after it.
        let steps = self.run().schedule.steps.iter().rev();
        let last_fault = steps.take_while(|step| step.time + LEAD > now).find(|step| step.is_fault());

        Some(last_fault.map_or(now.saturating_sub(LEAD), |step| step.time))
    }

    /// Lets the branch that is due take over the main phase, with the faults that are active.
    #[cold]
    pub(super) fn begin_branch(&mut self) {
        let open = windows(self.run().schedule.faults())
            .into_iter()
            .filter(|(step, _, end)| step.is_beginning() && end.is_none());
        let active: Vec<(Fault, Duration)> = open.map(|(step, start, _)| (step.clone(), start)).collect();

        let kinds: Vec<_> = active.iter().map(|(fault, _)| fault.kind()).collect();

        // To prefer a type, a burst discards operations of other types. A derived load keeps track of each operation that it draws.
        let may_discard = self.workload.has_optional_operations() && self.main_phase.derived.is_none();
        let steps = self.recording.run.schedule.steps.iter().filter(|_| may_discard);
        let types: BTreeSet<&str> = steps
            .filter_map(|step| match &step.action {
                Scheduled::Op { op, .. } => Some(&*op.f),
                Scheduled::Fault(_) => None,
            })
            .collect();

        self.main_phase.begin_branch(&self.config, self.main_elapsed(), &kinds, &Vec::from_iter(types));

        if let Some((reactor, run)) = self.strategy() {
            reactor.adopt(active, run);
        }
    }
}

//! The handover of the main phase to a [branch](Branch), which replaces the faults, the strategy and the load that were to come.

use std::{collections::VecDeque, time::Duration};

use super::{MainPhase, Ops};
use crate::{
    base::random::Streams,
    harness::{
        derived::Caller,
        nemesis::{FaultGenerator, FaultKind, Nemesis, Opening},
        workload::{GeneratorContext, Op},
    },
    timed::{
        config::ClusterOptions,
        strategy::{Branch, Burst, Reactor},
    },
};

/// The number of operations that are drawn at most to get one of the type that a burst prefers.
const MAX_DRAWS: usize = 32;

/// The operations of a [`Burst`] that have not begun yet.
pub(super) struct PendingBurst {
    times: VecDeque<Duration>,
    /// The workers of the burst's node.
    workers: Vec<usize>,
    /// The type of its operations, if it prefers one.
    preferred: Option<String>,
}

impl MainPhase {
    /// Returns the time at which the next branch takes over.
    #[inline]
    pub(crate) fn next_branch(&self) -> Option<Duration> {
        self.branches.front().filter(|_| !self.has_running_scenarios).map(|branch| branch.point.time)
    }

    /// Whether the run is still repeating an earlier one.
    #[inline]
    pub(crate) fn awaits_branch(&self) -> bool {
        !self.branches.is_empty()
    }

    /// Lets the next branch take over. Faults of the `active` kinds last at this time, and the caller passes them to the new strategy.
    /// `types` are the types of operations that a burst may prefer.
    pub(crate) fn begin_branch(
        &mut self,
        config: &ClusterOptions,
        now: Duration,
        active: &[FaultKind],
        types: &[&str],
    ) {
        let Some(mut branch) = self.branches.pop_front() else { return };

        // The branch may have waited for the scenarios.
        branch.point.time = now;

        // The search for a turning point changes the run's seed, and that has to change the branch too.
        let seed = branch.point.seed ^ config.seed.rotate_left(32);

        let reactor = Reactor::of_branch(&branch, config.tolerance(), config.seed);
        self.reactor = Some(Box::new(reactor));

        // All jumps of time together have a limit, which their generator keeps.
        self.generators.retain(|generator| generator.kind() == FaultKind::TimeJump);
        let generator = |nemesis: &Nemesis| {
            FaultGenerator::new(*nemesis, Opening::new(), Streams::new(seed))
                .beginning_at(now + super::HANDOVER)
        };
        self.generators.extend(branch.nemeses.iter().filter(|it| !active.contains(&it.kind)).map(generator));
        self.find_first_fault();

        (self.rate, self.time_limit) = (branch.rate, branch.end);
        self.idle_until = if branch.rate <= 0.0 { branch.end } else { Duration::ZERO };
        self.redraw_operations(&branch, seed);

        self.burst = branch.burst.map(|Burst { node, times }| {
            // Each type is equally likely, so that the rare ones, such as a change of the membership, get their turn.
            let preferred =
                (!types.is_empty()).then(|| Streams::new(seed).stream("burst").one_of(types).to_owned());
            let workers = (node..self.workers.count()).step_by(config.nodes.len()).collect();

            Box::new(PendingBurst { times: times.into(), workers, preferred })
        });
    }

    /// Returns the time of the burst's next operation, if a worker can take it.
    #[inline]
    pub(super) fn next_of_burst(&self) -> Option<Duration> {
        self.due_in_burst().map(|(time, _)| time)
    }

    #[inline]
    fn due_in_burst(&self) -> Option<(Duration, usize)> {
        let burst = self.burst.as_ref()?;
        let is_available =
            |worker: &&usize| self.workers.free.contains(worker) && !self.workers.is_idle(**worker);

        let time = burst.times.front().filter(|time| **time < self.time_limit)?;
        Some((*time, *burst.workers.iter().find(is_available)?))
    }

    /// Removes the burst's next operation, if it is due and a worker of its node is free.
    #[inline]
    pub(crate) fn take_op_of_burst(
        &mut self,
        elapsed: Duration,
        context: impl Fn(usize) -> GeneratorContext,
        caller: impl Fn(usize) -> Caller,
    ) -> Option<(usize, Op)> {
        let (_, worker) = self.due_in_burst().filter(|(time, _)| *time <= elapsed)?;
        let (Some(burst), Ops::Drawn(ops)) = (&mut self.burst, &mut self.ops) else { return None };

        burst.times.pop_front();
        if elapsed >= self.time_limit {
            return None;
        }

        // Only a free worker may have an operation that is put off.
        if let Some(op) = ops.put_off.remove(&worker) {
            return Some((worker, op));
        }

        let mut draw =
            || ops.draw(self.derived.as_deref_mut(), elapsed, || context(worker), || caller(worker));
        let of_preferred_type = |name: &String| (0..MAX_DRAWS).map(|_| draw()).find(|op| *op.f == **name);

        let op = burst.preferred.as_ref().and_then(of_preferred_type);
        Some((worker, op.unwrap_or_else(draw)))
    }

    /// Reseeds the times and contents of the operations for a branch. The workload's generator keeps its state, so that it still
    /// hands out each unique value only once.
    fn redraw_operations(&mut self, branch: &Branch, seed: u64) {
        let Ops::Drawn(ops) = &mut self.ops else { return };

        ops.due.redraw(seed);
        ops.content.redraw(seed);
        ops.is_late = false;

        ops.next_due = branch.point.time;
        ops.draw_next_time(branch.rate);
    }
}

//! The operations and faults of the main phase, with their times: drawn from the seed, or given by a schedule.
//!
//! `workers.rs` chooses the worker for an operation, `recovery_clock.rs` gives the cluster time between faults, and
//! `stimulus.rs` says what a message means for the strategy of a search. `branching.rs` lets a branch take over the phase.

mod branching;
mod recovery_clock;
pub(super) mod stimulus;
mod workers;

use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

use maelstrom_check::__private::CompactSort;

use self::{branching::PendingBurst, recovery_clock::RecoveryClock, workers::FreeWorkers};
use crate::{
    base::{
        history::Operation,
        layout::Roster,
        random::{Stream, Streams},
    },
    harness::{
        derived::{Caller, DerivedCalls},
        nemesis::{Fate, Fault, FaultGenerator, FaultKind, MessageFault, Nemesis},
        network::Inboxes,
        schedule::{Schedule, Scheduled, Step},
        workload::{Generator, GeneratorContext, Op, Workload},
    },
    timed::{
        cluster::earlier,
        config::ClusterOptions,
        strategy::{Branch, Reactor, Surroundings},
    },
};

/// The faults that follow the scenarios begin this long after the earlier ones have ended, so that the end of
/// an earlier fault is not mistaken for theirs.
const HANDOVER: Duration = Duration::from_micros(1);

/// The main phase. Times count from its beginning.
pub(crate) struct MainPhase {
    /// The time in the run at which it began.
    pub(super) start: Duration,
    recovery: RecoveryClock,
    pub(super) workers: FreeWorkers,
    /// The strategy of a search that causes faults, if one does.
    reactor: Option<Box<Reactor>>,
    ops: Ops,
    /// The derived load, if the test has one. It draws the operations, and leaves a share of them to the
    /// workload's generator.
    pub(super) derived: Option<Box<DerivedCalls>>,
    /// The generators of random faults. The faults that a schedule gives are in `faults`.
    generators: Vec<FaultGenerator>,
    faults: VecDeque<(Duration, Fault)>,
    /// The cached time of the next generated or scheduled fault. It is read after each event of a run, and seldom changes.
    first_fault: Option<Duration>,
    /// See [`RunRules`](crate::timed::config::RunRules).
    kills_take_turns: bool,
    /// The branches that have yet to take over.
    branches: VecDeque<Branch>,
    /// Whether scenarios are still running. No branch takes over until they have ended.
    has_running_scenarios: bool,
    /// The operations that the current branch has yet to add to the load.
    burst: Option<Box<PendingBurst>>,
    rate: f64,
    time_limit: Duration,
    /// The time until which the phase lasts even without operations and faults.
    idle_until: Duration,
}

enum Ops {
    /// One stream of operations for all workers.
    Drawn(Box<DrawnOps>),
    /// Each worker's own operations.
    Scheduled(Vec<VecDeque<ScheduledOp>>),
}

#[derive(Clone)]
struct ScheduledOp {
    time: Duration,
    /// The operation's place among the steps, in the order of their times. Operations of one instant begin in that order, so that a
    /// replay repeats the order in which they were recorded.
    place: usize,
    op: Op,
}

struct DrawnOps {
    generator: Box<dyn Generator>,
    due: Stream,
    content: Stream,
    next_due: Duration,
    /// The upper bound of the range from which `next_due` was drawn.
    latest: Duration,
    /// Whether an operation was due while no worker was free.
    is_late: bool,
    /// The operations that a strategy has put off, by their workers. Each is offered again when its worker has its turn.
    put_off: BTreeMap<usize, Op>,
}

impl MainPhase {
    pub(crate) fn new(
        config: &ClusterOptions,
        roster: &Roster,
        workload: &dyn Workload,
        streams: Streams,
    ) -> Self {
        let branches = config.variation.branches.iter().flat_map(|branches| branches.list.clone()).collect();
        let config = &*config.trunk();

        let (ops, faults) = if let Some(schedule) = config.schedule.as_deref() {
            scheduled(schedule, config.concurrency)
        } else {
            let ops = DrawnOps {
                generator: workload.generator(),
                due: streams.stream("operations.due"),
                content: streams.stream("operations.content"),
                next_due: Duration::ZERO,
                latest: Duration::ZERO,
                is_late: false,
                put_off: BTreeMap::new(),
            };
            (Ops::Drawn(Box::new(ops)), VecDeque::new())
        };
        let scenario_workers =
            if config.has_scripts() && !config.layout.has_administration { config.nodes.len() } else { 0 };
        let recovery = RecoveryClock::new(config.tolerance().calm_recovery());

        let scheduled_end = config.schedule.as_ref().and_then(|schedule| schedule.end);
        let without_load = (config.rate <= 0.0).then_some(config.time_limit);

        let mut phase = Self {
            start: Duration::ZERO,
            recovery,
            workers: FreeWorkers::new(config.concurrency - scenario_workers, roster),
            reactor: None,
            ops,
            derived: None,
            generators: Vec::new(),
            faults,
            first_fault: None,
            kills_take_turns: config.rules().kills_take_turns,
            branches,
            has_running_scenarios: config.scenario,
            burst: None,
            rate: config.rate,
            time_limit: config.time_limit,
            idle_until: scheduled_end.or(without_load).unwrap_or_default(),
        };

        // A schedule has its own faults.
        match &config.variation.during_scenarios {
            _ if config.schedule.is_some() => phase.find_first_fault(),
            Some(own) => phase.begin_recurring(own, config, Duration::ZERO),
            None => phase.begin_faults(config, Duration::ZERO),
        }
        phase
    }

    /// Begins the phase. A node that has joined in the setup does not delay the first kill.
    pub(crate) fn begin(&mut self, now: Duration) {
        self.start = now;
        self.set_all_up_since(self.recovery.since().map(|_| Duration::ZERO));
    }

    /// Notes that the scenarios have ended. If a search has waited for that, its faults replace the test's own.
    pub(crate) fn follow_scenarios(&mut self, config: &ClusterOptions, elapsed: Duration) {
        self.has_running_scenarios = false;

        if config.variation.during_scenarios.is_some() {
            self.faults.extend(self.generators.iter().filter_map(|it| Some((elapsed, it.end()?))));
            self.begin_faults(&config.trunk(), elapsed + HANDOVER);
        }
    }

    fn begin_faults(&mut self, config: &ClusterOptions, start: Duration) {
        self.reactor = config.variation.steering.clone().map(|mut steering| {
            // Saved steps of the earlier rules must meet the same lateness again.
            steering.awaited_lateness = steering.awaited_lateness.filter(|_| config.rules().kills_take_turns);

            Box::new(Reactor::new(
                &steering,
                config.tolerance(),
                start..config.time_limit,
                Streams::new(config.seed),
            ))
        });
        self.begin_recurring(&config.nemeses, config, start);
    }

    fn begin_recurring(&mut self, nemeses: &[Nemesis], config: &ClusterOptions, start: Duration) {
        let generator = |nemesis: &Nemesis| {
            let generator = FaultGenerator::new(*nemesis, config.opening(nemesis), Streams::new(config.seed));
            generator.compat(config.compat).beginning_at(start)
        };

        self.generators = nemeses.iter().map(generator).collect();
        self.find_first_fault();
    }

    /// Converts a time of the run to one of the main phase.
    #[inline]
    pub(crate) fn elapsed(&self, now: Duration) -> Duration {
        now.saturating_sub(self.start)
    }

    /// Converts a time of the main phase to one of the run.
    #[inline]
    pub(crate) fn run_time(&self, elapsed: Duration) -> Duration {
        self.start + elapsed
    }

    /// Gives a worker no further operation until it is released.
    pub(crate) fn occupy(&mut self, worker: usize) {
        self.workers.free.remove(&worker);
    }

    pub(crate) fn release(&mut self, worker: usize) {
        self.workers.free.insert(worker);
    }

    #[inline]
    pub(crate) fn has_strategy(&self) -> bool {
        self.reactor.is_some()
    }

    /// Returns the strategy of a search, if there is one, with what it may see of the run.
    #[inline]
    pub(crate) fn strategy<'r>(
        &mut self,
        now: Duration,
        config: &'r ClusterOptions,
        roster: &'r Roster,
        inboxes: Option<&'r Inboxes>,
    ) -> Option<(&mut Reactor, Surroundings<'r>)> {
        let reactor = self.reactor.as_deref_mut()?;
        let surroundings = Surroundings {
            now: now.saturating_sub(self.start),
            start: self.start,
            all_up_since: self.recovery.since(),
            latency: config.latency,
            time_scale: config.variation.time_scale.unwrap_or(1),
            names: &config.nodes,
            roster,
            inboxes,
        };
        Some((reactor, surroundings))
    }

    pub(crate) fn set_all_up_since(&mut self, since: Option<Duration>) {
        self.recovery.set_all_up_since(since);
        self.find_first_fault();
    }

    /// Updates the recovery clock when a fault begins or ends that holds messages back.
    pub(crate) fn follow(&mut self, step: &Fault, elapsed: Duration) {
        match step {
            Fault::StartHold { .. } => self.recovery.hold_begins(elapsed),
            Fault::End(FaultKind::Hold) => self.recovery.hold_ends(elapsed),
            _ => return,
        }
        self.find_first_fault();
    }

    /// Returns the next time at which the schedule ends this kind of fault, even if that is after the time limit.
    pub(crate) fn scheduled_end(&self, kind: FaultKind) -> Option<Duration> {
        self.faults.iter().find(|(_, step)| *step == Fault::End(kind)).map(|(time, _)| *time)
    }

    /// Switches to another seed for everything after a time, including the due times of pending operations and faults.
    pub(crate) fn redraw(&mut self, elapsed: Duration, seed: u64) {
        if let Ops::Drawn(ops) = &mut self.ops {
            ops.due.redraw(seed);
            ops.content.redraw(seed);
            if ops.next_due > elapsed {
                ops.next_due = elapsed + ops.due.uniform(ops.latest.saturating_sub(elapsed));
            }
        }
        self.generators.iter_mut().for_each(|generator| generator.redraw(elapsed, seed));
        self.find_first_fault();
        if let Some(reactor) = &mut self.reactor {
            reactor.redraw(seed);
        }
    }

    /// Whether copies of messages can arrive late. A strategy makes none on ordered links.
    pub(crate) fn may_copy(&self, config: &ClusterOptions) -> bool {
        let is_copy = |step: &Fault| matches!(step, Fault::Message(MessageFault { fate: Fate::Copy(_), .. }));
        let by_strategy = config.variation.steering.is_some()
            && config.schedule.is_none()
            && config.trunk().tolerance().has_duplicates();

        (by_strategy && !config.layout.ordered_links) || self.faults.iter().any(|(_, step)| is_copy(step))
    }

    /// Returns the faults that a schedule has yet to inject, each with its time in the run.
    pub(crate) fn scheduled_faults(&self) -> impl Iterator<Item = (Duration, &Fault)> {
        self.faults.iter().map(|(due, fault)| (self.run_time(*due), fault))
    }

    /// The time at which the next operation or fault is due.
    pub(crate) fn deadline(&self, elapsed: Duration) -> Option<Duration> {
        let op = match &self.ops {
            _ if !self.has_ops(elapsed) => None,
            Ops::Drawn(ops) if self.workers.has_available() => Some(ops.next_due),
            // The phase ends in time even if all clients wait, or if no node has any.
            Ops::Drawn(_) => Some(self.time_limit),
            Ops::Scheduled(ops) => {
                let next = self.workers.free.iter().filter_map(|worker| ops[*worker].front());
                earlier(next.map(|next| next.time).min(), Some(self.time_limit))
            }
        };
        let end = self.is_idle(elapsed).then(|| self.idle_until.min(self.time_limit));
        let reaction = earlier(self.next_reaction(), earlier(self.next_branch(), self.next_of_burst()));
        earlier(earlier(self.next_fault(), reaction), earlier(op, end))
    }

    /// Returns the time from which [`take_op`](Self::take_op) marks the next operation as late, if it finds no free worker.
    /// [`deadline`](Self::deadline) leaves that time out, so the mark is set by whichever event comes next.
    pub(crate) fn op_becomes_late(&self, elapsed: Duration) -> Option<Duration> {
        let Ops::Drawn(ops) = &self.ops else { return None };
        (!ops.is_late && self.has_ops(elapsed)).then_some(ops.next_due)
    }

    /// Removes the next fault, if it is due.
    pub(crate) fn take_fault(&mut self, elapsed: Duration, roster: &Roster) -> Option<Fault> {
        let due = self.next_fault().filter(|due| *due <= elapsed)?;
        self.workers.cursor += 1;
        let all_up_since = self.recovery.since();

        // All kills wait for the same recovery, so the first declared would always win.
        let mut ready = self.generators.iter_mut().filter(|it| it.due(all_up_since) == Some(due));
        let generator =
            if self.kills_take_turns { ready.min_by_key(|it| it.drawn_time()) } else { ready.next() };
        let fault = match generator {
            Some(generator) => generator.next(due, roster),
            None => self.faults.pop_front().map(|(_, fault)| fault),
        };

        self.find_first_fault();
        fault
    }

    /// Removes the next operation, if it is due and a worker is free.
    pub(crate) fn take_op(
        &mut self,
        elapsed: Duration,
        context: impl FnOnce(usize) -> GeneratorContext,
        caller: impl FnOnce(usize) -> Caller,
    ) -> Option<(usize, Op)> {
        if !self.has_ops(elapsed) {
            return None;
        }
        match &mut self.ops {
            Ops::Drawn(ops) if ops.next_due > elapsed => None,
            Ops::Drawn(ops) => {
                let Some(worker) = self.workers.next() else {
                    ops.is_late = true;
                    return None;
                };
                if std::mem::take(&mut ops.is_late) {
                    // Missed operations are not made up for.
                    ops.next_due = elapsed;
                }
                ops.draw_next_time(self.rate);

                let op = ops.put_off.remove(&worker).unwrap_or_else(|| {
                    ops.draw(self.derived.as_deref_mut(), elapsed, || context(worker), || caller(worker))
                });

                // The last ones all begin at once.
                if ops.next_due >= self.time_limit && !ops.put_off.is_empty() {
                    ops.put_off.insert(worker, op);
                    return None;
                }
                Some((worker, op))
            }
            Ops::Scheduled(ops) => {
                let waiting =
                    self.workers.free.iter().filter_map(|worker| Some((*worker, ops[*worker].front()?)));
                let (worker, first) = waiting.min_by_key(|(_, next)| next.place)?;
                if first.time > elapsed {
                    return None;
                }
                ops[worker].pop_front().map(|next| (worker, next.op))
            }
        }
    }

    /// Keeps an operation that was [taken](Self::take_op) for the next turn of its worker.
    pub(crate) fn put_off(&mut self, worker: usize, op: Op) {
        if let Ops::Drawn(ops) = &mut self.ops {
            ops.put_off.insert(worker, op);
        }
    }

    /// Removes an operation that was put off, once no worker has another turn.
    pub(crate) fn take_overdue_op(&mut self) -> Option<(usize, Op)> {
        let Ops::Drawn(ops) = &mut self.ops else { return None };
        if ops.next_due < self.time_limit {
            return None;
        }
        std::iter::from_fn(|| ops.put_off.pop_first()).find(|(worker, _)| !self.workers.is_idle(*worker))
    }

    pub(crate) fn completed(&mut self, operation: &Operation) {
        if let Ops::Drawn(ops) = &mut self.ops {
            ops.generator.completed(operation);
        }
    }

    pub(crate) fn end(&mut self, elapsed: Duration) {
        self.time_limit = elapsed;
    }

    pub(crate) fn is_over(&self, elapsed: Duration) -> bool {
        let has_faults = self.next_fault().or(self.next_reaction()).or(self.next_branch()).is_some();
        !self.has_ops(elapsed) && !has_faults && !self.is_idle(elapsed)
    }

    /// Whether there is another operation. One that was due in time, but found no free worker before the time limit,
    /// does not count.
    fn has_ops(&self, elapsed: Duration) -> bool {
        let has_next = match &self.ops {
            Ops::Drawn(ops) => self.rate > 0.0 && ops.next_due < self.time_limit,
            Ops::Scheduled(ops) => ops.iter().any(|ops| !ops.is_empty()),
        };
        has_next && elapsed < self.time_limit
    }

    /// Whether the phase goes on because the rate is zero, or because its schedule ends later.
    fn is_idle(&self, elapsed: Duration) -> bool {
        elapsed < self.idle_until.min(self.time_limit)
    }

    fn next_reaction(&self) -> Option<Duration> {
        // A scenario can end the phase earlier than the strategy expects.
        self.reactor.as_ref()?.deadline().filter(|due| *due < self.time_limit)
    }

    fn next_fault(&self) -> Option<Duration> {
        self.first_fault.filter(|due| *due < self.time_limit)
    }

    fn find_first_fault(&mut self) {
        let drawn = self.generators.iter().filter_map(|it| it.due(self.recovery.since()));
        self.first_fault = drawn.chain(self.faults.front().map(|(due, _)| *due)).min();
    }
}

impl DrawnOps {
    /// Advances `next_due` to the time of the next operation.
    fn draw_next_time(&mut self, rate: f64) {
        // At a very low rate, the time does not fit a duration.
        let twice_the_mean = Duration::try_from_secs_f64(2.0 / rate).unwrap_or(Duration::MAX);
        self.latest = self.next_due.saturating_add(twice_the_mean);
        self.next_due += self.due.uniform(twice_the_mean);
    }

    /// Draws the content of an operation.
    fn draw(
        &mut self,
        derived: Option<&mut DerivedCalls>,
        elapsed: Duration,
        context: impl FnOnce() -> GeneratorContext,
        caller: impl FnOnce() -> Caller,
    ) -> Op {
        let generate = |random: &mut Stream| self.generator.next(random, &context(), elapsed);

        match derived {
            Some(derived) => derived.next(caller(), &mut self.content, generate),
            None => generate(&mut self.content),
        }
    }
}

/// Splits the steps of a schedule by worker, in the order of their times.
fn scheduled(schedule: &Schedule, concurrency: usize) -> (Ops, VecDeque<(Duration, Fault)>) {
    let mut steps: Vec<&Step> = schedule.steps.iter().collect();
    steps.compact_sort_by_key(|step| step.time);

    let mut ops = vec![VecDeque::new(); concurrency];
    let mut faults = VecDeque::new();
    for (place, Step { time, action }) in steps.into_iter().enumerate() {
        match action {
            Scheduled::Op { worker, op } => {
                ops[worker % concurrency].push_back(ScheduledOp { time: *time, place, op: op.clone() });
            }
            Scheduled::Fault(fault) => faults.push_back((*time, fault.clone())),
        }
    }
    (Ops::Scheduled(ops), faults)
}

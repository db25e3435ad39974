//! Shrinking (test-case minimisation): finds a smaller run that fails in the same way.
//!
//! The operations and faults of a run are its [`Schedule`], which can be replayed with parts removed. Delta debugging finds
//! the parts that a failure does not need: first faults and operations, in halves, quarters and so on down to single ones
//! ("Simplifying and isolating failure-inducing input", Zeller and Hildebrandt, 2002), then nodes, clients and time. This
//! repeats until nothing more can be removed. Most failures need only the operations that the checker names, so these are
//! tried first. Otherwise a long run is cut off at its anomaly. Loss, duplication and reordering that a failure needs become
//! faults of single messages, of which few are left in the end.
//!
//! If a run stays long, a diagnosis looks for the same failure in [`other_runs`], and shrinks those.
//!
//! Only schedules within the [`Scope`] of the failure are tried: one that a right node fails, too, would explain nothing.
//!
//! Runs of processes are too slow and too flaky for that order, and have their own: see `programs::shrink`.

mod description;
mod failure;
mod other_runs;
mod scope;
mod single_messages;
pub(crate) mod smaller_schedules;
mod time_jumps;

use std::{collections::BTreeSet, fmt, ops::ControlFlow, time::Duration};

pub use self::description::{describe, describe_run};
use self::smaller_schedules::{size, with_faults, with_operations};
pub(crate) use self::{
    failure::{Failure, drop_new_findings},
    scope::Scope,
};
use super::progress::{Progress, is_past};
use crate::{
    base::{deadline::Deadline, pieces},
    harness::{
        derived::Replies,
        network::Distribution,
        record::Run,
        schedule::{Schedule, Scheduled, Step},
        workload::Workload,
    },
    report::findings::{Reduction, Size},
    timed::{
        config::{self, ClusterOptions},
        transcript::{Transcriber, Transcript},
    },
};

/// The minimum number of operations at which shrinking pins the latency of each message. A run with fewer is small enough
/// without.
const FEW_OPERATIONS: usize = 6;

/// The number of operations and faults above which a run counts as long, even if the budget allows some reruns of it.
const LONG_SCHEDULE: usize = 1_000;
/// The number of steps above which shrinking first removes operations node by node. With fewer, removing them singly is about as
/// fast.
const MANY_STEPS: usize = 100;

/// The divisors of the time up to the anomaly that give the prefixes of a run to try. A checker need not name the first
/// occurrence, so a much shorter prefix may fail too.
const PARTS_OF_BEGINNING: [u32; 4] = [64, 16, 4, 1];

/// Limits of the search for a smaller run. They are the same on every machine, unlike a limit of time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Effort {
    /// The maximum number of runs.
    pub runs: usize,
    /// The number of steps in all runs after which no further run begins.
    pub steps: u64,
}

impl Effort {
    /// The budget of a failing test, which takes a second or two in one process.
    pub const BRIEF: Self = Self { runs: 300, steps: 400_000 };
    /// Usually enough to find the smallest run.
    pub const THOROUGH: Self = Self { runs: 2_000, steps: u64::MAX };
}

/// Makes a run with other options, if it can.
pub(crate) type Rerun<'r> = &'r mut dyn FnMut(ClusterOptions) -> Option<Run>;

/// Like [`Rerun`], but also returns the transcriber with the run's steps, so that later reruns can be compared with them.
type TranscribedRerun<'r> = &'r mut dyn FnMut(ClusterOptions) -> Option<(Run, Transcriber)>;

/// A smaller run that fails in the same way as the original one.
#[derive(Clone, Debug)]
pub struct Shrunk {
    /// The smaller run.
    pub run: Run,
    /// The options that reproduce it.
    pub options: ClusterOptions,
    /// How much smaller it is.
    pub reduction: Reduction,
    /// Whether it was shrunk from another run than the original one.
    pub(crate) is_of_other_run: bool,
}

/// The runs that shrinking may begin with.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Candidates {
    Original,
    /// The original run, and runs with the same options but other seeds.
    AnySeed,
}

/// The [description](describe) of the smaller run.
impl fmt::Display for Shrunk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_of_other_run {
            write!(f, "another run, with seed {}, has ", self.run.seed)?;
        }
        f.write_str(&describe_run(self.reduction, &self.run, &self.run.reasons()))
    }
}

/// Searches for a smaller run that fails in the same way as `original`, which was made with these options.
///
/// Returns `None` if the run is valid, or if a replay of its schedule does not fail in the same way.
pub(crate) fn shrink(
    original: &Run,
    config: &ClusterOptions,
    workload: &dyn Workload,
    effort: Effort,
    candidates: Candidates,
    progress: &Progress,
    rerun: TranscribedRerun<'_>,
) -> Option<(Shrunk, Transcript)> {
    let failure = Failure::of(original)?;
    let first = config.variation.shrinks_from.as_deref();
    let mut scope = Scope::from_control_runs(original, config, |control| rerun(control).map(|(run, _)| run));

    // A short run has been replayed with the test's whole time.
    let whole_time = first.map(Schedule::length).filter(|length| *length > config.time_limit);
    if let Some(length) = whole_time {
        scope.lengthen_original(length);
    }

    let mut shrinker = Shrinker {
        failure,
        scope,
        config,
        workload,
        rerun,
        effort,
        progress,
        runs: 0,
        steps: 0,
        best: original.schedule.clone(),
        time_limit: whole_time.unwrap_or(config.time_limit),
        length: original.schedule.length(),
        pause: None,
        found: None,
        smaller: None,
    };
    if !shrinker.begin(original, first) {
        return None;
    }
    shrinker.length = shrinker.best.length();

    let (found, runs) = if candidates == Candidates::AnySeed {
        shrinker.run_with_other_runs()
    } else {
        shrinker.run();
        let runs = shrinker.runs;
        (shrinker.into_smallest(), runs)
    };

    let Found { mut run, config, transcriber } = found?;
    let (transcript, _) = run.transcribe_end(transcriber);
    drop_new_findings(&mut run, original);

    let reduction = Reduction { runs, left: Size::of(&run), original: Size::of(original) };
    let is_of_other_run = config.seed != original.schedule.seed;
    Some((Shrunk { run, options: config, reduction, is_of_other_run }, transcript))
}

/// A run that fails in the same way, with its options and its steps.
struct Found {
    run: Run,
    config: ClusterOptions,
    transcriber: Transcriber,
}

struct Shrinker<'o> {
    failure: Failure,
    scope: Scope,
    config: &'o ClusterOptions,
    workload: &'o dyn Workload,
    rerun: TranscribedRerun<'o>,
    effort: Effort,
    progress: &'o Progress,
    runs: usize,
    steps: u64,
    /// The time that the original run needs up to its failure.
    length: Duration,
    /// The deadline of the current stage of shrinking, if that stage may use only a part of the time.
    pause: Option<Deadline>,
    /// The schedule and the time limit of the run that is being shrunk.
    best: Schedule,
    time_limit: Duration,
    /// The run of the `best` schedule, unless that is still the original run.
    found: Option<Found>,
    /// An earlier failing run, kept while it is smaller than `found`. Splitting a fault into faults of single messages first
    /// makes a run larger.
    smaller: Option<Found>,
}

impl Shrinker<'_> {
    /// Looks for a first replay that fails in the same way, as short as is cheap to find. `thinned` is known to fail.
    fn begin(&mut self, original: &Run, thinned: Option<&Schedule>) -> bool {
        let named = smaller_schedules::named_operations(original);
        let only_named = Schedule { end: None, ..with_operations(&original.schedule, &named) };
        let is_long = original.steps > self.effort.steps || original.schedule.steps.len() > LONG_SCHEDULE;

        let is_enough = match thinned {
            Some(thinned) => self.try_schedule(thinned.clone()),
            None => !named.is_empty() && self.try_schedule(only_named) || is_long && self.cut_off(original),
        };

        // One more run of this size may exceed the limits.
        is_enough || original.steps <= self.effort.steps && self.try_beginning(original, &named)
    }

    fn smallest_size(&self) -> usize {
        size(self.smaller.as_ref().map_or(&self.best, |smaller| &smaller.run.schedule))
    }

    fn into_smallest(self) -> Option<Found> {
        self.smaller.or(self.found)
    }

    /// Makes a run, and keeps it if it fails in the same way.
    fn try_run(&mut self, schedule: Schedule, time_limit: Duration) -> bool {
        // The options have a copy of the schedule, which may be long.
        if self.is_exhausted() {
            return false;
        }

        let schedule = self.scope.lengthened(schedule);
        if !self.scope.has(&schedule) {
            return false;
        }

        let config = self.config_of(&schedule, time_limit);
        let Some((run, transcriber)) = self.make(config.clone()) else { return false };

        let is_alike = self.failure.is_alone_in(&run) && self.scope.has_as_played(&schedule, &run);
        if is_alike {
            self.progress.shrunk_to(Size::of(&run));
            (self.best, self.time_limit) = (schedule, time_limit);

            let previous = self.found.replace(Found { run, config, transcriber });
            let smallest = self.smaller.take().or(previous);
            self.smaller = smallest.filter(|smallest| size(&smallest.run.schedule) < size(&self.best));
        }
        is_alike
    }

    fn config_of(&self, schedule: &Schedule, time_limit: Duration) -> ClusterOptions {
        ClusterOptions { time_limit, seed: schedule.seed, ..self.config.replaying(schedule.clone()) }
    }

    /// Makes a run, if the effort allows it.
    fn make(&mut self, config: ClusterOptions) -> Option<(Run, Transcriber)> {
        if self.is_exhausted() {
            return None;
        }

        let (run, transcriber) = (self.rerun)(config)?;
        self.runs += 1;
        self.steps += run.steps;
        Some((run, transcriber))
    }

    /// Tries ever longer prefixes of a run, up to its anomaly, and returns whether one fails. Their steps are not charged to the
    /// budget, which would not reach a late anomaly. Together they take at most a few times the steps of the run itself.
    fn cut_off(&mut self, original: &Run) -> bool {
        let whole = &original.schedule;
        let anomaly =
            time_of_first_problem(original).or_else(|| smaller_schedules::end_of_named_operations(original));
        let end = anomaly.unwrap_or(Duration::MAX).min(whole.length());

        // The checker may need a later read to determine the order of the operations that it names.
        let with_later_reads = end + end / 4 + Duration::from_millis(100);
        let mut ends = PARTS_OF_BEGINNING.map(|parts| end / parts).into_iter().chain([with_later_reads]);

        let is_cut = ends.any(|end| {
            self.steps = 0;
            self.try_ending_at(whole, end)
        });
        self.steps = 0;
        is_cut
    }

    /// Tries the schedule up to the first problem, or up to the end of the operations that show the failure, since later steps
    /// can't have caused it. If that passes, tries the whole schedule. Returns whether either fails.
    fn try_beginning(&mut self, original: &Run, named: &[Step]) -> bool {
        let whole = &original.schedule;
        let timeout = self.config.timeout_of(self.workload);
        let end = time_of_first_problem(original).or_else(|| Some(named.last()?.time + timeout));

        end.is_some_and(|end| self.try_ending_at(whole, end)) || self.try_schedule(whole.clone())
    }

    /// Tries the prefix of a schedule up to `end`, unless that is the whole schedule. Returns whether it fails in the same way.
    fn try_ending_at(&mut self, whole: &Schedule, end: Duration) -> bool {
        let beginning = smaller_schedules::ending_at(whole, end);
        beginning != *whole && self.try_schedule(beginning)
    }

    /// Replaces the faults that hit messages at random by faults of the messages that they have hit. Returns whether
    /// the run still fails.
    fn single_out_messages(&mut self, fixes_latencies: bool) -> bool {
        if !fixes_latencies && !single_messages::has_random_faults(&self.best) {
            return false;
        }

        let config = self.config_of(&self.best, self.time_limit).with_journal(true);
        let run = self.make(config).map(|(run, _)| run);
        let Some(schedule) = run.and_then(|run| single_messages::with_single_messages(&run, fixes_latencies))
        else {
            return false;
        };

        // Messages are also hit while the last operations complete.
        let last = schedule.length();
        let time_limit =
            if last < self.time_limit { self.time_limit } else { Duration::from_secs(last.as_secs() + 1) };
        self.try_run(schedule, time_limit)
    }

    fn reduce_faults(&mut self) {
        let all = self.best.clone();
        self.reduce(smaller_schedules::faults(&all), |faults| with_faults(&all, faults));
    }

    fn reduce_operations(&mut self) {
        if self.scope.keeps_load {
            return;
        }

        if self.best.steps.len() > MANY_STEPS {
            self.reduce_served_nodes();
        }

        let all = self.best.clone();
        self.reduce(smaller_schedules::operations(&all), |operations| with_operations(&all, operations));
        self.relink();
    }

    /// Tries to remove all operations of one node at a time. Operations of different nodes alternate, so no contiguous piece of
    /// the schedule has only unneeded ones.
    fn reduce_served_nodes(&mut self) {
        let all = self.best.clone();
        let operations = smaller_schedules::operations(&all);
        let node_of = |step: &Step| match step.action {
            Scheduled::Op { worker, .. } => Some(worker % all.nodes.len()),
            Scheduled::Fault(_) => None,
        };

        let served: BTreeSet<_> = operations.iter().map(node_of).collect();
        self.reduce(Vec::from_iter(served), |kept| {
            let left = operations.iter().filter(|step| kept.contains(&node_of(step)));
            with_operations(&all, &left.cloned().collect::<Vec<_>>())
        });
    }

    /// Updates the links from operations to the replies of earlier calls, and keeps the result if it still fails. A link to a
    /// removed call is a fixed id, and would keep all the calls that count up to that id.
    fn relink(&mut self) {
        let Some(Found { run, .. }) = &self.found else { return };
        let replies = Replies::of(run);

        let mut schedule = self.best.clone();
        for step in &mut schedule.steps {
            if let Scheduled::Op { op, .. } = &mut step.action {
                replies.relink(op);
            }
        }

        if schedule != self.best {
            self.try_schedule(schedule);
        }
    }

    /// Runs `work` with half of the remaining budget.
    fn with_half_the_effort(&mut self, work: fn(&mut Self)) {
        let whole = self.effort;
        self.effort =
            Effort { runs: self.runs.midpoint(whole.runs), steps: self.steps.midpoint(whole.steps) };

        work(self);
        self.effort = whole;
    }

    fn is_exhausted(&self) -> bool {
        let is_paused = self.pause.is_some() && is_past(self.pause);
        self.runs >= self.effort.runs
            || self.steps >= self.effort.steps
            || is_paused
            || self.progress.is_time_up()
    }

    fn try_schedule(&mut self, schedule: Schedule) -> bool {
        self.try_run(schedule, self.time_limit)
    }

    fn run(&mut self) {
        let has_random_latencies = self.config.latency.distribution != Distribution::Constant;
        let mut operations_when_fixed = usize::MAX;

        loop {
            let before = self.best.clone();
            if self.best.end.is_some() && !self.scope.keeps_load {
                self.try_schedule(Schedule { end: None, ..before.clone() });
            }
            self.reduce_final_jumps();
            self.reduce_faults();

            // Fixed latencies are faults that have to go again, so they have to be worth it.
            let operations = smaller_schedules::operations(&self.best).len();
            let fixes_latencies =
                has_random_latencies && (FEW_OPERATIONS..operations_when_fixed).contains(&operations);
            if fixes_latencies {
                operations_when_fixed = operations;
            }

            if self.single_out_messages(fixes_latencies) {
                // While all messages keep their times, operations go most easily.
                self.with_half_the_effort(Self::reduce_operations);
                self.reduce_faults();
            }

            self.reduce_operations();
            if !self.scope.keeps_nodes {
                self.without_nodes();
            }
            // A scenario or a setup has the last clients.
            if !self.scope.keeps_load && !self.config.has_scripts() {
                self.without_clients();
            }

            self.simplify_jumps();
            self.change_steps(smaller_schedules::with_fault_on_fewer);
            if !self.scope.keeps_load {
                self.change_steps(smaller_schedules::with_shorter_wait);
                self.end_earlier();
            }

            if self.best == before || self.is_exhausted() {
                break;
            }
        }
    }

    /// Removes as many parts as possible, in smaller and smaller pieces.
    fn reduce<T: Clone>(&mut self, mut parts: Vec<T>, with: impl Fn(&[T]) -> Schedule) {
        let mut size = parts.len();
        while size > 0 && !self.is_exhausted() {
            let before = parts.len();
            pieces::remove_needless(&mut parts, size, |fewer| {
                if self.is_exhausted() {
                    return ControlFlow::Break(());
                }

                let schedule = with(fewer);
                ControlFlow::Continue(!schedule.nodes.is_empty() && self.try_schedule(schedule))
            });

            if size > 1 {
                size /= 2;
            } else if parts.len() == before {
                break;
            }
        }
    }

    /// Removes as many nodes as possible, together with the operations at them.
    fn without_nodes(&mut self) {
        let all = self.best.clone();
        let nodes = all.nodes.len();
        let each = all.concurrency.div_ceil(nodes.max(1));
        let (workload, compat) = (self.workload, self.config.compat);
        self.reduce((0..nodes).collect(), |kept| {
            let clients = config::clients(workload, kept.len(), each * kept.len(), compat);
            smaller_schedules::with_nodes(&all, kept, clients)
        });
    }

    /// Reduces the number of clients per node. The remaining clients of a node take over the operations of removed ones.
    fn without_clients(&mut self) {
        let Schedule { nodes, concurrency, .. } = &self.best;
        let (nodes, concurrency) = (nodes.len(), *concurrency);
        for each in 1..concurrency.div_ceil(nodes.max(1)) {
            let fewer = config::clients(self.workload, nodes, each * nodes, self.config.compat);
            if fewer < concurrency {
                let schedule = smaller_schedules::with_clients(&self.best, fewer);
                if self.try_schedule(schedule) {
                    break;
                }
            }
        }
    }

    /// Applies `change` to each step of the schedule repeatedly, for as long as the run still fails.
    fn change_steps(&mut self, change: fn(&Schedule, usize) -> Option<Schedule>) {
        for step in 0..self.best.steps.len() {
            while !self.is_exhausted()
                && let Some(schedule) = change(&self.best, step)
                && self.try_schedule(schedule)
            {}
        }
    }

    fn end_earlier(&mut self) {
        // A run that its failure has ended needs no more time than it took.
        if let Some(Found { run, .. }) = &self.found
            && run.schedule.end.is_some_and(|end| Some(end) < self.best.end)
        {
            self.try_schedule(Schedule { end: run.schedule.end, ..self.best.clone() });
        }

        // The option takes whole seconds only.
        let seconds = self.best.length().as_secs() + 1;
        for time_limit in [Duration::from_secs(seconds), Duration::from_secs(2 * seconds)] {
            if time_limit < self.time_limit && self.try_run(self.best.clone(), time_limit) {
                break;
            }
        }
    }
}

/// Returns the time of a run's first problem, by the clock of its schedule.
fn time_of_first_problem(run: &Run) -> Option<Duration> {
    Some(run.problems.first()?.time.saturating_sub(run.history_start.max(run.setup_end.time)))
}

//! The main loop of a search: batches of ordinary runs, each run followed by short runs, and each batch by branches.
//!
//! The runs of a batch are made in parallel, and their feedback is used only when all have ended, in the order of the runs. Work is
//! counted in steps. So a search makes the same runs on every machine.

use std::{
    cell::Cell,
    collections::BTreeMap,
    io, mem,
    ops::{ControlFlow, Range},
    sync::{Mutex, MutexGuard, OnceLock, PoisonError},
};

use super::{
    Attempt, Found, Rounds, Search,
    corpus::{Corpus, Trunk},
    discounted_failures::DiscountedFailure,
    findings::{Findings, Place, RunKind},
    is_wrong,
    short_runs::{self, Allowance},
    time_scale::TimeScales,
};
use crate::{
    base::{
        clock::AwakeInstant,
        parallel::{cores, for_each},
    },
    harness::{panics::without_messages, schedule::Schedule},
    timed::{
        config::ClusterOptions,
        strategy::{Named, StrategySpec},
    },
};

/// The number of runs after which a search ends if no operation has succeeded in any.
const MAX_RUNS_WITHOUT_SUCCESS: u64 = 30;

/// The sizes of a batch in a search that branches. They decide when the corpus grows, so they can't depend on the number of cores.
const BATCH_SIZES: Range<u64> = 2..64;

/// The maximum number of branches that are drawn from the same corpus, and made in parallel.
const MAX_GENERATION: u64 = 32;

/// The percentage of the short runs' step budget that goes to branches instead, once a `sometimes` property has held.
const BRANCH_PERCENT: u64 = 75;

/// In a test with invariants, only one in this many branches has a recovery, which often takes more steps than the branch itself.
const BRANCHES_PER_RECOVERY: u64 = 4;

/// A search in progress.
pub(super) struct Searcher<'s> {
    search: &'s Search,
    given: &'s ClusterOptions,
    rounds: Rounds<'s>,
    make_run: &'s (dyn Fn(ClusterOptions) -> Attempt + Sync),
    start: AwakeInstant,
    findings: Mutex<Findings>,
    /// The schedule of the first plain run, which has the test's own load.
    own_load: OnceLock<Schedule>,
    time_scales: OnceLock<TimeScales>,
    /// For each share of short runs, the number of ordinary runs that one batch of them follows.
    runs_to_pay: Vec<OnceLock<u64>>,
}

/// The cost of some runs, and the moments in them from which the search may branch.
#[derive(Default)]
struct Outcome {
    /// The steps that count towards the allowance of branches.
    steps: u64,
    trunks: Vec<Trunk>,
}

/// The state of a search's branches between two batches.
struct Branching {
    corpus: Corpus,
    /// The steps that branches may take in the search so far, and those that they have taken.
    allowed_steps: u64,
    spent_steps: u64,
    branches: u64,
}

impl<'s> Searcher<'s> {
    pub(super) fn new(
        search: &'s Search,
        given: &'s ClusterOptions,
        rounds: Rounds<'s>,
        make_run: &'s (dyn Fn(ClusterOptions) -> Attempt + Sync),
    ) -> Self {
        let start = AwakeInstant::now();

        Self {
            search,
            given,
            make_run,
            start,
            findings: Mutex::new(Findings::new(&rounds, start)),
            own_load: OnceLock::new(),
            time_scales: OnceLock::new(),
            runs_to_pay: vec![OnceLock::new(); rounds.shares().len()],
            rounds,
        }
    }

    pub(super) fn run(self) -> io::Result<Found> {
        if self.rounds.only().is_some_and(|spec| !spec.is_plain()) {
            let (plain, _) = without_messages(|| (self.make_run)(self.given.clone()))?;
            self.own_load.get_or_init(|| plain.schedule);
        }

        // The first run ends before any other begins. Many bugs show at once, and the later runs need its load and its timers.
        let mut branching =
            Branching { corpus: Corpus::new(self.given.seed), allowed_steps: 0, spent_steps: 0, branches: 0 };
        self.make_ordinary(0, false).trunks.into_iter().for_each(|trunk| branching.corpus.add(trunk));

        let mut next = 1;
        while let Some(batch) = self.batch_from(next) {
            let has_branches = !branching.corpus.is_empty();
            next = batch.end;

            let jobs = batch.map(|number| (Place::ordinary(number), number));
            let Some(outcome) = self.in_parallel(jobs, |_, number| self.make_ordinary(number, has_branches))
            else {
                break;
            };

            branching.allowed_steps += outcome.steps;
            outcome.trunks.into_iter().for_each(|trunk| branching.corpus.add(trunk));
            while self.make_generation(next - 1, &mut branching).is_some() {}
        }

        self.findings.into_inner().unwrap_or_else(PoisonError::into_inner).conclude()
    }

    /// Returns the numbers of the next ordinary runs, unless the search is over.
    fn batch_from(&self, next: u64) -> Option<Range<u64>> {
        // Batches grow slowly. Otherwise, while one thread waits for a core, others get far beyond its failing run.
        let size = if self.may_branch() {
            (next / 2).clamp(BATCH_SIZES.start, BATCH_SIZES.end)
        } else {
            (next / 2).max(cores() as u64)
        };

        let findings = self.findings();
        let limit = if findings.has_success { u64::MAX } else { MAX_RUNS_WITHOUT_SUCCESS };
        let batch = next..(next + size).min(self.search.runs).min(limit);

        (!batch.is_empty() && !findings.is_over_before(Place::ordinary(next))).then_some(batch)
    }

    /// Does the jobs on all cores, and joins their outcomes in the order of the jobs. Returns `None` if the search has ended first.
    fn in_parallel<J>(
        &self,
        jobs: impl Iterator<Item = (Place, J)> + Send,
        work: impl Fn(Place, J) -> Outcome + Sync,
    ) -> Option<Outcome> {
        let outcomes = Mutex::new(BTreeMap::new());

        let flow = for_each(jobs.enumerate(), |(position, (place, job))| {
            if !self.is_needed(place) {
                return ControlFlow::Break(());
            }
            let outcome = work(place, job);
            outcomes.lock().unwrap_or_else(PoisonError::into_inner).insert(position, outcome);
            ControlFlow::Continue(())
        });
        flow.continue_value()?;

        let mut all = Outcome::default();
        for Outcome { steps, trunks } in
            outcomes.into_inner().unwrap_or_else(PoisonError::into_inner).into_values()
        {
            all.steps += steps;
            all.trunks.extend(trunks);
        }
        Some(all)
    }

    /// Makes an ordinary run and the short runs after it. If the search `has_branches`, a part of the short runs' step budget is
    /// set aside for branches.
    fn make_ordinary(&self, number: u64, has_branches: bool) -> Outcome {
        let seed = self.rounds.seed_of(number);
        let spec = self.spec_of(self.rounds.strategy_of(number), seed);
        let Outcome { steps: cost, mut trunks } = self.make(Place::ordinary(number), spec, seed);

        let mut for_branches = 0;
        for (share, runs_to_pay) in self.rounds.shares().iter().zip(&self.runs_to_pay) {
            let mut steps = share.steps_after(cost);
            if has_branches {
                let part = steps * BRANCH_PERCENT / 100;
                for_branches += part;
                steps -= part;
            }

            let paying_runs = *runs_to_pay.get().unwrap_or(&1);
            if !number.is_multiple_of(paying_runs) {
                continue;
            }

            let place = Place { number, kind: RunKind::Short };
            let mut allowance = Allowance::new(steps.saturating_mul(paying_runs));
            let mut index = 0;

            while allowance.has_room() && self.is_needed(place) {
                let seed = short_runs::seed_of(self.given.seed, number, index);
                let outcome = self.make(place, self.spec_of(share.strategy, seed), seed);

                allowance.spend(outcome.steps);
                trunks.extend(outcome.trunks);
                index += 1;
            }
            // Only the first run's short runs can decide this in the same way on every machine.
            runs_to_pay.get_or_init(|| allowance.runs_to_pay());
        }

        // A test that has no short runs still gets some branches.
        let steps = if has_branches { for_branches.max(cost / 2) } else { 0 };
        Outcome { steps, trunks }
    }

    /// Makes a generation of branches after the ordinary run with this number. Returns `None` if no branch is due.
    fn make_generation(&self, number: u64, branching: &mut Branching) -> Option<()> {
        let Branching { corpus, allowed_steps, spent_steps, branches } = branching;
        let left = allowed_steps.checked_sub(*spent_steps).filter(|left| *left > 0)?;

        // The first branch shows how many steps one takes.
        let mean_cost = spent_steps.checked_div(*branches).unwrap_or(left).max(1);
        let numbers = *branches..*branches + (left / mean_cost).clamp(1, MAX_GENERATION);
        *branches = numbers.end;

        let draw = |branch| Some((Place { number, kind: RunKind::Branch(branch) }, corpus.draw_branch()?));
        let jobs = numbers.map(draw).collect::<Option<Vec<_>>>()?;
        let outcome =
            self.in_parallel(jobs.into_iter(), |place, (spec, seed)| self.make(place, spec, seed))?;

        *spent_steps += outcome.steps;
        outcome.trunks.into_iter().for_each(|trunk| corpus.add(trunk));
        Some(())
    }

    /// Makes one run, and the control runs that a failure needs. Returns the steps of all of them.
    fn make(&self, place: Place, spec: StrategySpec, seed: u64) -> Outcome {
        let cost = Cell::new(0);
        let make_run = &|mut config: ClusterOptions| {
            config.variation.is_extra = place.is_extra();

            let attempt = (self.make_run)(config);
            cost.set(cost.get() + attempt.as_ref().map_or(0, |(run, _)| short_runs::cost_of(run)));
            attempt
        };

        let mut varied = self.rounds.config_for(&spec, seed);
        let mut sampling = varied.clone();
        sampling.variation.samples_timers = self.rounds.only().is_none() && self.time_scales.get().is_none();
        sampling.variation.samples_moments = self.may_branch();
        sampling.variation.skips_recovery = self.search.has_invariants
            && matches!(place.kind, RunKind::Branch(number) if !number.is_multiple_of(BRANCHES_PER_RECOVERY));

        let (mut discounted, mut moments) = (None, Vec::new());
        let attempt = without_messages(|| {
            let skips_recovery = sampling.variation.skips_recovery;
            let (mut run, mut transcript) = make_run(sampling)?;
            let feedback = mem::take(&mut transcript.feedback);

            // The specification stands for the whole run, so only that run can fail.
            if skips_recovery && is_wrong(&run, false) {
                (run, transcript) = make_run(varied.clone())?;
            }

            // Unless the test names a strategy, the first run is plain.
            self.time_scales.get_or_init(|| TimeScales::estimate(feedback.timer_lengths, self.given));
            let own_load = self.own_load.get_or_init(|| run.schedule.clone());

            if spec.is_short()
                && short_runs::discount_if_too_short(&mut run, &mut varied, self.given, make_run)?
            {
                discounted = Some(DiscountedFailure::of_short_run());
            } else if !spec.is_plain() {
                discounted = DiscountedFailure::apply(&mut run, self.given, &mut varied, own_load, make_run)?;
            }

            // The branches of a discounted run would mostly be discounted too.
            if discounted.is_none() {
                moments = feedback.moments;
            }
            Ok((run, transcript))
        });

        // The time scale of a plain run matters only to its branches.
        let trunk = (!moments.is_empty()).then(|| {
            let time_scale = if spec.is_plain() { self.time_scale_of(seed, true) } else { spec.time_scale };
            Trunk { spec: StrategySpec { time_scale, ..spec.clone() }, seed, moments }
        });

        self.findings().add(place, spec, attempt, varied, discounted);
        Outcome { steps: cost.get(), trunks: trunk.into_iter().collect() }
    }

    fn spec_of(&self, strategy: &'static Named, seed: u64) -> StrategySpec {
        let spec = StrategySpec::from(strategy);

        match self.rounds.only() {
            Some(only) => only.clone(),
            None if spec.is_plain() => spec,
            None => StrategySpec { time_scale: self.time_scale_of(seed, strategy.is_short()), ..spec },
        }
    }

    fn time_scale_of(&self, seed: u64, is_short: bool) -> u32 {
        self.time_scales.get().map_or(1, |scales| scales.draw(seed, is_short))
    }

    fn may_branch(&self) -> bool {
        self.search.has_sometimes && self.rounds.may_branch()
    }

    fn is_needed(&self, place: Place) -> bool {
        let is_late = self.search.time_limit.is_some_and(|limit| self.start.elapsed() >= limit);
        !is_late && !self.findings().is_over_before(place)
    }

    fn findings(&self) -> MutexGuard<'_, Findings> {
        self.findings.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

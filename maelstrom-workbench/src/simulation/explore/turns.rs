//! Which model check of [`explore`](crate::Simulation::explore) goes next, and for how long.
//!
//! Work is counted in steps, never in time, so the turns are the same on every machine. The checks get at least as much work as the runs have had, apart from the short ones.
//! Within that, the rung of the [ladder](super::ladder) that is furthest behind its share goes next, and begins anew with more states.

use std::{ops::ControlFlow, sync::Arc, time::Duration};

use super::{
    checks::{Check, ModelChecks},
    ladder::{Common, Rung, ladder},
    objection::Objection,
};
use crate::{
    base::{clock::AwakeInstant, deadline::Deadline},
    harness::{checker::format, tolerance::Tolerance},
    model_check::{self, Cutoff, Watch, Work},
    simulation::TestDefinition,
    timed::search::{Rounds, Turn},
};

/// The steps of runs before the first check. Most bugs show sooner, and a check has a cost even if it is small.
const HEAD_START: u64 = 200_000;

/// In the end, the checks have had at least this many steps for each run. The runs of a small protocol would leave them too few.
const MIN_STEPS_PER_RUN: u64 = 2_000;

/// The states of a rung's first check, and by how much each further check multiplies them.
const FIRST_STATES: usize = 1_000;
const GROWTH: usize = 4;
/// The steps that nodes may execute for each state of a check. Otherwise its recoveries alone could take far more work than it is due.
const EXECUTED_STEPS_PER_STATE: usize = 10;
/// The steps that a first check is expected to take. Without them, all rungs would begin before any got its second check.
const FIRST_WORK: u64 = 20_000;

/// A warm-up lasts until a run has served its first operation, within these limits. Common election timeouts are shorter than the least.
const MIN_WARM_UP: Duration = Duration::from_millis(700);
const MAX_WARM_UP: Duration = Duration::from_secs(5);

const TIMERS_LEFT_TO_RUNS: &str = "timers fired only in the runs. `every_order` can fire them too";

/// The checks of one test, in progress.
pub(super) struct Checker<'t> {
    test: &'t TestDefinition,
    /// The test with a longer recovery. It takes over once an order has failed for lack of time, since that order would end each check.
    patient: Option<TestDefinition>,
    common: Common,
    /// The longest time for which a run holds a message, if the test bounds that.
    max_hold: Option<Duration>,
    /// The end of the test's `search_time`.
    deadline: Option<Deadline>,
    /// All checks share it, from the first turn on.
    watch: Option<Watch>,
    climbs: Vec<Climb>,
    work: u64,
    results: ModelChecks,
}

/// The progress on one rung.
struct Climb {
    rung: Rung,
    work: u64,
    next_states: usize,
    last_check: Option<Check>,
}

impl<'t> Checker<'t> {
    pub(super) fn new(test: &'t TestDefinition) -> Self {
        let config = test.config_of(test.seeds.start, false);
        let rounds = Rounds::new(&config, &test.search.survives);
        let tolerance = rounds.tolerance();

        let max_hold = tolerance.max_general_delay().or(config.max_delay);
        let common = Common {
            warm_up: MIN_WARM_UP,
            has_load: !test.has_no_load(),
            // Only times could tell whether a timer may overtake a message.
            has_timers: max_hold.is_none(),
            has_changes: config.layout.has_upgrades() || !config.layout.spare_nodes.is_empty(),
        };

        let rungs = ladder(&tolerance.single_faults(&config.nodes), common);
        let without_rungs = rungs
            .is_empty()
            .then(|| format!("the test bounds its delays and has no load, so {TIMERS_LEFT_TO_RUNS}"));
        let results = ModelChecks {
            obstacle: test.obstacle_to_exploring().or(without_rungs),
            left_to_runs: left_to_runs(tolerance, &config.nodes, common),
            ..ModelChecks::default()
        };

        let climb = |rung| Climb { rung, work: 0, next_states: FIRST_STATES, last_check: None };
        let climbs = rungs.into_iter().map(climb).collect();
        let deadline = test.search.time_limit.map(Deadline::set_by_user);

        Self { test, patient: None, common, max_hold, deadline, watch: None, climbs, work: 0, results }
    }

    /// Makes checks until they have had as much work as the runs. Breaks if one fails.
    pub(super) fn take_turn(&mut self, turn: &Turn) -> ControlFlow<()> {
        if turn.is_last && !turn.has_success {
            self.results.obstacle.get_or_insert_with(|| "no operation succeeded in any run".to_owned());
        }
        if turn.steps < HEAD_START && !turn.is_last {
            return ControlFlow::Continue(());
        }

        // The call that repeats a check names whole milliseconds.
        let served = turn.first_success.unwrap_or_default().clamp(MIN_WARM_UP, MAX_WARM_UP);
        self.common.warm_up = Duration::from_millis(
            served.as_micros().div_ceil(1_000).try_into().expect("it is a few seconds"),
        );

        let min_work = if turn.is_last { turn.runs.saturating_mul(MIN_STEPS_PER_RUN) } else { 0 };
        let watch = self
            .watch
            .get_or_insert_with(|| Watch::beside_runs(Arc::clone(&turn.progress), self.deadline))
            .clone();

        while self.work < turn.steps.max(min_work) && self.may_go_on() {
            let Some(height) = self.next_rung() else { break };

            self.check(height, &watch);
        }
        watch.note_progress();

        if self.has_failed() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    pub(super) fn conclude(self) -> ModelChecks {
        let checks: Vec<Check> = self.climbs.into_iter().filter_map(|climb| climb.last_check).collect();
        let without_checks =
            checks.is_empty().then(|| "`search_time` ended before the first check".to_owned());

        ModelChecks {
            checks,
            obstacle: self.results.obstacle.or(without_checks),
            warm_up: self.common.warm_up,
            ..self.results
        }
    }

    fn has_failed(&self) -> bool {
        self.climbs.iter().filter_map(|climb| climb.last_check.as_ref()).any(Check::fails_test)
    }

    fn may_go_on(&self) -> bool {
        let is_late = self.deadline.is_some_and(|deadline| deadline.is_past(AwakeInstant::now()));
        self.results.obstacle.is_none() && !self.has_failed() && !is_late
    }

    /// Returns the open rung that is furthest behind its share.
    ///
    /// A rung can't be completed before the rungs that it includes, so each of those that is open lowers its share. Rungs that differ
    /// only in their faults divide one share, so that more faults take nothing from the others.
    fn next_rung(&self) -> Option<usize> {
        let open = || self.climbs.iter().enumerate().filter(|(_, climb)| climb.is_open());

        let weighted_work = |climb: &Climb| {
            let included = open().filter(|(_, other)| climb.rung.includes(&other.rung)).count() as u64;
            let alike = open().filter(|(_, other)| climb.rung.is_beside(&other.rung)).count() as u64;
            (climb.work + FIRST_WORK).saturating_mul(included * included * alike)
        };
        open().min_by_key(|(_, climb)| weighted_work(climb)).map(|(height, _)| height)
    }

    fn check(&mut self, height: usize, watch: &Watch) {
        let climb = &mut self.climbs[height];
        let (bounds, code) = climb.rung.bounds(self.common);
        let states = climb.next_states;
        let cutoff = Cutoff { states, executed_steps: states.saturating_mul(EXECUTED_STEPS_PER_STATE) };

        let test = self.patient.as_ref().unwrap_or(self.test).with_any_delay();
        let work = Arc::<Work>::default();
        let result = test.model_check(bounds, &work, |plan| model_check::check_until(plan, cutoff, watch));

        climb.work += work.steps().max(1);
        self.work += work.steps().max(1);
        self.results.states += result.states;
        self.results.obstacle = result.obstacle_to_any_bounds().filter(|_| result.failure.is_none());

        // The step debugger must not open at an order that does not count.
        let objection = self.test.with_any_delay().objection_to(&result, self.max_hold);
        let result = if objection.is_none() { test.end_model_check(result) } else { result };

        let recovery = self.patient.as_ref().map_or_default(TestDefinition::calls_for_recovery);
        let call = format!("{recovery}.every_order({code})");
        let check = Check { rung: climb.rung.clone(), call, result, objection };

        if objection == Some(Objection::TooLittleTime) && self.patient.is_none() {
            self.patient = Some(self.test.with_whole_time_to_recover());
            self.results.impatient_check = Some(check);
            return;
        }

        climb.last_check = Some(check);
        if climb.is_open() {
            climb.next_states = states.saturating_mul(GROWTH);
        } else {
            self.go_on_from(height);
        }
    }

    /// Lets the rungs that include a finished rung go on from its size and its work, since they are at least as large.
    fn go_on_from(&mut self, height: usize) {
        let Climb { work, next_states, .. } = self.climbs[height];
        let rung = self.climbs[height].rung.clone();

        for higher in self.climbs.iter_mut().filter(|climb| climb.rung.includes(&rung)) {
            higher.work = higher.work.max(work);
            higher.next_states = higher.next_states.max(next_states);
        }
    }
}

impl Climb {
    /// Whether more states could tell more.
    fn is_open(&self) -> bool {
        self.last_check.as_ref().is_none_or(|check| check.result.is_too_large())
    }
}

/// Says what the test allows, but no rung has.
fn left_to_runs(tolerance: &Tolerance, nodes: &[String], common: Common) -> Vec<String> {
    let timers =
        (!common.has_timers).then(|| format!("the test bounds its delays, so {TIMERS_LEFT_TO_RUNS}"));
    let mut gaps = Vec::from_iter(timers);

    let faults = tolerance.faults_of_runs_only(nodes).map(|fault| {
        let role = fault.aimed_at().map_or_default(|role| format!(" at {role}"));
        format!("`{}`{role}", fault.kind.name())
    });
    let faults: Vec<String> = faults.collect();

    if !faults.is_empty() {
        gaps.push(format!("only the runs had the faults {}", format::list(&faults, "and")));
    }
    gaps
}

//! [`Simulation::explore`]: a randomized search that takes turns with model checks.
//!
//! Work is counted in steps, never in time, so the turns are the same on every machine. The checks get at least as much work as the runs have had.
//! Within that, the rung of the [`ladder`] that is furthest behind its share goes next, and begins anew with more states.

mod ladder;

use std::{ops::ControlFlow, sync::Arc, time::Duration};

use maelstrom::Node;

use self::ladder::{Common, Rung, ladder};
use super::{Report, Simulation, TestDefinition};
use crate::{
    harness::{checker::format, nemesis::Nemesis},
    model_check::{self, Exploration, Work},
    timed::search::{Rounds, Turn},
};

/// The steps of runs before the first check. Most bugs show sooner, and a check has a cost even if it is small.
const HEAD_START: u64 = 200_000;

/// In the end, the checks have had at least this many steps for each run. The runs of a small protocol would leave them too few.
const MIN_STEPS_PER_RUN: u64 = 2_000;

/// The states of a rung's first check, and by how much each further check multiplies them.
const FIRST_STATES: usize = 1_000;
const GROWTH: usize = 4;
/// The steps that a first check is expected to take. Without them, all rungs would begin before any got its second check.
const FIRST_WORK: u64 = 20_000;

/// A warm-up lasts until a run has served its first operation, within these limits. Common election timeouts are shorter than the least.
const MIN_WARM_UP: Duration = Duration::from_millis(700);
const MAX_WARM_UP: Duration = Duration::from_secs(5);

/// What the model checks of a test have shown.
#[derive(Clone, Debug, Default)]
pub(super) struct ModelChecks {
    /// The check that has failed, with the call that repeats it.
    pub(super) failure: Option<(Exploration, String)>,
    /// The lines of a pass.
    pub(super) summary: String,
}

/// The checks of one test, in progress.
struct Checker {
    /// With the bound on delays that a search would obey.
    test: TestDefinition,
    /// The calls that turn the user's test into that one.
    calls: String,
    climbs: Vec<Climb>,
    warm_up: Duration,
    work: u64,
    /// The work that the checks get even if the runs have had less.
    min_work: u64,
    states: usize,
    failure: Option<(Exploration, String)>,
    /// Why there are no checks, or no further ones.
    obstacle: Option<String>,
    /// Why the first complete check that proves nothing does not.
    doubt: Option<String>,
}

/// The progress on one rung.
#[derive(Clone)]
struct Climb {
    rung: Rung,
    work: u64,
    next_states: usize,
    has_begun: bool,
    end: Option<End>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    Complete,
    /// More states would not help.
    Doubtful,
}

impl<N: Node> Simulation<N> {
    /// Tests a protocol in both ways: makes up to `runs` runs as [`find`](Self::find) does, and gives at least as much work to model checks
    /// as [`every_order`](Self::every_order) makes them. The two take turns, and each finds bugs that the other misses.
    ///
    /// ```
    #[doc = include_str!("../gossip.txt")]
    /// use maelstrom_workbench::nemesis::Nemesis;
    ///
    /// let test = Simulation::<Replica>::new(Broadcast).nodes(3).time_limit(Duration::from_secs(5));
    /// test.nemesis(Nemesis::partitions()).survives([Nemesis::loss()]).explore(30).assert_valid();
    /// ```
    ///
    /// A pass prints the number of runs, and the bounds that were searched completely. A failure prints the call of `find` or
    /// `every_order` that repeats it. The result depends on the test and its first [seed](Self::seeds), and not on the machine.
    ///
    /// # The model checks
    /// Their bounds rise by a fixed ladder, up to three operations, six timers and one fault. A check begins after a
    /// [warm-up](crate::Bounds::after), which lasts until the first run has served an operation: at least 0.7 s, and at most 5 s.
    ///
    /// A check does nothing that the test has not declared:
    ///
    /// - Its faults are those of [`nemesis`](Self::nemesis) and [`survives`](Self::survives), at their roles. A partition loses one
    ///   message. Only kills, disk losses and leaves can be aimed at a role, so other faults with a role are left to the runs.
    /// - It obeys each [assumption](Self::assume) and [`max_delay`](Self::max_delay). Where `find` would add only short delays or none, as
    ///   in a test with a scenario, so does the check.
    /// - All nodes share [one clock](crate::Bounds::synchronized_clocks). Wrong clocks, pauses and jumps of time are left to the runs.
    ///
    /// A test that can't be model checked gets only the runs, and a line that says why.
    ///
    /// # Panics
    /// Like [`find`](Self::find).
    #[track_caller]
    pub fn explore(&self, runs: u64) -> Report {
        self.test.explore(runs)
    }
}

impl TestDefinition {
    #[track_caller]
    fn explore(&self, runs: u64) -> Report {
        self.check_setup();

        let mut checker = Checker::new(self, runs);
        let report = self.find_beside(runs, Some(&mut |turn| checker.take_turn(turn)));
        report.with_model_checks(checker.conclude())
    }

    /// Says why the checks could not keep to the test, or not be made at all.
    fn obstacle_to_exploring(&self) -> Option<String> {
        if self.config.schedule.is_some() {
            return Some("a schedule fixes the operations and the faults".to_owned());
        }
        if self.has_administration() {
            return Some("a model check does not run the scenario of a workload".to_owned());
        }
        self.obstacle_to_model_check()
    }
}

impl Checker {
    fn new(given: &TestDefinition, runs: u64) -> Self {
        let mut test = given.clone();
        let mut calls = String::new();

        let config = given.config_of(given.seeds.start, false);
        let delay = Rounds::new(&config, &given.search.survives).max_general_delay();
        if let Some(delay) =
            delay.filter(|delay| given.config.max_delay.is_none_or(|declared| *delay < declared / 2))
        {
            test.config.max_delay = Some(delay);
            calls = format!(".max_delay(Duration::from_nanos({}))", delay.as_nanos());
        }

        let declared: Vec<Nemesis> = [&given.config.nemeses[..], &given.search.survives].concat();
        let ladder = ladder(&declared, &config.nodes, !given.has_no_load());
        let climb = |rung| Climb { rung, work: 0, next_states: FIRST_STATES, has_begun: false, end: None };

        Self {
            obstacle: given.obstacle_to_exploring(),
            test,
            calls,
            climbs: ladder.into_iter().map(climb).collect(),
            warm_up: MIN_WARM_UP,
            work: 0,
            min_work: runs.saturating_mul(MIN_STEPS_PER_RUN),
            states: 0,
            failure: None,
            doubt: None,
        }
    }

    /// Makes checks until they have had as much work as the runs. Breaks if one fails.
    fn take_turn(&mut self, turn: Turn) -> ControlFlow<()> {
        if turn.steps < HEAD_START && !turn.is_last {
            return ControlFlow::Continue(());
        }

        // The call that repeats a check names whole milliseconds.
        let served = turn.first_success.unwrap_or_default().clamp(MIN_WARM_UP, MAX_WARM_UP);
        self.warm_up = Duration::from_millis(
            served.as_micros().div_ceil(1_000).try_into().expect("it is a few seconds"),
        );

        // A search that `search_time` has ended gets no more than its runs have had.
        let goal = if turn.is_last && self.test.search.time_limit.is_none() {
            turn.steps.max(self.min_work)
        } else {
            turn.steps
        };

        while self.work < goal && self.obstacle.is_none() && self.failure.is_none() {
            let Some(height) = self.next_rung() else { break };

            self.check(height);
        }
        if self.failure.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    /// Returns the open rung that is furthest behind its share.
    ///
    /// A rung can't be completed before the rungs that it includes, so each of those that is open lowers its share. Rungs that differ
    /// only in their faults divide one share, so that more faults take nothing from the others.
    fn next_rung(&self) -> Option<usize> {
        let open = || self.climbs.iter().enumerate().filter(|(_, climb)| climb.end.is_none());

        let weighted_work = |climb: &Climb| {
            let included = open().filter(|(_, other)| climb.rung.includes(&other.rung)).count() as u64;
            let alike = open().filter(|(_, other)| climb.rung.is_beside(&other.rung)).count() as u64;
            (climb.work + FIRST_WORK).saturating_mul(included * included * alike)
        };
        open().min_by_key(|(_, climb)| weighted_work(climb)).map(|(height, _)| height)
    }

    fn check(&mut self, height: usize) {
        let layout = self.test.layout();
        let common = Common {
            warm_up: self.warm_up,
            has_load: !self.test.has_no_load(),
            has_changes: layout.has_upgrades() || !layout.spare_nodes.is_empty(),
        };
        let climb = &mut self.climbs[height];
        let (bounds, code) = climb.rung.bounds(common);

        let work = Arc::<Work>::default();
        let result = self
            .test
            .with_new_lookups()
            .model_check(bounds, &work, |plan| model_check::check_first_states(plan, climb.next_states));

        climb.has_begun = true;
        climb.work += work.steps().max(1);
        self.work += work.steps().max(1);
        self.states += result.states;

        if result.failure.is_some() {
            self.failure = Some((result, format!("{}.every_order({code})", self.calls)));
        } else if let Some(obstacle) = result.obstacle_to_any_bounds() {
            self.obstacle = Some(obstacle);
        } else if result.is_too_large() {
            climb.next_states = climb.next_states.saturating_mul(GROWTH);
        } else {
            let doubt = result.doubt_in_brief();
            climb.end = Some(if doubt.is_none() { End::Complete } else { End::Doubtful });
            self.doubt = self.doubt.take().or(doubt);
            self.go_on_from(height);
        }
    }

    /// Lets the rungs that include a finished rung go on from its size and its work, since they are at least as large.
    fn go_on_from(&mut self, height: usize) {
        let Climb { rung, work, next_states, .. } = self.climbs[height].clone();

        for higher in self.climbs.iter_mut().filter(|climb| climb.rung.includes(&rung)) {
            higher.work = higher.work.max(work);
            higher.next_states = higher.next_states.max(next_states);
        }
    }

    fn conclude(self) -> ModelChecks {
        let with_end =
            |end| self.climbs.iter().filter(move |climb| climb.end == end).map(|climb| &climb.rung);
        let complete = || with_end(Some(End::Complete));

        let highest =
            complete().filter(|rung| !complete().any(|other| other != *rung && other.includes(rung)));
        let highest: Vec<String> = highest.map(Rung::describe).collect();
        let begun =
            self.climbs.iter().filter(|climb| climb.end != Some(End::Complete) && climb.has_begun).count();

        let summary = match (&self.obstacle, &self.doubt) {
            (Some(obstacle), _) => format!("not model checked: {obstacle}"),
            (None, doubt) => {
                let warm_up = self.warm_up.as_millis();
                let complete = match doubt {
                    _ if !highest.is_empty() => format!(
                        "model checked completely, after {warm_up} ms and with one clock: {}",
                        highest.join("; ")
                    ),
                    Some(doubt) => format!("no model check proves anything, since {doubt}"),
                    None => "no model check was completed; use fewer nodes or more runs".to_owned(),
                };

                let states = format::count(self.states, "state");
                format!(
                    "{complete}\n{states} in all model checks; {begun} of their bounds were searched only in part"
                )
            }
        };
        ModelChecks { failure: self.failure, summary }
    }
}

//! One generated test case, and its expected result in each mode.

use std::{
    cell::RefCell,
    fmt::Display,
    panic::{AssertUnwindSafe, catch_unwind},
};

use maelstrom::NodeId;
use maelstrom_workbench::{
    Exploration, Run, Schedule, Scheduled,
    checker::Verdict,
    nemesis::{Fault, Targets},
    shrink::Shrunk,
};

use crate::verdicts::{
    added_properties,
    coverage::{self, note},
    declared::Allowance,
    draw::Draw,
    evidence,
    limits::Limits,
    protocol::{Facts, Protocol},
    protocols,
    rule::{Disagreement, Rule},
    subject::Subject,
    test::{Extra, Test},
};

/// One round, in which each strategy has its turn.
const RUNS_OF_A_SEARCH: u64 = maelstrom_workbench::__private::RUNS_PER_ROUND;

/// Some checks cost more than the rest of a case, so they take turns. A turning point takes hundreds of runs.
const ROUNDS_PER_MODEL_CHECK: u64 = 3;
const CASES_PER_TURNING_POINT: u64 = 97;
const RUNS_OF_EXPLORING: u64 = 8;

pub(crate) struct Case {
    pub(crate) mistake: &'static str,
    pub(crate) test: Test,
    facts: Facts,
    right: Box<dyn Subject>,
    wrong: Box<dyn Subject>,
    /// The bounds for the right protocol.
    limits: Limits,
    turn: Turn,
    asks_for_turning_point: bool,
    disagreements: RefCell<Vec<Disagreement>>,
}

/// The model check that a case makes in any event. A timed failure within small bounds always gets its own.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Turn {
    Right,
    Wrong,
    Neither,
}

impl Case {
    pub(crate) fn generate(seed: u64) -> Self {
        let mut draw = Draw::new(seed);

        // The mistakes take turns, so that few cases have all of them.
        let mistakes = protocols::all().count() as u64;
        let (round, place) = (seed / mistakes, seed % mistakes);
        let (planted, _) =
            protocols::all().zip(0..).find(|(_, at)| *at == place).expect("it is below the count");

        let Protocol { right, wrong, facts } = (planted.draw)(&mut draw);
        let test = Test::draw(&facts, &mut draw);

        Self {
            mistake: planted.mistake,
            right: right.tested_by(&test),
            wrong: wrong.tested_by(&test),
            limits: Limits::draw(&facts, &mut draw),
            turn: match round % ROUNDS_PER_MODEL_CHECK {
                0 => Turn::Right,
                1 => Turn::Wrong,
                _ => Turn::Neither,
            },
            asks_for_turning_point: seed.is_multiple_of(CASES_PER_TURNING_POINT),
            disagreements: RefCell::default(),
            test,
            facts,
        }
    }

    pub(crate) fn check(&self) -> Vec<Disagreement> {
        self.guarded("the right one with a seed", || self.check_right_with_seed());
        self.guarded("the right one in a search", || self.check_right_in_search());

        let shrunk =
            self.guarded("the wrong one in timed runs", || self.check_wrong_in_timed_runs()).flatten();
        if let Some(shrunk) = &shrunk {
            self.guarded("the replays of a shrunk run", || self.check_replays_of_shrunk(shrunk));
        }

        if self.turn == Turn::Right {
            self.guarded("the right one in every order", || self.check_right_in_every_order());
        }
        if self.turn == Turn::Neither {
            self.guarded("the right one when explored", || self.check_right_when_explored());
        }
        self.guarded("the wrong one in every order", || self.check_wrong_in_every_order(shrunk.as_ref()));
        self.guarded("one more property", || self.check_added_property());

        self.disagreements.take()
    }

    fn check_added_property(&self) {
        let disagreement = match self.turn {
            Turn::Right => added_properties::check(&*self.right, Some(&self.limits), self.test.seed),
            _ => added_properties::check(&*self.wrong, self.facts.shown_within.as_ref(), self.test.seed),
        };

        // Maelstrom ends some runs without a recovery, which a liveness property has to add.
        let is_binding = |it: &Disagreement| !self.is_compat() || it.rule != Rule::TruePropertyChangesNothing;
        self.disagreements.borrow_mut().extend(disagreement.filter(is_binding));
    }

    fn check_right_with_seed(&self) {
        let run = self.right.simulate(self.test.seed);

        self.check_run(&run, &Allowance::of_seeds(&self.test), "a seed");
        self.check_not_invalid(Rule::RightWithSeeds, &run, &run.schedule);
    }

    fn check_right_in_search(&self) {
        let report = self.right.search(RUNS_OF_A_SEARCH);
        let run = &report.runs()[0];

        self.check_run(run, &Allowance::of_search(&self.test), "a search");
        self.check_not_invalid(Rule::RightInSearch, run, &run.schedule);
    }

    fn check_right_in_every_order(&self) {
        let result = self.right.model_check(&self.limits);

        if let Some(failure) = &result.failure {
            self.disagree(Rule::RightInEveryOrder, &failure.reason, format!("{result}\n{:?}", self.limits));
        }
    }

    fn check_right_when_explored(&self) {
        let report = self.right.search_with_freedoms(RUNS_OF_EXPLORING);
        let run = &report.runs()[0];

        self.check_not_invalid(Rule::RightWhenExplored, run, &run.schedule);
    }

    /// Looks for a failure with the test's seed, and else in a search. Returns it shrunk.
    fn check_wrong_in_timed_runs(&self) -> Option<Shrunk> {
        let seed = self.test.seed;
        let run = self.wrong.simulate(seed);
        let allowance = Allowance::of_seeds(&self.test);
        self.check_run(&run, &allowance, "a seed");

        if self.asks_for_turning_point
            && self.wrong.has_turning_point(seed)
            && run.verdict() == Verdict::Valid
        {
            self.disagree(Rule::SameReasons, "a valid run has a turning point", "");
        }
        if self.is_failure(&run) {
            return self.check_failure(&run, self.wrong.shrink_seed(seed), &allowance);
        }

        let report = self.wrong.search(RUNS_OF_A_SEARCH);
        let run = &report.runs()[0];
        let allowance = Allowance::of_search(&self.test);
        self.check_run(run, &allowance, "a search");

        if !self.is_failure(run) {
            return None;
        }
        if run.seed == seed {
            note(coverage::BY_STRATEGY);
        }

        if !self.wrong.has_strategy_for(&report) {
            self.disagree(Rule::FailureReplays, "no strategy repeats the run of a search", &run.schedule);
        }
        self.check_failure(run, report.shrink(), &allowance)
    }

    /// Checks what holds of any run whose faults and operations were drawn.
    fn check_run(&self, run: &Run, allowance: &Allowance<'_>, origin: &str) {
        self.check_declared(run, allowance, origin);

        if self.is_compat() {
            return;
        }

        if (self.facts.is_evident)(&run.history) {
            note(coverage::WITH_EVIDENCE);

            if run.verdict() != Verdict::Invalid {
                self.disagree(
                    Rule::EvidenceCounts,
                    format!("the run of {origin} is not invalid"),
                    &run.schedule,
                );
            }
        }
        self.check_partitions(run);

        // A scenario decides for itself what has to succeed.
        if !self.test.clients.has_scenario() && evidence::is_hollow_pass(run) {
            self.disagree(Rule::NoHollowPass, "no operation has succeeded", &run.schedule);
        }
    }

    fn check_partitions(&self, run: &Run) {
        let partitions = evidence::partitions(run);

        // A test can ask for what is impossible: to separate no node of a role, or all nodes, from the rest.
        let mut faults = self.test.nemeses.iter().chain(&self.test.survives);
        let is_aimed = faults
            .any(|fault| fault.kind == "partition" && fault.role.is_some() && fault.targets != Targets::One);
        let can_block = !is_aimed && self.test.roles.iter().map(|role| role.founders).sum::<usize>() > 1;

        if can_block && partitions.contains(&false) {
            self.disagree(Rule::NoHollowPass, "a partition blocks no link", &run.schedule);
        }

        let is_without_effect = !partitions.is_empty() && !partitions.contains(&true);
        let warns = run.all_warnings().iter().any(|warning| warning.contains("`partition"));

        if is_without_effect && run.verdict() == Verdict::Valid && !warns {
            self.disagree(Rule::NoHollowPass, "no partition blocks a link, without a warning", &run.schedule);
        }
    }

    fn check_declared(&self, run: &Run, allowance: &Allowance<'_>, origin: &str) {
        note_faults(&run.schedule);

        if let Err(excess) = allowance.check(run) {
            self.disagree(Rule::WithinDeclared, format!("in the run of {origin}, {excess}"), &run.schedule);
        }
    }

    fn check_failure(&self, run: &Run, shrunk: Option<Shrunk>, allowance: &Allowance<'_>) -> Option<Shrunk> {
        note(self.mistake);
        self.check_replay(run, "a failure");

        let Some(shrunk) = shrunk else {
            self.disagree(Rule::SameReasons, "a failure is not shrunk", run.explanations().join("\n"));
            return None;
        };
        self.check_declared(&shrunk.run, allowance, "shrinking");

        if shrunk.run.schedule.nodes.len() < run.schedule.nodes.len() {
            note(coverage::FEWER_NODES);
        }
        if let Some(reason) = evidence::new_reason(run, &shrunk) {
            self.disagree(Rule::SameReasons, format!("only the shrunk run says: {reason}"), &shrunk);
        }
        if evidence::failures(run).is_disjoint(&evidence::failures(&shrunk.run)) {
            self.disagree(Rule::SameReasons, "the shrunk run fails in another way", &shrunk);
        }
        Some(shrunk)
    }

    fn check_replays_of_shrunk(&self, shrunk: &Shrunk) {
        self.check_replay(&shrunk.run, "a shrunk run");

        let right = self.right.replay_schedule(&shrunk.run.schedule);
        self.check_not_invalid(Rule::RightWhenShrunk, &right, format!("{shrunk}\n{}", shrunk.run.schedule));
    }

    /// Replays a schedule from its text, so that nothing else is passed on.
    fn check_replay(&self, run: &Run, what: &str) {
        let schedule = run.schedule.to_string().parse().expect("a schedule reads what it writes");
        let replay = self.wrong.replay_schedule(&schedule);
        let (before, after) = (evidence::failures(run), evidence::failures(&replay));

        if before != after {
            let summary = format!("{what} has {before:?}, and its replay {after:?}");
            self.disagree(
                Rule::FailureReplays,
                summary,
                format!("{}\n{schedule}", run.explanations().join("\n")),
            );
        }
    }

    fn check_wrong_in_every_order(&self, shrunk: Option<&Shrunk>) {
        let Some(known) = self.facts.shown_within.as_ref().filter(|_| !self.is_compat()) else { return };

        // No schedule has the faults of a scenario. And if one node is left of several in its role, one kill does what
        // would take more.
        let role = &self.facts.roles[0];
        let has_role = |node: &&String| NodeId::from(node.as_str()).role() == role.name;
        let left_in = |shrunk: &Shrunk| shrunk.run.schedule.nodes.iter().filter(has_role).count();
        let is_alone = |shrunk: &Shrunk| left_in(shrunk) == 1 && role.founders > 1;
        let timed = shrunk.filter(|shrunk| self.test.by_hand.is_none() && !is_alone(shrunk));
        let around_timed = timed.and_then(|shrunk| known.around(&shrunk.run.schedule, &self.facts));
        if around_timed.is_some() {
            note(coverage::WITHIN_BOUNDS);
        } else if self.turn != Turn::Wrong {
            return;
        }

        let limits = around_timed.as_ref().unwrap_or(known);
        let result = self.wrong.model_check(limits);

        match result.verdict() {
            Verdict::Invalid => self.check_counterexample(&result),
            Verdict::Unknown if self.facts.is_hollow && result.is_complete => note(self.mistake),
            Verdict::Valid if !self.is_excused(&result) => {
                let timed = timed.filter(|_| around_timed.is_some()).map(ToString::to_string);
                let details = format!("{result}\n{}", timed.unwrap_or_default());
                self.disagree(Rule::ModelCheckerFinds, format!("it is valid within {limits:?}"), details);
            }
            _ => {}
        }
    }

    fn check_counterexample(&self, result: &Exploration) {
        note(self.mistake);

        let failure = result.failure.as_ref().expect("it is invalid");
        let replay = self.wrong.replay_trace(&failure.steps.join("\n"));
        let replayed = replay.failure.as_ref().map(|failure| evidence::failures(&failure.run));

        if replayed != Some(evidence::failures(&failure.run)) {
            self.disagree(Rule::FailureReplays, "a trace does not replay", format!("{result}\n{replay}"));
        }
    }

    /// Whether a result says that it has not tried all that the mistake needs.
    fn is_excused(&self, result: &Exploration) -> bool {
        let text = result.to_string();
        let lines = text.lines().map(str::trim_start);
        let mut gaps = lines.filter(|line| line.starts_with("sampled") || line.starts_with("not checked"));

        self.facts.excuse.is_some_and(|excuse| gaps.any(|line| line.contains(excuse)))
    }

    fn check_not_invalid(&self, rule: Rule, run: &Run, details: impl Display) {
        if self.is_failure(run) {
            self.disagree(rule, run.explanations().join("; "), details);
        }
    }

    /// Maelstrom also calls a run invalid in which some kind of operation has not succeeded, which shows no mistake.
    fn is_failure(&self, run: &Run) -> bool {
        evidence::failures(run).iter().any(|failure| !self.is_compat() || failure != "stats")
    }

    /// Whether verdicts are Maelstrom's, which miss some mistakes.
    fn is_compat(&self) -> bool {
        self.test.extra == Some(Extra::Compat)
    }

    /// Performs one part of the check. A panic of the workbench needs its seed as much as a wrong verdict does.
    fn guarded<T>(&self, part: &str, check: impl FnOnce() -> T) -> Option<T> {
        let outcome = catch_unwind(AssertUnwindSafe(check)).map_err(|panic| {
            let message = panic.downcast_ref::<String>().map_or("", String::as_str);
            self.disagree(Rule::NoPanic, format!("{part}: {message}"), "");
        });
        outcome.ok()
    }

    fn disagree(&self, rule: Rule, summary: impl Display, details: impl Display) {
        let disagreement = Disagreement { rule, summary: summary.to_string(), details: details.to_string() };
        self.disagreements.borrow_mut().push(disagreement);
    }
}

fn note_faults(schedule: &Schedule) {
    for step in &schedule.steps {
        match &step.action {
            Scheduled::Fault(fault) if fault.message_fault().is_some() => note(fault.name()),
            Scheduled::Fault(fault) if fault.node_change().is_some() => note(fault.name()),
            Scheduled::Fault(fault) if fault.name() == "time-jump" => note(fault.name()),
            Scheduled::Fault(Fault::End(_)) | Scheduled::Op { .. } => {}
            Scheduled::Fault(fault) => note(fault.kind().name()),
        }
    }
}

//! The feedback-guided fuzzing phase of `find`: which tests have it, and how a failure that it finds becomes
//! a run.

use std::{cell::RefCell, rc::Rc, sync::Arc, time::Duration};

use maelstrom::driver_api::{RunEvidence, TestOptions};

use super::{
    TestDefinition,
    node_handlers::NodeHandlers,
    report::{Origin, Report, Searched},
    runner::engine,
};
use crate::{
    fuzzing::{FailingSequence, Fuzzer, Interruption, Subject},
    harness::{
        derived::Outcomes,
        detectors::durable_timers::TimerFindings,
        nemesis::{FaultKind, Nemesis},
        node::NodeStart,
        panics::without_messages,
        properties::When,
        record::{Diagnostic, DiagnosticKind, Run},
    },
    timed::strategy::PLAIN,
};

/// The number of fuzzing steps for each call of the simulated runs. A step costs less than such a call, so
/// this adds less than half to the time of a search.
const STEPS_PER_CALL: f64 = 0.6;
/// The steps of a large service cost nearly as much as its simulated calls, so it gets fewer.
const MAX_STEPS_PER_RUN: f64 = 200.0;

impl TestDefinition {
    /// Returns the feature of the node or its test that prevents calling the node without a cluster, if there is one.
    pub(super) fn obstacle_to_direct_calls(&self) -> Option<&'static str> {
        let versions = &self.roles.own().versions;

        let obstacles = [
            (!self.has_derived_load(), "no derived load"),
            (versions[0].messages.wrapped.is_some(), "a replicated node"),
            (self.config.nodes.len() > 1, "several nodes"),
            (versions.len() > 1, "several versions"),
            (self.roles.embedded().is_some() || self.roles.interception.is_some(), "tokio or `intercept`"),
            (!self.loads.is_empty() || !self.scripts.is_empty(), "a load or a scenario of its own"),
            (self.setup_script.is_some(), "a setup"),
            (self.config.schedule.is_some(), "a schedule"),
        ];
        obstacles.into_iter().find_map(|(applies, obstacle)| applies.then_some(obstacle))
    }

    pub(super) fn has_guided_phase(&self) -> bool {
        self.obstacle_to_direct_calls().is_none()
            && self.config.only_strategy.is_none()
            && self.fault(FaultKind::Kill).is_some()
            && !self.roles.own().versions[0].messages.durable_fields().is_empty()
    }

    /// Runs the feedback-guided fuzzing phase, after the runs of a search have found nothing. Returns the report of a failure,
    /// and otherwise adds the phase's warnings to the search's `run`.
    pub(super) fn run_guided_phase(
        &self,
        run: &mut Run,
        searched: &mut Searched,
        outcomes: &mut Outcomes,
        is_late: &dyn Fn() -> bool,
    ) -> Option<Report> {
        let (evidence, handlers) = (self.new_evidence(), NodeHandlers::default());

        let mut timers = TimerFindings::default();
        timers.add_run(run);

        let report = self.with_subject(evidence.as_ref(), &handlers, |subject| {
            let mut search = Fuzzer::new(subject, self.seeds.start);
            let result = search.run(self.guided_steps(searched.runs), is_late, outcomes);

            searched.coverage.guided_steps = Some(search.steps());
            searched.coverage.guided_early_ends = search.early_ends.clone();
            timers.add(&subject.timers.borrow());
            outcomes.add_timers(&subject.timers.borrow());

            let Err(Interruption::Failure(failing)) = result else { return None };
            let report = self.report_of(&failing, subject, Searched { origin: Origin::GuidedPhase, ..searched.clone() });
            if report.is_none() {
                let text = format!(
                    "the guided phase has ended at a failure that no simulated run repeats, perhaps since it needs exact times: {}",
                    failing.text
                );
                run.warn([Diagnostic::new(DiagnosticKind::Gap, text)]);
            }
            report
        });

        let handlers = handlers.coverage(&self.roles);
        searched.coverage.add_handlers(&handlers);
        outcomes.add_evidence(&evidence?.evidence.take(), &handlers, self.seeds.start);

        timers.write_to(run);
        report
    }

    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "it is small, and not negative"
    )]
    pub(super) fn guided_steps(&self, runs: u64) -> u64 {
        let calls = self.config.rate * self.config.time_limit.as_secs_f64();
        runs.saturating_mul((calls * STEPS_PER_CALL).min(MAX_STEPS_PER_RUN) as u64)
    }

    /// Lets `work` call the node directly. Its engines report to the `evidence` and to the `handlers`.
    pub(super) fn with_subject<T>(
        &self,
        evidence: Option<&Rc<RunEvidence>>,
        handlers: &NodeHandlers,
        work: impl FnOnce(&Subject<'_>) -> T,
    ) -> T {
        let start = |start: NodeStart, seed: u64| {
            engine(&self.roles, start, &self.config.nodes, seed, false, |options| {
                options
                    .unrun_handlers(Some(handlers.of(&self.roles.own().versions[0])))
                    .evidence(evidence.cloned())
                    .checked_rules(Some(self.checked_rules()))
            })
        };
        let subject = Subject {
            load: self.derived_load().expect("only a derived test calls its node directly"),
            name: &self.config.nodes[0],
            start: &start,
            assumptions: self
                .with_new_lookups()
                .checked_properties()
                .into_iter()
                .filter(|it| it.when == When::Assumed)
                .collect(),
            has_restarts: self.fault(FaultKind::Kill).is_some(),
            has_jumps: self.fault(FaultKind::TimeJump).is_some(),
            clients: self.client_count(),
            timers: RefCell::default(),
        };
        without_messages(|| work(&subject))
    }

    /// Replays a failing call sequence as an ordinary run, from an empty disk. Returns its report if the node
    /// fails there too.
    pub(super) fn report_of(
        &self,
        failing: &FailingSequence,
        subject: &Subject<'_>,
        searched: Searched,
    ) -> Option<Report> {
        let recovery = self.fault(FaultKind::Kill).map_or_default(Nemesis::time_to_recover);

        let (test, run, transcript) =
            failing.schedules(subject, recovery).into_iter().find_map(|schedule| {
                let mut test = Self { spec: PLAIN.into(), ..self.clone() };
                test.config.time_limit =
                    test.config.time_limit.max(Duration::from_secs(schedule.length().as_secs() + 1));
                test.config.schedule = Some(Arc::new(schedule));

                let (run, transcript) =
                    test.run_checked(test.config_of(self.seeds.start, self.config.journal));
                run.problems
                    .iter()
                    .any(|problem| !problem.kind.is_of_test())
                    .then_some((test, run, transcript))
            })?;
        Some(Report::new(test, vec![run], transcript, Some(searched)))
    }

    fn fault(&self, kind: FaultKind) -> Option<&Nemesis> {
        self.config.nemeses.iter().chain(&self.search.survives).find(|fault| fault.kind == kind)
    }
}

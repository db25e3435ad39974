//! Computes the verdict on a run that has ended. It consumes the cluster, and collects the diagnostics of
//! each part.

use std::collections::BTreeSet;

use maelstrom_check::{
    __private::{rule, stall, take_warnings},
    Quirk,
};

use super::{Cluster, faults::missed_message_fault, recording::Recording};
use crate::{
    Value,
    harness::{
        checker::{CheckResult, Options, Verdict},
        detectors::mistakes::{Mistakes, symptoms},
        properties::PropertyViolation,
        record::{Diagnostic, DiagnosticKind, Limit, Run, Severity},
    },
    timed::config::ClusterOptions,
};

/// The state of the cluster at the end of its run, as far as the verdict needs it.
pub(super) struct EndState {
    /// Whether nothing has happened that would justify a node not serving requests.
    was_undisturbed: bool,
    running: BTreeSet<usize>,
    loop_warning: Option<String>,
    unused_faults: Vec<Diagnostic>,
    /// The failing check result for nodes that have answered none of the requests that were repeated after the run.
    pub(super) silence: Option<CheckResult>,
}

impl EndState {
    pub(super) fn of(cluster: &Cluster<'_>) -> Self {
        let Cluster { config, nodes, transport, faults, .. } = cluster;

        Self {
            // Like a fault, a drawn argument can explain any error or wait, such as a poll of a queue that nobody fills.
            was_undisturbed: cluster.was_undisturbed() && cluster.main_phase.derived.is_none(),
            running: nodes.up.clone(),
            loop_warning: transport.loop_detector.warning(cluster.run(), &transport.network),
            unused_faults: faults.unused(config, &nodes.roster, &transport.network),
            silence: None,
        }
    }
}

impl Run {
    /// Checks a run that has ended, whichever backend its nodes had.
    pub(crate) fn judge(cluster: Cluster<'_>, checks: &Options) -> Self {
        Self::judge_with_liveness(cluster, checks, &[])
    }

    /// Like [`judge`](Self::judge), for a run at whose end these liveness properties do not hold.
    pub(crate) fn judge_with_liveness(
        mut cluster: Cluster<'_>,
        checks: &Options,
        unmet: &[PropertyViolation],
    ) -> Self {
        let is_interrupted = cluster.is_interrupted();
        let EndState { was_undisturbed, running, loop_warning, unused_faults, silence } =
            cluster.end_state.take().unwrap_or_else(|| EndState::of(&cluster));
        let Cluster { config, workload, phases, clients, mut mistakes, mut recording, .. } = cluster;

        let mut checks = checks.interrupted(is_interrupted);
        checks.quick = config.experiment.quick_checks;

        // The model gets the operations of a setup, but their success is no evidence for the load.
        let of_workload = workload.check(&recording.run.history, &checks);
        let mut check_results =
            rule::judge_run(workload.name(), of_workload, &recording.run.history_after_setup(), &checks);

        if was_undisturbed && !checks.compat {
            recording.report(mistakes.silent(recording.now, config.time_for_silence(), &config.nodes));
            recording.report(symptoms::only_crashes(&recording.run));
        }
        report_mistakes(&mut mistakes, &config, &mut recording);

        // Liveness is judged only at the end of a whole run.
        if !recording.has_problems() && !is_interrupted {
            let run = &mut recording.run;
            let clock = run.clock();
            for violation in unmet {
                run.problems
                    .push(Diagnostic::new(violation.kind(), violation.describe(clock)).at(run.duration));
            }
            run.problems.extend(phases.late_traffic());
        }

        // Any other failure says more.
        let is_wrong = check_results.iter().any(|(name, result)| rule::has_witness(name, result));
        if let Some(silence) = silence.filter(|_| !is_wrong && !recording.has_problems()) {
            check_results.push(("replies".to_owned(), silence));
        }

        let is_valid = check_results.iter().all(|(_, result)| result.verdict() == Verdict::Valid);
        let has_passed = is_valid && !recording.has_problems();
        let mut warnings = collect_warnings(&mistakes, !has_passed, &mut recording);

        let run = &recording.run;
        if let Some(scenario) = &clients.scenario {
            warnings.extend(scenario.unrecorded_operations(&run.history, &config).map(Diagnostic::remark));
        }
        if !checks.compat {
            warnings.extend(take_warnings_about_requests(&mut check_results));
        }

        // The problem of a limit names the messages already.
        let is_at_limit = run
            .problems
            .iter()
            .any(|problem| matches!(problem.kind, DiagnosticKind::Limit(Limit::Messages | Limit::Memory)));
        if let Some(text) = loop_warning.filter(|_| !is_at_limit) {
            // The message loop also explains the timeouts that would suggest a deadlock, so they get no
            // warning of their own.
            warnings.push(Diagnostic::new(DiagnosticKind::Stall, text));
        } else if has_passed && was_undisturbed {
            let stall = stall(&run.history, &checks);
            warnings.extend(stall.map(|stall| Diagnostic::new(DiagnosticKind::Stall, stall.text)));
        }
        if !has_passed {
            warnings.extend(recording.refusals.warnings().map(Diagnostic::remark));
        }
        if is_valid {
            warnings.extend(missed_message_fault(&config, run).map(Diagnostic::remark));
        }
        if has_passed && !is_interrupted {
            warnings.extend(unused_faults);
        }
        if !recording.has_problems() {
            warnings.extend(phases.traffic_warnings(&config, run));
        }

        let outdated =
            |text| Diagnostic::new(DiagnosticKind::OutdatedSchedule, text).with_severity(Severity::Note);
        warnings.extend(clients.replies.mismatches().into_iter().map(outdated));

        let maelstrom_would = recording.maelstrom_would.into_iter().collect();

        let mut run = Self { check_results, maelstrom_would, ..recording.run };
        run.possible_causes = recording.observations.explain(&run, &running);
        run.warn(warnings);
        run
    }

    /// Collects the problems and warnings of a live cluster. No checker sees its history.
    pub(crate) fn without_check(cluster: Cluster<'_>) -> Self {
        let Cluster { config, mut clients, mut mistakes, mut recording, .. } = cluster;
        clients.close_keyed_operations(&mut recording);

        report_mistakes(&mut mistakes, &config, &mut recording);
        // Only a person knows whether the replies were right, so they get all that might explain a wrong one.
        let warnings = collect_warnings(&mistakes, true, &mut recording);

        let explanation = "the replies were not checked; `run` only records them".to_owned();
        let unknown = CheckResult::new(Verdict::Unknown, [("model", Value::Null)]).explain(Some(explanation));
        let check_results = vec![("workload".to_owned(), unknown)];

        let mut run = Self { check_results, is_unchecked: true, ..recording.run };
        run.warn(warnings);
        run
    }
}

/// Reports the protocol mistakes that nodes have made in a run that has ended. Those that make the run invalid go before its
/// other problems, such as the timeouts that they have caused.
fn report_mistakes(mistakes: &mut Mistakes, config: &ClusterOptions, recording: &mut Recording) {
    let found = mistakes.take_diagnostics(&recording.run, config.compat);
    let (problems, warnings): (Vec<_>, Vec<_>) =
        found.into_iter().partition(|it| it.severity == Severity::Invalid);

    recording.run.problems.splice(0..0, problems);
    recording.report(warnings);
}

fn collect_warnings(mistakes: &Mistakes, has_failed: bool, recording: &mut Recording) -> Vec<Diagnostic> {
    recording.report(mistakes.unreadable.warnings(has_failed));

    let further = mistakes.invalid_lines.further().map(Diagnostic::remark);
    recording.warnings.iter().cloned().chain(further).collect()
}

/// Removes the checkers' warnings about requests from their results, and returns them as warnings of the run, since only those
/// have a kind. An error that was not compared may hide a failure, so it is reported from whichever run of a search has it.
fn take_warnings_about_requests(check_results: &mut [(String, CheckResult)]) -> Vec<Diagnostic> {
    const KINDS: [(Quirk, DiagnosticKind); 2] =
        [(Quirk::UncountedRequests, DiagnosticKind::Remark), (Quirk::UncheckedRefusals, DiagnosticKind::Gap)];

    let mut warnings = Vec::new();
    for (_, result) in check_results {
        for (quirk, kind) in KINDS {
            let taken = take_warnings(result, quirk);
            warnings.extend(taken.iter().map(|warning| Diagnostic::new(kind.clone(), warning.to_string())));
        }
    }
    warnings
}

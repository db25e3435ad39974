//! The check of a run that has ended. It takes the cluster apart, and collects what each part has to report.

use std::collections::BTreeSet;

use maelstrom_check::{
    __private::{rule, stall, take_warnings},
    Quirk,
};

use super::{
    Cluster,
    faults::missed_message_fault,
    mistakes::{Mistakes, symptoms},
    recording::Recording,
};
use crate::{
    Value,
    harness::{
        checker::{CheckResult, Options, Verdict},
        properties::PropertyViolation,
        record::{Limit, Problem, ProblemKind, Run, Warning, WarningKind},
    },
};

/// What the verdict needs to know of the cluster at the end of its run.
pub(super) struct Aftermath {
    /// Whether nothing excuses a node that does not serve.
    was_undisturbed: bool,
    running: BTreeSet<usize>,
    circling: Option<String>,
    unused_faults: Vec<Warning>,
    /// The objection to nodes that have answered no repetition.
    pub(super) silence: Option<CheckResult>,
}

impl Aftermath {
    pub(super) fn of(cluster: &Cluster<'_>) -> Self {
        let Cluster { config, nodes, transport, faults, .. } = cluster;

        Self {
            // Like a fault, a drawn argument can explain any error or wait, such as a poll of a queue that nobody fills.
            was_undisturbed: cluster.was_undisturbed() && cluster.main_phase.derived.is_none(),
            running: nodes.up.clone(),
            circling: transport.circling.warning(cluster.run(), &transport.network, config),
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
        let Aftermath { was_undisturbed, running, circling, unused_faults, silence } =
            cluster.aftermath.take().unwrap_or_else(|| Aftermath::of(&cluster));
        let Cluster { config, workload, phases, clients, mut mistakes, mut recording, .. } = cluster;

        let mut checks = checks.interrupted(is_interrupted);
        checks.quick = config.experiment.quick_checks;

        // The model gets the operations of a setup, but their success is no evidence for the load.
        let of_workload = workload.check(&recording.run.history, &checks);
        let mut check_results =
            rule::judge_run(workload.name(), of_workload, &recording.run.history_after_setup(), &checks);

        if was_undisturbed && !checks.compat {
            mistakes.report_silence(&config, &mut recording);
            if let Some(text) = symptoms::only_crashes(&recording.run) {
                recording.problem(ProblemKind::Silence, text);
            }
        }
        mistakes.report(&config, &mut recording);

        // Liveness is judged only at the end of a whole run.
        if !recording.has_problems() && !is_interrupted {
            let run = &mut recording.run;
            let clock = run.clock();
            for violation in unmet {
                run.problems.push(Problem::new(run.duration, violation.kind(), violation.describe(clock)));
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
            warnings.extend(scenario.unrecorded_operations(&run.history, &config).map(Warning::remark));
        }
        if !checks.compat {
            warnings.extend(take_warnings_about_requests(&mut check_results));
        }

        // The problem of a limit names the messages already.
        let is_at_limit = run
            .problems
            .iter()
            .any(|problem| matches!(problem.kind, ProblemKind::Limit(Limit::Messages | Limit::Memory)));
        if let Some(text) = circling.filter(|_| !is_at_limit) {
            // It also explains the timeouts that would suggest a deadlock.
            warnings.push(Warning { text, kind: WarningKind::Stall });
        } else if has_passed && was_undisturbed {
            let stall = stall(&run.history, &checks);
            warnings.extend(stall.map(|stall| Warning { text: stall.text, kind: WarningKind::Stall }));
        }
        if !has_passed {
            warnings.extend(recording.refusals.warnings().map(Warning::remark));
        }
        if is_valid {
            warnings.extend(missed_message_fault(&config, run).map(Warning::remark));
        }
        if has_passed && !is_interrupted {
            warnings.extend(unused_faults);
        }
        if !recording.has_problems() {
            warnings.extend(phases.traffic_warnings(&config, run));
        }

        recording.run.derived.misfits = clients.replies.misfits();

        let possible_causes = recording.possible_causes(&check_results, &running);
        let maelstrom_would = recording.maelstrom_would.into_iter().collect();

        let mut run = Self { check_results, possible_causes, maelstrom_would, ..recording.run };
        run.warn(warnings);
        run
    }

    /// Collects the problems and warnings of a live cluster. No checker sees its history.
    pub(crate) fn without_check(cluster: Cluster<'_>) -> Self {
        let Cluster { config, mut clients, mut mistakes, mut recording, .. } = cluster;
        clients.close_keyed_operations(&mut recording);

        mistakes.report(&config, &mut recording);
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

fn collect_warnings(mistakes: &Mistakes, has_failed: bool, recording: &mut Recording) -> Vec<Warning> {
    mistakes.unreadable.report(has_failed, recording);

    let further = mistakes.invalid_lines.further().map(Warning::remark);
    recording.warnings.iter().cloned().chain(further).collect()
}

/// Makes warnings of the run of those that checkers have about requests, since only a run's warnings have a kind. An error that
/// was not compared may hide a failure, so it is reported from whichever run of a search has it.
fn take_warnings_about_requests(check_results: &mut [(String, CheckResult)]) -> Vec<Warning> {
    const KINDS: [(Quirk, WarningKind); 2] =
        [(Quirk::UncountedRequests, WarningKind::Remark), (Quirk::UncheckedRefusals, WarningKind::Gap)];

    let mut warnings = Vec::new();
    for (_, result) in check_results {
        for (quirk, kind) in KINDS {
            let taken = take_warnings(result, quirk);
            warnings.extend(taken.iter().map(|warning| Warning { text: warning.to_string(), kind }));
        }
    }
    warnings
}

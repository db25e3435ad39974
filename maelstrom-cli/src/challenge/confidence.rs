//! Makes the further runs of a challenge, and reports the evidence on which a pass rests.

use std::io;

use maelstrom_workbench::{Run, checker::Verdict};

use super::{
    definitions::Challenge,
    evaluation::Assessment,
    first_reason,
    further_runs::{FailingRun, FurtherRuns},
    print_summary,
};
use crate::{
    Status,
    arguments::{Plan, command_line},
    summary::count,
    test::lock_step,
    warning_list::WarningList,
};

const LABEL: &str = "further runs";

/// Assesses a solution that has passed a test in this run, which `test` names. Also returns a signal that has interrupted the work.
pub(super) fn assess(
    challenge: &Challenge,
    test: &str,
    passed: &Plan,
    run: &Run,
    warnings: &mut WarningList,
) -> io::Result<(Assessment, Option<i32>)> {
    let runs = FurtherRuns::number(challenge, passed, run);
    if passed.test.options.seed.is_some() {
        return Ok((of_one_run(passed.cluster.seed, runs), None));
    }

    println!(
        "{test} has passed. Next: {}, with other seeds and about {} ms of latency.\n",
        runs_in_words(runs, "further run"),
        challenge.further_latency_ms
    );
    let mut results = FurtherRuns::make(challenge, passed, run)?;
    if let Some(failure) = results.failure.take_if(|_| results.signal.is_none()) {
        return report_failure(challenge, test, failure, runs, warnings);
    }

    if !results.undecided.is_empty() && results.signal.is_none() {
        let cause = match results.behind {
            0 => "no repetition had a verdict".to_owned(),
            runs => format!("{} fell behind", count(runs, "repetition")),
        };
        let doubt =
            format!("; {} stayed undecided, since {cause}", count(results.undecided.len(), "failed run"));
        results.undecided.sort_by_key(|run| run.number);

        let (mut assessment, signal) =
            report_failure(challenge, test, results.undecided.remove(0), runs, warnings)?;
        assessment.verdict = Some(Verdict::Unknown);
        assessment.value.push_str(&doubt);
        assessment.short.push_str(&doubt);
        return Ok((assessment, signal));
    }

    let mut assessment = of_passing_runs(&results, passed.test.simulate);
    if let Some((_, FailingRun { number, plan, evidence })) =
        results.doubtful.filter(|_| results.signal.is_none())
    {
        let outcome = evidence.store(&plan)?;
        let (cause, folder) = (first_reason(&outcome.run), outcome.store.path().display());

        println!("Run {number} had no verdict, and is kept in {folder}: {cause}\n");
    }
    if !passed.test.simulate && lock_step::simulated_if_possible(&passed.test)?.simulate {
        let command = command_line::for_simulated_challenge(passed, challenge.name);
        assessment.remark = format!("for more, run {command}");
    }
    Ok((assessment, results.signal))
}

fn of_one_run(seed: u64, runs: u64) -> Assessment {
    Assessment {
        label: LABEL.to_owned(),
        value: format!("none, so this pass with seed {seed} may be luck"),
        short: format!("one run with seed {seed}"),
        verdict: None,
        remark: format!("leave out --seed for {runs} more"),
    }
}

fn of_passing_runs(results: &FurtherRuns, is_simulated: bool) -> Assessment {
    let &FurtherRuns { planned, valid, unknown, late, repeated, unavailable, .. } = results;

    // In real time the second chance is another run, which may have passed by luck.
    let lateness = if is_simulated {
        "needed more than fly.io's 10 s to recover"
    } else {
        "failed at first, but not with more time to recover"
    };
    let failed = results.undecided.iter().chain(&results.failure).count() as u64;
    let cause = results.commonest_cause().map_or_default(|cause| format!(" ({cause})"));
    let reservations = [
        (late, lateness),
        (repeated, "had a verdict only with more time"),
        (unavailable, "had to be repeated without latency to be available"),
        (unknown, &format!("had no verdict{cause}")),
        (failed, "had failed before the interruption"),
        (planned - valid - unknown - failed, "did not take place"),
    ];
    let reservations: Vec<String> = reservations
        .into_iter()
        .filter(|(runs, _)| *runs > 0)
        .map(|(runs, what)| format!("; {} {what}", runs_in_words(runs, "run")))
        .collect();
    let reservations = reservations.concat();

    let support = match valid {
        0 => "not confirmed by a further run".to_owned(),
        _ => format!("correct in {}", runs_in_words(valid, "further run")),
    };

    Assessment {
        label: LABEL.to_owned(),
        value: format!("{valid} of {planned} are correct, with latency{reservations}"),
        short: format!("{support}{reservations}"),
        verdict: (valid > 0 && failed == 0).then_some(Verdict::Valid),
        remark: results.limit.clone().unwrap_or_default(),
    }
}

/// Stores and prints a failing run.
fn report_failure(
    challenge: &Challenge,
    test: &str,
    FailingRun { number, plan, evidence }: FailingRun,
    runs: u64,
    warnings: &mut WarningList,
) -> io::Result<(Assessment, Option<i32>)> {
    let mut outcome = evidence.store(&plan)?;
    print_summary(challenge, &plan, &mut outcome, warnings);
    if !plan.test.simulate {
        println!(
            "This run was in real time, so its seed may not fail again. It ran beside others, so nodes must not share a file or a port.\n"
        );
    }

    let how = if plan.cluster.latency.mean.is_zero() { "with another seed" } else { "with latency" };
    let summary = format!("passes {test}, but fails in run {number} of {runs}, {how}");
    let assessment = Assessment {
        label: LABEL.to_owned(),
        value: summary.clone(),
        short: summary,
        verdict: Some(Verdict::Invalid),
        remark: first_reason(outcome.diagnosis.shrunk.as_ref().map_or(&outcome.run, |shrunk| &shrunk.run)),
    };

    let signal = if let Status::Interrupted(signal) = outcome.status { Some(signal) } else { None };
    Ok((assessment, signal))
}

fn runs_in_words(runs: u64, noun: &str) -> String {
    count(usize::try_from(runs).expect("a challenge has few runs"), noun)
}

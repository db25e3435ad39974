//! Makes the further runs, and says what a pass rests on.

use std::io;

use maelstrom_workbench::{__private::RunRecord, checker::Verdict};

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

/// Assesses a solution that has passed fly.io's test in this run. Also returns a signal that has interrupted the work.
pub(super) fn assess(
    challenge: &Challenge,
    passed: &Plan,
    run: &RunRecord,
    warnings: &mut WarningList,
) -> io::Result<(Assessment, Option<i32>)> {
    let runs = FurtherRuns::number(challenge, passed, run);
    if passed.test.options.seed.is_some() {
        return Ok((of_one_run(passed.cluster.seed, runs), None));
    }

    println!(
        "fly.io's test has passed. Next: {}, with other seeds and about {} ms of latency.\n",
        runs_in_words(runs, "further run"),
        challenge.further_latency_ms
    );
    let mut results = FurtherRuns::make(challenge, passed, runs)?;
    if let Some(failure) = results.failure.take().filter(|_| results.signal.is_none()) {
        return report_failure(challenge, failure, runs, warnings);
    }

    let mut assessment = of_passing_runs(&results, passed.test.simulate);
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
    let &FurtherRuns { planned, valid, unknown, fell_behind, late, unavailable, .. } = results;

    // In real time the second chance is another run, which may have passed by luck.
    let lateness = if is_simulated {
        "needed more than fly.io's 10 s to recover"
    } else {
        "failed at first, but not with more time to recover"
    };
    let reservations = [
        (late, lateness),
        (unavailable, "had to be repeated without latency to be available"),
        (fell_behind, "fell behind, and did not count"),
        (unknown, "had no verdict"),
        (planned - valid - unknown - fell_behind, "did not take place"),
    ];
    let reservations: Vec<String> = reservations
        .into_iter()
        .filter(|(runs, _)| *runs > 0)
        .map(|(runs, what)| format!("; {} {what}", runs_in_words(runs, "run")))
        .collect();
    let reservations = reservations.concat();

    Assessment {
        label: LABEL.to_owned(),
        value: format!("{valid} of {planned} are correct, with latency{reservations}"),
        short: format!("correct in {}{reservations}", runs_in_words(valid, "further run")),
        verdict: (valid > 0).then_some(Verdict::Valid),
        remark: results.limit.clone().unwrap_or_default(),
    }
}

/// Stores and prints a failing run.
fn report_failure(
    challenge: &Challenge,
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
    let text = format!("passes fly.io's test, but fails in run {number} of {runs}, {how}");
    let assessment = Assessment {
        label: LABEL.to_owned(),
        value: text.clone(),
        short: text,
        verdict: Some(Verdict::Invalid),
        remark: first_reason(outcome.diagnosis.shrunk.as_ref().map_or(&outcome.run, |shrunk| &shrunk.run)),
    };

    let signal = if let Status::Interrupted(signal) = outcome.status { Some(signal) } else { None };
    Ok((assessment, signal))
}

fn runs_in_words(runs: u64, noun: &str) -> String {
    count(usize::try_from(runs).expect("a challenge has few runs"), noun)
}

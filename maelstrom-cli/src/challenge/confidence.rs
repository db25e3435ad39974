//! Says how many runs a pass rests on, and makes the further runs where that is possible.

use std::io;

use maelstrom_workbench::checker::Verdict;

use super::{
    definitions::Challenge,
    evaluation::Assessment,
    first_reason,
    further_runs::{self, FailingRun, FurtherRuns},
    print_summary,
};
use crate::{
    Status,
    arguments::{Plan, command_line},
    test::{self, lock_step},
};

const LABEL: &str = "further runs";

/// The number of runs that is suggested for a program that runs only in real time.
const REAL_TIME_RUNS: u64 = 10;

/// Assesses a solution that has passed fly.io's test with this plan. Also returns a signal that has interrupted the work.
pub(super) fn assess(challenge: &Challenge, passed: &Plan) -> io::Result<(Assessment, Option<i32>)> {
    let runs = challenge.further_runs;

    if !passed.test.simulate {
        return Ok((of_one_run("in real time", &command_for_more(challenge, passed)?), None));
    }
    if passed.test.options.seed.is_some() {
        let advice = format!("leave out --seed for {runs} more");
        return Ok((of_one_run(&format!("with seed {}", passed.cluster.seed), &advice), None));
    }

    println!(
        "fly.io's test has passed. {runs} further runs follow, with other seeds and about {} ms of latency.\n",
        challenge.further_latency_ms
    );
    let FurtherRuns { valid, unknown, failure, limit, signal } = FurtherRuns::make(challenge, passed)?;

    match failure {
        Some(failure) if signal.is_none() => report_failure(challenge, failure),
        _ => Ok((of_passing_runs(valid, unknown, runs, limit), signal)),
    }
}

fn of_one_run(how: &str, advice: &str) -> Assessment {
    Assessment {
        label: LABEL.to_owned(),
        value: format!("none, so this pass {how} may be luck"),
        short: format!("one run {how}"),
        verdict: None,
        remark: advice.to_owned(),
    }
}

fn command_for_more(challenge: &Challenge, passed: &Plan) -> io::Result<String> {
    let command = if lock_step::simulated_if_possible(&passed.test)?.simulate {
        command_line::for_simulated_challenge(passed, challenge.name)
    } else {
        let test = further_runs::with_latency(challenge, &passed.test);
        let plan = Plan::new(&test).expect("the options of a challenge are valid");
        command_line::for_seeds(&plan, REAL_TIME_RUNS)
    };
    Ok(format!("for more, run {command}"))
}

fn of_passing_runs(valid: u64, unknown: u64, runs: u64, limit: Option<String>) -> Assessment {
    let others = [(unknown, "had no verdict"), (runs - valid - unknown, "were not made")];
    let others =
        others.into_iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!("; {count} {what}"));

    Assessment {
        label: LABEL.to_owned(),
        value: format!("{valid} of {runs} are correct, with latency{}", others.collect::<String>()),
        short: format!("correct in {valid} further runs"),
        verdict: (valid > 0).then_some(Verdict::Valid),
        remark: limit.unwrap_or_default(),
    }
}

/// Stores, shrinks and prints a failing run.
fn report_failure(challenge: &Challenge, failure: FailingRun) -> io::Result<(Assessment, Option<i32>)> {
    let FailingRun { number, plan, run } = failure;
    let runs = challenge.further_runs;

    let mut outcome = test::execute_found(&plan, run)?;
    print_summary(challenge, &plan, &mut outcome);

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

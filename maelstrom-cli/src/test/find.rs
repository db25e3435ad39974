//! `test --find`: randomized search for a rare failure.

use std::{process::Stdio, time::Duration};

use clap::Args;
use maelstrom_workbench::{
    checker::Verdict,
    repeat::Transcriber,
    search::{Search, SearchOutcome},
    shrink::Effort,
};

use super::{
    Diagnosing, lock_step, plan_with_any_faults,
    reruns::{self, Transcribed},
    run_tests,
};
use crate::{
    Failure, Status,
    arguments::Test,
    style::{Style, warn},
};

/// The options of `test` for a search.
#[derive(Debug, Args)]
pub(super) struct SearchOptions {
    /// Randomized search: simulate up to N runs, with varied load and well-timed faults, until one fails
    #[arg(long, value_name = "N", help_heading = SEARCH, group = "search", conflicts_with_all = ["seeds", "table", "schedule"])]
    #[arg(value_parser = crate::arguments::search_runs)]
    pub(super) find: Option<u64>,

    /// Further faults that the nodes tolerate, for the randomized search
    #[arg(long, value_name = "F1,F2", help_heading = SEARCH, requires = "find")]
    survives: Option<String>,

    /// Time limit of --find, --every-order, --seeds or --shrink [default: 60 for model checking; in real time 300, or
    /// ten times --time-limit if that is more]
    #[arg(long, value_name = "SECONDS", help_heading = SEARCH, requires = "limited")]
    #[arg(value_parser = crate::arguments::search_seconds)]
    pub(super) search_time: Option<u64>,
}

pub(super) const SEARCH: &str = "Randomized search and bounded model checking";

/// The effort for the diagnosis. It is higher than usual, since the search may have taken many runs anyway.
const EFFORT: Effort = Effort { runs: 1_000, steps: 1_000_000 };

/// Searches, and tests once more with the options of the run that it has found.
pub(super) fn run(test: &Test, runs: u64, options: &SearchOptions) -> Result<Status, Failure> {
    let mut plan = plan_with_any_faults(&Test { simulate: true, ..test.clone() })?;
    let search = Search {
        runs,
        time_limit: options.search_time.map(Duration::from_secs),
        survives: plan.add_faults("--survives", options.survives.as_deref())?,
    };

    plan.check_faults(if options.survives.is_some() { "--nemesis and --survives" } else { "--nemesis" })?;
    lock_step::require_for(test, lock_step::FIND)?;

    let outcome = search.run_transcribed(&plan.cluster, &plan.layout, &|options| {
        Transcribed::simulate(&plan, Stdio::null, options, Transcriber::for_search())
            .map(|it| (it.run, it.transcript))
    })?;

    let plan_of_found = plan.of_found(&outcome, options.survives.as_deref());
    let SearchOutcome { found, transcript, coverage, .. } = outcome;
    let transcribed = Transcribed { run: found.run.clone(), transcript, options: found.options };

    if found.run.verdict() == Verdict::Valid {
        found.run.all_warnings().iter().for_each(warn);
        reruns::spot_check(&transcribed.first_run(&plan), found.runs);
        println!("no failure in {} runs", found.runs);
        Style::of_stdout().prose(&coverage.to_string()).lines().for_each(|line| println!("  {line}"));
        return Ok(Status::Judged(Verdict::Valid));
    }

    if found.run.verdict() == Verdict::Unknown {
        found.run.warnings.iter().for_each(warn);
        println!("run {} of the search is undecided:\n", found.runs);
    } else {
        println!("run {} of the search fails:\n", found.runs);
    }
    run_tests(plan_of_found, Diagnosing::with(EFFORT), Some(transcribed))
}

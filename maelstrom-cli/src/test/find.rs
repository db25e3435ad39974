//! `test --find`: randomized search (swarm testing) for a rare failure.

use std::{process::Stdio, time::Duration};

use clap::Args;
use maelstrom_workbench::{checker::Verdict, search::Search, shrink::Effort};

use super::{plan, run_tests, simulate};
use crate::{Failure, Status, arguments::Test};

/// The options of `test` for a search.
#[derive(Debug, Args)]
pub(super) struct SearchOptions {
    /// Randomized search: simulate up to N runs, some with random faults and load, until one fails
    #[arg(long, value_name = "N", help_heading = SEARCH, group = "search", conflicts_with_all = ["seeds", "table", "schedule"])]
    pub(super) find: Option<u64>,

    /// Further faults that the nodes tolerate, for the randomized search
    #[arg(long, value_name = "F1,F2", help_heading = SEARCH, requires = "find")]
    survives: Option<String>,

    /// Time limit of randomized search or model checking [default for model checking: 60]
    #[arg(long, value_name = "SECONDS", help_heading = SEARCH, requires = "search")]
    pub(super) search_time: Option<u64>,
}

pub(super) const SEARCH: &str = "Randomized search and bounded model checking";

/// Searches, and tests once more with the options of the run that it has found.
pub(super) fn run(test: &Test, find: &SearchOptions) -> Result<Status, Failure> {
    let test = Test { simulate: true, ..test.clone() };
    let searched = plan(&test).map_err(Failure::BadArguments)?;
    let mut survivable = test.clone();
    survivable.options.nemesis.clone_from(&find.survives);
    let survives = plan(&survivable).map_err(|errors| {
        Failure::BadArguments(errors.iter().map(|error| error.replace("--nemesis", "--survives")).collect())
    })?;
    let survives = survives.cluster.nemeses;
    let time_limit = find.search_time.map(Duration::from_secs);
    let search = Search { runs: find.find.unwrap_or_default(), time_limit, survives };
    let found = search.run(&searched.cluster, &|options| simulate(&searched, Stdio::null, options))?;
    if found.run.verdict() == Verdict::Valid {
        found.run.warnings.iter().for_each(|warning| eprintln!("warning: {warning}"));
        println!("no failure in {} runs", found.runs);
        return Ok(Status::Judged(Verdict::Valid));
    }
    println!("run {} of the search fails:\n", found.runs);
    let mut failing = test;
    failing.options.seed = Some(found.run.seed.to_string());
    failing.options.rate = found.options.rate.to_string();
    failing.options.time_limit = found.options.time_limit.as_secs().to_string();
    failing.options.latency = found.options.latency.mean.as_millis().to_string();
    let faults: Vec<String> = found.options.nemeses.iter().map(ToString::to_string).collect();
    failing.options.nemesis = Some(faults.join(",")).filter(|faults| !faults.is_empty());
    // A search may take many runs anyway.
    run_tests(&failing, Effort { runs: 250, steps: 1_000_000 })
}

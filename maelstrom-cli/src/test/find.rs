//! `test --find`: randomized search for a rare failure.

use std::{io, process::Stdio, time::Duration};

use clap::Args;
use maelstrom_workbench::{
    __private::{Found, Search, Transcriber, find, interrupt_of_simulation},
    checker::Verdict,
};

use super::{
    AFTER_SEARCH, Diagnosing, lock_step, plan_with_any_faults,
    reruns::{self, Transcribed},
    run_tests, store,
};
use crate::{
    Failure, Status,
    arguments::Test,
    help,
    style::{Style, warn},
};

/// The options of `test` for a search.
#[derive(Debug, Args)]
pub(super) struct SearchOptions {
    /// Search up to N simulated runs for a failure.
    ///
    /// This randomized search varies the load and the timing of faults.
    #[arg(long, value_name = "N", group = "search", conflicts_with_all = ["seeds", "table", "schedule"])]
    #[arg(value_parser = crate::arguments::search_runs)]
    pub(super) find: Option<u64>,

    /// Further faults that the nodes tolerate, and that --find may inject
    #[arg(long, value_name = "F1,F2", requires = "find", help_heading = help::SEARCH)]
    pub(super) survives: Option<String>,

    /// Longest delay that --find adds to a message, in ms; 0 for none [default: 20000 times the time scale]
    #[arg(long, value_name = "MS", requires = "find", help_heading = help::SEARCH)]
    pub(super) max_delay: Option<u32>,

    /// The only strategy of --find. With a seed, it identifies a run
    #[arg(long, value_name = "NAME", requires = "find", help_heading = help::SEARCH)]
    pub(super) strategy: Option<String>,

    /// Time limit of --find, --every-order, --seeds or --shrink.
    ///
    /// By default, model checking gets 60 s of CPU time, or 240 s in an unoptimised build. Runs in real time get 300 s, or
    /// ten times --time-limit if that is more.
    #[arg(long, value_name = "SECONDS", requires = "limited", help_heading = help::SEARCH)]
    #[arg(value_parser = crate::arguments::search_seconds)]
    pub(super) search_time: Option<u64>,
}

/// Searches, and tests once more with the options of the run that it has found.
pub(super) fn run(test: &Test, runs: u64, options: &SearchOptions) -> Result<Status, Failure> {
    let mut plan = plan_with_any_faults(&Test { simulate: true, ..test.clone() })?;
    plan.cluster.max_delay = options.max_delay.map(|ms| Duration::from_millis(ms.into()));
    plan.cluster.only_strategy.clone_from(&options.strategy);

    let search = Search {
        runs,
        time_limit: options.search_time.map(Duration::from_secs),
        survives: plan.add_faults("--survives", options.survives.as_deref())?,
        ..Search::default()
    };

    plan.check_faults(if options.survives.is_some() { "--nemesis and --survives" } else { "--nemesis" })?;
    plan.check_strategy(&search)?;
    lock_step::require_for(test, lock_step::FIND)?;

    store::root(&plan);

    let interrupt = interrupt_of_simulation()?;
    let found = find(&search, &plan.cluster, &|config| {
        if interrupt.signal().is_some() {
            return Err(io::ErrorKind::Interrupted.into());
        }
        Transcribed::simulate(&plan, Stdio::null, config, Transcriber::for_search())
            .map(|it| (it.run, it.transcript))
    });

    let signal = interrupt.signal();
    let mut found = match (found, signal) {
        (Err(_), Some(signal)) => {
            println!("the search with seed {} was interrupted in its first run", plan.cluster.seed);
            return Ok(Status::Interrupted(signal));
        }
        (found, _) => found?,
    };
    found.warn_of_skipped_runs(&|seed, strategy| format!("`--seed {seed} --strategy {strategy} --find 1`"));

    // A signal goes on to cut the diagnosis short. A later one has to end the step debugger.
    let _interrupt = signal.map(|_| interrupt);

    let plan_of_found = plan.of_found(&found, options.survives.as_deref());
    let name_of_run = found.name_of_run();
    let Found { run, config, transcript, runs, coverage, .. } = found;
    let transcribed = Transcribed { run, transcript, config };

    if transcribed.run.verdict() == Verdict::Valid {
        transcribed.run.all_warnings().iter().for_each(warn);
        if signal.is_some() {
            println!(
                "{}, after which the search with seed {} was interrupted",
                coverage.summary(),
                plan.cluster.seed
            );
        } else {
            reruns::spot_check(&transcribed.first_run(&plan), runs);
            println!("{}", coverage.summary());
        }
        Style::of_stdout().prose(&coverage.to_string()).lines().for_each(|line| println!("  {line}"));
        return Ok(signal.map_or(Status::Judged(Verdict::Valid), Status::Interrupted));
    }

    if transcribed.run.verdict() == Verdict::Unknown {
        transcribed.run.warnings.iter().for_each(warn);
        println!("the verdict of {name_of_run} of the search is unknown:\n");
    } else {
        println!("{name_of_run} of the search fails:\n");
    }
    run_tests(plan_of_found, Diagnosing::with(AFTER_SEARCH), Some(transcribed))
}

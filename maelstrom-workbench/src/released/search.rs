//! Randomized search with runs that a program makes.

use std::io;

use super::{options::ClusterOptions, run::Run};
pub use crate::timed::search::{Coverage, RUNS_PER_ROUND, Search};
use crate::{
    base::layout::Layout,
    timed::{config::RunConfig, search as inner, strategy::PLAIN, transcript::Transcript},
};

/// The result of a [`Search`].
#[derive(Debug)]
pub struct Found {
    /// The first run that fails, or else a valid one, or else one with an unknown verdict. What it has [reached](Run::reached), others may have.
    pub run: Run,
    /// The options of this run.
    pub options: ClusterOptions,
    /// Whether they were varied, and are not as given.
    pub is_varied: bool,
    /// The number of runs up to it, or of all.
    pub runs: u64,
}

/// All that a [`Search`] has to tell.
#[derive(Debug)]
#[non_exhaustive]
pub struct SearchOutcome {
    /// The run that it has found.
    pub found: Found,
    /// The steps of that run.
    pub transcript: Transcript,
    /// The number of runs with which a search that begins with the seed of that run repeats it, unless an earlier run fails.
    pub runs_to_repeat: u64,
    /// What its runs have covered. After a failure, that may include a few later runs.
    pub coverage: Coverage,
}

impl Search {
    /// Makes runs on all cores, up to the first that fails. All options but the seed, the faults, the load and the latency are as given. How many
    /// cores there are makes no difference to the result, and neither does the time limit, unless it ends the search.
    ///
    /// # Errors
    /// If `run` returns one.
    ///
    /// # Panics
    /// If `run` does.
    pub fn run(
        &self,
        options: &ClusterOptions,
        run: &(dyn Fn(ClusterOptions) -> io::Result<Run> + Sync),
    ) -> io::Result<Found> {
        let transcribed = |options| Ok((run(options)?, Transcript::default()));
        Ok(self.run_transcribed(options, &Layout::default(), &transcribed)?.found)
    }

    /// Like [`run`](Self::run), for any cluster, and with all that the search has to tell.
    ///
    /// # Errors
    /// If `run` returns one.
    ///
    /// # Panics
    /// If `run` does.
    #[doc(hidden)]
    pub fn run_transcribed(
        &self,
        options: &ClusterOptions,
        layout: &Layout,
        run: &(dyn Fn(ClusterOptions) -> io::Result<(Run, Transcript)> + Sync),
    ) -> io::Result<SearchOutcome> {
        let config = RunConfig { layout: layout.clone(), ..options.clone().into() };
        let with_records =
            |config: RunConfig| run(config.into()).map(|(run, transcript)| (run.record(), transcript));

        let found = inner::find(self, &config, &with_records)?;
        let is_varied = found.strategy() != PLAIN;

        let inner::Found { run, config, transcript, runs, runs_to_repeat, coverage, .. } = found;
        let found = Found { run: run.into(), options: config.into(), is_varied, runs };

        Ok(SearchOutcome { found, transcript, runs_to_repeat, coverage })
    }
}

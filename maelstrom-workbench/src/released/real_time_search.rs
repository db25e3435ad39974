//! The frozen form of shrinking in real time, which releases have in [`shrink`](super::shrink).

use super::{options::ClusterOptions, process::Outcome, run::Run, shrink::Shrunk};
use crate::{
    harness::workload::Workload,
    programs::{
        process::{Crash, ProcessRecord},
        shrink as real_time,
    },
    report::findings::Reduction,
};

#[doc(hidden)]
#[derive(Debug)]
pub struct RealTimeSearch<'w>(real_time::RealTimeSearch<'w>);

#[doc(hidden)]
#[derive(Debug)]
pub struct Attempt {
    pub options: ClusterOptions,
    inner: real_time::Attempt,
}

impl<'w> RealTimeSearch<'w> {
    /// Begins with a run that was made with these options. Returns `None` if it shows no failure.
    pub fn new(
        original: &Run,
        crashes: &[Crash],
        options: &ClusterOptions,
        workload: &'w dyn Workload,
    ) -> Option<Self> {
        real_time::RealTimeSearch::new(&original.record(), crashes, &options.clone().into(), workload)
            .map(Self)
    }

    /// Returns up to `count` runs to make next, or none if the search is over.
    pub fn next_attempts(&mut self, count: usize) -> Vec<Attempt> {
        let attempts = self.0.next_attempts(count).into_iter();
        attempts.map(|inner| Attempt { options: inner.config.clone().into(), inner }).collect()
    }

    /// Takes the outcome of an attempt. Returns whether its run is the best one now.
    pub fn record(&mut self, attempt: Attempt, outcome: Outcome) -> bool {
        let Attempt { options, mut inner } = attempt;
        inner.config = options.into();

        let Outcome { run, crashes, interrupted } = outcome;
        self.0.record(inner, ProcessRecord { run: run.record(), crashes, interrupted })
    }

    /// Returns the size of the best run, and the number of runs so far.
    pub fn reduction(&self) -> Reduction {
        self.0.reduction()
    }

    /// Returns the best run, unless it is the original one.
    pub fn finish(self) -> Option<Shrunk> {
        self.0.finish().map(Shrunk::from)
    }
}

//! Reruns of a simulated run, compared with the first one.

use std::{fmt, io};

use super::{options::ClusterOptions, run::Run};
use crate::{
    base::layout::Layout,
    diagnosis::repeat as inner,
    harness::{
        record::{RunRecord, WarningKind},
        workload::Workload,
    },
    timed::config::RunConfig,
};
pub use crate::{
    diagnosis::repeat::{Divergence, MANY_RUNS},
    timed::transcript::{Finding, Transcriber, Transcript},
};

/// A backend that can repeat a test, also with other options.
pub trait Simulator {
    /// Returns the workload of the test.
    fn workload(&self) -> &dyn Workload;

    /// Returns what its cluster is made of.
    fn layout(&self) -> Layout;

    /// Makes a run without printing what nodes log: the first run has printed it.
    ///
    /// # Errors
    /// If the nodes can't be started.
    fn rerun(&self, options: ClusterOptions, transcriber: &mut Transcriber) -> io::Result<Run>;
}

/// A simulated run, and the means to repeat it.
#[derive(Clone)]
pub struct FirstRun<'a> {
    /// The run.
    pub run: &'a Run,
    /// Its steps.
    pub transcript: &'a Transcript,
    /// The options that it was made with.
    pub options: ClusterOptions,
    /// The backend that made it.
    pub simulator: &'a dyn Simulator,
}

/// A program's simulator, for the layers below.
struct WithRecords<'s>(&'s dyn Simulator);

impl FirstRun<'_> {
    /// Repeats one of this many passing runs, or the beginning of it, for about a hundredth of their work.
    pub fn spot_check(&self, runs: u64) -> Option<Divergence> {
        self.inside(|first| first.spot_check(runs))
    }

    /// Repeats the run up to this many times, until one differs.
    pub fn repeat(&self, times: usize) -> Option<Divergence> {
        self.inside(|first| first.repeat(times))
    }

    /// Describes the difference that a rerun has found, or an earlier one.
    pub fn explain(&self, difference: Finding) -> Divergence {
        self.inside(|first| first.explain(difference))
    }

    pub(super) fn inside<T>(&self, work: impl FnOnce(&inner::FirstRun<'_>) -> T) -> T {
        work(&inner::FirstRun {
            run: &self.run.record(),
            transcript: self.transcript,
            config: RunConfig { layout: self.simulator.layout(), ..self.options.clone().into() },
            simulator: &WithRecords(self.simulator),
        })
    }
}

impl Transcriber {
    /// Records the end of the run. Returns its transcript, and the first step in which a rerun differs.
    pub fn finish(self, run: &Run) -> (Transcript, Option<Finding>) {
        run.outline().transcribe_end(self)
    }
}

impl Divergence {
    /// Whether the text of a problem or a warning is that of a divergence.
    pub fn is_text(text: &str) -> bool {
        WarningKind::read_back(text) == WarningKind::DoesNotRepeat
    }
}

impl inner::Simulator for WithRecords<'_> {
    fn workload(&self) -> &dyn Workload {
        self.0.workload()
    }

    fn rerun(&self, config: RunConfig, transcriber: &mut Transcriber) -> io::Result<RunRecord> {
        self.0.rerun(config.into(), transcriber).map(|run| run.record())
    }
}

impl fmt::Debug for FirstRun<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FirstRun").field("options", &self.options).finish_non_exhaustive()
    }
}

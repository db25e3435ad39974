//! Records simulated runs, so that reruns can be compared with them.

use std::{
    io,
    process::Stdio,
    sync::{Arc, Mutex, PoisonError},
};

use maelstrom_workbench::{
    __private::{Divergence, Finding, FirstRun, Simulator, Transcriber, Transcript},
    Run, RunObserver,
    cluster::ClusterOptions,
    journal::Event,
    workload::Workload,
};

use super::execute::simulate;
use crate::{arguments::Plan, style::say, summary::printable};

/// The maximum size of the journal that a run keeps in memory, in bytes.
const MAX_JOURNAL_BYTES: usize = 32 << 20;

/// A run that has ended, with what it takes to repeat it.
#[derive(Clone)]
pub(crate) struct Transcribed {
    pub(crate) run: Run,
    /// Empty unless it was simulated.
    pub(crate) transcript: Transcript,
    pub(crate) config: ClusterOptions,
}

/// An in-memory journal for a run that is stored only if it fails and does not repeat. Its cost is negligible beside the exchange
/// with a process, and unlike [`ClusterOptions::journal`] it never ends a run at its memory limit.
#[derive(Debug, Default)]
struct SpareJournal(Mutex<(Vec<Event>, usize)>);

impl Transcribed {
    /// Simulates one of many runs. The result includes the journal, unless that is too long.
    pub(crate) fn simulate(
        plan: &Plan,
        stderr: fn() -> Stdio,
        config: ClusterOptions,
        mut transcriber: Transcriber,
    ) -> io::Result<Self> {
        let journal = Arc::new(SpareJournal::default());
        let mut observed = config.clone();
        observed.observer = Some(Arc::clone(&journal) as _);

        let mut run = simulate(plan, stderr, observed, &mut transcriber)?;
        let (transcript, _) = run.transcribe_end(transcriber);

        run.journal = journal.take();
        Ok(Self { run, transcript, config })
    }

    /// Describes how a rerun with full checks differs from this run, unless it is only by their verdict.
    pub(super) fn divergence(&self, plan: &Plan, difference: Finding) -> Option<Divergence> {
        let is_expected = self.config.experiment.quick_checks && difference.is_end_of(&self.transcript);
        (!is_expected).then(|| self.first_run(plan).explain(difference))
    }

    pub(super) fn first_run<'a>(&'a self, plan: &'a Plan) -> FirstRun<'a> {
        FirstRun {
            run: &self.run,
            transcript: &self.transcript,
            config: self.config.clone(),
            simulator: plan,
        }
    }
}

impl Simulator for Plan {
    fn workload(&self) -> &dyn Workload {
        &*self.workload
    }

    fn rerun(&self, config: ClusterOptions, transcriber: &mut Transcriber) -> io::Result<Run> {
        simulate(self, Stdio::null, config, transcriber)
    }
}

impl SpareJournal {
    fn take(&self) -> Vec<Event> {
        std::mem::take(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner).0)
    }
}

impl RunObserver for SpareJournal {
    fn message(&self, event: &Event) {
        let (events, bytes) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        *bytes = bytes.saturating_add(size_of::<Event>() + event.line.len());

        if *bytes <= MAX_JOURNAL_BYTES {
            events.push(event.clone());
        } else {
            // A report would present a partial journal as complete.
            *events = Vec::new();
        }
    }
}

/// Returns the warning about a run that does not repeat. `text` quotes what a program has sent.
pub(super) fn warning(seed: u64, text: &str) -> String {
    let lines: Vec<String> = text.lines().map(printable).collect();
    format!("warning, with seed {seed}: {}", lines.join("\n"))
}

/// Repeats one of this many valid runs, and warns if it differs.
pub(super) fn spot_check(first: &FirstRun<'_>, runs: u64) {
    if let Some(divergence) = first.spot_check(runs) {
        say(warning(first.run.seed, &divergence.to_string()));
    }
}

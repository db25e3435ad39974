//! Shrinking with processes in real time, where a run takes seconds and may pass by chance.
//!
//! There is time for dozens of runs, not for thousands. So [changes] of all kinds compete:
//! those that remove most come first, several are tried at once, and one that has missed is put back but not
//! ruled out. The caller makes the runs, and decides when time is up.

mod changes;

use std::collections::BTreeMap;

use maelstrom_check::__private::CompactSort;

use super::shrink::changes::{Change, MIN_WAIT};
use crate::{
    diagnosis::shrink::{Failure, Scope, Shrunk, drop_new_findings},
    harness::{record::Run, workload::Workload},
    programs::process::{Crash, Exit, Outcome},
    report::findings::{Reduction, Size},
    timed::config::ClusterOptions,
};

/// How often a change of the same run may fail to reproduce the failure before it is given up.
const MAX_TRIES: u32 = 3;

/// A search for a smaller run of processes. Its best run has really failed, and is never repeated.
#[derive(Debug)]
pub struct RealTimeSearch<'w> {
    workload: &'w dyn Workload,
    symptom: Symptom,
    scope: Scope,
    /// The smallest failing run so far; at first the original one.
    best: Shrunk,
    is_smaller: bool,
    /// How often each change was tried on the best run. `misses` counts the unsuccessful tries on any run.
    tries: BTreeMap<Change, u32>,
    misses: BTreeMap<Change, u32>,
}

/// A run that the search asks for.
#[derive(Debug)]
pub struct Attempt {
    /// The options of the run.
    pub config: ClusterOptions,
    pub(crate) change: Change,
}

/// What a smaller run has to show.
#[derive(Debug)]
enum Symptom {
    /// How the first node ended, and the [kind of its error](Crash::kind_of_error).
    Crash(Exit, String),
    Other(Failure),
}

impl<'w> RealTimeSearch<'w> {
    /// Begins with a run that was made with these options. Returns `None` if it shows no failure.
    pub fn new(
        original: &Run,
        crashes: &[Crash],
        config: &ClusterOptions,
        workload: &'w dyn Workload,
    ) -> Option<Self> {
        let symptom = match crashes.first() {
            Some(crash) => Symptom::Crash(crash.exit, crash.kind_of_error()),
            None => Symptom::Other(Failure::of(original)?),
        };

        let size = Size::of(original);
        let reduction = Reduction { runs: 0, left: size, original: size };
        let best =
            Shrunk { run: original.clone(), options: config.clone(), reduction, is_of_other_run: false };

        Some(Self {
            workload,
            symptom,
            // Programs have no properties or scenarios, which would need a control run.
            scope: Scope::from_control_runs(original, config, |_| None),
            best,
            is_smaller: false,
            tries: BTreeMap::new(),
            misses: BTreeMap::new(),
        })
    }

    /// Returns up to `count` runs to make next, or none if the search is over.
    pub fn next_attempts(&mut self, count: usize) -> Vec<Attempt> {
        let Shrunk { run, options: config, .. } = &self.best;
        let count_of =
            |counts: &BTreeMap<Change, u32>, change: &Change| counts.get(change).copied().unwrap_or(0);

        let mut changes = Change::all(run);
        changes.retain(|(change, _)| count_of(&self.tries, change) < MAX_TRIES);
        // Each miss puts a change behind those that remove a quarter as much.
        changes.compact_sort_by_key(|(change, parts)| {
            parts.saturating_mul(4_usize.saturating_pow(count_of(&self.misses, change)))
        });

        let mut attempts: Vec<Attempt> = Vec::new();
        for (change, _) in changes {
            if attempts.len() == count {
                break;
            }
            let schedule = change.apply(run, self.workload, config.compat);
            let Some(schedule) = schedule.filter(|schedule| self.scope.has(schedule)) else { continue };

            // Different changes can have the same result. It is tried once, for all of them.
            *self.tries.entry(change.clone()).or_default() += 1;
            if attempts.iter().any(|attempt| attempt.config.schedule.as_deref() == Some(&schedule)) {
                *self.misses.entry(change).or_default() += 1;
                continue;
            }

            let config = config.replaying(schedule);
            attempts.push(Attempt { config, change });
        }
        attempts
    }

    /// Takes the outcome of an attempt. Returns whether its run is the best one now.
    pub fn record(&mut self, attempt: Attempt, mut outcome: Outcome) -> bool {
        self.best.reduction.runs += 1;

        let is_alike = self.symptom.is_in(&outcome);
        if !is_alike || extent(&outcome.run) >= extent(&self.best.run) {
            // A change that only lost to a better one of the same round may still apply.
            let is_outdone = is_alike && !self.tries.contains_key(&attempt.change);
            *self.misses.entry(attempt.change).or_default() += u32::from(!is_outdone);
            return false;
        }

        drop_new_findings(&mut outcome.run, &self.best.run);
        let reduction = Reduction { left: Size::of(&outcome.run), ..self.best.reduction };
        self.best = Shrunk { run: outcome.run, options: attempt.config, reduction, is_of_other_run: false };
        self.is_smaller = true;
        self.tries.clear();
        true
    }

    /// Returns the size of the best run, and the number of runs so far.
    pub fn reduction(&self) -> Reduction {
        self.best.reduction
    }

    /// Returns the best run, unless it is the original one.
    pub fn finish(self) -> Option<Shrunk> {
        self.is_smaller.then_some(self.best)
    }
}

impl Symptom {
    fn is_in(&self, Outcome { run, crashes, .. }: &Outcome) -> bool {
        // A node that does not start with fewer peers, or on a busy machine, is another matter.
        if run.set_up_failed {
            return false;
        }

        match self {
            Self::Crash(exit, kind) => {
                crashes.first().is_some_and(|crash| crash.exit == *exit && crash.kind_of_error() == *kind)
            }
            Self::Other(failure) => crashes.is_empty() && failure.is_alone_in(run),
        }
    }
}

/// Returns the key by which runs are ordered by size. The duration is rounded, so that timing noise does not count as progress.
fn extent(run: &Run) -> (usize, usize, usize, u128) {
    let schedule = &run.schedule;
    let end = schedule.length();

    (schedule.steps.len(), schedule.nodes.len(), schedule.concurrency, end.as_millis() / MIN_WAIT.as_millis())
}

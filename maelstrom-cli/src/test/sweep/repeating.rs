//! The simulated runs of a sweep that are repeated: the first, and those that the table lists as failures.

use std::sync::atomic::{AtomicUsize, Ordering};

use maelstrom_workbench::{
    __private::{Divergence, Journal},
    checker::Verdict,
};

use super::{record::Record, table::MAX_FAILURES};
use crate::{
    arguments::Plan,
    style::warn,
    test::{
        BRIEF,
        execute::{Diagnosing, diagnose},
        reruns::Transcribed,
        store,
    },
};

pub(super) struct Repeater {
    runs: u64,
    failures: AtomicUsize,
}

impl Repeater {
    /// Creates the state for a sweep of this many runs.
    pub(super) fn new(runs: usize) -> Self {
        Self { runs: runs as u64, failures: AtomicUsize::new(0) }
    }

    /// Repeats a run if it is valid and `is_first`, or is one of the first failures, and notes any difference in its record. A
    /// failure that its seed does not reproduce is stored.
    pub(super) fn repeat(&self, plan: &Plan, transcribed: &Transcribed, is_first: bool, record: &mut Record) {
        let first = transcribed.first_run(plan);

        if first.run.verdict() == Verdict::Valid {
            let divergence = is_first.then(|| first.spot_check(self.runs)).flatten();
            record.not_repeated = divergence.as_ref().map(Divergence::to_string);
            return;
        }

        let is_listed = self.failures.fetch_add(1, Ordering::Relaxed) < MAX_FAILURES;
        let times = usize::from(is_listed && !first.run.has_hit_slow_limit());
        let Some(divergence) = first.repeat(times) else { return };
        record.not_repeated = Some(divergence.to_string());

        let store = store::create(plan);
        let budget = Diagnosing::with(BRIEF).budget(plan, false);
        let (diagnosis, written) =
            diagnose(plan, &first, Some(divergence), (&store, Journal::Missing), budget);
        if let Err(error) = written {
            warn(store::loss(&store, &error));
        }

        record.explanation = diagnosis.evidence.and_then(|it| it.run.explanations().into_iter().next());
        record.stored = Some(store.path().display().to_string());
    }
}

//! The lines by which a long search shows that it goes on.

use std::time::Duration;

use super::Coverage;
use crate::{
    base::{
        clock::AwakeInstant,
        terminal::{current_test, write_to_terminal},
    },
    harness::checker::format::count,
};

/// The time of the first line. Each further one comes after as long again, up to the maximum.
const FIRST_WAIT: Duration = Duration::from_secs(3);
const MAX_WAIT: Duration = Duration::from_secs(30);

/// Writes whole lines, since several tests may search at once, and since the output may be a log.
pub(super) struct Progress {
    start: AwakeInstant,
    /// The time since then at which the next line is due.
    due: Duration,
    /// The test that searches, if one does.
    test: Option<String>,
}

impl Progress {
    pub(super) fn new(start: AwakeInstant) -> Self {
        Self { start, due: FIRST_WAIT, test: current_test() }
    }

    pub(super) fn show(&mut self, coverage: &Coverage) {
        if let Some(line) = self.line_at(self.start.elapsed(), coverage) {
            write_to_terminal(&line);
        }
    }

    fn line_at(&mut self, elapsed: Duration, coverage: &Coverage) -> Option<String> {
        if elapsed < self.due {
            return None;
        }
        self.due = elapsed + elapsed.min(MAX_WAIT);

        let runs: u64 = coverage.runs_by_strategy().map(|(_, runs)| runs).sum();
        let runs = count(usize::try_from(runs).unwrap_or(usize::MAX), "run");
        let test = self.test.as_ref().map(|name| format!(" in `{name}`")).unwrap_or_default();
        Some(format!(
            "searching{test} for {} s: no failure in {runs} ({})",
            elapsed.as_secs(),
            coverage.runs()
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::{super::Rounds, *};
    use crate::{
        harness::record::RunRecord,
        timed::{config::RunConfig, transcript::Transcript},
    };

    #[test]
    fn lines_come_at_growing_intervals() {
        let mut coverage = Coverage::new(&Rounds::new(&RunConfig::new(["n0"]), &[]));
        coverage.add("plain", &RunRecord::default(), &Transcript::default());

        let mut progress =
            Progress { start: AwakeInstant::now(), due: FIRST_WAIT, test: Some("counts".to_owned()) };
        let mut line_at =
            |seconds| Some((seconds, progress.line_at(Duration::from_secs(seconds), &coverage)?));
        let (times, lines): (Vec<u64>, Vec<String>) = (0..120).filter_map(&mut line_at).unzip();

        assert_eq!(times, [3, 6, 12, 24, 48, 78, 108]);
        assert_eq!(lines[1], "searching in `counts` for 6 s: no failure in 1 run (1 plain, 0 swarm)");
    }
}

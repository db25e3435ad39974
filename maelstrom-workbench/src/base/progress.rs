//! The lines by which a long search shows that it goes on.

use std::time::Duration;

use super::{
    clock::AwakeInstant,
    speed::suggest_release,
    terminal::{current_test, write_to_terminal},
};

/// The time of the first line. Each further one comes after as long again, up to the maximum.
const FIRST_WAIT: Duration = Duration::from_secs(3);
const MAX_WAIT: Duration = Duration::from_secs(30);

/// Writes whole lines, since several tests may search at once, and since the output may be a log.
#[derive(Debug)]
pub(crate) struct ProgressLines {
    start: AwakeInstant,
    /// The time since then at which the next line is due.
    due: Duration,
    /// The test that searches, if one does.
    test: Option<String>,
}

impl ProgressLines {
    pub(crate) fn new(start: AwakeInstant) -> Self {
        Self { start, due: FIRST_WAIT, test: current_test() }
    }

    /// Returns the time of the next line.
    pub(crate) fn due(&self) -> AwakeInstant {
        self.start + self.due
    }

    /// Writes a line with what `describe` returns, if one is due.
    pub(crate) fn show(&mut self, describe: &dyn Fn() -> String) {
        if let Some(line) = self.line_at(self.start.elapsed(), describe) {
            write_to_terminal(&line);
            suggest_release();
        }
    }

    fn line_at(&mut self, elapsed: Duration, describe: &dyn Fn() -> String) -> Option<String> {
        if elapsed < self.due {
            return None;
        }
        self.due = elapsed + elapsed.min(MAX_WAIT);

        let test = self.test.as_ref().map(|name| format!(" in `{name}`")).unwrap_or_default();
        Some(format!("searching{test} for {} s: {}", elapsed.as_secs(), describe()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_come_at_growing_intervals() {
        let test = Some("counts".to_owned());
        let mut progress = ProgressLines { start: AwakeInstant::now(), due: FIRST_WAIT, test };

        let describe = || "7 states".to_owned();
        let mut line_at =
            |seconds| Some((seconds, progress.line_at(Duration::from_secs(seconds), &describe)?));
        let (times, lines): (Vec<u64>, Vec<String>) = (0..120).filter_map(&mut line_at).unzip();

        assert_eq!(times, [3, 6, 12, 24, 48, 78, 108]);
        assert_eq!(lines[1], "searching in `counts` for 6 s: 7 states");
    }
}

//! Progress output for long-running work.
//!
//! A search reads the clock between its steps anyway, and asks [`ProgressLines`] then. Work that blocks runs [`with_ticker`].

use std::{
    sync::mpsc::{self, RecvTimeoutError},
    thread,
    time::Duration,
};

use super::{
    clock::AwakeInstant,
    speed::suggest_faster_build,
    terminal::{current_test, write_to_terminal},
};

/// The delay before the first progress line. Each further line comes when the elapsed time has doubled, up to a maximum interval.
const FIRST_WAIT: Duration = Duration::from_secs(3);
const MAX_WAIT: Duration = Duration::from_secs(30);

/// Prints the progress of a search. It writes whole lines, since several tests may search at once, and since the output may be a
/// log.
#[derive(Debug)]
pub(crate) struct ProgressLines {
    start: AwakeInstant,
    /// The time since `start` at which the next line is due.
    due: Duration,
    /// The name of the test that runs the search, if there is one.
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
            suggest_faster_build();
        }
    }

    fn line_at(&mut self, elapsed: Duration, describe: &dyn Fn() -> String) -> Option<String> {
        if elapsed < self.due {
            return None;
        }
        self.due = elapsed + elapsed.min(MAX_WAIT);

        let test = self.test.as_ref().map_or_default(|name| format!(" in `{name}`"));
        Some(format!("searching{test} for {} s: {}", elapsed.as_secs(), describe()))
    }
}

/// Does the work, while another thread calls `tick`: after `first_wait`, and then after the time that the last call returned.
///
/// No call comes after this has returned. The result of the work is kept even if `tick` panics.
///
/// # Panics
/// If the thread can't be started, since `tick` may be what enforces a time limit.
pub fn with_ticker<T>(
    first_wait: Duration,
    mut tick: impl FnMut() -> Duration + Send,
    work: impl FnOnce() -> T,
) -> T {
    thread::scope(|scope| {
        // Dropping the sender ends the ticker, also if the work panics.
        let (working, ended) = mpsc::channel::<()>();

        let ticker = scope.spawn(move || {
            let mut wait = first_wait;
            while ended.recv_timeout(wait) == Err(RecvTimeoutError::Timeout) {
                wait = tick();
            }
        });

        let result = work();
        drop(working);

        // If the ticker thread has panicked, its message has been printed already.
        let _ = ticker.join();
        result
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ticker_waits_as_told_and_ends_with_the_work() {
        let (sender, ticks) = mpsc::channel();
        let mut waits = [Duration::ZERO, Duration::ZERO, Duration::MAX].into_iter();

        let seen = with_ticker(
            Duration::ZERO,
            move || {
                sender.send(()).unwrap();
                waits.next().unwrap()
            },
            || ticks.iter().take(3).count(),
        );

        assert_eq!(seen, 3);
        assert_eq!(ticks.iter().count(), 0);
    }

    #[test]
    fn lines_come_at_growing_intervals() {
        let test = Some("counts".to_owned());
        let mut progress = ProgressLines { test, ..ProgressLines::new(AwakeInstant::now()) };

        let describe = || "7 states".to_owned();
        let mut line_at =
            |seconds| Some((seconds, progress.line_at(Duration::from_secs(seconds), &describe)?));
        let (times, lines): (Vec<u64>, Vec<String>) = (0..120).filter_map(&mut line_at).unzip();

        assert_eq!(times, [3, 6, 12, 24, 48, 78, 108]);
        assert_eq!(lines[1], "searching in `counts` for 6 s: 7 states");
    }
}

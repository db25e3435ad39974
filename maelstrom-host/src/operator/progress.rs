//! Prints to stderr what a command is waiting for.

use std::{
    cell::Cell,
    fmt,
    pin::pin,
    time::{Duration, Instant},
};

use tokio::time::timeout;

use crate::cli::console::note;

/// How long a command waits before it prints what it is waiting for.
pub(super) const QUIET_TIME: Duration = Duration::from_secs(3);
const LINE_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct Progress {
    last_line: Cell<Option<Instant>>,
    last_cause: Cell<String>,
}

impl Progress {
    /// Prints a line, unless it has just been printed.
    pub(super) fn say(&self, cause: impl fmt::Display) {
        let is_new = self.last_cause.replace(cause.to_string()) != cause.to_string();

        if is_new || self.last_line.get().is_none_or(|time| time.elapsed() >= LINE_INTERVAL) {
            self.last_line.set(Some(Instant::now()));
            note(format_args!("waiting: {cause}"));
        }
    }

    pub(super) async fn wait<T>(&self, cause: &str, work: impl Future<Output = T>) -> T {
        let mut work = pin!(work);

        loop {
            match timeout(QUIET_TIME, &mut work).await {
                Ok(outcome) => return outcome,
                Err(_) => self.say(cause),
            }
        }
    }
}

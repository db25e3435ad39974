//! The progress of a running test, as far as its operations show it.

use std::time::Duration;

use maelstrom_workbench::{
    __private::AwakeInstant,
    history::{Kind, Operation, Process},
};

/// Counts what happens in a run.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    time_limit: Duration,
    /// Whether the run goes by the wall clock.
    is_real: bool,
    /// When the first operation began, and its time in the history.
    first: Option<(AwakeInstant, Duration)>,
    /// The time of the last event, in ns.
    time: u64,
    ok: u64,
    fail: u64,
    info: u64,
    /// The number of messages that nodes and clients have received.
    pub(super) messages: u64,
}

impl Progress {
    pub(crate) fn new(time_limit: Duration, is_real: bool) -> Self {
        Self { time_limit, is_real, ..Self::default() }
    }

    pub(crate) fn operation(&mut self, operation: &Operation) {
        self.time = self.time.max(operation.time);
        self.first.get_or_insert_with(|| (AwakeInstant::now(), Duration::from_nanos(operation.time)));
        if operation.process == Process::Nemesis {
            return;
        }
        match operation.kind {
            Kind::Invoke => {}
            Kind::Ok => self.ok += 1,
            Kind::Fail => self.fail += 1,
            Kind::Info => self.info += 1,
        }
    }

    pub(crate) fn received(&mut self, time: Duration) {
        self.messages += 1;
        self.time = self.time.max(u64::try_from(time.as_nanos()).unwrap_or(u64::MAX));
    }

    pub(crate) fn line(&self, messages_per_s: u64) -> String {
        let elapsed = if self.is_real {
            self.first.map_or_default(|(began, time)| time + began.elapsed())
        } else {
            Duration::from_nanos(self.time)
        };
        self.line_at(elapsed, messages_per_s)
    }

    fn line_at(&self, elapsed: Duration, messages_per_s: u64) -> String {
        let Self { ok, fail, info, .. } = self;
        let left = self.time_limit.checked_sub(elapsed);
        let left = left.map_or_else(|| "finishing".to_owned(), |left| format!("{} s left", left.as_secs()));
        format!("{left} · ok {ok} fail {fail} info {info} · {messages_per_s} messages/s")
    }
}

#[cfg(test)]
mod tests {
    use maelstrom_workbench::Value;

    use super::*;

    #[test]
    fn the_line_has_the_time_left_and_the_outcomes_of_operations() {
        let mut progress = Progress::new(Duration::from_secs(10), false);
        for (index, kind) in [Kind::Invoke, Kind::Ok].into_iter().enumerate() {
            progress.operation(&Operation::new(index, 1, Process::Client(0), kind, "add", Value::Null));
        }
        progress.operation(&Operation::new(2, 1, Process::Nemesis, Kind::Info, "kill", Value::Null));
        let line = |ms| progress.line_at(Duration::from_millis(ms), 5);
        assert_eq!(line(1500), "8 s left · ok 1 fail 0 info 0 · 5 messages/s");
        assert_eq!(line(10_500), "finishing · ok 1 fail 0 info 0 · 5 messages/s");
    }
}

//! The totals of a whole run, as numbers and as sentences. The terminal, the report and the step debugger all take them from here.

use serde::{Deserialize, Serialize};

use super::{Messages, Propagation};
use crate::{
    Value,
    base::history::{History, Kind},
    harness::{
        checker::format::{self, count},
        record::Run,
    },
};

/// The number of operations with each outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OutcomeCounts {
    /// The operations that succeeded.
    pub ok: usize,
    /// The operations that had no effect.
    pub failed: usize,
    /// The operations that ended with an unknown effect.
    pub indeterminate: usize,
    /// The operations that had not ended when the run did.
    pub open: usize,
}

/// The totals of a run in words, so that a page has nothing to count or to round.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Totals {
    /// `1 operation of 5 successful, 1 failed, 3 still open`.
    pub operations: String,
    /// `28 messages, 9.50 between nodes for each operation`.
    pub messages: String,
    /// `3120 bytes between nodes, 312 for each operation`, if bytes were counted.
    pub bytes: Option<String>,
    /// `4 of 54 values reached all nodes`, where clients add integers.
    pub propagation: Option<String>,
    /// The [stable latencies](describe_stable_latencies), where the workload has them.
    pub stable_latencies: Option<String>,
}

impl OutcomeCounts {
    /// Counts all operations of clients.
    pub fn of(history: &History) -> Self {
        let mut counts = Self::default();

        for (_, completion) in history.outline().invocations() {
            *match completion.map(|completion| completion.kind) {
                Some(Kind::Ok) => &mut counts.ok,
                Some(Kind::Fail) => &mut counts.failed,
                Some(_) => &mut counts.indeterminate,
                None => &mut counts.open,
            } += 1;
        }
        counts
    }

    /// Returns the number of all operations.
    pub fn total(self) -> usize {
        self.ok + self.failed + self.indeterminate + self.open
    }

    fn describe(self) -> String {
        let others = [(self.failed, "failed"), (self.indeterminate, "unknown"), (self.open, "still open")];
        let others = others.iter().filter(|(number, _)| *number > 0);

        let mut parts = vec![format!("{} of {} successful", count(self.ok, "operation"), self.total())];
        parts.extend(others.map(|(number, outcome)| format!("{number} {outcome}")));
        parts.join(", ")
    }
}

impl Totals {
    pub(super) fn of(run: &Run, messages: &Messages, propagation: Option<&Propagation>) -> Self {
        let rate = run.messages_per_operation().filter(|rate| *rate > 0.0);
        let rate = rate.map_or_default(|rate| format!(", {rate:.2} between nodes for each operation"));

        let bytes = run.counted_bytes().filter(|bytes| bytes.total() > 0).map(|bytes| {
            let rate = bytes.per_operation().map_or_default(|rate| format!(", {rate:.0} for each operation"));
            format!("{} between nodes{rate}", count_of(bytes.total(), "byte"))
        });
        let mut results = run.check_results.iter().map(|(_, check_result)| check_result.result());

        Self {
            operations: OutcomeCounts::of(&run.history).describe(),
            messages: format!("{}{rate}", count_of(messages.total, "message")),
            bytes,
            propagation: propagation.map(describe_propagation),
            stable_latencies: results.find_map(|result| describe_stable_latencies(|name| result.get(name))),
        }
    }
}

/// Describes the time until values were in every later read: `median 12 ms, 95 % 40 ms, 99 % 51 ms, max 51 ms`.
///
/// `field` returns a field of a checker's result. Its quantiles are only those of the stable values, as in Maelstrom, so the text counts
/// the lost ones.
pub fn describe_stable_latencies<'r>(field: impl Fn(&str) -> Option<&'r Value>) -> Option<String> {
    let latencies = field("stable-latencies")?;
    let [median, p95, p99, max] = ["0.5", "0.95", "0.99", "1"]
        .map(|name| latencies.get(name).map_or_else(|| "?".to_owned(), Value::to_string));

    let lost = field("lost-count").and_then(Value::as_i64).filter(|lost| *lost > 0);
    let lost =
        lost.map_or_default(|lost| format!(", without {}", count_of(lost.unsigned_abs(), "lost value")));
    Some(format!("median {median} ms, 95 % {p95} ms, 99 % {p99} ms, max {max} ms{lost}"))
}

fn describe_propagation(propagation: &Propagation) -> String {
    let Propagation { total, tracked, incomplete, all, .. } = propagation;
    let noun = if tracked < total { "sampled value" } else { "value" };

    let median = all.iter().find(|(quantile, _)| (quantile - 0.5).abs() < f64::EPSILON);
    let median = median.map_or_default(|(_, micros)| {
        format!(
            "; half of all values did so within {}",
            format::time(micros.unsigned_abs().saturating_mul(1_000))
        )
    });
    format!("{} of {} reached all nodes{median}", tracked - incomplete, count(*tracked, noun))
}

fn count_of(number: u64, noun: &str) -> String {
    count(usize::try_from(number).unwrap_or(usize::MAX), noun)
}

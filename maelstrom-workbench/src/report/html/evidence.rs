//! The operations that show a failure, and the values that they miss.

use std::{collections::BTreeSet, ops::RangeInclusive, time::Duration};

use serde::{Deserialize, Serialize};

use crate::{
    Value,
    base::history::{History, Kind, Operation, nanos::nanos},
    harness::{
        checker::{Evidence, Verdict},
        record::Run,
    },
};

/// The maximum number of missing values that are listed.
const MAX_LISTED_VALUES: usize = 200;

/// When a run failed, and what shows it.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Focus {
    /// In ns, by the history's clock.
    pub(super) time: Option<u64>,
    /// The evidence, with the indices of invocations only, and its operations in order of time.
    pub(super) evidence: Evidence,
}

impl Focus {
    /// Finds when a run failed: at its first problem, or else when the last operation of the first checker's finding began.
    pub(super) fn of(run: &Run) -> Self {
        let mut results = run.check_results.iter().map(|(_, check_result)| check_result);
        let result = results.find(|check_result| check_result.verdict() != Verdict::Valid);
        let mut evidence = result.map_or_default(|check_result| check_result.evidence().clone());
        for index in evidence.indices() {
            *index = invocation(&run.history, *index).map_or(*index, |operation| operation.index);
        }
        evidence.operations.sort_unstable();
        evidence.operations.dedup();
        let problem = run.problems.first();
        let problem = problem.map(|problem| nanos(problem.time.saturating_sub(run.history_start)));
        let last = evidence.operations.last().and_then(|index| invocation(&run.history, *index));
        Self { time: problem.or(last.map(|operation| operation.time)), evidence }
    }

    pub(super) fn on(run: &Run, index: usize) -> Self {
        let invocation = invocation(&run.history, index);
        let value =
            invocation.filter(|invocation| invocation.f != "read").map(|invocation| &invocation.value);
        let mut evidence = Evidence::of([index]);
        evidence.value = value.cloned();
        Self { time: invocation.map(|invocation| invocation.time), evidence }
    }
}

impl Run {
    /// Returns the indices of the invocations of the operations that show the failure.
    pub(crate) fn blamed_operations(&self) -> Vec<usize> {
        Focus::of(self).evidence.operations
    }

    /// Returns when the run failed, by the journal's clock. If a value was lost, that is when it was added.
    pub(crate) fn failure_time(&self) -> Duration {
        let Focus { time, evidence } = Focus::of(self);
        let first = evidence.operations.first().filter(|_| evidence.value.is_some());
        let added = first.and_then(|index| invocation(&self.history, *index));
        self.history_start + Duration::from_nanos(added.map(|added| added.time).or(time).unwrap_or_default())
    }

    /// Returns the time around the failure, by the journal's clock. A simulation that runs again can record the
    /// [states](crate::cluster::ClusterOptions::states) of nodes in it.
    pub fn failure_window(&self) -> RangeInclusive<Duration> {
        /// The time before the first operation that shows the failure, and the longest time until the last one.
        const BEFORE: Duration = Duration::from_millis(200);
        const MAX_LENGTH: Duration = Duration::from_secs(4);
        /// The number of steps up to which the window covers the whole run.
        const SHORT_RUN: u64 = 2_000;
        if self.steps <= SHORT_RUN {
            return Duration::ZERO..=Duration::MAX;
        }
        let Focus { time, evidence } = Focus::of(self);
        let first = evidence.operations.first().and_then(|index| invocation(&self.history, *index));
        let first = first.map(|first| first.time).or(time).unwrap_or_default();
        let last = Duration::from_nanos(time.unwrap_or_default().max(first)) + BEFORE;
        let first = Duration::from_nanos(first);
        // A value is lost soon after it was added, not when a read misses it. Other failures show when they happen.
        let (first, last) = match &evidence.value {
            Some(_) => (first, last.min(first + MAX_LENGTH)),
            None => (first.max(last.saturating_sub(MAX_LENGTH)), last),
        };
        (self.history_start + first).saturating_sub(BEFORE)..=self.history_start + last
    }
}

/// Returns the invocation of the operation that has this entry.
fn invocation(history: &History, index: usize) -> Option<&Operation> {
    let entries = history.outline().operations();
    let position = history.position(index)?;
    match entries[position].kind {
        Kind::Invoke => Some(&entries[position]),
        _ => history.other_half(position).map(|invocation| &entries[invocation]),
    }
}

/// The acknowledged values that a read of a set misses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissingValues {
    /// The index of the read's invocation.
    pub operation: usize,
    /// The number of values that were acknowledged before the read began.
    pub acknowledged: usize,
    /// The number of those that it misses.
    pub count: usize,
    /// The first of them, in rising order.
    pub values: Vec<i64>,
}

/// Returns the list that a successful read returned.
pub(super) fn read_values(operation: &Operation) -> Option<&[Value]> {
    if operation.kind == Kind::Ok && operation.f == "read" { operation.value.as_list() } else { None }
}

/// Returns the values that an operation misses, if it read a list of integers.
pub(super) fn missing_values(history: &History, operation: usize) -> Option<MissingValues> {
    let began = history.position(operation)?;
    let completion = history.entry(history.other_half(began)?);
    let read: BTreeSet<i64> = read_values(&completion)?.iter().filter_map(Value::as_i64).collect();
    let acknowledged = history
        .outline()
        .client_operations()
        .filter(|(position, entry)| *position < began && entry.f != "read" && entry.kind == Kind::Ok);
    // An acknowledgement may lack the value; the invocation has it.
    let acknowledged: BTreeSet<i64> = acknowledged
        .filter_map(|(position, _)| {
            history.outline().operations()[history.other_half(position)?].value.as_i64()
        })
        .collect();
    let missing: Vec<i64> = acknowledged.difference(&read).copied().collect();
    (!acknowledged.is_empty()).then(|| MissingValues {
        operation,
        acknowledged: acknowledged.len(),
        count: missing.len(),
        values: missing.into_iter().take(MAX_LISTED_VALUES).collect(),
    })
}

//! Necessary conditions: each value that a call has seen needs a source, a write or a cas that has put it there.
//!
//! They take one pass over the calls, and find most stale reads, lost writes and repeated cas. Calls that meet them may
//! still not be linearizable.

use std::collections::BTreeSet;

use super::{Call, Problem, State};
use crate::checker::compact::CompactSort;

/// Returns the first successful call whose value has no source. It is not linearizable with those that completed before it.
pub(super) fn first_without_source(problem: Problem<'_>) -> Option<usize> {
    let mut sources = Sources::new(problem);

    (0..problem.calls.ok.len()).find(|&call| !sources.complete(call))
}

/// Returns all values that the register can have after the first `prefix` successful calls, before the next one completes.
/// Some of them may be impossible.
pub(super) fn possible_values(problem: Problem<'_>, prefix: usize) -> BTreeSet<State> {
    let mut sources = Sources::new(problem);
    for call in 0..prefix {
        sources.complete(call);
    }
    sources.invoke_before(problem.calls.ok[prefix].completed);

    problem.values().filter(|&value| sources.may_remain(value, prefix)).collect()
}

/// What is known of each value, while the successful calls complete one after another.
struct Sources<'p> {
    problem: Problem<'p>,
    /// The sources that are not invoked yet, the next one last.
    future: Vec<Call>,
    of_value: Vec<OfValue>,
    /// For each prefix of the successful calls so far, which of them were invoked last.
    latest: Vec<Latest>,
}

#[derive(Clone, Copy, Default)]
struct OfValue {
    /// The number of invoked calls that write this value.
    sources: usize,
    /// The position by which all of these calls have taken effect, if they ever do.
    deadline: usize,
    /// The number of cas calls that have replaced this value.
    replaced: usize,
}

/// The latest invocation among some calls, with the value that its call left, and the latest invocation of a call that left a
/// different value.
#[derive(Clone, Copy, Default)]
struct Latest {
    value: State,
    invoked: Option<usize>,
    other_invoked: Option<usize>,
}

impl<'p> Sources<'p> {
    fn new(problem: Problem<'p>) -> Self {
        let indeterminate = problem.calls.indeterminate.iter();
        let indeterminate = indeterminate.map(|call| Call { completed: usize::MAX, ..*call });
        let calls = problem.calls.ok.iter().copied().chain(indeterminate);
        let mut future: Vec<Call> = calls.filter(|call| !problem.access(*call).is_read()).collect();
        future.compact_sort_by_key(|call| std::cmp::Reverse(call.invoked));

        // The initial value is like a write that completed before all calls.
        let mut of_value = vec![OfValue::default(); problem.value_count];
        of_value[0].sources = 1;

        Self { problem, future, of_value, latest: vec![Latest::default()] }
    }

    fn invoke_before(&mut self, position: usize) {
        while let Some(source) = self.future.pop_if(|source| source.invoked < position) {
            let value = self.problem.access(source).result().expect("a source writes a value");
            let of_value = &mut self.of_value[value as usize];
            of_value.sources += 1;
            of_value.deadline = of_value.deadline.max(source.completed);
        }
    }

    /// Adds the next successful call. Returns whether it has a source, or needs none.
    fn complete(&mut self, number: usize) -> bool {
        let call = self.problem.calls.ok[number];
        let access = self.problem.access(call);
        self.invoke_before(call.completed);

        let latest = self.latest[number];
        self.latest.push(access.result().map_or(latest, |value| latest.with(value, call.invoked)));

        let Some(value) = access.expected() else { return true };
        let before = self.problem.calls.ok.partition_point(|other| other.completed < call.invoked);
        let has_source = self.may_remain(value, before);

        let of_value = &mut self.of_value[value as usize];
        if of_value.sources == 1 {
            // The only source has taken effect by now, even if it never completes.
            of_value.deadline = of_value.deadline.min(call.completed);
        }

        // No two cas replace what one source has written.
        of_value.replaced += usize::from(!access.is_read());
        has_source && of_value.replaced <= of_value.sources
    }

    /// Whether the register can have a value after the first `prefix` successful calls.
    fn may_remain(&self, value: State, prefix: usize) -> bool {
        let OfValue { sources, deadline, .. } = self.of_value[value as usize];

        // After a call that left another value, only a source that takes effect later brings this one back.
        let is_overwritten = self.latest[prefix].other_than(value).is_some_and(|invoked| deadline <= invoked);
        sources > 0 && !is_overwritten
    }
}

impl Latest {
    fn with(self, value: State, invoked: usize) -> Self {
        let invoked = Some(invoked);

        if invoked > self.invoked {
            Self { value, invoked, other_invoked: self.other_than(value) }
        } else if value == self.value {
            self
        } else {
            Self { other_invoked: self.other_invoked.max(invoked), ..self }
        }
    }

    /// Returns the last invocation of a call that left another value than this one.
    fn other_than(self, value: State) -> Option<usize> {
        if value == self.value { self.other_invoked } else { self.invoked }
    }
}

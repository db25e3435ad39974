//! Explains why the calls on an object are not linearizable.

use super::{
    budget::Budget,
    search::{Call, Calls, End, Frontier},
    specification::Specification,
};
use crate::{
    Value,
    checker::{Evidence, LinearizationFailure, Next, State, Suspect, compact::CompactSort, format},
    history::{History, Moment, Operation},
};

const MAX_NAMED_SUSPECTS: usize = 4;
/// The maximum number of suspects that an explanation names for a history file. It is low, as the reader has to look each one up.
const MAX_NAMED_IN_FILE: usize = 2;

/// The bounds on how many successful calls, and how many failed ones, are tried as suspects. The last calls before the failure
/// are tried. Each takes a search from the start, so fewer are tried after a long prefix.
const MIN_TRIED: usize = 2;
const MAX_TRIED: usize = 40;
/// The approximate number of calls that all searches for one kind of suspect may linearize in total.
const MAX_LINEARIZED: usize = 100_000;
/// The steps that a search for a suspect gets for each call of the prefix, in addition to a hundredth of the budget.
const STEPS_PER_CALL: u64 = 200;

/// The calls on an object that are not linearizable.
pub(super) struct Counterexample<'a, S> {
    pub(super) history: &'a History,
    pub(super) name: &'a str,
    pub(super) calls: &'a Calls,
    pub(super) failed: &'a [Call],
    pub(super) specification: S,
}

impl<S: Specification> Counterexample<'_, S> {
    /// Returns which call can't be linearized, and why.
    pub(super) fn explanation(&self, frontier: &Frontier) -> String {
        let call = self.calls.ok[frontier.prefix];
        let [began, ended] = [call.invoked, call.completed].map(|at| self.moment(at));
        format!(
            "{} {} {}, but given the operations before and during it, {}",
            self.process(call),
            self.specification.action(call.effect),
            format::between(began, ended),
            self.specification.alternatives(call.effect, &frontier.states)
        )
    }

    /// Returns the call that can't be linearized, with the states before it.
    pub(super) fn failure(&self, frontier: &Frontier) -> LinearizationFailure {
        let call = self.calls.ok[frontier.prefix];
        let previous = frontier.prefix.checked_sub(1).map(|previous| self.calls.ok[previous]);
        LinearizationFailure {
            index: self.operation(call.completed).index,
            previous: previous.map(|previous| self.operation(previous.completed).index),
            states: frontier.ends.iter().map(|end| self.state(end)).collect(),
            suspects: Vec::new(),
        }
    }

    /// Finds the suspects and adds them to `failure`. Returns the evidence, and a remark on the suspects for the explanation. As
    /// this takes many searches, it is done for one object only.
    pub(super) fn investigate(
        &self,
        failure: &mut LinearizationFailure,
        prefix: usize,
        budget: Budget,
    ) -> (Evidence, String) {
        let each =
            Budget { steps: budget.steps / 100 + STEPS_PER_CALL * prefix as u64, bytes: budget.bytes / 4 };

        let (failed, suspects) = self.suspects(prefix, each);
        let index = |call: &Call| self.operation(call.completed).index;
        failure.suspects = suspects.iter().map(|call| Suspect { index: index(call), failed }).collect();

        // The suspects, or else the last success, and the operation that can't be linearized.
        let previous = failure.previous.filter(|_| suspects.is_empty());
        let operations = suspects.iter().map(index).chain(previous).chain([failure.index]);
        let evidence = Evidence {
            linearization_failure: Some(failure.clone()),
            legal_order: self.legal_order(prefix, if failed { &suspects } else { &[] }, each),
            ..Evidence::of(operations)
        };

        (
            evidence.titled(self.headline(prefix, failed && !suspects.is_empty())),
            self.remark(failed, &suspects),
        )
    }

    fn headline(&self, prefix: usize, may_have_failed_wrongly: bool) -> String {
        if self.specification.is_stale(self.calls.ok[prefix], self.calls) && !may_have_failed_wrongly {
            format!("stale read of {}", self.name)
        } else {
            format!("{} is not linearizable", self.name)
        }
    }

    fn remark(&self, failed: bool, suspects: &[Call]) -> String {
        if suspects.is_empty() {
            return String::new();
        }
        let (condition, ended) =
            if failed { ("if a failed operation had taken effect:", "failed") } else { ("without", "ended") };
        let most = if self.history.is_of_file() { MAX_NAMED_IN_FILE } else { MAX_NAMED_SUSPECTS };
        let earlier = suspects.len().saturating_sub(most);
        let mut named: Vec<_> = suspects[earlier..].iter().map(|call| self.suspect(*call, ended)).collect();
        if earlier > 0 {
            named.push(format::count(earlier, "earlier one"));
        }
        format!("; up to there, the history would be linearizable {condition} {}", format::list(&named, "or"))
    }

    /// Returns the suspects among the calls before the one after `prefix`, by completion: without any one of
    /// them the history would be linearizable up to that one. If there are none, returns `true` with those
    /// failed calls that would make it so, had one taken effect. A call that takes too long to try is not a
    /// suspect.
    ///
    /// The call that can't be linearized need not be one of them: often an earlier call is wrong, which could be linearized
    /// only because an indeterminate call may have happened.
    fn suspects(&self, prefix: usize, each: Budget) -> (bool, Vec<Call>) {
        let is_linearizable =
            |calls: &Calls| self.specification.is_linearizable(calls, &mut { each }) == Some(true);
        let ok = &self.calls.ok;
        let end = ok[prefix].completed;
        // Until the one after `prefix` completes, calls in flight are indeterminate.
        let in_flight = ok[prefix + 1..].iter().filter(|call| !self.specification.is_read_only(call.effect));
        let indeterminate = self.calls.indeterminate.iter().chain(in_flight);
        let mut before = Calls {
            ok: ok[..=prefix].to_vec(),
            indeterminate: indeterminate.filter(|call| call.invoked < end).copied().collect(),
        };
        before.indeterminate.compact_sort_by_key(|call| call.invoked);

        let tried = (MAX_LINEARIZED / (prefix + 1)).clamp(MIN_TRIED, MAX_TRIED);
        let without = (prefix.saturating_sub(tried)..prefix).filter(|call| {
            let mut calls = before.clone();
            calls.ok.remove(*call);
            is_linearizable(&calls)
        });
        let without: Vec<Call> = without.map(|call| ok[call]).collect();
        if !without.is_empty() {
            return (false, without);
        }
        // If the call that can't be linearized is a refusal, it is among the failed ones, too.
        let failed = self.failed.iter().filter(|call| call.invoked < end && call.completed != end);
        let effective = failed.rev().take(tried).filter(|call| {
            let mut calls = before.clone();
            let at = calls.indeterminate.partition_point(|other| other.invoked < call.invoked);
            calls.indeterminate.insert(at, Call { completed: usize::MAX, ..**call });
            is_linearizable(&calls)
        });
        let mut effective: Vec<Call> = effective.copied().collect();
        effective.compact_sort_by_key(|call| call.completed);
        (true, effective)
    }

    /// Describes a suspect: `the write of 2 by process 1 that ended at 30 ms`.
    fn suspect(&self, call: Call, ended: &str) -> String {
        let what = self.specification.noun(call.effect);
        let time = self.moment(call.completed);
        format!("{what} by {} that {ended} at {time}", self.process(call))
    }

    /// Returns how far a search came whose budget was exhausted.
    pub(super) fn explain_unknown(&self, prefix: usize, explored: usize) -> String {
        let next = self.calls.ok[prefix];
        format!(
            "the verdict on {} is unknown: the search ended after {explored} states, when the first {prefix} of {} acknowledged operations \
             were linearized; the next one was completed by {} at {}",
            self.name,
            self.calls.ok.len(),
            self.process(next),
            self.moment(next.completed),
        )
    }

    fn operation(&self, position: usize) -> &Operation {
        &self.history.operations()[position]
    }

    fn moment(&self, position: usize) -> Moment {
        self.history.moment(self.operation(position))
    }

    fn process(&self, call: Call) -> String {
        self.history.describe_process(self.operation(call.invoked).process)
    }

    fn state(&self, end: &End) -> State {
        let next = end.next.iter().map(|call| {
            let why = match self.specification.apply(call.effect, end.state, &mut 0) {
                None => self.specification.conflict(call.effect, end.state),
                Some(state) if state == end.state => "it changes nothing".to_owned(),
                Some(state) => {
                    let value = format::value(&self.specification.value(state));
                    format!("it makes the value {value}, after which `op` is not legal either")
                }
            };
            Next { index: self.operation(call.invoked).index, why }
        });
        State { value: self.specification.value(end.state), next: next.collect() }
    }
}

/// Returns a failure as an entry of the result's `counterexamples`. Operations are given by their indices.
pub(super) fn fields(failure: &LinearizationFailure) -> Value {
    let next = |Next { index, why }: &Next| {
        Value::object([("op", (*index).into()), ("why", Value::from(why.as_str()))])
    };
    let state = |State { value, next: operations }: &State| {
        Value::object([("value", value.clone()), ("next", operations.iter().map(next).collect())])
    };
    let mut fields: Vec<(&str, Value)> = vec![
        ("op", failure.index.into()),
        ("previous-ok", failure.previous.into()),
        ("configs", failure.states.iter().map(state).collect()),
    ];
    if !failure.suspects.is_empty() {
        fields.push(("suspects", failure.suspects.iter().map(|suspect| suspect.index).collect()));
    }
    Value::object(fields)
}

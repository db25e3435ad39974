//! Checks the calls on each object separately. Linearizability is a local property: a history is linearizable
//! if the calls on each object are.

use std::{collections::BTreeMap, thread};

use super::{
    budget::{Budget, Rounds, SharedBudget},
    counterexample::{self, Counterexample},
    search::{Call, Calls, Outcome},
    specification::{Effect, Specification},
};
use crate::{
    Value,
    checker::{Cause, CheckError, CheckResult, Evidence, LinearizationFailure, Verdict, format},
    history::{History, Kind},
    limits,
};

/// An object, such as the register of a key, with the calls on it.
pub(super) struct Object<'h, D> {
    pub(super) key: &'h Value,
    /// The object's name in explanations: `key 0`.
    pub(super) name: String,
    pub(super) calls: Calls,
    /// Calls that failed, by invocation.
    pub(super) failed: Vec<Call>,
    /// The data from which the object's specification is built.
    pub(super) data: D,
}

impl<D> Object<'_, D> {
    /// Adds a call, given the positions of its invocation and its completion.
    pub(super) fn add(&mut self, effect: Effect, outcome: Kind, invoked: usize, completed: Option<usize>) {
        let completed = completed.filter(|_| matches!(outcome, Kind::Ok | Kind::Fail));
        let call = Call { effect, invoked, completed: completed.unwrap_or(usize::MAX) };
        match outcome {
            Kind::Ok => {
                let at = self.calls.ok.partition_point(|other| other.completed < call.completed);
                self.calls.ok.insert(at, call);
            }
            Kind::Fail => self.failed.push(call),
            Kind::Info | Kind::Invoke => self.calls.indeterminate.push(call),
        }
    }
}

pub(super) struct ObjectResult<'h> {
    pub(super) key: &'h Value,
    pub(super) verdict: Verdict,
    explanation: Option<String>,
    failure: Option<LinearizationFailure>,
    /// The length of the longest linearizable prefix of the successful calls, if the object is invalid.
    prefix: usize,
}

/// Checks all objects. Returns the result for the history, and those for the objects.
pub(super) fn check_objects<'o, 'h: 'o, D: Sync, S: Specification>(
    history: &'h History,
    objects: &'o [Object<'h, D>],
    specify: impl Fn(&'o D) -> S + Sync,
    budget: SharedBudget,
) -> Result<(CheckResult, Vec<ObjectResult<'h>>), CheckError> {
    let counterexample = |object: &'o Object<'h, D>| {
        let Object { name, calls, failed, data, .. } = object;
        Counterexample { history, name, calls, failed, specification: specify(data) }
    };
    let calls = |object: usize| objects[object].calls.len();
    let mut results = in_rounds(objects.len(), calls, budget, |object, budget| {
        check_object(objects[object].key, &counterexample(&objects[object]), budget)
    })?;

    let verdict = Verdict::all(results.iter().map(|result| result.verdict));
    // Of the objects with this verdict the first to go wrong; where that is not known, the first.
    let bad = (0..results.len()).filter(|object| results[*object].verdict == verdict);
    let others = bad.clone().count().saturating_sub(1);
    let worst = bad.min_by_key(|object| results[*object].failure.as_ref().map(|failure| failure.index));
    let worst = worst.map(|worst| (&mut results[worst], &objects[worst]));
    let (mut explanation, mut evidence) = (None, Evidence::default());
    if let Some((ObjectResult { explanation: Some(text), failure, prefix, .. }, object)) = worst {
        if let Some(failure) = failure {
            let remark;
            (evidence, remark) = counterexample(object).investigate(failure, *prefix, budget.total);
            text.push_str(&remark);
        }
        let is = if others == 1 { "is" } else { "are" };
        let so = if verdict == Verdict::Invalid { "invalid" } else { "unknown" };
        explanation = Some(text.clone() + &format::others(others, "key", &format!("{is} {so} as well")));
    }
    let result = CheckResult::new(verdict, fields(&results, verdict)).explain(explanation).prove(evidence);
    let cause = (verdict == Verdict::Unknown).then_some(Cause::SearchExhausted);
    Ok((result.caused_by(cause), results))
}

/// Checks `objects` objects, where `calls` returns the number of calls on each. Objects whose verdict stays
/// unknown are checked again with the budget that the others have left.
fn in_rounds<'h>(
    objects: usize,
    calls: impl Fn(usize) -> usize + Sync,
    budget: SharedBudget,
    check: impl Fn(usize, &mut Budget) -> Result<ObjectResult<'h>, CheckError> + Sync,
) -> Result<Vec<ObjectResult<'h>>, CheckError> {
    let mut rounds = Rounds::new(budget.total.steps);
    let mut results: Vec<ObjectResult<'h>> = Vec::with_capacity(objects);
    let mut pending: Vec<usize> = (0..objects).collect();
    let mut last_share = None;

    while let Some(share) = rounds.next_share(pending.len()) {
        let budget_of = |object: usize, share: u64| budget.of_object(share, calls(object));
        let gets_more = |object: &usize| {
            last_share.is_none_or(|last| budget_of(*object, share).steps > budget_of(*object, last).steps)
        };
        let attempts: Vec<usize> = pending.iter().copied().filter(gets_more).collect();

        let size = attempts.iter().map(|object| calls(*object)).sum();
        let checked = in_parallel(&attempts, size, |&object| {
            let mut left = budget_of(object, share);
            let result = check(object, &mut left);
            (result, budget_of(object, share).steps - left.steps)
        });

        for (object, (result, steps)) in attempts.into_iter().zip(checked) {
            let result = result?;
            if result.verdict != Verdict::Unknown {
                rounds.pay(steps);
            }
            // The first round has all objects, in their order.
            match results.get_mut(object) {
                Some(earlier) => *earlier = result,
                None => results.push(result),
            }
        }
        pending.retain(|object| results[*object].verdict == Verdict::Unknown);
        last_share = Some(share);
    }
    Ok(results)
}

fn check_object<'h, S: Specification>(
    key: &'h Value,
    object: &Counterexample<'_, S>,
    budget: &mut Budget,
) -> Result<ObjectResult<'h>, CheckError> {
    let mut result =
        ObjectResult { key, verdict: Verdict::Valid, explanation: None, failure: None, prefix: 0 };
    let outcome = object.specification.search(object.calls, budget);
    if let Some(error) = object.specification.error() {
        return Err(error);
    }
    match outcome {
        Outcome::Linearizable => {}
        Outcome::NotLinearizable(frontier) => {
            result.verdict = Verdict::Invalid;
            result.explanation = Some(object.explanation(&frontier));
            result.failure = Some(object.failure(&frontier));
            result.prefix = frontier.prefix;
        }
        Outcome::Exhausted { prefix, explored } => {
            result.verdict = Verdict::Unknown;
            result.explanation = Some(object.explain_unknown(prefix, explored));
        }
    }
    Ok(result)
}

fn fields(results: &[ObjectResult<'_>], verdict: Verdict) -> Vec<(&'static str, Value)> {
    let names = names(results.iter().map(|result| result.key));
    let by_key = |value: &dyn Fn(&ObjectResult<'_>) -> Option<Value>| {
        let fields = results.iter().zip(&names);
        Value::object(fields.filter_map(|(result, name)| Some((name.clone(), value(result)?))))
    };
    let error = |result: &ObjectResult<'_>| {
        result.explanation.clone().filter(|_| result.verdict == Verdict::Unknown).map(Value::from)
    };
    let failures = results.iter().filter(|result| result.verdict == Verdict::Invalid);
    let mut fields = vec![
        ("failures", failures.map(|result| result.key.clone()).collect()),
        ("keys", by_key(&|result| Some(result.verdict.into()))),
        ("errors", by_key(&error)),
    ];
    if verdict == Verdict::Invalid {
        let failure = |result: &ObjectResult<'_>| result.failure.as_ref().map(counterexample::fields);
        fields.push(("counterexamples", by_key(&failure)));
    }
    fields
}

/// Applies `work` to each item, and returns the results in order. Uses several cores only if `size`, the total number of calls,
/// is large, since many tests run at a time.
fn in_parallel<'i, T: Sync, R: Send>(
    items: &'i [T],
    size: usize,
    work: impl Fn(&'i T) -> R + Sync,
) -> Vec<R> {
    const MIN_PARALLEL_SIZE: usize = 30_000;

    // Counting the cores reads files, which takes longer than checking a short history.
    let cores = if size < MIN_PARALLEL_SIZE {
        1
    } else {
        thread::available_parallelism().map_or(1, usize::from).min(limits::parallel_searches())
    };
    if cores == 1 {
        return items.iter().map(work).collect();
    }
    thread::scope(|scope| {
        let work = &work;
        let chunks = items.chunks(items.len().div_ceil(cores).max(1));
        let threads: Vec<_> =
            chunks.map(|chunk| scope.spawn(move || chunk.iter().map(work).collect::<Vec<_>>())).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("a search does not panic")).collect()
    })
}

/// Returns the names of keys in results: their JSON, and strings without quotes where that is not another
/// key's name.
fn names<'k>(keys: impl Iterator<Item = &'k Value> + Clone) -> Vec<String> {
    let mut taken: BTreeMap<String, usize> = BTreeMap::new();
    let plain = |key: &Value| key.as_str().map_or_else(|| key.to_string(), str::to_owned);
    keys.clone().for_each(|key| *taken.entry(plain(key)).or_default() += 1);
    keys.map(|key| if taken[&plain(key)] == 1 { plain(key) } else { key.to_string() }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_of_one_name_are_told_apart() {
        assert_eq!(names([Value::from(0), "0".into(), "a".into()].iter()), ["0", "\"0\"", "a"]);
    }
}

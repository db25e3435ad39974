//! The operations among which clients choose: those that a workload lists, or a few of those that a load draws.

use std::{
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
    time::Duration,
};

use super::{
    Oracle,
    hashing::{Digest, FastMap},
    scripts::CONTEXT,
};
use crate::{
    Value,
    base::random::{Dictation, Streams},
    harness::workload::{Domain, Op, Workload, plain_request},
};

/// The maximum number of calls of one type that are enumerated.
const MAX_CALLS_PER_TYPE: usize = 4;
/// The maximum number of times that a load is run to find its calls.
const MAX_RUNS: usize = 5_000;
/// Up to this bound each result of a draw is tried, and above it this many.
const MAX_RESULTS_PER_DRAW: u64 = 16;

/// The domains that have been needed, by what they depend on.
#[derive(Default)]
pub(super) struct Domains(FastMap<Digest, Rc<Domain>>);

/// The operations that clients have invoked so far.
#[derive(Clone, Copy)]
pub(super) enum Earlier<'o> {
    /// A load has no state, so only their number counts.
    Calls(usize),
    Operations(&'o [&'o Op]),
}

impl Domains {
    /// Returns the domain of the first operation, or `None` if operations can only be sampled.
    pub(super) fn first(&mut self, workload: &dyn Workload, oracle: Oracle) -> Option<Rc<Domain>> {
        let earlier =
            if let Oracle::Calls { .. } = oracle { Earlier::Calls(0) } else { Earlier::Operations(&[]) };
        Some(self.after(workload, earlier).1).filter(|domain| !domain.operations.is_empty())
    }

    /// Returns a domain, and a hash that stands for it.
    pub(super) fn after(&mut self, workload: &dyn Workload, earlier: Earlier<'_>) -> (Digest, Rc<Domain>) {
        let key = match earlier {
            Earlier::Calls(count) => Digest::of(count),
            Earlier::Operations(ops) => {
                Digest::of(ops.iter().map(|op| (&op.f, &op.value)).collect::<Vec<_>>())
            }
        };

        let domain = self.0.entry(key).or_insert_with(|| {
            Rc::new(match earlier {
                Earlier::Calls(count) => of_load(workload, count),
                Earlier::Operations(ops) => of_workload(workload, ops),
            })
        });
        (key, Rc::clone(domain))
    }
}

fn of_workload(workload: &dyn Workload, earlier: &[&Op]) -> Domain {
    let owned: Vec<Op> = earlier.iter().copied().cloned().collect();
    workload.domain(&owned).unwrap_or_else(|| Domain::part([]))
}

/// Runs a load with all results of its draws, and keeps a few calls of each type.
///
/// Draws with a huge bound, such as those of unique ids, stay random, and differ with `position`.
fn of_load(load: &dyn Workload, position: usize) -> Domain {
    let mut generator = load.generator();
    let mut by_type: BTreeMap<_, BTreeSet<Value>> = BTreeMap::new();
    let mut is_whole = true;

    // Breadth first, so that every type is found before the runs are used up on the fields of one.
    let mut runs = vec![Vec::new()];
    let mut done = 0;
    while let Some(digits) = runs.get(done).filter(|_| done < MAX_RUNS).cloned() {
        let random = Streams::new(position as u64).stream("domain");
        let mut random = random.dictate(Dictation::Digits(digits.clone()));
        let (op, is_all) = plain_request(|| generator.next(&mut random, &CONTEXT, Duration::ZERO));

        by_type.entry(op.f).or_default().insert(op.value);
        is_whole &= is_all && !random.has_random_draws();
        done += 1;

        for (draw, &bound) in random.dictated_bounds().iter().enumerate().skip(digits.len()) {
            is_whole &= bound <= MAX_RESULTS_PER_DRAW;

            for digit in other_digits(bound) {
                let mut next = digits.clone();
                next.resize(draw, 0);
                next.push(digit);
                runs.push(next);
            }
        }
    }
    is_whole &= done == runs.len() && by_type.values().all(|calls| calls.len() <= MAX_CALLS_PER_TYPE);

    let operations = by_type.into_iter().flat_map(|(f, calls)| {
        few_of(calls).into_iter().map(move |value| Op { f: f.clone(), value, is_final: false })
    });
    Domain { operations: operations.collect(), is_whole }
}

/// Returns the digits besides 0 that are tried for a draw: all, or some that are spread evenly.
fn other_digits(bound: u64) -> impl Iterator<Item = u64> {
    let last = bound.min(MAX_RESULTS_PER_DRAW) - 1;
    (1..=last).map(move |step| step * (bound - 1) / last)
}

/// Keeps two values of each field. The least is left out if there are more, since it is often the initial one.
fn few_of(calls: BTreeSet<Value>) -> Vec<Value> {
    let mut calls: Vec<Value> = calls.into_iter().collect();
    if calls.len() <= MAX_CALLS_PER_TYPE {
        return calls;
    }

    let names: Vec<String> = match &calls[0] {
        Value::Object(fields) => fields.keys().cloned().collect(),
        _ => Vec::new(),
    };
    for name in &names {
        let values: BTreeSet<Option<Value>> = calls.iter().map(|call| call.get(name).cloned()).collect();
        let kept: Vec<_> = values.iter().skip(usize::from(values.len() > 2)).take(2).collect();
        calls.retain(|call| kept.iter().any(|value| value.as_ref() == call.get(name)));
    }

    // With three fields, those of even parity still have each pair of values.
    let has_even_parity = |position: usize| position.count_ones().is_multiple_of(2);
    let is_small = calls.len() <= MAX_CALLS_PER_TYPE;
    let calls = calls.into_iter().enumerate().filter(|(position, _)| is_small || has_even_parity(*position));
    calls.map(|(_, call)| call).take(MAX_CALLS_PER_TYPE).collect()
}

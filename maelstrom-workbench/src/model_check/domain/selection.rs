//! Picks a few calls of each shape.
//!
//! Every draw of a parameter gets the same two small results. So calls meet on the same keys, wherever a key is in the request
//! and however it is written.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    load::{Call, Load, MAX_VARIED_DRAWS, leaves, spread},
    survey::{MAX_SHAPES, Survey},
};
use crate::{
    Value,
    base::random::{Stream, Streams},
    harness::workload::{Domain, Op},
};

/// The number of parameters of a call that get a second value.
const MAX_VARIED_PARAMETERS: usize = 4;
/// The number of results of a draw that are tried in a row, and again spread over its range.
const CANDIDATES: u64 = 32;
/// The index of the first draw for which no result is chosen that causes further draws. Without a limit this might not end, since
/// a load may draw until two results differ.
const MAX_GROWING_DRAWS: usize = 8;
/// The greatest bound of a random draw that is always treated as a key. A draw with a greater bound is a unique id if nearly all
/// of [`ID_SAMPLES`] random results give different calls.
const MAX_BOUND_OF_KEYS: u64 = 4_096;
const ID_SAMPLES: usize = 128;

struct Selection<'l> {
    load: &'l mut Load,
    ids: Stream,
    has_ids: bool,
}

/// The values of one type's calls, by the names of the innermost fields.
type Fields<'v> = BTreeMap<String, BTreeSet<&'v Value>>;

pub(super) fn select(load: &mut Load, survey: &Survey) -> Domain {
    let mut selection = Selection { ids: load.unique_ids(), load, has_ids: false };
    let mut operations = Vec::new();
    let mut gaps = Vec::new();

    for (name, calls) in &survey.types {
        let values = if calls.are_few() {
            calls.values.clone()
        } else {
            calls.examples.iter().take(MAX_SHAPES).flat_map(|example| selection.few_like(example)).collect()
        };
        operations.extend(values.into_iter().map(|value| Op { value, ..calls.examples[0].op.clone() }));

        if calls.examples.len() > MAX_SHAPES {
            gaps.push(format!("some of the fields and variants of `{name}`"));
        }
    }

    for (is_gap, text) in [
        (
            selection.has_ids,
            "two calls with the same number out of more than 4,096, which is taken for a unique id",
        ),
        (
            survey.has_untaped_draws,
            "two calls with the same value from `rng()`, and types that it rarely picks",
        ),
        (survey.has_extras, "one-way messages, and options of calls such as `retries`"),
        (survey.is_cut_short, "any rare types, since the load has too many branches to try"),
    ] {
        gaps.extend(is_gap.then(|| text.to_owned()));
    }
    if !selection.has_ids && !survey.has_untaped_draws {
        gaps.extend(missed_meetings(survey, &operations));
    }

    Domain { operations, is_whole: !survey.is_large && !survey.has_extras, gaps }
}

impl Selection<'_> {
    /// Returns a few requests shaped like `example`: a base request, and variants with one parameter changed. With exactly two
    /// parameters, returns all four combinations.
    fn few_like(&mut self, example: &Call) -> Vec<Value> {
        let (first, parameters) = self.first_like(example);
        let mut calls = vec![first.clone()];
        let mut changed_draws = Vec::new();

        for draw in parameters {
            if changed_draws.len() < MAX_VARIED_PARAMETERS
                && let Some(other) = self.second_value(&first, draw)
                && calls.iter().all(|known| known.op != other.op)
            {
                calls.push(other);
                changed_draws.push(draw);
            }
        }

        if let [_, second_draw] = changed_draws[..] {
            calls.extend(self.second_value(&calls[1], second_draw));
        }
        calls.into_iter().map(|call| call.op.value).collect()
    }

    /// Returns `call` with another value for the parameter that `draw` determines. If that adds ids, as a longer list may, they
    /// are fresh.
    fn second_value(&mut self, call: &Call, draw: usize) -> Option<Call> {
        let mut other = self.smallest(call, draw, &|other| other.op != call.op)?;

        for later in draw + 1..other.draws.len() {
            if call.draws.get(later) != other.draws.get(later) && self.is_id(&other, later) {
                other = self.with_new_id(other, later);
            }
        }
        Some(other)
    }

    /// Returns the call of a shape with the smallest results and new ids, and the positions of the draws that are no ids.
    fn first_like(&mut self, example: &Call) -> (Call, Vec<usize>) {
        let mut call = example.clone();
        let mut parameters = Vec::new();

        for draw in 0.. {
            if draw >= call.draws.len() {
                break;
            }

            if self.is_id(&call, draw) {
                call = self.with_new_id(call, draw);
            } else if draw < MAX_VARIED_DRAWS {
                parameters.push(draw);
                call = self.smallest(&call, draw, &|_| true).unwrap_or(call);
            }
        }
        (call, parameters)
    }

    /// Returns a call of the same shape with the first small result of a draw that `is_wanted`. Zero comes third, since it is often
    /// an initial value.
    fn smallest(&mut self, call: &Call, draw: usize, is_wanted: &dyn Fn(&Call) -> bool) -> Option<Call> {
        let bound = call.draws.get(draw)?.bound;
        let small = [1, 2, 0].into_iter().chain(3..CANDIDATES).filter(|result| *result < bound);

        let mut varied =
            small.chain(spread(bound, CANDIDATES)).map(|result| self.load.vary(call, draw, result));
        varied.find(|other| {
            let is_bounded = draw < MAX_GROWING_DRAWS || other.draws.len() <= call.draws.len();
            is_bounded && other.is_shaped_like(call) && is_wanted(other)
        })
    }

    /// Whether a draw produces a unique id, rather than a weighted choice or a fraction that is rounded to a few keys.
    fn is_id(&mut self, call: &Call, draw: usize) -> bool {
        let bound = call.draws.get(draw).map_or(0, |drawn| drawn.bound);
        if bound <= MAX_BOUND_OF_KEYS {
            return false;
        }

        let mut random = Streams::new(0).stream("id samples");
        let varied = (0..ID_SAMPLES).map(|_| self.load.vary(call, draw, random.below(bound)));

        let mut values: Vec<Value> =
            varied.filter(|other| other.is_shaped_like(call)).map(|other| other.op.value).collect();
        values.push(call.op.value.clone());

        let distinct = values.iter().collect::<BTreeSet<_>>().len();
        distinct > 1 && 20 * distinct > 19 * values.len()
    }

    fn with_new_id(&mut self, call: Call, draw: usize) -> Call {
        self.has_ids = true;

        let bound = call.draws[draw].bound;
        let mut varied = (0..ID_SAMPLES).map(|_| self.load.vary(&call, draw, self.ids.below(bound)));
        varied.find(|other| other.is_shaped_like(&call)).unwrap_or(call)
    }
}

/// Describes the pairs of request types that can have the same value of a field in the load, but never do among `operations`.
fn missed_meetings(survey: &Survey, operations: &[Op]) -> Vec<String> {
    let mut earlier: Vec<(&String, Fields<'_>, Fields<'_>)> = Vec::new();
    let mut missed = Vec::new();

    for (name, calls) in &survey.types {
        let possible = fields(&mut calls.values.iter());
        let chosen = fields(&mut operations.iter().filter(|op| op.f == name.as_str()).map(|op| &op.value));

        for (other, other_possible, other_chosen) in &earlier {
            let is_missed = |field: &&String| {
                meet(&possible, other_possible, field) && !meet(&chosen, other_chosen, field)
            };
            let field = possible.keys().find(is_missed);
            missed.extend(field.map(|field| format!("`{other}` and `{name}` with the same `{field}`")));
        }
        earlier.push((name, possible, chosen));
    }
    missed
}

fn fields<'v>(calls: &mut dyn Iterator<Item = &'v Value>) -> Fields<'v> {
    let mut fields = Fields::new();

    for (path, value) in calls.flat_map(leaves) {
        let name = path.rsplit('.').next().unwrap_or_default();
        fields.entry(name.to_owned()).or_default().insert(value);
    }
    fields
}

fn meet(one: &Fields<'_>, other: &Fields<'_>, field: &str) -> bool {
    one.get(field).zip(other.get(field)).is_some_and(|(one, other)| !one.is_disjoint(other))
}

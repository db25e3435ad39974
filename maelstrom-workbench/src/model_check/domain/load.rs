//! Runs a load with prescribed results for its random draws.

use std::{collections::BTreeSet, time::Duration};

use crate::{
    Value,
    base::{
        history::without_numbers,
        random::{Drawn, Stream, Streams},
    },
    harness::workload::{Generator, Op, Workload, plain_request},
    model_check::scripts::CONTEXT,
};

/// The maximum number of a call's random draws that are varied. Later draws keep their random results.
pub(super) const MAX_VARIED_DRAWS: usize = 32;

pub(super) struct Load {
    generator: Box<dyn Generator>,
    /// The random streams that are unique to the call's position in a trace.
    unique: Streams,
}

/// A call, with the draws that have made it.
#[derive(Clone)]
pub(super) struct Call {
    pub(super) op: Op,
    pub(super) draws: Vec<Drawn>,
    /// The paths to the values in the call's request, which differ between the variants of a nested enum.
    pub(super) shape: BTreeSet<String>,
    /// Whether the call has no options, and no one-way messages before it.
    pub(super) is_plain: bool,
    pub(super) has_untaped_draws: bool,
    /// The seed for the draws whose results are not prescribed.
    seed: u64,
}

impl Load {
    pub(super) fn new(workload: &dyn Workload, position: usize) -> Self {
        Self { generator: workload.generator(), unique: Streams::new(position as u64) }
    }

    pub(super) fn random_call(&mut self, seed: u64) -> Call {
        self.run(Vec::new(), seed)
    }

    pub(super) fn repeat(&mut self, call: &Call) -> Call {
        self.run(call.results(), call.seed)
    }

    /// Repeats a call with another result of one draw.
    pub(super) fn vary(&mut self, call: &Call, draw: usize, result: u64) -> Call {
        let mut given = call.results();
        if let Some(changed) = given.get_mut(draw) {
            *changed = result;
        }

        self.run(given, call.seed)
    }

    /// Returns a random stream for ids, which differs for each position of a call in a trace.
    pub(super) fn unique_ids(&self) -> Stream {
        self.unique.stream("ids")
    }

    fn run(&mut self, given: Vec<u64>, seed: u64) -> Call {
        // What is drawn past the tape may be an id.
        let mut untaped = self.unique.stream("domain");
        untaped.redraw(seed);

        let mut random = untaped.taped(given, Streams::new(seed).stream("tape"));
        let (op, is_plain) = plain_request(|| self.generator.next(&mut random, &CONTEXT, Duration::ZERO));

        Call {
            shape: leaves(&op.value).into_iter().map(|(path, _)| path).collect(),
            op,
            draws: random.taped_draws().to_vec(),
            is_plain,
            has_untaped_draws: random.has_untaped_draws(),
            seed,
        }
    }
}

impl Call {
    pub(super) fn is_shaped_like(&self, other: &Self) -> bool {
        self.op.f == other.op.f && self.shape == other.shape
    }

    fn results(&self) -> Vec<u64> {
        self.draws.iter().map(|drawn| drawn.result).collect()
    }
}

/// Returns the innermost values with their paths, such as `.order.item`. Positions in lists and digits in keys are data,
/// and so are left out.
pub(super) fn leaves(value: &Value) -> Vec<(String, &Value)> {
    let mut leaves = Vec::new();
    let mut pending = vec![(String::new(), value)];

    while let Some((path, value)) = pending.pop() {
        match value {
            Value::Object(fields) if !fields.is_empty() => {
                pending.extend(
                    fields.iter().map(|(name, field)| (format!("{path}.{}", without_numbers(name)), field)),
                );
            }
            Value::List(items) if !items.is_empty() => {
                pending.extend(items.iter().map(|item| (path.clone(), item)));
            }
            Value::Null | Value::List(_) | Value::Object(_) => {
                leaves.push((format!("{path}.(empty)"), value));
            }
            _ => leaves.push((path, value)),
        }
    }
    leaves
}

/// Returns `count` results of a draw that are spread evenly, with the least and the greatest, or else all its results.
pub(super) fn spread(bound: u64, count: u64) -> impl Iterator<Item = u64> {
    let count = count.min(bound);
    (0..count).map(move |step| if step + 1 == count { bound - 1 } else { step * ((bound - 1) / (count - 1)) })
}

//! Generators of operations: for the main phase, and for the final one.

use std::{collections::BTreeSet, time::Duration};

use super::Op;
use crate::{
    Value,
    base::{history::Operation, random::Stream},
};

/// Generates the operations of one run's main phase. Closures without `elapsed` are generators, too.
pub trait Generator {
    /// Returns the next operation of a client, drawing from `random`. `elapsed` is the time since the main phase began.
    fn next(&mut self, random: &mut Stream, context: &GeneratorContext, elapsed: Duration) -> Op;

    /// Called with the completion of each operation.
    fn completed(&mut self, operation: &Operation) {
        let _ = operation;
    }
}

impl<F: FnMut(&mut Stream, &GeneratorContext) -> Op> Generator for F {
    fn next(&mut self, random: &mut Stream, context: &GeneratorContext, _: Duration) -> Op {
        self(random, context)
    }
}

/// The client that an operation is generated for, and the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GeneratorContext {
    /// The client, from 0. It always talks to the node with this number, modulo the number of nodes.
    pub worker: usize,
    /// The client's current process.
    pub process: u64,
    /// The number of nodes.
    pub nodes: usize,
    /// The number of clients.
    pub concurrency: usize,
    /// Whether to do exactly what Maelstrom does.
    pub compat: bool,
}

/// Generates operations for the time after the main phase, when the cluster has had time to recover. Operations due
/// later than [`FINAL_PHASE_LIMIT`](crate::cluster::FINAL_PHASE_LIMIT) are not performed.
pub trait FinalGenerator {
    /// Returns a worker's next operation, and how long after the previous one it is due; `None` if the worker is done.
    fn next(&mut self, random: &mut Stream, worker: usize) -> Option<(Duration, Op)>;

    /// Called with the completion of each operation.
    fn completed(&mut self, worker: usize, operation: &Operation) {
        let _ = (worker, operation);
    }
}

impl<F: FnMut(&mut Stream, usize) -> Option<(Duration, Op)>> FinalGenerator for F {
    fn next(&mut self, random: &mut Stream, worker: usize) -> Option<(Duration, Op)> {
        self(random, worker)
    }
}

/// Generates the same operation once for each worker.
pub(super) fn one_each(op: Op) -> impl FinalGenerator {
    let mut done = BTreeSet::new();
    move |_: &mut Stream, worker: usize| done.insert(worker).then(|| (Duration::ZERO, op.clone()))
}

/// Generates reads, and additions of the next value, with equal probability.
pub(super) fn add_or_read(
    add: &'static str,
    mut values: impl FnMut(&mut Stream) -> Value + 'static,
) -> impl Generator {
    move |random: &mut Stream, _: &GeneratorContext| {
        if random.coin() { Op::new(add, values(random)) } else { Op::new("read", Value::Null) }
    }
}

/// Returns 0, 1, 2, … in turn.
pub(super) fn count_up() -> impl FnMut(&mut Stream) -> Value {
    let mut numbers = 0_u64..;
    move |_| numbers.next().into()
}

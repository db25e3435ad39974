//! Finds the types and shapes of calls that a load makes, however rare they are.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::load::{Call, Load, MAX_VARIED_DRAWS, spread};
use crate::{
    Value,
    model_check::hashing::{Digest, FastSet},
};

/// The maximum number of distinct calls of a request type for which all of them are enumerated.
const FEW_CALLS: usize = 4;
/// The number of shapes of one type that are enumerated. The keys of a map can make any number.
pub(super) const MAX_SHAPES: usize = 6;
/// The maximum number of results per draw with which a load can still be enumerated completely.
const FEW_RESULTS: u64 = 16;
/// The greatest bound of a draw for which every result is tried. Above it, a few results are tried, and the ranges between those
/// that take different branches are bisected.
const MAX_TRIED_RESULTS: u64 = 1_024;
/// The number of runs of the load with random draws. They find the request types that need two draws to change at once, or that
/// `rng()` picks.
const RANDOM_RUNS: u64 = 500;
const MAX_RUNS: usize = 20_000;
/// The maximum number of ranges that are bisected in one round. A load that takes a draw modulo some number changes its branch at
/// every result.
const MAX_BORDERS: usize = 16;

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Survey {
    pub(super) types: BTreeMap<String, CallsOfType>,
    /// Whether the load can make more than a few calls of some type, or calls that were not seen.
    pub(super) is_large: bool,
    /// Whether some call has options, or one-way messages before it.
    pub(super) has_extras: bool,
    pub(super) has_untaped_draws: bool,
    /// Whether the survey reached `MAX_RUNS` before it had tried all branches.
    pub(super) is_cut_short: bool,
    /// The branches through the load, by their types and the bounds of their draws.
    branches: FastSet<Digest>,
    pending: VecDeque<Pending>,
    runs: usize,
}

#[derive(Default)]
pub(super) struct CallsOfType {
    pub(super) values: BTreeSet<Value>,
    /// Example calls of this type. Each has a field path that the earlier ones lack.
    pub(super) examples: Vec<Call>,
    paths: BTreeSet<String>,
}

/// A draw whose other results have yet to be tried.
struct Pending {
    call: Call,
    draw: usize,
    is_new_branch: bool,
}

pub(super) fn survey(load: &mut Load) -> Survey {
    let mut survey = Survey::default();
    survey.add(&load.random_call(0), 0);
    survey.try_pending(load);

    if survey.is_large {
        for seed in 1..RANDOM_RUNS {
            survey.add(&load.random_call(seed), 0);
        }
        survey.try_pending(load);
    }
    survey
}

impl CallsOfType {
    pub(super) fn are_few(&self) -> bool {
        self.values.len() <= FEW_CALLS
    }
}

impl Survey {
    /// Whether the load makes the same calls at another position. It does not if it takes ids from `rng()` or from a counter.
    pub(super) fn holds_for(&self, load: &mut Load) -> bool {
        let mut examples = self.types.values().flat_map(|calls| calls.examples.iter().take(MAX_SHAPES));
        !self.has_untaped_draws && examples.all(|call| load.repeat(call).op == call.op)
    }

    /// Tries the other results of all pending draws. Goes breadth first, so that the runs are not used up on the fields of one
    /// type.
    fn try_pending(&mut self, load: &mut Load) {
        while let Some(Pending { call, draw, is_new_branch }) = self.pending.pop_front() {
            if self.runs >= MAX_RUNS {
                self.is_large = true;
                self.is_cut_short |= is_new_branch;
            } else if is_new_branch || !self.is_large {
                self.try_results(load, &call, draw);
            }
        }
    }

    fn try_results(&mut self, load: &mut Load, call: &Call, draw: usize) {
        let bound = call.draws[draw].bound;
        let count = if bound <= MAX_TRIED_RESULTS { bound } else { FEW_RESULTS };

        let mut branches = BTreeMap::new();
        let mut untried: Vec<u64> = spread(bound, count).collect();

        // A weight gives its branch a range of results. So a rare branch lies between two others, where bisection finds it.
        for _ in 0..u64::BITS {
            for result in untried {
                let varied = load.vary(call, draw, result);
                branches.insert(result, branch(&varied));

                if result != call.draws[draw].result {
                    self.add(&varied, draw + 1);
                }
            }

            let neighbours = branches.iter().zip(branches.iter().skip(1));
            let borders = neighbours.filter(|((low, one), (high, other))| one != other && **low + 1 < **high);
            untried = borders.map(|((low, _), (high, _))| low.midpoint(*high)).take(MAX_BORDERS).collect();
        }
    }

    /// Records a call, and queues its draws to be varied. The draws before `first_free` were varied already.
    fn add(&mut self, call: &Call, first_free: usize) {
        let of_type = self.types.entry(call.op.f.to_string()).or_default();
        of_type.values.insert(call.op.value.clone());

        let is_new_shape = !call.shape.is_subset(&of_type.paths);
        if is_new_shape {
            of_type.paths.extend(call.shape.iter().cloned());
            of_type.examples.push(call.clone());
        }

        self.runs += 1;
        self.has_extras |= !call.is_plain;
        self.has_untaped_draws |= call.has_untaped_draws;
        self.is_large |= !of_type.are_few()
            || call.has_untaped_draws
            || call.draws.iter().any(|drawn| drawn.bound > FEW_RESULTS);

        let is_new_branch =
            self.branches.insert(branch(call)) || is_new_shape && of_type.examples.len() <= MAX_SHAPES;
        if is_new_branch || !self.is_large {
            // A key may have been drawn before the type.
            let first = if is_new_branch { 0 } else { first_free };
            let draws = first..call.draws.len().min(MAX_VARIED_DRAWS);
            self.pending.extend(draws.map(|draw| Pending { call: call.clone(), draw, is_new_branch }));
        }
        self.is_large |= call.draws.len() > MAX_VARIED_DRAWS;
    }
}

/// Returns a hash that identifies the code path that a call took through the load. The number of rounds of a loop makes no
/// difference.
fn branch(call: &Call) -> Digest {
    let bounds: BTreeSet<u64> = call.draws.iter().map(|drawn| drawn.bound).collect();
    Digest::of((&call.op.f, bounds))
}

//! The corpus of a feedback-guided search: the runs in which `sometimes` properties became true, from which [branches] continue.
//!
//! Antithesis guides its search by such properties. As in Go-Explore (A. Ecoffet et al., 2019), moments are grouped into situations, and
//! the search returns most often to the situations that it has seen least.
//!
//! [branches]: crate::timed::strategy::Branches

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    base::random::{Stream, Streams},
    timed::{
        feedback::{RareMoment, Situation},
        strategy::{BranchPoint, StrategySpec},
    },
};

/// The number of moments that are kept for one situation.
const MOMENTS_PER_SITUATION: usize = 32;

/// The maximum number of situations that are kept. Many properties that change independently would otherwise give any number of
/// them.
const MAX_SITUATIONS: usize = 1_000;

/// The maximum number of branch points in one run. The command that reproduces the run has to list them all.
const MAX_DEPTH: usize = 8;

/// The seeds of branches are below this bound, so that the command stays short.
const MAX_SEED: u64 = 1_000_000;

/// The typical number of steps after a branch point.
const STEPS_OF_CONTINUATION: f64 = 500.0;

/// The number of branches after which a moment has half its first weight. Most moments lead nowhere, however rare they are.
const HALVING_BRANCHES: f64 = 4.0;

/// The number of true properties beyond which a situation gains no more weight.
const MAX_DOUBLINGS: u32 = 4;

/// A run, and the moments of it from which the search may branch.
pub(super) struct Trunk {
    pub(super) spec: StrategySpec,
    pub(super) seed: u64,
    pub(super) moments: Vec<RareMoment>,
}

/// The moments that a search has kept. Its choices depend on the order in which runs are added.
pub(super) struct Corpus {
    situations: BTreeMap<Situation, Entries>,
    random: Stream,
}

#[derive(Default)]
struct Entries {
    /// The number of runs that have reached the situation.
    runs: u32,
    kept: Vec<Entry>,
}

struct Entry {
    spec: StrategySpec,
    seed: u64,
    moment: RareMoment,
    /// The number of branches that have started from this moment.
    branches: u32,
}

impl Corpus {
    pub(super) fn new(first_seed: u64) -> Self {
        Self { situations: BTreeMap::new(), random: Streams::new(first_seed).stream("corpus") }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.situations.is_empty()
    }

    pub(super) fn add(&mut self, Trunk { spec, seed, moments }: Trunk) {
        if spec.branch_points.len() >= MAX_DEPTH {
            return;
        }
        let mut counted = BTreeSet::new();

        for moment in moments {
            if self.situations.len() >= MAX_SITUATIONS && !self.situations.contains_key(&moment.situation) {
                continue;
            }
            let Entries { runs, kept, .. } = self.situations.entry(moment.situation).or_default();
            *runs = runs.saturating_add(counted.insert(moment.situation).into());

            // A new moment always gets in, so that no unlucky sample is kept for the whole search.
            if kept.len() == MOMENTS_PER_SITUATION {
                let worst = (0..kept.len())
                    .min_by(|one, other| kept[*one].weight().total_cmp(&kept[*other].weight()));
                kept.swap_remove(worst.unwrap_or_default());
            }
            kept.push(Entry { spec: spec.clone(), seed, moment, branches: 0 });
        }
    }

    /// Draws a new branch. Returns its specification and its seed, unless the corpus is empty.
    pub(super) fn draw_branch(&mut self) -> Option<(StrategySpec, u64)> {
        let weight = |(situation, entries): &(&Situation, &mut Entries)| entries.weight(**situation);
        let (_, entries) = self.random.weighted(self.situations.iter_mut(), weight)?;

        let entry = self.random.weighted(entries.kept.iter_mut(), |entry| entry.weight())?;
        entry.branches += 1;

        let Entry { spec, seed, moment, .. } = &*entry;
        let mut spec = spec.clone();
        spec.branch_points.push(BranchPoint {
            time: moment.time,
            node: moment.node,
            seed: self.random.below(MAX_SEED),
        });
        Some((spec, *seed))
    }
}

impl Entries {
    /// Returns the weight of a situation. It falls with the number of runs that have reached the situation, and doubles with each
    /// property that holds in it, since bugs tend to need several unusual conditions at once.
    fn weight(&self, situation: Situation) -> f64 {
        let best = self.kept.iter().map(Entry::weight).fold(0.0, f64::max);
        best * f64::from(1_u32 << situation.holding_count().min(MAX_DOUBLINGS)) / f64::from(self.runs)
    }
}

impl Entry {
    /// Returns the weight of a moment. It falls with the steps that a branch has to repeat, and with the branches that have tried it.
    fn weight(&self) -> f64 {
        let steps = u32::try_from(self.moment.steps).unwrap_or(u32::MAX);
        1.0 / ((f64::from(steps) + STEPS_OF_CONTINUATION) * (f64::from(self.branches) + HALVING_BRANCHES))
    }
}

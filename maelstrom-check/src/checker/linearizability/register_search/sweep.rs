//! A beam search that carries a limited number of configurations through the completions of a history.

use std::{cmp::Reverse, rc::Rc};

use super::{
    Budget, Exhausted,
    configuration::Configuration,
    moves::{Excess, Moves},
    window::Window,
};

/// The distance between the most recent layers that a trail keeps.
const SPACING: usize = 8;

/// One layer may take the memory divided by this number. A trail has fewer than 50 layers, and there are three
/// trails at a time.
const LAYERS_IN_MEMORY: u64 = 256;
/// The candidates for the next layer may take the memory divided by this number. They are copied when their
/// list grows or is sorted.
const CANDIDATES_IN_MEMORY: u64 = 8;

/// The configurations after a prefix of the successful calls. There is at least one.
#[derive(Clone)]
pub(super) struct Layer {
    pub(super) prefix: usize,
    pub(super) configurations: Rc<[Configuration]>,
}

/// The progress of a sweep: its last layer, and earlier layers to rewind to. The further back, the fewer layers are kept.
#[derive(Clone)]
pub(super) struct Trail {
    excess: Excess,
    earlier: Vec<Layer>,
    pub(super) last: Layer,
}

impl Trail {
    /// Returns the trail before any call. The window has to be at the start.
    pub(super) fn new(window: &Window<'_>, excess: Excess) -> Self {
        let last = Layer { prefix: 0, configurations: Rc::new([Configuration::first(window)]) };
        Self { excess, earlier: Vec::new(), last }
    }

    /// Returns this trail as it was at a prefix, or somewhat before.
    pub(super) fn rewound(&self, prefix: usize) -> Self {
        let mut trail = self.clone();

        while trail.last.prefix > prefix {
            trail.last = trail.earlier.pop().expect("the first layer is kept");
        }
        trail
    }

    fn push(&mut self, layer: Layer) {
        let previous = std::mem::replace(&mut self.last, layer);
        if !previous.prefix.is_multiple_of(SPACING) {
            return;
        }

        // A layer stays for twice the largest power of two that divides its prefix.
        let now = previous.prefix;
        self.earlier
            .retain(|layer| layer.prefix == 0 || now - layer.prefix < 2 << layer.prefix.trailing_zeros());
        self.earlier.push(previous);
    }
}

/// The state of the beam search that extends trails: the calls in flight, and the remaining budget.
pub(super) struct Sweep<'p> {
    pub(super) window: Window<'p>,
    pub(super) budget: Budget,
    /// How many configurations were made.
    pub(super) explored: usize,
}

impl Sweep<'_> {
    /// Extends a trail up to a prefix, or until no configuration is left. It keeps `width` configurations for each value.
    pub(super) fn extend(&mut self, trail: &mut Trail, until: usize, width: usize) -> Result<(), Exhausted> {
        let mut following = Vec::new();

        self.budget.spend(self.window.prefix.abs_diff(trail.last.prefix) as u64);
        self.window.seek(trail.last.prefix);

        while trail.last.prefix < until {
            self.follow(trail, width, &mut following)?;
            if following.is_empty() {
                break;
            }

            let due = self.window.due();
            let invoked = self.window.advance();
            for configuration in &mut following {
                configuration.forget(due);
                configuration.admit(&self.window, invoked);
            }

            let configurations = self.select(&mut following, trail.excess, width)?.into();
            trail.push(Layer { prefix: self.window.prefix, configurations });
        }
        Ok(())
    }

    /// Adds to `following` what follows the last layer of a trail.
    fn follow(
        &mut self,
        trail: &Trail,
        width: usize,
        following: &mut Vec<Configuration>,
    ) -> Result<(), Exhausted> {
        let budget = Budget { bytes: self.budget.bytes / CANDIDATES_IN_MEMORY, ..self.budget };
        let capacity = width.saturating_add(2);
        let mut moves = Moves { window: &self.window, excess: trail.excess, capacity, budget, following };

        let result = trail.last.configurations.iter().try_for_each(|from| moves.linearize_due(from));
        self.budget.steps = moves.budget.steps;
        self.explored += following.len();
        result
    }

    /// Takes the most promising candidates for each value, without those that others dominate.
    fn select(
        &mut self,
        candidates: &mut Vec<Configuration>,
        excess: Excess,
        width: usize,
    ) -> Result<Vec<Configuration>, Exhausted> {
        candidates.sort_by_cached_key(|it| (it.value, it.handicap(&self.window), Reverse(it.written_at)));

        let mut kept: Vec<Configuration> = Vec::with_capacity(candidates.len().min(64));
        let mut first_of_value = 0;
        for candidate in candidates.drain(..) {
            if kept.last().is_some_and(|last| last.value != candidate.value) {
                first_of_value = kept.len();
            }
            let rivals = &mut kept[first_of_value..];
            let is_full = rivals.len() == width;
            if is_full && excess == Excess::Drop {
                continue;
            }

            self.budget.try_spend(2 + rivals.len() as u64 / 2)?;
            if rivals.iter().any(|rival| rival.dominates(&candidate)) {
                continue;
            }

            if is_full {
                rivals[width - 1].merge(&candidate);
            } else {
                kept.push(candidate);
            }
        }

        let bytes: u64 = kept.iter().map(Configuration::bytes).sum();
        if bytes > self.budget.bytes / LAYERS_IN_MEMORY { Err(Exhausted) } else { Ok(kept) }
    }
}

//! Searches for a linearization: an order in which all calls on an object are legal.
//!
//! The search linearizes one call after another. Calls that succeeded are sorted by completion, and a configuration keeps
//! how many of them, from the first on, are linearized: the prefix. Beyond it, only calls can be linearized that were
//! invoked before the next call of the prefix completed. They are as many as were in flight at that moment, so a set of
//! them takes a few bits. Indeterminate calls have bits of their own.
//!
//! Four rules keep the search short. None of them loses an order, or a prefix that can be reached:
//!
//! - a call that is known to change nothing, such as a read, is linearized as soon as it is legal;
//! - of calls with the same effect, the one that completed first is linearized first;
//! - a configuration is not explored twice;
//! - nor is one that was explored with fewer indeterminate calls used up.
//!
//! To linearize an indeterminate call is a guess, which has to pay off by a longer prefix. So the search is best-first: it
//! continues with the longest prefix, less [`GUESS_COST`] for each guess. Depth-first, it would try all sets of
//! indeterminate calls wherever one is missing, before it takes back a wrong guess.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    iter,
};

use super::{
    budget::Budget,
    overlaps::Overlaps,
    specification::{Effect, Specification, State},
};

/// A client's operation, with its positions in the history.
#[derive(Clone, Copy, Debug)]
pub(super) struct Call {
    pub(super) effect: Effect,
    pub(super) invoked: usize,
    /// The position of the completion; [`usize::MAX`] if the outcome is unknown.
    pub(super) completed: usize,
}

#[derive(Clone, Default)]
pub(super) struct Calls {
    /// Calls that succeeded, by completion. A refusal that reports the state counts as a success.
    pub(super) ok: Vec<Call>,
    /// Calls of unknown outcome, by invocation.
    pub(super) indeterminate: Vec<Call>,
}

impl Calls {
    pub(super) fn len(&self) -> usize {
        self.ok.len() + self.indeterminate.len()
    }
}

pub(super) enum Outcome {
    Linearizable,
    NotLinearizable(Frontier),
    /// The budget was exhausted after `explored` configurations. The first `prefix` successful calls are
    /// linearizable.
    Exhausted {
        prefix: usize,
        explored: usize,
    },
}

impl Outcome {
    pub(super) fn is_linearizable(&self) -> Option<bool> {
        match self {
            Self::Linearizable => Some(true),
            Self::NotLinearizable(_) => Some(false),
            Self::Exhausted { .. } => None,
        }
    }
}

/// The longest prefix that was linearized.
#[derive(Default)]
pub(super) struct Frontier {
    /// The length of the prefix. The call at this index was never linearized together with all calls before
    /// it.
    pub(super) prefix: usize,
    /// All states that are possible after the prefix. A specialized search, such as that for registers, may include impossible
    /// ones.
    pub(super) states: BTreeSet<State>,
    /// One configuration for each of up to [`MAX_ENDS`] of these states.
    pub(super) ends: Vec<End>,
}

/// A state with the calls that can come next.
pub(super) struct End {
    pub(super) state: State,
    pub(super) next: Vec<Call>,
}

pub(super) const MAX_ENDS: usize = 10;
/// The cost of linearizing an indeterminate call, as the number of successful calls by which the prefix has to grow to offset it.
const GUESS_COST: usize = 8;

/// The calls that are linearized, and the state after them.
#[derive(Clone)]
pub(super) struct Configuration {
    pub(super) at: Position,
    /// The indeterminate calls that are linearized, and their number.
    pub(super) indeterminate: Bits,
    pub(super) guesses: usize,
    /// The index in the search's trail of the configuration from which this one was derived.
    parent: Option<usize>,
}

/// The part of a configuration that decides what can come next, but for indeterminate calls.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Position {
    /// How many successful calls are linearized, from the first on.
    pub(super) prefix: usize,
    pub(super) state: State,
    /// The successful calls beyond the prefix that are linearized, by their slots.
    pub(super) beyond: Bits,
}

/// A set of small numbers.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Bits(Box<[u64]>);

impl Bits {
    fn none(len: usize) -> Self {
        Self(vec![0; len.div_ceil(64)].into())
    }

    pub(super) fn has(&self, bit: usize) -> bool {
        self.0[bit / 64] >> (bit % 64) & 1 == 1
    }

    pub(super) fn flip(&mut self, bit: usize) {
        self.0[bit / 64] ^= 1 << (bit % 64);
    }

    fn is_subset(&self, other: &Self) -> bool {
        self.0.iter().zip(&other.0).all(|(these, those)| these & !those == 0)
    }

    fn bytes(&self) -> u64 {
        8 * self.0.len() as u64
    }
}

pub(super) fn search(specification: &impl Specification, calls: &Calls, budget: &mut Budget) -> Outcome {
    let Some(overlaps) = Overlaps::new(calls, *budget) else {
        return Outcome::Exhausted { prefix: 0, explored: 0 };
    };

    let mut search = Search::new(specification, &overlaps);
    let outcome = search.run(*budget);
    budget.spend(search.steps);
    outcome
}

/// Returns the configurations on the way to a prefix of this length, or to the longest one that the budget allows.
pub(super) fn path_to(
    specification: &impl Specification,
    overlaps: &Overlaps<'_>,
    prefix: usize,
    budget: Budget,
) -> Vec<Configuration> {
    let mut search = Search { goal: prefix, trail: Some(Vec::new()), ..Search::new(specification, overlaps) };
    search.run(budget);

    let trail = search.trail.unwrap_or_default();
    // Of several, the first has the fewest guesses.
    let last = trail.iter().rev().max_by_key(|configuration| configuration.at.prefix);
    let mut path: Vec<_> = iter::successors(last, |step| Some(&trail[step.parent?])).cloned().collect();
    path.reverse();
    path
}

struct Search<'c, S> {
    specification: &'c S,
    overlaps: &'c Overlaps<'c>,
    /// The prefix length at which the search stops.
    goal: usize,
    /// The explored configurations, recorded only if the caller wants the path to one of them.
    trail: Option<Vec<Configuration>>,
    /// The tasks that are left, by their cost.
    tasks: BTreeMap<isize, Vec<Task>>,
    seen: HashMap<Position, Vec<Bits>>,
    frontier: Frontier,
    explored: usize,
    steps: u64,
    bytes: u64,
    /// The memory of a configuration in `seen` or in `tasks`, including their spare capacity.
    bytes_each: u64,
}

/// A task of the search: how to continue from a configuration.
enum Task {
    /// Explore the configuration, and push those that result from linearizing one more successful call.
    Explore(Configuration),
    /// Push the configurations that result from linearizing one more indeterminate call.
    Guess(Configuration),
}

impl<'c, S: Specification> Search<'c, S> {
    fn new(specification: &'c S, overlaps: &'c Overlaps<'c>) -> Self {
        let at = Position { prefix: 0, state: 0, beyond: Bits::none(overlaps.slots) };
        let indeterminate = Bits::none(overlaps.calls.indeterminate.len());
        let bytes_each = at.beyond.bytes() + indeterminate.bytes() + 192;
        let first = Task::Explore(Configuration { at, indeterminate, guesses: 0, parent: None });
        let mut tasks = BTreeMap::new();
        tasks.insert(0, vec![first]);

        let (seen, frontier) = (HashMap::new(), Frontier::default());
        let bytes = overlaps.bytes + bytes_each;
        let goal = overlaps.calls.ok.len();
        Self {
            specification,
            overlaps,
            goal,
            trail: None,
            tasks,
            seen,
            frontier,
            explored: 0,
            steps: 0,
            bytes,
            bytes_each,
        }
    }

    fn run(&mut self, budget: Budget) -> Outcome {
        while let Some(task) = self.next_task() {
            let mut configuration = match task {
                Task::Explore(configuration) => configuration,
                Task::Guess(configuration) => {
                    self.push_next(&configuration, true);
                    continue;
                }
            };
            self.overlaps.linearize_reads(self.specification, &mut configuration, &mut self.steps);
            let prefix = configuration.at.prefix;
            if prefix >= self.goal {
                self.add_to_trail(&mut configuration);
                return Outcome::Linearizable;
            }
            let seen = self.seen.entry(configuration.at.clone()).or_default();
            self.steps += seen.len() as u64;
            if seen.iter().any(|indeterminate| indeterminate.is_subset(&configuration.indeterminate)) {
                continue;
            }
            seen.push(configuration.indeterminate.clone());
            self.explored += 1;
            self.bytes += self.bytes_each;
            self.update_frontier(&configuration);
            self.add_to_trail(&mut configuration);
            if self.steps > budget.steps || self.bytes > budget.bytes {
                return Outcome::Exhausted { prefix: self.frontier.prefix, explored: self.explored };
            }
            self.push_next(&configuration, false);
            if self.overlaps.has_indeterminate(&configuration) {
                self.push(configuration.guesses + 1, prefix, Task::Guess(configuration));
            }
        }
        Outcome::NotLinearizable(std::mem::take(&mut self.frontier))
    }

    /// Keeps a configuration, if there is a trail, and makes it the parent of those that are made from it.
    fn add_to_trail(&mut self, configuration: &mut Configuration) {
        let Some(trail) = &mut self.trail else { return };

        trail.push(configuration.clone());
        configuration.parent = Some(trail.len() - 1);
        self.bytes += self.bytes_each;
    }

    /// Pushes the configurations that result from linearizing one more call: an indeterminate one if `is_guess`, or else a
    /// successful one.
    fn push_next(&mut self, configuration: &Configuration, is_guess: bool) {
        let next = self.overlaps.following(self.specification, configuration, is_guess, &mut self.steps);
        // The first one is explored first.
        for next in next.into_iter().rev() {
            self.push(next.guesses, next.at.prefix, Task::Explore(next));
        }
    }

    fn push(&mut self, guesses: usize, prefix: usize, task: Task) {
        let cost = (GUESS_COST * guesses).cast_signed() - prefix.cast_signed();
        self.tasks.entry(cost).or_default().push(task);
        self.bytes += self.bytes_each;
    }

    /// Removes the last one of the cheapest tasks.
    fn next_task(&mut self) -> Option<Task> {
        let mut cheapest = self.tasks.first_entry()?;
        let task = cheapest.get_mut().pop();
        self.bytes -= self.bytes_each;
        if cheapest.get().is_empty() {
            cheapest.remove();
        }
        task
    }

    /// Adds a configuration to the frontier, if none had a longer prefix.
    fn update_frontier(&mut self, configuration: &Configuration) {
        let Position { prefix, state, .. } = configuration.at;
        if prefix < self.frontier.prefix {
            return;
        }
        if prefix > self.frontier.prefix {
            self.frontier = Frontier { prefix, ..Frontier::default() };
        }
        if self.frontier.states.insert(state) && self.frontier.ends.len() < MAX_ENDS {
            let next = self.overlaps.next(configuration).map(|(call, _)| call).collect();
            self.frontier.ends.push(End { state, next });
        }
    }
}

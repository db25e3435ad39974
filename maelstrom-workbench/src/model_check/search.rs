//! Breadth-first search: all states within the bounds, and the shortest path to a wrong one.

use super::{
    hashing::{HashSetOfHashes, hash_words},
    state_space::{Choice, Failure, StateSpace, World},
};

/// How often the search looks whether it is over.
const STATES_PER_LOOK: u32 = 16;

/// How a state was first reached: the number of the state before, and of the choice there.
type Origin = (u32, u32);

/// States with their lengths, one after the other.
#[derive(Default)]
struct Level {
    words: Vec<u32>,
    /// The beginning of the first state that was not searched yet.
    next: usize,
}

impl Level {
    fn push(&mut self, world: &[u32]) {
        self.words.push(u32::try_from(world.len()).expect("a state has fewer than 2³² messages"));
        self.words.extend_from_slice(world);
    }

    fn next(&mut self) -> Option<&[u32]> {
        let (len, words) = self.words[self.next..].split_first()?;
        self.next += 1 + *len as usize;
        Some(&words[..*len as usize])
    }

    fn clear(&mut self) {
        self.words.clear();
        self.next = 0;
    }
}

/// A search of all states within the bounds, up to the first wrong one.
pub(super) struct Search {
    start: World,
    seen: HashSetOfHashes,
    /// The origin of each state, by its number.
    origins: Vec<Origin>,
    /// The states at the current depth, and those that follow them.
    level: Level,
    next_level: Level,
    /// The number of the state that is searched next.
    number: u32,
    /// The number of choices on the shortest path to the last state.
    pub(super) depth: usize,
    pub(super) is_complete: bool,
}

impl Search {
    pub(super) fn new(start: World) -> Self {
        let mut seen = HashSetOfHashes::default();
        seen.insert(hash_words(&start));
        let mut level = Level::default();
        level.push(&start);
        let (origins, next_level) = (vec![(0, 0)], Level::default());
        Self { start, seen, origins, level, next_level, number: 0, depth: 0, is_complete: false }
    }

    /// The number of states that were found.
    pub(super) fn states(&self) -> usize {
        self.origins.len()
    }

    /// Searches until there are this many states, or all, or until `is_over`. Returns the shortest path to a wrong one, if
    /// there is one.
    pub(super) fn run(
        &mut self,
        space: &mut StateSpace,
        states: usize,
        is_over: &dyn Fn() -> bool,
    ) -> Option<Failure> {
        if self.number == 0
            && let Some(violation) = space.violation(&self.start)
        {
            return Some((violation, Vec::new()));
        }
        let (mut choices, mut next) = (Vec::new(), World::new());
        while self.states() < states {
            let Some(world) = self.level.next() else {
                std::mem::swap(&mut self.level, &mut self.next_level);
                self.next_level.clear();
                self.is_complete = self.level.words.is_empty();
                if self.is_complete {
                    break;
                }
                self.depth += 1;
                continue;
            };
            space.choices(world, &mut choices);
            let mut is_end = true;
            for (index, choice) in (0..).zip(&choices) {
                if !space.after(world, *choice, &mut next) {
                    continue;
                }
                // Timers that can fire and nodes that can be killed need not do so.
                is_end &= !matches!(choice, Choice::Deliver(_));
                if !self.seen.insert(hash_words(&next)) {
                    continue;
                }
                self.origins.push((self.number, index));
                if let Some(violation) = space.violation(&next) {
                    self.depth += 1;
                    return Some((violation, self.path(space, self.states() - 1)));
                }
                self.next_level.push(&next);
            }
            if is_end && let Some(violation) = space.violation_at_end(world) {
                return Some((violation, self.path(space, self.number as usize)));
            }
            self.number += 1;
            if self.number.is_multiple_of(STATES_PER_LOOK) && is_over() {
                break;
            }
        }
        None
    }

    /// Returns the choices that lead to the state with this number.
    fn path(&self, space: &mut StateSpace, mut at: usize) -> Vec<Choice> {
        let mut indices = Vec::new();
        while at != 0 {
            let (before, index) = self.origins[at];
            indices.push(index as usize);
            at = before as usize;
        }
        let (mut world, mut choices, mut next) = (self.start.clone(), Vec::new(), World::new());
        let choose = |index: usize| {
            space.choices(&world, &mut choices);
            space.after(&world, choices[index], &mut next);
            std::mem::swap(&mut world, &mut next);
            choices[index]
        };
        indices.into_iter().rev().map(choose).collect()
    }
}

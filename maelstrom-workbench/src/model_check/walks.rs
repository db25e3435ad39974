//! Random walks: single runs that go far deeper than a search of all states. For a while, each cuts off one node or one link,
//! since rare bugs need a node that misses what the others do.

use std::time::Instant;

use super::{
    shorten::shorten,
    state_space::{Choice, Failure, StateSpace},
};
use crate::random::{Stream, Streams};

/// The maximum number of choices in a walk.
const MAX_LENGTH: usize = 300;

/// How likely choices are, relative to each other.
const DELIVERY: u64 = 1_000;
const REQUEST: u64 = 200;
const TIMER: u64 = 150;
const FAULT: u64 = 20;
/// For a message to or from what is cut off.
const CUT_OFF: u64 = 1;

/// What is cut off. Other messages are delivered as usual.
#[derive(Clone, Copy, Debug)]
enum CutOff {
    Nothing,
    Node(usize),
    /// From one participant to another.
    Link(usize, usize),
}

impl CutOff {
    fn draw(nodes: usize, random: &mut Stream) -> Self {
        match random.below(4) {
            0 => Self::Nothing,
            1 => Self::Link(random.index(nodes), random.index(nodes)),
            _ => Self::Node(random.index(nodes)),
        }
    }

    fn blocks(self, src: usize, dest: usize) -> bool {
        match self {
            Self::Nothing => false,
            Self::Node(node) => src == node || dest == node,
            Self::Link(from, to) => (src, dest) == (from, to),
        }
    }
}

/// A number of walks, and of steps in all of them.
#[derive(Clone, Copy, Default)]
pub(super) struct WalkCount {
    pub(super) walks: u64,
    pub(super) steps: usize,
}

pub(super) struct Walks {
    random: Stream,
    pub(super) made: WalkCount,
}

impl Walks {
    pub(super) fn new(seed: u64) -> Self {
        Self { random: Streams::new(seed).stream("walks"), made: WalkCount::default() }
    }

    /// Walks until there are this many steps and walks, or until the deadline. Returns a short path to a wrong state, if there is one.
    pub(super) fn run(
        &mut self,
        space: &mut StateSpace,
        goal: WalkCount,
        deadline: Instant,
    ) -> Option<Failure> {
        while (self.made.steps < goal.steps || self.made.walks < goal.walks) && Instant::now() < deadline {
            self.made.walks += 1;
            if let Some(failure) = self.walk(space) {
                return Some(shorten(space, failure, &mut self.random));
            }
        }
        None
    }

    fn walk(&mut self, space: &mut StateSpace) -> Option<Failure> {
        let (mut cut_off, end) = (CutOff::Nothing, self.made.steps + MAX_LENGTH);
        space.run(|space, choices| {
            if self.random.below(12) == 0 {
                cut_off = CutOff::draw(space.nodes(), &mut self.random);
            }
            let choice = self.choose(space, cut_off, choices).filter(|_| self.made.steps < end)?;
            self.made.steps += 1;
            Some(choice)
        })
    }

    fn choose(&mut self, space: &StateSpace, cut_off: CutOff, choices: &[Choice]) -> Option<Choice> {
        let servers = space.servers.len();
        let weight = |choice: &Choice| match *choice {
            Choice::Deliver(message) => match space.messages.get(message) {
                message if cut_off.blocks(message.src, message.dest) => CUT_OFF,
                message if message.src >= servers => REQUEST,
                _ => DELIVERY,
            },
            Choice::Timer(_) => TIMER,
            Choice::Duplicate(_) | Choice::Lose(_) | Choice::Kill(_) | Choice::Request(_) => FAULT,
        };
        let all: u64 = choices.iter().map(weight).sum();
        let mut left = self.random.below(all);
        choices.iter().copied().find(|choice| {
            let weight = weight(choice);
            let is_chosen = left < weight;
            left = left.saturating_sub(weight);
            is_chosen
        })
    }
}

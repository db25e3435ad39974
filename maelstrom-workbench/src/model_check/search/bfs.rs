//! Breadth-first search: all states within the bounds, and the shortest path to a violation.

use super::frontier::Frontier;
use crate::model_check::{
    Action, Choice, State, StateSpace,
    hashing::{Digest, FastSet},
    ids::StateId,
    state_space::Counterexample,
    trace::Outcome,
    violation::Violation,
};

/// The number of states between two looks at the clock, while all their steps are known.
const STATES_PER_POLL: usize = 16;

/// A search that can be paused and continued.
pub(super) struct Bfs {
    initial: State,
    seen: FastSet<Digest>,
    /// How each state but the initial one was first reached. States themselves are not kept.
    parents: Vec<Parent>,
    frontier: Frontier,
    next_frontier: Frontier,
    /// The states of the next frontier, if the ends of traces are checked.
    next_digests: FastSet<Digest>,
    /// The number of states whose successors are known.
    expanded: usize,
    /// The length of the shortest path to the last state.
    pub(super) depth: usize,
    pub(super) is_complete: bool,
    /// The path to the first state whose end lacked evidence.
    pub(super) lacks_evidence: Option<Vec<Choice>>,
}

#[derive(Clone, Copy)]
struct Parent {
    state: StateId,
    /// The position among the actions in that state.
    action: u16,
    outcome: Outcome,
}

/// Buffers that are reused for every state.
#[derive(Default)]
struct Scratch {
    actions: Vec<Action>,
    successor: State,
}

impl Bfs {
    pub(super) fn new(space: &StateSpace, mut initial: State) -> Self {
        space.normalize(&mut initial);

        let mut frontier = Frontier::default();
        frontier.push(&initial);

        Self {
            seen: FastSet::from_iter([Digest::of(&initial)]),
            initial,
            parents: Vec::new(),
            frontier,
            next_frontier: Frontier::default(),
            next_digests: FastSet::default(),
            expanded: 0,
            depth: 0,
            is_complete: false,
            lacks_evidence: None,
        }
    }

    /// The number of states that were found.
    pub(super) fn states(&self) -> usize {
        self.parents.len() + 1
    }

    /// Searches until it has found a violation, this many states or all of them, or until it should stop.
    pub(super) fn run(
        &mut self,
        space: &mut StateSpace,
        max_states: usize,
        should_stop: &dyn Fn() -> bool,
    ) -> Option<Counterexample> {
        if self.expanded == 0
            && let Err(violation) = space.check(&self.initial)
        {
            return Some(Counterexample { choices: Vec::new(), violation });
        }

        let mut state = self.initial.clone();
        let mut scratch = Scratch::default();

        while self.states() < max_states {
            if self.frontier.is_empty() {
                if self.next_frontier.is_empty() {
                    // The last recovery may have been abandoned.
                    self.is_complete = !space.must_stop();
                    break;
                }
                std::mem::swap(&mut self.frontier, &mut self.next_frontier);
                self.next_frontier.clear();
                self.next_digests.clear();
                self.depth += 1;
            }

            let steps_before = space.executed_steps();
            self.frontier.pop_into(&mut state);
            if let Err(counterexample) = self.expand(space, &state, &mut scratch) {
                return Some(counterexample);
            }

            self.expanded += 1;
            let has_run_nodes = space.executed_steps() > steps_before;
            if (has_run_nodes || self.expanded.is_multiple_of(STATES_PER_POLL))
                && (should_stop() || space.must_stop())
            {
                break;
            }
        }
        None
    }

    /// Checks and queues the new successors of a state.
    fn expand(
        &mut self,
        space: &mut StateSpace,
        state: &State,
        scratch: &mut Scratch,
    ) -> Result<(), Counterexample> {
        let Scratch { actions, successor } = scratch;
        let id = StateId::new(self.expanded);

        // A trace can end where no delivery leads deeper: none is left, or messages circulate, and this is
        // the deepest state of their cycle. Timers need not fire, and faults need not happen.
        let has_end_checks = space.has_end_checks();
        let mut can_end = has_end_checks;

        space.list_actions(state, actions);
        for (position, &action) in actions.iter().enumerate() {
            // Asked only of an action that is ignored, since it can apply all the others.
            let may_skip = |space: &mut StateSpace, may_draw| {
                !has_end_checks || !space.is_needed_for_ends(state, action, may_draw, actions)
            };

            // Outdated messages stay in flight and can be most of the actions. They are not worth a copy.
            let is_needless = space.is_needless(state, action);
            if is_needless && may_skip(space, false) {
                continue;
            }

            let mut outcomes = 0..1;
            while let Some(outcome) = outcomes.next().map(Outcome) {
                successor.copy_from(state);
                let applied = space.apply(successor, Choice { action, outcome });
                outcomes.end = applied.outcomes;

                // A needless action that has come this far is needed for ends.
                let may_draw = outcome != Outcome::FIRST || applied.outcomes > 1;
                if applied.is_ignored && !is_needless && may_skip(space, may_draw) {
                    continue;
                }

                space.normalize(successor);
                let digest = Digest::of(&*successor);
                let is_new = self.seen.insert(digest);

                if is_new && has_end_checks {
                    self.next_digests.insert(digest);
                }
                if can_end && matches!(action, Action::Deliver(_)) {
                    can_end = !self.next_digests.contains(&digest);
                }

                if is_new {
                    let action = u16::try_from(position).expect("a state has fewer than 2¹⁶ actions");
                    self.add(space, successor, Parent { state: id, action, outcome })?;
                }
            }
        }

        if can_end { self.check_end(space, state, id) } else { Ok(()) }
    }

    #[inline]
    fn add(&mut self, space: &mut StateSpace, state: &State, parent: Parent) -> Result<(), Counterexample> {
        self.parents.push(parent);

        if let Err(violation) = space.check(state) {
            self.depth += 1;
            return Err(self.counterexample(space, StateId::new(self.parents.len()), violation));
        }
        self.next_frontier.push(state);
        Ok(())
    }

    fn check_end(
        &mut self,
        space: &mut StateSpace,
        state: &State,
        id: StateId,
    ) -> Result<(), Counterexample> {
        let had_evidence = space.missing_evidence.is_none();
        space.check_end(state).map_err(|violation| self.counterexample(space, id, violation))?;

        if had_evidence && space.missing_evidence.is_some() {
            self.lacks_evidence = Some(self.path(space, id));
        }
        Ok(())
    }

    fn counterexample(&self, space: &mut StateSpace, id: StateId, violation: Violation) -> Counterexample {
        Counterexample { choices: self.path(space, id), violation }
    }

    /// Reconstructs the path to a state.
    fn path(&self, space: &mut StateSpace, mut id: StateId) -> Vec<Choice> {
        let mut parents = Vec::new();
        while id != StateId::INITIAL {
            let parent = self.parents[id.index() - 1];
            parents.push(parent);
            id = parent.state;
        }

        let mut state = self.initial.clone();
        let mut choices = Vec::new();
        for Parent { action, outcome, .. } in parents.into_iter().rev() {
            let choice = Choice { action: space.actions(&state)[usize::from(action)], outcome };
            space.apply(&mut state, choice);
            space.normalize(&mut state);
            choices.push(choice);
        }
        choices
    }
}

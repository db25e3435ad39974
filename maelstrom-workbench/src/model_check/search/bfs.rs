//! Breadth-first search: all states within the bounds, and the shortest path to a violation.

use super::{confirm::trace_of, frontier::Frontier, shrink::follow};
use crate::model_check::{
    Action, Choice, State, StateSpace,
    doubt::SearchLimit,
    hashing::{Digest, FastSet},
    ids::{DelaysId, StateId, StrandedId},
    state_space::Counterexample,
    trace::Outcome,
    violation::Violation,
};

/// The number of states that are expanded between two checks of the deadline, while all their steps are cached.
const STATES_PER_POLL: usize = 16;

/// The maximum number of actions in one state. An action's position is stored in 16 bits.
const MAX_ACTIONS: usize = u16::MAX as usize;

/// A search that can be paused and continued.
pub(super) struct Bfs {
    initial: State,
    seen: FastSet<Digest>,
    /// How each state but the initial one was first reached. States themselves are not kept.
    parents: Vec<Parent>,
    frontier: Frontier,
    next_frontier: Frontier,
    /// The hashes of the states in `next_frontier`, if the ends of traces are checked.
    next_digests: FastSet<Digest>,
    /// The number of states whose successors are known.
    expanded: usize,
    /// The number of states that have been added to the progress counter.
    reported: usize,
    /// The length of the shortest path to the last state.
    pub(super) depth: usize,
    pub(super) is_complete: bool,
    /// Whether the counterexample has no more steps than the depth at which it was found, and so is a shortest one.
    pub(super) is_path_shortest: bool,
    /// The path to the first state whose end lacked evidence.
    pub(super) lacks_evidence: Option<Vec<Choice>>,
}

#[derive(Clone, Copy)]
struct Parent {
    state: StateId,
    /// The position of the chosen action among the actions in the parent state.
    action: u16,
    outcome: Outcome,
}

#[derive(Default)]
struct Path {
    /// The choices that the search made, one for each depth.
    chosen: Vec<Choice>,
    /// The chosen steps, and the deliveries of inert messages.
    all: Vec<Choice>,
}

/// Buffers that are reused for every state.
#[derive(Default)]
struct Scratch {
    actions: Vec<Action>,
    successor: State,
}

/// Whether the deliveries in a state lead to further states. Stranded messages, whose receiver has stopped since they were sent,
/// count separately, since they need not arrive.
#[derive(Default)]
struct Onward {
    /// Whether a message that is not stranded has an effect.
    has_effect: bool,
    /// Whether a message that is not stranded leads to a state at the next depth. Only known if the end of the trace is checked.
    goes_deeper: bool,
    stranded_goes_deeper: bool,
}

impl Bfs {
    pub(super) fn new(space: &StateSpace, mut initial: State) -> Self {
        space.network.normalize(&mut initial, &space.messages);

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
            reported: 0,
            depth: 0,
            is_complete: false,
            is_path_shortest: true,
            lacks_evidence: None,
        }
    }

    /// The number of states that were found.
    pub(super) fn states(&self) -> usize {
        self.parents.len() + 1
    }

    /// Searches until it has found a violation, `max_states` states or all states, or until `should_stop` returns true.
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
                space.verify_inert(self.states());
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

            let steps_before = space.servers.executed_steps();
            self.frontier.pop_into(&mut state);
            if let Err(counterexample) = self.expand(space, &state, &mut scratch) {
                // A shorter one may need a message that was taken to be inert.
                space.verify_inert(self.states());
                self.is_path_shortest &= space.refutation().is_some() || !space.must_stop();
                return Some(counterexample);
            }

            self.expanded += 1;
            let has_run_nodes = space.servers.executed_steps() > steps_before;
            if has_run_nodes || self.expanded.is_multiple_of(STATES_PER_POLL) {
                self.report_states(space);
                if should_stop() || space.must_stop() {
                    break;
                }
            }
        }
        None
    }

    fn report_states(&mut self, space: &StateSpace) {
        if let Some(watch) = &space.pruning.limits.watch {
            watch.add_states(self.states() - self.reported);
        }
        self.reported = self.states();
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

        if space.is_ruled_out(state) {
            return Ok(());
        }

        let has_end_checks = space.may_check_later_end(state);
        let mut onward = Onward::default();

        space.list_actions(state, actions);
        if actions.len() > MAX_ACTIONS {
            space.pruning.reach(SearchLimit::Actions(MAX_ACTIONS));
            return Ok(());
        }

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

                if successor.delays == DelaysId::EXCEEDED {
                    continue;
                }

                // A needless action that has come this far is needed for ends.
                let may_draw = outcome != Outcome::FIRST || applied.outcomes > 1;
                if applied.is_ignored && !is_needless && may_skip(space, may_draw) {
                    continue;
                }

                space.settle(successor, action.actor(&space.messages), drop);
                let digest =
                    self.visit(space, successor, Parent::new(id, position, outcome), has_end_checks)?;
                if let Action::Deliver(message) = action {
                    let goes_deeper = has_end_checks && self.next_digests.contains(&digest);
                    onward.add(space.network.may_be_lost(state, message, &space.messages), goes_deeper);
                }
            }
        }

        // What has no effect or may be lost stays in flight, unless a client can time out only when it is gone.
        if !onward.has_effect && !state.in_flight.is_empty() && space.awaits_timeout(state) {
            let removal = space
                .network
                .next_free_loss(state, &space.messages)
                .unwrap_or(Action::Deliver(state.in_flight[0]));
            let position = actions.iter().position(|action| *action == removal).expect("it is possible");

            successor.copy_from(state);
            space.apply(successor, removal.into());
            space.settle(successor, removal.actor(&space.messages), drop);
            self.visit(space, successor, Parent::new(id, position, Outcome::FIRST), has_end_checks)?;
        }

        // A trace can end where no delivery leads deeper: none is left, or messages circulate, and this is
        // the deepest state of their cycle. Timers need not fire, and faults need not happen.
        if has_end_checks && !onward.goes_deeper && space.must_check_end(state) {
            if !onward.stranded_goes_deeper {
                self.check_end(space, state, id, &[])?;
            }
            if state.stranded != StrandedId::NONE {
                self.check_end_after_losses(space, state, id)?;
            }
        }
        Ok(())
    }

    /// Checks and queues a successor if it is new.
    #[inline]
    fn visit(
        &mut self,
        space: &mut StateSpace,
        successor: &mut State,
        parent: Parent,
        has_end_checks: bool,
    ) -> Result<Digest, Counterexample> {
        space.network.normalize(successor, &space.messages);
        let digest = Digest::of(&*successor);

        if self.seen.insert(digest) {
            if has_end_checks {
                self.next_digests.insert(digest);
            }
            self.add(space, successor, parent)?;
        }
        Ok(digest)
    }

    #[inline]
    fn add(&mut self, space: &mut StateSpace, state: &State, parent: Parent) -> Result<(), Counterexample> {
        self.parents.push(parent);

        if let Err(violation) = space.check(state) {
            self.depth += 1;
            let path = self.path(space, StateId::new(self.parents.len()), &[]);
            return Err(self.counterexample(space, path, violation));
        }
        self.next_frontier.push(state);
        Ok(())
    }

    /// Checks the end of the trace in which all stranded messages are lost. Other states cover the traces in which some of them
    /// arrive.
    fn check_end_after_losses(
        &mut self,
        space: &mut StateSpace,
        state: &State,
        id: StateId,
    ) -> Result<(), Counterexample> {
        let mut state = state.clone();
        let mut losses = Vec::new();

        while let Some(loss) = space.network.next_free_loss(&state, &space.messages) {
            space.apply(&mut state, loss.into());
            losses.push(loss.into());
        }
        if losses.is_empty() { Ok(()) } else { self.check_end(space, &state, id, &losses) }
    }

    /// Checks the end of a trace in `state`, which the choices `last` reach from the state `id`.
    fn check_end(
        &mut self,
        space: &mut StateSpace,
        state: &State,
        id: StateId,
        last: &[Choice],
    ) -> Result<(), Counterexample> {
        let had_evidence = space.verdicts.missing_evidence.is_none();
        if let Err(violation) = space.check_end(state, None) {
            let path = self.path(space, id, last);
            return Err(self.counterexample(space, path, violation));
        }

        if had_evidence && space.verdicts.missing_evidence.is_some() {
            self.lacks_evidence = Some(self.path(space, id, last).all);
        }

        if space.verdicts.unanswered.lacks_trace() {
            let choices = self.path(space, id, last).all;
            let trace = trace_of(space, &choices);
            space.verdicts.unanswered.set_trace(&trace);
        }
        Ok(())
    }

    /// Builds the counterexample for a failing path. Leaves out the deliveries of inert messages, unless the failure needs them
    /// to be gone, as a timeout does.
    fn counterexample(&mut self, space: &mut StateSpace, path: Path, violation: Violation) -> Counterexample {
        self.is_path_shortest = path.chosen == path.all || space.walk(follow(&path.chosen)).is_some();

        Counterexample { choices: if self.is_path_shortest { path.chosen } else { path.all }, violation }
    }

    /// Reconstructs the path to a state, and adds some `last` choices.
    fn path(&self, space: &mut StateSpace, mut id: StateId, last: &[Choice]) -> Path {
        let mut parents = Vec::new();
        while id != StateId::INITIAL {
            let parent = self.parents[id.index() - 1];
            parents.push(parent);
            id = parent.state;
        }

        let mut state = self.initial.clone();
        let mut path = Path::default();
        for Parent { action, outcome, .. } in parents.into_iter().rev() {
            let choice = Choice { action: space.actions(&state)[usize::from(action)], outcome };
            space.apply(&mut state, choice);
            path.chosen.push(choice);
            path.all.push(choice);

            let actor = choice.action.actor(&space.messages);
            space.settle(&mut state, actor, |message| path.all.push(Action::Deliver(message).into()));
            space.network.normalize(&mut state, &space.messages);
        }

        path.chosen.extend(last);
        path.all.extend(last);
        path
    }
}

impl Parent {
    #[inline]
    fn new(state: StateId, position: usize, outcome: Outcome) -> Self {
        Self { state, action: u16::try_from(position).expect("the number of actions is limited"), outcome }
    }
}

impl Onward {
    #[inline]
    fn add(&mut self, is_stranded: bool, goes_deeper: bool) {
        if is_stranded {
            self.stranded_goes_deeper |= goes_deeper;
        } else {
            self.has_effect = true;
            self.goes_deeper |= goes_deeper;
        }
    }
}

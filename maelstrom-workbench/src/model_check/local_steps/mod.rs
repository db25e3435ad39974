//! The table of local steps: what one participant does in one of its states with one input.
//!
//! A participant can't be cloned. One that rests in a state moves on with the first new step from there. For
//! further ones it is rebuilt, by repeating the inputs that led to the state.

mod input;
mod pool;

use std::{rc::Rc, time::Duration};

use maelstrom::engine::Output;

pub(super) use self::input::Input;
use self::pool::Pool;
use super::{
    hashing::{Digest, FastMap},
    ids::{LocalStateId, MessageId},
    messages::Messages,
    participant::{Failure, Fingerprint, Firing, Participant},
};

/// Creates a participant that has not started.
type Factory = Box<dyn Fn() -> Box<dyn Participant>>;

/// Whether states with the same fingerprint are one state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Merging {
    ByFingerprint,
    Never,
}

/// All known states and steps of one participant.
pub(super) struct LocalSteps {
    factory: Factory,
    merging: Merging,
    states: Vec<LocalState>,
    by_identity: FastMap<Digest, LocalStateId>,
    steps: FastMap<Edge, LocalStep>,
    /// The messages of all steps, one step after the other.
    sent: Vec<MessageId>,
    /// The steps that have an [idle time](Participant::idle_time).
    idle_times: FastMap<Edge, Duration>,
    pool: Pool,
    live: Option<LiveRun>,
    output: Output,
    pub(super) observed: Observed,
}

/// What the table has learnt about its participant.
#[derive(Default)]
pub(super) struct Observed {
    /// The number of executed steps, including repeated ones.
    pub(super) steps: usize,
    /// The number of timers that fired in them.
    pub(super) timers: usize,
    pub(super) merges: Vec<Merge>,
    /// Whether a state differed when its inputs were repeated.
    pub(super) is_nondeterministic: bool,
    /// Whether any state had a fingerprint, which needs `Debug`.
    pub(super) has_fingerprints: bool,
}

#[derive(Default)]
pub(super) struct LocalState {
    /// The step that first led here. `None` before the start.
    reached_by: Option<Edge>,
    timers_fired: u8,
    fingerprint: Fingerprint,
    /// The time until its next timer fires.
    pub(super) timer: Option<Duration>,
    /// The bug that the participant showed in the step that led here.
    pub(super) failure: Option<Rc<Failure>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Edge {
    from: LocalStateId,
    input: Input,
}

/// The result of a step.
#[derive(Clone, Copy, Debug)]
pub(super) struct LocalStep {
    pub(super) to: LocalStateId,
    sent_start: u32,
    sent_end: u32,
}

/// A step to a state that was known by another path.
#[derive(Clone, Copy, Debug)]
pub(super) struct Merge {
    edge: Edge,
    pub(super) into: LocalStateId,
}

/// A participant that executes every step of a single run, past the table.
struct LiveRun {
    participant: Box<dyn Participant>,
    states_before: usize,
    sent_before: usize,
}

/// When fingerprints are computed, which is most of the cost of a step.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fingerprinting {
    EveryState,
    OnlyForSeeds,
}

struct Executed {
    state: LocalState,
    sent: Vec<MessageId>,
}

impl LocalSteps {
    /// Creates a table that keeps at most `max_running` participants running.
    pub(super) fn new(factory: Factory, merging: Merging, max_running: usize) -> Self {
        let mut participant = factory();
        let fingerprint = participant.fingerprint().unwrap_or_default();

        let mut pool = Pool::new(max_running);
        pool.insert(LocalStateId::NOT_STARTED, participant);

        Self {
            factory,
            merging,
            states: vec![LocalState { fingerprint, ..LocalState::default() }],
            by_identity: FastMap::from_iter([(fingerprint.identity, LocalStateId::NOT_STARTED)]),
            steps: FastMap::default(),
            sent: Vec::new(),
            idle_times: FastMap::default(),
            pool,
            live: None,
            output: Output::default(),
            observed: Observed::default(),
        }
    }

    #[inline]
    pub(super) fn state(&self, id: LocalStateId) -> &LocalState {
        &self.states[id.index()]
    }

    #[inline]
    pub(super) fn sent(&self, step: LocalStep) -> &[MessageId] {
        &self.sent[step.sent_start as usize..step.sent_end as usize]
    }

    /// Returns a step, which is executed if it is new.
    pub(super) fn step(&mut self, from: LocalStateId, input: Input, messages: &mut Messages) -> LocalStep {
        let edge = Edge { from, input };

        if self.is_live() {
            self.live_step(edge, messages)
        } else if let Some(known) = self.steps.get(&edge) {
            *known
        } else {
            self.new_step(edge, messages)
        }
    }

    /// Whether a step is known to leave the state as it is, and to send nothing.
    #[inline]
    pub(super) fn is_known_no_op(&self, from: LocalStateId, input: Input) -> bool {
        self.steps
            .get(&Edge { from, input })
            .is_some_and(|step| step.to == from && step.sent_start == step.sent_end)
    }

    /// Returns the [idle time](Participant::idle_time) of a step that was made.
    pub(super) fn idle_time(&self, from: LocalStateId, input: Input) -> Duration {
        self.idle_times.get(&Edge { from, input }).copied().unwrap_or_default()
    }

    /// Returns the participant in a state.
    pub(super) fn participant(&mut self, state: LocalStateId, messages: &Messages) -> &mut dyn Participant {
        if !self.is_live() && self.pool.get(state).is_none() {
            let participant = self.rebuild(state, messages);
            self.pool.insert(state, participant);
        }

        match &mut self.live {
            Some(live) => &mut *live.participant,
            None => self.pool.get(state).expect("it was just inserted"),
        }
    }

    /// Begins a single run that never goes back. It is faster than the table, and relies on no merging.
    pub(super) fn begin_live_run(&mut self) {
        let participant = (self.factory)();
        self.live =
            Some(LiveRun { participant, states_before: self.states.len(), sent_before: self.sent.len() });
    }

    #[inline]
    pub(super) fn is_live(&self) -> bool {
        self.live.is_some()
    }

    /// Ends the run, and forgets its states.
    pub(super) fn end_live_run(&mut self) {
        if let Some(live) = self.live.take() {
            self.states.truncate(live.states_before);
            self.sent.truncate(live.sent_before);
        }
    }

    /// Returns the inputs that each state has got, in no particular order. Waits are left out, since
    /// they run none of a node's code.
    pub(super) fn inputs_by_state(&self) -> FastMap<LocalStateId, Vec<Input>> {
        let mut inputs: FastMap<_, Vec<_>> = FastMap::default();
        for edge in self.steps.keys().filter(|edge| !matches!(edge.input, Input::Wait { .. })) {
            inputs.entry(edge.from).or_default().push(edge.input);
        }
        inputs
    }

    /// Gives an input to the state that a merge discarded. Returns what the participant sends then.
    pub(super) fn probe(&mut self, merge: Merge, input: Input, messages: &mut Messages) -> Vec<MessageId> {
        let mut participant = self.rebuild(merge.edge.from, messages);
        self.execute(&mut *participant, merge.edge, Fingerprinting::EveryState, messages);

        let edge = Edge { from: merge.into, input };
        self.execute(&mut *participant, edge, Fingerprinting::EveryState, messages).sent
    }

    fn live_step(&mut self, edge: Edge, messages: &mut Messages) -> LocalStep {
        let mut live = self.live.take().expect("a live run has begun");
        let executed = self.execute(&mut *live.participant, edge, Fingerprinting::OnlyForSeeds, messages);
        self.live = Some(live);

        let to = self.add_state(executed.state);
        self.add_step(to, &executed.sent)
    }

    fn new_step(&mut self, edge: Edge, messages: &mut Messages) -> LocalStep {
        let mut participant = self.pool.take(edge.from).unwrap_or_else(|| self.rebuild(edge.from, messages));
        let executed = self.execute(&mut *participant, edge, Fingerprinting::EveryState, messages);
        let identity = executed.state.fingerprint.identity;

        let to = match self.by_identity.get(&identity) {
            // The participant is dropped: its clock can differ from that of the one that came first.
            Some(&known) if self.merging == Merging::ByFingerprint => {
                self.observed.merges.push(Merge { edge, into: known });
                known
            }
            _ => {
                let new = self.add_state(executed.state);
                self.by_identity.insert(identity, new);
                self.pool.insert(new, participant);
                new
            }
        };

        let step = self.add_step(to, &executed.sent);
        self.steps.insert(edge, step);
        step
    }

    fn execute(
        &mut self,
        participant: &mut dyn Participant,
        edge: Edge,
        fingerprinting: Fingerprinting,
        messages: &mut Messages,
    ) -> Executed {
        let event = edge.input.event(Firing::UntilEffect, messages);
        let mut before = self.state(edge.from).fingerprint;
        if fingerprinting == Fingerprinting::OnlyForSeeds && participant.draws_from_seed(event) {
            before = participant.fingerprint().unwrap_or(before);
        }

        let seed = edge.input.seed(before.fields, messages);
        let result = participant.step(seed, event, &mut self.output);
        let failure = self.output.failures.drain(..).next().map(Failure::Engine).or(result.err());
        self.observed.steps += 1;
        self.observed.timers += usize::from(participant.timers_fired());

        if let Input::Timer { .. } = edge.input {
            // The ids of a live run are used again, so an old entry has to go.
            match participant.idle_time() {
                Duration::ZERO => self.idle_times.remove(&edge),
                time => self.idle_times.insert(edge, time),
            };
        }

        let visible = match fingerprinting {
            Fingerprinting::EveryState => participant.fingerprint(),
            Fingerprinting::OnlyForSeeds => None,
        };
        self.observed.has_fingerprints |= visible.is_some();

        // A state that can't be seen is identified by its past, all of which went into the seed.
        let mut fingerprint =
            visible.unwrap_or_else(|| Fingerprint { identity: Digest::of(seed), fields: seed });
        if let Some(failure) = &failure {
            fingerprint.identity = Digest::of((fingerprint.identity, failure.to_string()));
        }

        let state = LocalState {
            reached_by: Some(edge),
            timers_fired: participant.timers_fired(),
            fingerprint,
            timer: participant.timer(),
            failure: failure.map(Rc::new),
        };
        let op = participant.operation();
        let sent = self.output.messages().filter_map(|(_, line)| messages.intern(line, op)).collect();
        Executed { state, sent }
    }

    /// Creates a participant, and repeats the inputs that first led to a state.
    fn rebuild(&mut self, id: LocalStateId, messages: &Messages) -> Box<dyn Participant> {
        let mut path = Vec::new();
        let mut state = self.state(id);
        while let Some(edge) = state.reached_by {
            path.push((edge, Firing::Exactly(state.timers_fired)));
            state = self.state(edge.from);
        }

        let mut participant = (self.factory)();
        for (Edge { from, input }, firing) in path.into_iter().rev() {
            let seed = input.seed(self.state(from).fingerprint.fields, messages);
            // The table has the failures of these steps already.
            let _ = participant.step(seed, input.event(firing, messages), &mut self.output);
            self.observed.steps += 1;
            self.observed.timers += usize::from(participant.timers_fired());
        }

        let LocalState { fingerprint, failure, .. } = &self.states[id.index()];
        if is_checked_for_determinism(id) && failure.is_none() {
            self.observed.is_nondeterministic |=
                participant.fingerprint().is_some_and(|now| now != *fingerprint);
        }
        participant
    }

    fn add_state(&mut self, state: LocalState) -> LocalStateId {
        self.states.push(state);
        LocalStateId::new(self.states.len() - 1)
    }

    fn add_step(&mut self, to: LocalStateId, sent: &[MessageId]) -> LocalStep {
        let offset = |len: usize| u32::try_from(len).expect("all steps send fewer than 2³² messages");

        let sent_start = offset(self.sent.len());
        self.sent.extend_from_slice(sent);
        LocalStep { to, sent_start, sent_end: offset(self.sent.len()) }
    }
}

/// Whether a rebuilt participant is compared with the original: in the first states, and then in a sample.
fn is_checked_for_determinism(state: LocalStateId) -> bool {
    state.index() < 1_000 || state.index().is_multiple_of(16)
}

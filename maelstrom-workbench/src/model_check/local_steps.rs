//! The table of local steps: what one participant does in one of its states with one input. Each is executed once.

use std::{
    collections::{HashMap, VecDeque},
    time::Duration,
};

use maelstrom::engine::Output;

use super::{
    hashing::{NumberMap, hash},
    messages::{MessageId, Messages},
    participant::{Fingerprint, Input, Participant},
};

/// The number of a participant's state. It is 0 before the participant starts.
pub(super) type StateId = u32;

/// An input by number: a message, or one of these.
pub(super) type InputId = u32;
pub(super) const TIMER: InputId = u32::MAX;
pub(super) const START: InputId = u32::MAX - 1;
/// The number of inputs that fire a timer, and differ in what the node then draws at random.
const TIMERS: InputId = 64;

/// Returns the input that fires a timer, after the node has fired this many in a row. Otherwise a node that sends to a random
/// node would choose the same one for ever, since its state does not change.
pub(super) fn timer_after(fired: InputId) -> InputId {
    match fired % TIMERS {
        0 => TIMER,
        draw => START - draw,
    }
}

/// The default of [`LocalSteps::max_running`].
pub(super) const MAX_RUNNING: usize = 2_000;

/// Whether a state is compared with that of a participant that repeats its inputs: the first ones, and then some.
fn is_compared(state: StateId) -> bool {
    state < 1_000 || state.is_multiple_of(16)
}

/// Creates a participant that has to be started.
pub(crate) type Start = Box<dyn Fn() -> Box<dyn Participant>>;

/// A step that was executed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Step {
    pub(super) to: StateId,
    sent_from: u32,
    sent_to: u32,
}

/// A state, and how it was first reached.
#[derive(Debug)]
pub(super) struct LocalState {
    parent: StateId,
    input: InputId,
    /// How many timers fired in the step to it.
    timers_fired: u8,
    pub(super) fingerprint: Fingerprint,
    /// How long it waits until its next timer fires.
    pub(super) timer: Option<Duration>,
    /// The bug that the node showed in the step to this state: a panic, for example.
    pub(super) failure: Option<Box<str>>,
}

/// A step to a state that was known already, by another path.
#[derive(Clone, Copy, Debug)]
pub(super) struct Merge {
    pub(super) from: StateId,
    pub(super) input: InputId,
    pub(super) to: StateId,
}

/// All known states and steps of one participant. A participant can't be copied: one that sits in a state moves on with a
/// step, and is made again for other steps from there, by repeating its inputs.
pub(super) struct LocalSteps {
    start: Start,
    states: Vec<LocalState>,
    by_fingerprint: NumberMap<u64, StateId>,
    steps: NumberMap<(StateId, InputId), Step>,
    sent: Vec<MessageId>,
    running: HashMap<StateId, Box<dyn Participant>>,
    /// The maximum number of participants that it keeps running, each in another state.
    pub(super) max_running: usize,
    /// The states of `running`, in the order in which they were reached.
    reached: VecDeque<StateId>,
    /// Whether states that look equal are taken for one.
    pub(super) merges_states: bool,
    pub(super) merges: Vec<Merge>,
    /// A state that differed when its inputs were repeated.
    pub(super) irreproducible: Option<StateId>,
    /// Whether any state had a fingerprint, which needs `Debug`.
    pub(super) has_debug: bool,
    /// The number of steps that were executed, also repeated ones.
    pub(super) executed: usize,
    live: Option<Live>,
    output: Output,
}

/// A participant that makes each step itself, for a single run.
struct Live {
    participant: Box<dyn Participant>,
    at: StateId,
    /// The numbers of states and of sent messages before the run.
    before: (usize, usize),
}

impl LocalSteps {
    pub(super) fn new(start: Start) -> Self {
        let mut participant = start();
        let mut this = Self {
            start,
            states: Vec::new(),
            by_fingerprint: NumberMap::default(),
            steps: NumberMap::default(),
            sent: Vec::new(),
            running: HashMap::new(),
            max_running: MAX_RUNNING,
            reached: VecDeque::new(),
            merges_states: true,
            merges: Vec::new(),
            irreproducible: None,
            has_debug: false,
            executed: 0,
            live: None,
            output: Output::default(),
        };
        let fingerprint = participant.fingerprint().unwrap_or_default();
        let timer = participant.timer();
        this.states.push(LocalState {
            parent: 0,
            input: 0,
            timers_fired: 0,
            fingerprint,
            timer,
            failure: None,
        });
        this.by_fingerprint.insert(fingerprint.all, 0);
        this.keep(0, participant);
        this
    }

    pub(super) fn state(&self, id: StateId) -> &LocalState {
        &self.states[id as usize]
    }

    /// Returns an input of each state that has got one.
    pub(super) fn inputs(&self) -> impl Iterator<Item = (StateId, InputId)> {
        self.steps.keys().copied()
    }

    pub(super) fn sent(&self, step: Step) -> &[MessageId] {
        &self.sent[step.sent_from as usize..step.sent_to as usize]
    }

    /// Begins a single run, in which steps are not looked up: that is faster than to repeat inputs, and needs no equal states.
    pub(super) fn begin_run(&mut self) {
        let before = (self.states.len(), self.sent.len());
        self.live = Some(Live { participant: (self.start)(), at: 0, before });
    }

    /// Whether a single run has begun. Its states have no fingerprints.
    pub(super) fn is_live(&self) -> bool {
        self.live.is_some()
    }

    /// Ends the run, and forgets its states.
    pub(super) fn end_run(&mut self) {
        if let Some(Live { before: (states, sent), .. }) = self.live.take() {
            self.states.truncate(states);
            self.sent.truncate(sent);
        }
    }

    /// Returns a step, which is executed if it is new.
    pub(super) fn step(&mut self, from: StateId, input: InputId, messages: &mut Messages) -> Step {
        if let Some(mut live) = self.live.take() {
            let (state, sent) = self.execute(&mut *live.participant, live.at, input, messages, false);
            live.at = number(self.states.len());
            self.states.push(state);
            let step = self.add_step(live.at, sent);
            self.live = Some(live);
            return step;
        }
        if let Some(step) = self.steps.get(&(from, input)) {
            return *step;
        }
        let mut participant = self.take(from, messages);
        let (state, sent) = self.execute(&mut *participant, from, input, messages, true);
        let known = self.by_fingerprint.get(&state.fingerprint.all).copied().filter(|_| self.merges_states);
        let to = known.unwrap_or_else(|| {
            let to = number(self.states.len());
            self.by_fingerprint.insert(state.fingerprint.all, to);
            self.states.push(state);
            to
        });
        match known {
            // Its clock can differ from that of the participant that was there first.
            Some(_) => self.merges.push(Merge { from, input, to }),
            None => self.keep(to, participant),
        }
        let step = self.add_step(to, sent);
        self.steps.insert((from, input), step);
        step
    }

    fn add_step(&mut self, to: StateId, sent: Vec<MessageId>) -> Step {
        let sent_from = number(self.sent.len());
        self.sent.extend(sent);
        Step { to, sent_from, sent_to: number(self.sent.len()) }
    }

    /// Executes a step. Returns the state after it, and what was sent. A state without a fingerprint can't be recognised.
    pub(super) fn execute(
        &mut self,
        participant: &mut dyn Participant,
        from: StateId,
        input: InputId,
        messages: &mut Messages,
        has_fingerprint: bool,
    ) -> (LocalState, Vec<MessageId>) {
        let mut before = self.state(from).fingerprint.state;
        let (given, number) = given(input, Input::Timer, messages);
        if !has_fingerprint && participant.draws_by_name(given) {
            before = participant.fingerprint().map_or(before, |fingerprint| fingerprint.state);
        }
        let name = hash((before, number));
        participant.step(name, given, &mut self.output);
        self.executed += 1;
        let failure = self.output.failures.first().map(|failure| failure.to_string().into_boxed_str());
        let failure = failure.or_else(|| participant.failure().map(Into::into));
        let fingerprint = if has_fingerprint { participant.fingerprint() } else { None };
        self.has_debug |= fingerprint.is_some();
        let mut fingerprint = fingerprint.unwrap_or(Fingerprint { all: name, state: name });
        if let Some(failure) = &failure {
            // States with and without a failure differ.
            fingerprint.all = hash((fingerprint.all, failure));
        }
        let timer = participant.timer();
        let sent = self.output.messages().filter_map(|(_, line)| messages.number(line)).collect();
        (
            LocalState {
                parent: from,
                input,
                timers_fired: participant.timers_fired(),
                fingerprint,
                timer,
                failure,
            },
            sent,
        )
    }

    /// Returns the participant in a state.
    pub(super) fn running(&mut self, state: StateId, messages: &Messages) -> &mut dyn Participant {
        if self.live.is_none() && !self.running.contains_key(&state) {
            let participant = self.repeat(state, messages);
            self.keep(state, participant);
        }
        match &mut self.live {
            Some(live) => &mut *live.participant,
            None => &mut **self.running.get_mut(&state).expect("it was kept"),
        }
    }

    /// Removes and returns the participant in a state.
    fn take(&mut self, state: StateId, messages: &Messages) -> Box<dyn Participant> {
        self.running.remove(&state).unwrap_or_else(|| self.repeat(state, messages))
    }

    fn keep(&mut self, state: StateId, participant: Box<dyn Participant>) {
        while self.running.len() >= self.max_running
            && let Some(first) = self.reached.pop_front()
        {
            self.running.remove(&first);
        }
        self.running.insert(state, participant);
        self.reached.push_back(state);
    }

    /// Starts the participant again, and repeats the inputs that first led to a state.
    pub(super) fn repeat(&mut self, state: StateId, messages: &Messages) -> Box<dyn Participant> {
        let mut participant = (self.start)();
        for at in self.path(state) {
            let LocalState { parent, input, timers_fired, .. } = *self.state(at);
            let (given, number) = given(input, Input::Timers(timers_fired), messages);
            let name = hash((self.state(parent).fingerprint.state, number));
            participant.step(name, given, &mut self.output);
            self.executed += 1;
        }
        let mut is_equal =
            || participant.fingerprint().is_none_or(|now| now == self.state(state).fingerprint);
        if is_compared(state) && self.state(state).failure.is_none() && !is_equal() {
            self.irreproducible.get_or_insert(state);
        }
        participant
    }

    /// Returns the states on the path from the start to a state, without the start.
    fn path(&self, state: StateId) -> Vec<StateId> {
        let before = |at: &StateId| Some(self.state(*at).parent).filter(|at| *at != 0);
        let mut path: Vec<_> = std::iter::successors(Some(state).filter(|at| *at != 0), before).collect();
        path.reverse();
        path
    }
}

/// Returns what a participant is given, and a number that differs between inputs. `timer` is what happens if the input is a timer.
fn given<'m>(input: InputId, timer: Input<'m>, messages: &'m Messages) -> (Input<'m>, u64) {
    match input {
        TIMER => (timer, 0),
        START => (Input::Start, 1),
        draw if draw > START - TIMERS => (timer, draw.into()),
        message => {
            let message = messages.get(message);
            (Input::Message(&message.line), message.hash)
        }
    }
}

/// Returns the number of an item.
fn number(len: usize) -> u32 {
    u32::try_from(len).expect("an exploration has fewer than 2³² local steps")
}

//! The cache of local steps: what one participant does in one of its states with one input.
//!
//! A participant can't be cloned. One that rests in a state moves on with the first new step from there. For
//! further ones it is rebuilt, by repeating the inputs that led to the state.
//!
//! Once a node reads its clock, the exact time becomes part of its state. Comparing stored times by their age would
//! merge more states, but would be wrong for a node that stores a deadline or sends a timestamp.

mod input;
mod notices;
mod pool;
mod probes;
mod requests;
mod views;

use std::{collections::BTreeMap, num::NonZeroU32, rc::Rc, time::Duration};

use maelstrom::engine::Output;

pub(super) use self::{
    input::{Cause, Input},
    notices::Noticed,
    probes::{HiddenState, Probes},
    views::Verified,
};
use self::{pool::Pool, views::Views};
use super::{
    hashing::{Digest, FastMap},
    ids::{LocalStateId, MessageId, ViewId},
    messages::Messages,
    participant::{Failure, Fingerprint, Firing, Participant, PendingTimer, StepReport},
};
use crate::harness::{
    detectors::{unreadable::Finding, unseen_errors::UnseenErrors},
    handshake::Stage,
};

/// The number of causes of [findings](LocalSteps::findings) that are kept. Their names can contain data.
const MAX_FINDINGS: usize = 10;

/// Creates a participant that has not started.
type Factory = Box<dyn Fn() -> Box<dyn Participant>>;

/// When two states of a participant are treated as the same state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Merging {
    /// States with the same fingerprint, whatever the time. This is sound until a clock is read.
    IgnoringClocks,
    /// States with the same fingerprint, at the same time.
    WithClocks,
    /// States that were reached by the same inputs.
    Never,
}

/// All known states and steps of one participant.
pub(super) struct LocalSteps {
    factory: Factory,
    merging: Merging,
    states: Vec<LocalState>,
    by_identity: FastMap<Digest, LocalStateId>,
    steps: FastMap<Edge, LocalStep>,
    /// The messages that the steps have sent, concatenated. Each step refers to a range of this list.
    sent: Vec<MessageId>,
    /// The timers after the steps that change them, if delays are bounded.
    timers: Vec<Box<[PendingTimer]>>,
    /// The steps to a state that was known by another path.
    merges: Vec<Edge>,
    views: Views,
    /// The steps that deliver a reply which the node no longer awaits, by state and request id. The reply's content makes no
    /// difference.
    late_replies: FastMap<(LocalStateId, u64), LocalStep>,
    pool: Pool,
    uncached: Option<UncachedRun>,
    output: Output,
    pub(super) observed: Observed,
    /// The data that a node could not deserialize, where that is not a bug, by cause.
    pub(super) findings: BTreeMap<String, Finding>,
    /// The errors of a node in steps without findings.
    pub(super) unseen: UnseenErrors,
    pub(super) noticed: Noticed,
}

/// What the table has learnt about its participant.
#[derive(Clone, Copy, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Observed {
    /// The number of executed steps, including repeated ones.
    pub(super) steps: usize,
    /// Whether the participant sent different messages when its inputs were repeated.
    pub(super) has_diverged: bool,
    pub(super) has_read_clock: bool,
    /// Whether the participant has read its clock while handling a message. With independent clocks, no time passes at a node
    /// while it waits for a message.
    pub(super) has_read_stopped_clock: bool,
    pub(super) has_drawn: bool,
    pub(super) may_have_jitter: bool,
    pub(super) may_know_clients: bool,
    /// See [`StepReport::has_continued`].
    pub(super) has_continued: bool,
    /// Whether a step has stored something, and sent messages that had to wait for that.
    pub(super) has_stored_and_sent: bool,
    /// Whether the participant's handshake has taken more than the step in which it started.
    pub(super) has_started_slowly: bool,
    /// The first version of the node that was found to hide state from its fingerprint. That state was then not merged.
    pub(super) hidden_version: Option<usize>,
    /// Whether states were merged by fingerprints that need not be exact.
    pub(super) has_inexact_merges: bool,
}

#[derive(Default)]
pub(super) struct LocalState {
    /// The step that first led here. `None` before the start.
    reached_by: Option<Edge>,
    timers_fired: u8,
    /// A hash of the messages sent by the step that first led here.
    output: Digest,
    /// The hash by which equal states are merged, or `None` if this state is merged with no other.
    identity: Option<Digest>,
    /// A hash of what a task can read in the next step.
    readable: Digest,
    /// The state's view: the node's fields and storage, without tasks and timers. The states of an uncached run have none.
    view: ViewId,
    /// Whether the view is certain to cover all fields.
    is_exact: bool,
    /// See [`Participant::awaited_replies`].
    awaited_replies: Option<Box<[u64]>>,
    /// The time until the participant's next timer fires.
    pub(super) timer: Option<Duration>,
    /// The bug that the participant showed in the step that led here.
    pub(super) failure: Option<Rc<Failure>>,
    /// Whether the participant is a client whose script has reached its end without an error.
    pub(super) is_finished: bool,
    /// The part of the handshake that a node has yet to answer.
    pub(super) unanswered: Option<Stage>,
    /// The version of a node that is a member.
    version: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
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
    /// The number of random outcomes that the step's input can have.
    pub(super) outcomes: u16,
    pub(super) timers_fired: u8,
    /// Whether the step's messages are sent only after its writes have reached the disk.
    pub(super) waits_for_disk: bool,
    pub(super) has_read_clock: bool,
    /// The position, counted from 1, of the step's pending timers in `LocalSteps::timers`, if the step has changed them.
    timers: Option<NonZeroU32>,
    elapsed_nanos: u64,
}

/// A participant that executes every step of a single run, bypassing the cache of local steps.
struct UncachedRun {
    participant: Box<dyn Participant>,
    states_before: usize,
    sent_before: usize,
    timers_before: usize,
}

struct Executed {
    state: LocalState,
    view: Option<Digest>,
    sent: Vec<MessageId>,
    waits_for_disk: bool,
    timers: Option<NonZeroU32>,
    report: StepReport,
}

impl LocalSteps {
    /// Creates a table that keeps at most `max_running` participants running.
    pub(super) fn new(factory: Factory, merging: Merging, max_running: usize) -> Self {
        let mut views = Views::default();
        let not_started =
            LocalState { view: views.intern(None, LocalStateId::NOT_STARTED), ..LocalState::default() };

        Self {
            factory,
            merging,
            states: vec![not_started],
            by_identity: FastMap::default(),
            steps: FastMap::default(),
            sent: Vec::new(),
            timers: Vec::new(),
            merges: Vec::new(),
            views,
            late_replies: FastMap::default(),
            pool: Pool::new(max_running),
            uncached: None,
            output: Output::default(),
            observed: Observed::default(),
            findings: BTreeMap::new(),
            unseen: UnseenErrors::default(),
            noticed: Noticed::default(),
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

    /// Returns the timers after a step, if it has changed them.
    pub(super) fn timers_after(&self, step: LocalStep) -> Option<&[PendingTimer]> {
        Some(&self.timers[step.timers?.get() as usize - 1])
    }

    /// Returns a representative state that looks the same to properties as the state `id`.
    #[inline]
    pub(super) fn as_seen(&self, id: LocalStateId) -> LocalStateId {
        let state = self.state(id);
        if state.is_exact { self.views.example(state.view) } else { id }
    }

    pub(super) fn merges(&self) -> usize {
        self.merges.len()
    }

    /// Returns the step from a state with an input. Executes the step unless it is cached.
    #[inline]
    pub(super) fn step(&mut self, from: LocalStateId, input: Input, messages: &mut Messages) -> LocalStep {
        let edge = Edge { from, input };

        if self.is_uncached() {
            self.uncached_step(edge, messages)
        } else if let Some(known) = self.steps.get(&edge) {
            *known
        } else {
            self.new_step(edge, messages)
        }
    }

    /// Whether a cause is known to leave the state as it is, and to send nothing.
    #[inline]
    pub(super) fn is_known_no_op(&self, from: LocalStateId, cause: Cause) -> bool {
        let step = self.steps.get(&Edge { from, input: Input::of(cause) });
        step.is_some_and(|step| step.to == from && step.sent_start == step.sent_end && step.outcomes == 1)
    }

    /// Returns the participant in a state.
    pub(super) fn participant(&mut self, state: LocalStateId, messages: &Messages) -> &mut dyn Participant {
        if !self.is_uncached() && self.pool.get(state).is_none() {
            let participant = self.obtain(state, messages);
            self.pool.insert(state, participant);
        }

        match &mut self.uncached {
            Some(uncached) => &mut *uncached.participant,
            None => self.pool.get(state).expect("it was just inserted"),
        }
    }

    /// Begins a single run that never goes back. Such a run is faster than the table, and relies on no merging.
    pub(super) fn begin_uncached_run(&mut self) {
        let participant = (self.factory)();
        self.uncached = Some(UncachedRun {
            participant,
            states_before: self.states.len(),
            sent_before: self.sent.len(),
            timers_before: self.timers.len(),
        });
    }

    #[inline]
    pub(super) fn is_uncached(&self) -> bool {
        self.uncached.is_some()
    }

    /// Ends the run, and forgets its states.
    pub(super) fn end_uncached_run(&mut self) {
        if let Some(uncached) = self.uncached.take() {
            self.states.truncate(uncached.states_before);
            self.sent.truncate(uncached.sent_before);
            self.timers.truncate(uncached.timers_before);
        }
    }

    /// Repeats the inputs of the newest state, so that even a search without a branch can see it diverge.
    pub(super) fn repeat_last_path(&mut self, messages: &Messages) {
        self.rebuild(LocalStateId::new(self.states.len() - 1), messages);
    }

    fn uncached_step(&mut self, edge: Edge, messages: &mut Messages) -> LocalStep {
        let mut uncached = self.uncached.take().expect("an uncached run has begun");
        let Executed { state, sent, waits_for_disk, timers, report, .. } =
            self.execute(&mut *uncached.participant, edge, Merging::Never, messages);
        self.uncached = Some(uncached);

        let to = self.add_state(state);
        LocalStep { timers, ..self.add_step(to, &sent, waits_for_disk, report) }
    }

    fn new_step(&mut self, edge: Edge, messages: &mut Messages) -> LocalStep {
        let late_reply = self.late_reply(edge, messages);
        let known = match late_reply {
            Some(key) => self.late_replies.get(&key).copied(),
            None => self.known_read(edge, messages),
        };

        // The audit probes a step that was not executed as it does a merge.
        self.merges.extend(known.map(|_| edge));
        let step = known.unwrap_or_else(|| self.execute_new_step(edge, messages));

        self.late_replies.extend(late_reply.map(|key| (key, step)));
        self.steps.insert(edge, step);
        step
    }

    fn late_reply(&self, edge: Edge, messages: &Messages) -> Option<(LocalStateId, u64)> {
        let Cause::Message(message) = edge.input.cause else { return None };
        let request = messages.get(message).in_reply_to?;

        self.state(edge.from).ignores_reply_to(request).then_some((edge.from, request))
    }

    fn execute_new_step(&mut self, edge: Edge, messages: &mut Messages) -> LocalStep {
        let mut participant = self.obtain(edge.from, messages);
        let Executed { mut state, view, sent, waits_for_disk, timers, report } =
            self.execute(&mut *participant, edge, self.merging, messages);

        let identity = state.identity;
        let to = if let Some(&known) = identity.and_then(|identity| self.by_identity.get(&identity)) {
            self.merges.push(edge);
            self.observed.has_inexact_merges |= !state.is_exact;
            known
        } else {
            state.view = self.views.intern(view, LocalStateId::new(self.states.len()));
            state.awaited_replies =
                participant.awaited_replies().filter(|_| state.failure.is_none()).map(Box::from);

            let new = self.add_state(state);
            self.by_identity.extend(identity.map(|identity| (identity, new)));
            new
        };
        self.views.connect(self.state(edge.from).view, self.state(to).view);

        // After a merge this participant stands for the one that came first, which saves rebuilding that one.
        if self.pool.get(to).is_none() {
            self.pool.insert(to, participant);
        }

        let step = LocalStep { timers, ..self.add_step(to, &sent, waits_for_disk, report) };
        if to == edge.from && report.is_self_contained {
            self.add_read(edge, step, messages);
        }
        step
    }

    fn execute(
        &mut self,
        participant: &mut dyn Participant,
        edge: Edge,
        merging: Merging,
        messages: &mut Messages,
    ) -> Executed {
        let name = self.name_of(edge);
        let event = edge.input.event(Firing::UntilEffect, messages);
        let result = participant.step(name, event, edge.input.outcome, &mut self.output);
        let failure = self.output.failures.drain(..).next().map(Failure::Engine).or(result.err());

        // Fingerprints are most of the cost of a step.
        let is_compared = merging != Merging::Never && failure.is_none();
        let fingerprint = if is_compared { participant.fingerprint() } else { None };

        let report = participant.report();
        self.observed.steps += 1;
        self.observed.has_read_clock |= report.uses.clock;
        self.observed.has_read_stopped_clock |=
            report.uses.clock && matches!(edge.input.cause, Cause::Message(_));
        self.observed.has_drawn |= report.uses.rng;
        self.observed.may_have_jitter |= report.may_have_jitter;
        self.observed.may_know_clients |= report.may_know_clients;
        self.observed.has_continued |= report.has_continued;
        self.observed.has_started_slowly |= participant.unanswered().is_some();
        self.observed.hidden_version = self.observed.hidden_version.or(report.hidden_version);

        for finding in participant.findings() {
            if self.findings.len() < MAX_FINDINGS {
                self.findings.entry(finding.cause()).or_insert_with(|| finding.clone());
            }
        }

        if failure.is_none() && participant.findings().is_empty() {
            self.unseen.examine(&self.output);
        }
        self.noticed.add_step(&mut self.output, participant.warnings());

        let identity = fingerprint.map(|Fingerprint { identity, clock, .. }| match merging {
            Merging::WithClocks => Digest::of((identity, clock)),
            Merging::IgnoringClocks | Merging::Never => identity,
        });
        let state = LocalState {
            reached_by: Some(edge),
            timers_fired: report.timers_fired,
            output: Digest::of(&self.output.bytes),
            identity,
            // Of a state that can't be seen, only its past says what it contains.
            readable: fingerprint.map_or_else(|| Digest::of(edge), |fingerprint| fingerprint.readable),
            view: ViewId::default(),
            is_exact: fingerprint.is_some_and(|fingerprint| fingerprint.is_exact),
            awaited_replies: None,
            timer: participant.timer(),
            failure: failure.map(Rc::new),
            is_finished: participant.is_finished(),
            unanswered: participant.unanswered(),
            version: participant.version(),
        };

        let op = participant.operation();
        let sent: Vec<_> = self.output.messages().filter_map(|(_, line)| messages.intern(line, op)).collect();
        let waits_for_disk = !sent.is_empty() && !self.output.writes.is_empty();
        self.observed.has_stored_and_sent |= waits_for_disk;

        let timers = participant.changed_timers().and_then(|timers| {
            self.timers.push(timers.into());
            NonZeroU32::new(u32::try_from(self.timers.len()).expect("there are fewer than 2³² steps"))
        });

        Executed { state, view: fingerprint.and_then(|it| it.view), sent, waits_for_disk, timers, report }
    }

    /// Returns a running participant in the state `id`. Takes it from the pool in that state or in the nearest earlier one, and
    /// replays the remaining inputs. So following a long path of known steps executes each only once.
    fn obtain(&mut self, id: LocalStateId, messages: &Messages) -> Box<dyn Participant> {
        let mut from = id;
        let participant = loop {
            match (self.pool.take(from), self.state(from).reached_by) {
                (Some(participant), _) => break participant,
                (None, Some(edge)) => from = edge.from,
                (None, None) => break (self.factory)(),
            }
        };
        self.repeat(participant, from, id, messages)
    }

    /// Creates a participant, and repeats the inputs that first led to a state.
    fn rebuild(&mut self, id: LocalStateId, messages: &Messages) -> Box<dyn Participant> {
        self.repeat((self.factory)(), LocalStateId::NOT_STARTED, id, messages)
    }

    fn repeat(
        &mut self,
        mut participant: Box<dyn Participant>,
        from: LocalStateId,
        to: LocalStateId,
        messages: &Messages,
    ) -> Box<dyn Participant> {
        let mut path = Vec::new();
        let mut current = to;
        while let Some(edge) = self.state(current).reached_by.filter(|_| current != from) {
            path.push((edge, current));
            current = edge.from;
        }

        for (edge, to) in path.into_iter().rev() {
            let event = edge.input.event(Firing::Exactly(self.state(to).timers_fired), messages);
            // The table has the failures of these steps already.
            let _ = participant.step(self.name_of(edge), event, edge.input.outcome, &mut self.output);

            self.observed.steps += 1;
            self.observed.has_diverged |= Digest::of(&self.output.bytes) != self.state(to).output;
        }
        participant
    }

    /// Returns a hash of a step's input and of the readable state before it, which identifies the tasks that run in the step. It
    /// leaves out timers and other tasks, or states would rarely be equal.
    fn name_of(&self, edge: Edge) -> Digest {
        // Both fire the same timer first, and a task is told of the events in its step.
        let cause = if edge.input.cause == Cause::NextTimer { Cause::Timers } else { edge.input.cause };
        Digest::of((self.state(edge.from).readable, Input::of(cause)))
    }

    fn add_state(&mut self, state: LocalState) -> LocalStateId {
        self.states.push(state);
        LocalStateId::new(self.states.len() - 1)
    }

    fn add_step(
        &mut self,
        to: LocalStateId,
        sent: &[MessageId],
        waits_for_disk: bool,
        report: StepReport,
    ) -> LocalStep {
        let offset = |len: usize| u32::try_from(len).expect("all steps send fewer than 2³² messages");

        let sent_start = offset(self.sent.len());
        self.sent.extend_from_slice(sent);

        LocalStep {
            to,
            sent_start,
            sent_end: offset(self.sent.len()),
            outcomes: report.outcomes,
            timers_fired: report.timers_fired,
            waits_for_disk,
            has_read_clock: report.uses.clock,
            timers: None,
            elapsed_nanos: u64::try_from(report.elapsed.as_nanos()).unwrap_or(u64::MAX),
        }
    }
}

impl LocalState {
    /// Whether the state has a fingerprint, so that a step which changes nothing can be recognised.
    #[inline]
    pub(super) fn is_compared(&self) -> bool {
        self.identity.is_some()
    }

    /// Whether the node is known to wait no longer for the reply to a request.
    #[inline]
    pub(super) fn ignores_reply_to(&self, request: u64) -> bool {
        self.awaited_replies.as_ref().is_some_and(|awaited| !awaited.contains(&request))
    }
}

impl LocalStep {
    /// How far the participant's clock has advanced.
    #[inline]
    pub(super) fn elapsed(self) -> Duration {
        Duration::from_nanos(self.elapsed_nanos)
    }
}

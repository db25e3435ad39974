//! Choices as the steps of a trace, and back.

use std::{error::Error, fmt, mem::discriminant};

use super::{Action, Choice, RequestError, State, StateSpace};
use crate::{
    base::{
        input::{excerpt, listed},
        layout::NodeChange,
    },
    harness::checker::format,
    model_check::{
        Address, NodeIndex,
        bounds::ClientPlacement,
        hashing::Digest,
        ids::MessageId,
        messages::Body,
        participant::Shown,
        trace::{Fate, Label, Outcome, Settings, Trace, TraceEvent, TraceStep},
        violation::Violation,
    },
};

/// A choice that was made, with all that a trace and a report say about it.
pub(crate) struct Transition {
    pub(crate) choice: Choice,
    pub(crate) step: TraceStep,
    pub(crate) sent: Vec<MessageId>,
    /// The messages that were lost because their receiver had stopped.
    pub(crate) dropped: Vec<MessageId>,
    /// The node that made the step, after it.
    pub(crate) shown: Shown,
    /// What is wrong after it.
    pub(crate) violation: Option<Violation>,
}

/// The line at which a trace can't be followed.
#[derive(Clone, Debug)]
pub(crate) struct ImpossibleStep {
    /// `None` if the trace was not read from a text.
    line: Option<usize>,
    text: String,
    obstacle: Obstacle,
}

#[derive(Clone, Debug)]
enum Obstacle {
    /// The cluster was set up in another way, no such message is in flight, or no such timer is set.
    NotEnabled,
    /// No state of this cluster has such a step, for this reason.
    Mistake(String),
    Request(RequestError),
}

impl StateSpace {
    /// Applies a choice, checks the state after it, and describes both.
    pub(crate) fn take(&mut self, state: &mut State, choice: Choice) -> Transition {
        let actions = self.actions(state);
        let event = self.event_of(choice.action, &actions);

        // A number beyond the outcomes that there are means the same as its remainder.
        let outcomes = self.apply(state, choice).outcomes;
        let step = TraceStep { event, outcome: Outcome(choice.outcome.0 % outcomes) };

        let shown = match choice.action.actor(&self.messages) {
            Some(Address::Node(node)) => self.show(state, node),
            _ => Shown::default(),
        };
        Transition {
            choice,
            step,
            sent: self.last_sent.clone(),
            dropped: self.last_dropped.clone(),
            shown,
            violation: self.check(state).err(),
        }
    }

    /// Returns what the line of a step does not say: which timers have fired, and the replies that clients got in it.
    pub(crate) fn effects_of(&self, transition: &Transition) -> Vec<String> {
        let fired = &transition.shown.fired;
        let timers = (!fired.is_empty()).then(|| format!("it handles {}", format::list(fired, "and")));

        // A reply to a remote client is a step of its own.
        let is_local = self.setup.bounds.clients == ClientPlacement::Local;
        let sent = transition.sent.iter().map(|message| self.messages.get(*message));
        let replies = sent.filter(|message| is_local && message.dest.is_client());

        timers.into_iter().chain(replies.map(|reply| reply.label().to_string())).collect()
    }

    pub(crate) fn show(&mut self, state: &State, node: NodeIndex) -> Shown {
        self.nodes[node.index()].participant(state.nodes[node.index()], &self.messages).show()
    }

    /// Leaves out single timers, kills within steps, disk losses and leaves, which would lengthen the list of every cluster.
    pub(crate) fn possible_events(&mut self, state: &State) -> Vec<TraceEvent> {
        let actions = self.actions(state);
        let listed = actions.iter().filter(|action| {
            !action.is_variant()
                && !matches!(action, Action::Change(NodeChange::DiskLoss | NodeChange::Leave, _))
        });
        listed.map(|action| self.event_of(*action, &actions)).collect()
    }

    /// Returns a trace without steps that begins in the initial state.
    pub(crate) fn empty_trace(&self) -> Trace {
        let is_varied = self.start_outcomes.iter().any(|outcome| *outcome != Outcome::FIRST);
        let settings = Settings {
            has_remote_clients: self.setup.bounds.clients == ClientPlacement::Remote,
            has_synchronized_clocks: self.has_synchronized_clocks,
            start_outcomes: if is_varied { self.start_outcomes.clone() } else { Vec::new() },
            warm_up: self.warm_up,
        };

        Trace { settings, version: Some(self.version), ..Trace::starting_at(self.origin) }
    }

    /// Returns the outcomes of an action that lead to different states.
    pub(crate) fn distinct_outcomes(&mut self, state: &State, action: Action) -> Vec<Outcome> {
        let mut results = Vec::new();
        let mut distinct = Vec::new();
        let mut outcomes = 1;

        for outcome in (0..).map(Outcome) {
            if outcome.0 == outcomes {
                break;
            }

            let mut next = state.clone();
            outcomes = self.apply(&mut next, Choice { action, outcome }).outcomes;

            let result = Digest::of(&next);
            if !results.contains(&result) {
                results.push(result);
                distinct.push(outcome);
            }
        }
        distinct
    }

    /// Checks that a trace can begin in the initial state, and names only participants that exist.
    pub(crate) fn check_start(&self, trace: &Trace) -> Result<(), ImpossibleStep> {
        if let Some(origin) = trace.origin.filter(|_| trace.origin != self.origin) {
            let text = origin.to_string();
            return Err(ImpossibleStep { line: trace.lines.origin, text, obstacle: Obstacle::NotEnabled });
        }

        let nodes = self.setup.nodes();
        let outcomes = trace.settings.start_outcomes.len();
        if outcomes > nodes.len() {
            let text = format!("{outcomes} nodes start");
            let obstacle = Obstacle::Mistake(format!("there are {}", listed(nodes)));
            return Err(ImpossibleStep { line: trace.lines.start_outcomes, text, obstacle });
        }

        for (position, step) in trace.steps.iter().enumerate() {
            if let Some(name) = self.unknown_name(&step.event) {
                let cause = format!("there is no node `{}`; there are {}", excerpt(name), listed(nodes));
                return Err(ImpossibleStep::new(trace, position, Obstacle::Mistake(cause)));
            }
        }
        Ok(())
    }

    /// Returns the choice that a step of a trace names: one of those in this state, or else a new request.
    pub(crate) fn resolve(
        &mut self,
        state: &State,
        trace: &Trace,
        position: usize,
    ) -> Result<Choice, ImpossibleStep> {
        let step = &trace.steps[position];
        let actions = self.actions(state);
        let event = self.with_whole_label(&step.event, &actions);
        let label = if let TraceEvent::Message { label, .. } = &event { Some(label) } else { None };

        let mut candidates = actions.iter().copied().filter(|action| self.label_of(*action) == label);
        let listed = candidates.find(|action| self.event_of(*action, &actions) == event);

        let action = match (listed, &step.event) {
            (Some(action), _) => action,
            // Any idle client sends it, whichever one the step names.
            (None, TraceEvent::Message { label, fate: Fate::Delivered, skip: 0 })
                if self.is_client(&label.src) =>
            {
                self.written_request(state, label, trace, position)?
            }
            (None, TraceEvent::Message { label, fate: Fate::DeliveredBeforeKill, skip: 0 })
                if self.is_client(&label.src) =>
            {
                let request = self.written_request(state, label, trace, position)?;
                Action::DeliverAndKill(request.message().expect("a request is a message"))
            }
            (None, _) => return Err(ImpossibleStep::new(trace, position, self.obstacle(state, &event))),
        };
        Ok(Choice { action, outcome: step.outcome })
    }

    fn written_request(
        &mut self,
        state: &State,
        label: &Label,
        trace: &Trace,
        position: usize,
    ) -> Result<Action, ImpossibleStep> {
        self.body_of(label)
            .and_then(|body| self.request(state, &label.dest, body))
            .map_err(|error| ImpossibleStep::of_request(trace, position, error))
    }

    /// Adds the variants of a message, if a trace names it by its type alone.
    fn with_whole_label(&self, event: &TraceEvent, possible: &[Action]) -> TraceEvent {
        let mut event = event.clone();

        if let TraceEvent::Message { label, .. } = &mut event {
            let mut messages =
                possible.iter().filter_map(|action| Some(self.messages.get(action.message()?)));
            if let Some(meant) = messages.find(|message| message.has_label(label)) {
                label.clone_from(meant.label());
            }
        }
        event
    }

    /// Returns why an event is not among the possible ones.
    fn obstacle(&self, state: &State, event: &TraceEvent) -> Obstacle {
        let TraceEvent::Change { node, change } = event else { return Obstacle::NotEnabled };
        let index = self.setup.nodes().iter().position(|name| name == node);

        match index.and_then(|index| self.rosters.get(state.roster).obstacle(*change, index)) {
            Some(obstacle) => Obstacle::Mistake(format!("{node} {obstacle}")),
            None => Obstacle::NotEnabled,
        }
    }

    /// A person may call a client anything that begins with `c`, but so may a role begin.
    fn is_client(&self, name: &str) -> bool {
        name.starts_with('c') && self.messages.address(name).is_none_or(Address::is_client)
    }

    fn unknown_name<'e>(&self, event: &'e TraceEvent) -> Option<&'e str> {
        match event {
            TraceEvent::Message { label: Label { src, dest, .. }, .. } => {
                let is_known = |name: &str| name.starts_with('c') || self.messages.address(name).is_some();
                [src.as_str(), dest].into_iter().find(|name| !is_known(name))
            }
            TraceEvent::Timer { node }
            | TraceEvent::NextTimer { node }
            | TraceEvent::TimerAndKill { node }
            | TraceEvent::Kill { node }
            | TraceEvent::Change { node, .. } => (!self.setup.nodes().contains(node)).then_some(node),
            TraceEvent::Unrecognized(_) => None,
        }
    }

    pub(crate) fn label_of(&self, action: Action) -> Option<&Label> {
        Some(self.messages.get(action.message()?).label())
    }

    /// Names an action so that it differs from all others that are possible.
    fn event_of(&self, action: Action, possible: &[Action]) -> TraceEvent {
        let name = |node| self.messages.name(Address::Node(node)).to_owned();
        let of_message = |message, fate| {
            let label = self.messages.get(message).label();
            let mut alike = possible.iter().filter(|other| {
                discriminant(*other) == discriminant(&action) && self.label_of(**other) == Some(label)
            });

            let skip = alike.position(|other| *other == action).unwrap_or_default();
            TraceEvent::Message { label: label.clone(), fate, skip }
        };

        match action {
            Action::Deliver(message) | Action::Request(message) => of_message(message, Fate::Delivered),
            Action::Duplicate(message) => of_message(message, Fate::Duplicated),
            Action::Lose(message) => of_message(message, Fate::Lost),
            Action::TimeOut(request) => of_message(request, Fate::TimedOut),
            Action::DeliverAndKill(message) => of_message(message, Fate::DeliveredBeforeKill),
            Action::TimerAndKill(node) => TraceEvent::TimerAndKill { node: name(node) },
            Action::Timer(node) => TraceEvent::Timer { node: name(node) },
            Action::NextTimer(node) => TraceEvent::NextTimer { node: name(node) },
            Action::Kill(node) => TraceEvent::Kill { node: name(node) },
            Action::Change(change, node) => TraceEvent::Change { node: name(node), change },
        }
    }

    fn body_of(&self, label: &Label) -> Result<Body, RequestError> {
        // `write 1` is a mistake, unless the workload really has a type with a blank.
        if label.kind.contains(' ') && !self.examples().by_type().contains_key(&label.kind) {
            return Err(RequestError::NotAnObject);
        }

        let fields = label.fields.as_deref().unwrap_or("{}");
        let mut body: Body = serde_json::from_str(fields).map_err(|_| RequestError::NotAnObject)?;
        body.insert("type".to_owned(), label.kind.as_str().into());
        Ok(body)
    }
}

impl ImpossibleStep {
    fn new(trace: &Trace, position: usize, obstacle: Obstacle) -> Self {
        Self {
            line: trace.lines.steps.get(position).copied(),
            text: trace.steps[position].to_string(),
            obstacle,
        }
    }

    pub(crate) fn of_request(trace: &Trace, position: usize, error: RequestError) -> Self {
        Self::new(trace, position, Obstacle::Request(error))
    }

    /// Whether the line is wrong whatever the nodes have done before it.
    pub(crate) fn is_mistake(&self) -> bool {
        !matches!(self.obstacle, Obstacle::NotEnabled | Obstacle::Request(RequestError::NoIdleClient))
    }
}

impl fmt::Display for ImpossibleStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(line) = self.line {
            write!(f, "line {line}: ")?;
        }

        let text = excerpt(&self.text);
        match &self.obstacle {
            Obstacle::NotEnabled => write!(f, "this is not possible then: {text}"),
            Obstacle::Mistake(cause) => write!(f, "this is not possible then: {text} ({cause})"),
            Obstacle::Request(error) => write!(f, "this is not possible then: {text} ({error})"),
        }
    }
}

impl Error for ImpossibleStep {}

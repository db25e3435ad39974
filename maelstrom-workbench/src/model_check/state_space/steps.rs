//! Converts choices to the steps of a trace, and back.

use std::{error::Error, fmt};

use super::{
    Action, Choice, RequestError, State, StateSpace,
    events::{is_client, name_action, unknown_name, with_whole_label},
};
use crate::{
    base::{
        input::{excerpt, listed},
        layout::NodeChange,
    },
    model_check::{
        Address, TraceRecording,
        bounds::ClientPlacement,
        hashing::Digest,
        ids::MessageId,
        messages::Body,
        participant::Shown,
        state::Transition,
        trace::{Fate, Label, Outcome, Trace, TraceEvent, TraceStep},
    },
};

/// The line at which a trace can't be followed.
#[derive(Clone, Debug)]
pub(crate) struct ImpossibleStep {
    /// The line number, or `None` if the trace was not parsed from text.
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
    /// Returns the recording of a trace that has no steps yet.
    pub(crate) fn begin_recording(&mut self, initial: &State) -> TraceRecording {
        let nodes = self.servers.node_indices().map(|node| self.servers.show(initial, node, &self.messages));
        let nodes = nodes.collect();

        TraceRecording::new(
            &self.setup,
            &self.messages,
            &self.setup_events,
            initial,
            nodes,
            &self.network.unfinished,
        )
    }

    /// Applies a choice, checks the state after it, and describes both.
    pub(crate) fn take(&mut self, state: &mut State, choice: Choice) -> Transition {
        let actions = self.actions(state);
        let event = name_action(choice.action, &actions, &self.messages);

        // A number beyond the outcomes that there are means the same as its remainder.
        let outcomes = self.apply(state, choice).outcomes;
        let step = TraceStep { event, outcome: Outcome(choice.outcome.0 % outcomes) };

        let actor = choice.action.actor(&self.messages);
        let shown = match actor {
            Some(Address::Node(node)) => self.servers.show(state, node, &self.messages),
            _ => Shown::default(),
        };

        let has_one_clock = self.rules.has_synchronized_clocks;
        let others =
            self.servers.node_indices().filter(|node| has_one_clock && Some(Address::Node(*node)) != actor);
        let others = others.map(|node| (node, self.servers.show(state, node, &self.messages))).collect();

        Transition {
            choice,
            step,
            sent: self.network.last_sent.clone(),
            dropped: self.network.last_dropped.clone(),
            shown,
            others,
            violation: self.check(state).err(),
        }
    }

    /// Returns what the line of a step does not say: which timers have fired, and the replies that clients got in it.
    pub(crate) fn describe_effects(&self, transition: &Transition) -> Vec<String> {
        let timers = transition.shown.fired.describe().map(|fired| format!("it {fired}"));

        timers.into_iter().chain(self.describe_local_replies(&transition.sent)).collect()
    }

    /// Returns the replies among these messages that reach their clients at once. A reply to a remote client is a step of its own.
    fn describe_local_replies(&self, sent: &[MessageId]) -> Vec<String> {
        self.local_replies(sent).map(|reply| self.messages.get(reply).label().to_string()).collect()
    }

    /// Returns the messages that reach a client within the step that sends them.
    pub(super) fn local_replies(&self, sent: &[MessageId]) -> impl Iterator<Item = MessageId> {
        let is_local = self.setup.bounds.clients == ClientPlacement::Local;
        sent.iter().copied().filter(move |message| is_local && self.messages.get(*message).dest.is_client())
    }

    /// Returns the events that are possible in a state, for an error message. Leaves out single timers, kills within steps, disk
    /// losses and leaves, which would lengthen the list of every cluster.
    pub(crate) fn possible_events(&mut self, state: &State) -> Vec<TraceEvent> {
        let actions = self.actions(state);
        let listed = actions.iter().filter(|action| {
            !action.is_variant()
                && !matches!(action, Action::Change(NodeChange::DiskLoss | NodeChange::Leave, _))
        });
        listed.map(|action| name_action(*action, &actions, &self.messages)).collect()
    }

    /// Returns a trace without steps that begins in the initial state.
    pub(crate) fn empty_trace(&self) -> Trace {
        self.rules.empty_trace(self.clients.origin)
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
        if let Some(origin) = trace.origin.filter(|_| trace.origin != self.clients.origin) {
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
            if let Some(name) = unknown_name(&step.event, nodes, &self.messages) {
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
        let event = with_whole_label(&step.event, &actions, &self.messages);
        let label = if let TraceEvent::Message { label, .. } = &event { Some(label) } else { None };

        let mut candidates = actions.iter().copied().filter(|action| action.label(&self.messages) == label);
        let listed = candidates.find(|action| name_action(*action, &actions, &self.messages) == event);

        let action = match (listed, &step.event) {
            (Some(action), _) => action,
            // Any idle client sends it, whichever one the step names.
            (None, TraceEvent::Message { label, fate: Fate::Delivered, skip: 0 })
                if is_client(&label.src, &self.messages) =>
            {
                self.written_request(state, label, trace, position)?
            }
            (None, TraceEvent::Message { label, fate: Fate::DeliveredBeforeKill, skip: 0 })
                if is_client(&label.src, &self.messages) =>
            {
                let request = self.written_request(state, label, trace, position)?;
                Action::DeliverAndKill(request.message().expect("a request is a message"))
            }
            (None, _) => return Err(ImpossibleStep::new(trace, position, self.obstacle(state, &event))),
        };
        Ok(Choice { action, outcome: step.outcome })
    }

    /// Returns the action in which an idle client sends a request that a person wrote.
    pub(crate) fn request(&mut self, state: &State, node: &str, body: Body) -> Result<Action, RequestError> {
        self.clients.request(state, node, body, &self.servers, &mut self.messages)
    }

    fn written_request(
        &mut self,
        state: &State,
        label: &Label,
        trace: &Trace,
        position: usize,
    ) -> Result<Action, ImpossibleStep> {
        self.clients
            .parse_body(label)
            .and_then(|body| self.request(state, &label.dest, body))
            .map_err(|error| ImpossibleStep::invalid_request(trace, position, error))
    }

    /// Returns why an event is not among the possible ones.
    fn obstacle(&self, state: &State, event: &TraceEvent) -> Obstacle {
        let TraceEvent::Change { node, change } = event else { return Obstacle::NotEnabled };
        let index = self.setup.nodes().iter().position(|name| name == node);

        match index.and_then(|index| self.servers.rosters.get(state.roster).obstacle(*change, index)) {
            Some(obstacle) => Obstacle::Mistake(format!("{node} {obstacle}")),
            None => Obstacle::NotEnabled,
        }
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

    pub(crate) fn invalid_request(trace: &Trace, position: usize, error: RequestError) -> Self {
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

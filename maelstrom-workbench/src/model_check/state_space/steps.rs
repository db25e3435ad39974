//! Choices as the steps of a trace, and back.

use std::{error::Error, fmt, mem::discriminant};

use super::{Choice, RequestError, State, StateSpace, requests::Body};
use crate::{
    model_check::{Address, ids::MessageId, violation::Violation},
    trace::{Fate, Label, Origin, Step, Trace},
};

/// A choice that was made, with all that a trace and a report say about it.
pub(crate) struct Transition {
    pub(crate) choice: Choice,
    pub(crate) step: Step,
    pub(crate) sent: Vec<MessageId>,
    /// The `Debug` text of the node that made the step, after it.
    pub(crate) node_state: Option<String>,
    /// What is wrong after it.
    pub(crate) violation: Option<Violation>,
}

/// The line at which a trace can't be followed.
#[derive(Clone, Debug)]
pub(crate) enum ImpossibleStep {
    /// The cluster was set up in another way.
    Origin(Origin),
    /// No such message is in flight, no such timer is set, or the line is no step.
    NotEnabled(Box<Step>),
    Request(Box<Step>, RequestError),
}

impl StateSpace {
    /// Applies a choice, checks the state after it, and describes both.
    pub(crate) fn take(&mut self, state: &mut State, choice: Choice) -> Transition {
        let step = self.step_of(choice, &self.choices(state));
        self.apply(state, choice);

        let node_state = match choice.actor(&self.messages) {
            Some(Address::Node(node)) => {
                self.nodes[node.index()].participant(state.nodes[node.index()], &self.messages).debug_state()
            }
            _ => None,
        };
        Transition {
            choice,
            step,
            sent: self.last_sent.clone(),
            node_state,
            violation: self.check(state).err(),
        }
    }

    pub(crate) fn possible_steps(&self, state: &State) -> Vec<Step> {
        let choices = self.choices(state);
        choices.iter().map(|choice| self.step_of(*choice, &choices)).collect()
    }

    /// Checks that a trace can begin in the initial state.
    pub(crate) fn check_origin(&self, trace: &Trace) -> Result<(), ImpossibleStep> {
        match trace.origin {
            Some(origin) if trace.origin != self.origin => Err(ImpossibleStep::Origin(origin)),
            _ => Ok(()),
        }
    }

    /// Returns the choice that a step names: one of those in this state, or else a new request.
    pub(crate) fn resolve(&mut self, state: &State, step: &Step) -> Result<Choice, ImpossibleStep> {
        let choices = self.choices(state);
        let label = if let Step::Message { label, .. } = step { Some(label) } else { None };

        let mut candidates = choices.iter().copied().filter(|choice| self.label_of(*choice) == label);
        if let Some(choice) = candidates.find(|choice| self.step_of(*choice, &choices) == *step) {
            return Ok(choice);
        }

        match step {
            // Any idle client sends it, whichever one the step names.
            Step::Message { label, fate: Fate::Delivered, skip: 0 } if label.src.starts_with('c') => self
                .body_of(label)
                .and_then(|body| self.request(state, &label.dest, body))
                .map_err(|error| ImpossibleStep::Request(step.clone().into(), error)),
            _ => Err(ImpossibleStep::NotEnabled(step.clone().into())),
        }
    }

    pub(crate) fn label_of(&self, choice: Choice) -> Option<&Label> {
        Some(self.messages.get(choice.message()?).label())
    }

    /// Names a choice so that it differs from all others that are possible.
    fn step_of(&self, choice: Choice, possible: &[Choice]) -> Step {
        let name = |node| self.messages.name(Address::Node(node)).to_owned();
        let of_message = |message, fate| {
            let label = self.messages.get(message).label();
            let mut alike = possible.iter().filter(|other| {
                discriminant(*other) == discriminant(&choice) && self.label_of(**other) == Some(label)
            });

            let skip = alike.position(|other| *other == choice).unwrap_or_default();
            Step::Message { label: label.clone(), fate, skip }
        };

        match choice {
            Choice::Deliver(message) | Choice::Request(message) => of_message(message, Fate::Delivered),
            Choice::Duplicate(message) => of_message(message, Fate::Duplicated),
            Choice::Lose(message) => of_message(message, Fate::Lost),
            Choice::Timer(node) => Step::Timer { node: name(node) },
            Choice::Kill(node) => Step::Kill { node: name(node) },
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

impl fmt::Display for ImpossibleStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Origin(origin) => origin.fmt(f),
            Self::NotEnabled(step) => step.fmt(f),
            Self::Request(step, error) => write!(f, "{step} ({error})"),
        }
    }
}

impl Error for ImpossibleStep {}

//! A model as a table: its reply to a request in one of its states, and its state after that.

use crate::{
    Value,
    checker::{Model, ModelNode},
    harness::{
        operation::op_of_call,
        reply::{ErrorClass, ErrorReply},
    },
    history::declared_fields,
    model_check::{doubt::Doubt, hashing::FastMap, ids::MessageId, messages::Messages},
};

/// The sequential specification to which replies are compared.
pub(crate) struct Specification {
    model: Box<dyn AnyModel>,
    steps: FastMap<(ModelState, MessageId), ModelStep>,
    results: FastMap<Returned, ResultId>,
    outcomes: FastMap<MessageId, Outcome>,
    /// The first request that the model could not handle.
    pub(super) doubt: Option<Doubt>,
}

/// A state of the model. The default is the initial one.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct ModelState(u32);

#[derive(Clone, Copy)]
pub(super) struct ModelStep {
    pub(super) to: ModelState,
    pub(super) outcome: Outcome,
}

/// What a reply says about its operation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Outcome {
    Returned(ResultId),
    /// It did not happen.
    Failed,
    /// It may have happened, or may still happen.
    Unknown,
}

/// Equal results have the same id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ResultId(usize);

#[derive(PartialEq, Eq, Hash)]
enum Returned {
    Fields(Value),
    Error(&'static str),
}

/// A [`ModelNode`] without its type parameter.
trait AnyModel {
    fn reply(&mut self, state: ModelState, request: &str) -> Option<Value>;
    fn state_after_reply(&mut self) -> ModelState;
}

impl<M: Model> AnyModel for ModelNode<M> {
    fn reply(&mut self, state: ModelState, request: &str) -> Option<Value> {
        self.request(state.0, request)
    }

    fn state_after_reply(&mut self) -> ModelState {
        ModelState(self.current())
    }
}

impl Specification {
    pub(crate) fn new<M: Model>() -> Self {
        Self {
            model: Box::new(ModelNode::<M>::new()),
            steps: FastMap::default(),
            results: FastMap::default(),
            outcomes: FastMap::default(),
            doubt: None,
        }
    }

    pub(super) fn apply(&mut self, state: ModelState, request: MessageId, messages: &Messages) -> ModelStep {
        if let Some(known) = self.steps.get(&(state, request)) {
            return *known;
        }

        let message = messages.get(request);
        let reply = self.model.reply(state, &message.line);
        let outcome = match reply {
            Some(body) if !ErrorReply::of(&body).is_some_and(ErrorReply::is_unhandled) => self.classify(body),
            reply => {
                self.doubt.get_or_insert(Doubt::UnhandledByModel { call: op_of_call(message.body()), reply });
                Outcome::Unknown
            }
        };

        let step = ModelStep { to: self.model.state_after_reply(), outcome };
        self.steps.insert((state, request), step);
        step
    }

    /// Returns the outcome that a reply to a client reports.
    pub(super) fn outcome(&mut self, reply: MessageId, messages: &Messages) -> Outcome {
        if let Some(known) = self.outcomes.get(&reply) {
            return *known;
        }

        let outcome = self.classify(messages.get(reply).body());
        self.outcomes.insert(reply, outcome);
        outcome
    }

    fn classify(&mut self, reply: Value) -> Outcome {
        let returned = match ErrorReply::of(&reply) {
            None => Returned::Fields(declared_fields(reply)),
            Some(error) => match error.class() {
                ErrorClass::Result => Returned::Error(error.code.name()),
                ErrorClass::Definite => return Outcome::Failed,
                ErrorClass::Indefinite => return Outcome::Unknown,
            },
        };

        let unused = ResultId(self.results.len());
        Outcome::Returned(*self.results.entry(returned).or_insert(unused))
    }
}

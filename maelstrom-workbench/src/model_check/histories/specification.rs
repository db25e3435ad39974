//! A model as a table: its reply to a request in one of its states, and its state after that.

use std::collections::BTreeMap;

use crate::{
    Value,
    base::history::declared_fields,
    harness::{
        checker::{Model, ModelNode},
        operation::op_of_call,
        reply::{ErrorClass, ErrorReply},
    },
    model_check::{doubt::Doubt, hashing::FastMap, ids::MessageId, messages::Messages},
};

/// The sequential specification to which replies are compared.
pub(crate) struct Specification {
    model: Box<dyn AnyModel>,
    independent_by: Option<String>,
    /// The meaning of each [`ModelState`].
    states: Vec<Objects>,
    state_ids: FastMap<Objects, ModelState>,
    steps: FastMap<(ModelState, MessageId), ModelStep>,
    results: FastMap<Returned, ResultId>,
    outcomes: FastMap<MessageId, CallResult>,
    /// The first request that the model could not handle.
    pub(super) doubt: Option<Doubt>,
}

/// The state of each independent object that is not in the initial one, by its key.
type Objects = BTreeMap<Value, ObjectState>;

/// A state of the model's node. The default is the initial one.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
struct ObjectState(u32);

/// A state of all objects. The default is the initial one.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct ModelState(usize);

#[derive(Clone, Copy)]
pub(super) struct ModelStep {
    pub(super) to: ModelState,
    pub(super) outcome: CallResult,
}

/// What a reply says about its operation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum CallResult {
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
    fn reply(&mut self, state: ObjectState, request: &str) -> Option<Value>;
    fn state_after_reply(&mut self) -> ObjectState;
}

impl<M: Model> AnyModel for ModelNode<M> {
    fn reply(&mut self, state: ObjectState, request: &str) -> Option<Value> {
        self.request(state.0, request)
    }

    fn state_after_reply(&mut self) -> ObjectState {
        ObjectState(self.current())
    }
}

impl Specification {
    pub(crate) fn new<M: Model>() -> Self {
        Self {
            model: Box::new(ModelNode::<M>::new()),
            independent_by: None,
            states: vec![Objects::new()],
            state_ids: FastMap::from_iter([(Objects::new(), ModelState::default())]),
            steps: FastMap::default(),
            results: FastMap::default(),
            outcomes: FastMap::default(),
            doubt: None,
        }
    }

    /// Gives the model a state of its own for each value of a field.
    pub(crate) fn independent_by(self, field: Option<String>) -> Self {
        Self { independent_by: field, ..self }
    }

    pub(super) fn apply(&mut self, state: ModelState, request: MessageId, messages: &Messages) -> ModelStep {
        if let Some(known) = self.steps.get(&(state, request)) {
            return *known;
        }

        let message = messages.get(request);
        let key = self.key_of(message.body());
        let mut objects = self.states[state.0].clone();
        let before = objects.remove(&key).unwrap_or_default();

        let reply = self.model.reply(before, &message.line);
        let outcome = match reply {
            Some(body) if !ErrorReply::of(&body).is_some_and(ErrorReply::is_unhandled) => self.classify(body),
            None if message.msg_id.is_none() => CallResult::Unknown,
            reply => {
                self.doubt.get_or_insert(Doubt::UnhandledByModel { call: op_of_call(message.body()), reply });
                CallResult::Unknown
            }
        };

        let after = self.model.state_after_reply();
        if after != ObjectState::default() {
            objects.insert(key, after);
        }

        let step = ModelStep { to: self.intern(objects), outcome };
        self.steps.insert((state, request), step);
        step
    }

    /// Returns the outcome that a reply to a client reports.
    pub(super) fn outcome(&mut self, reply: MessageId, messages: &Messages) -> CallResult {
        if let Some(known) = self.outcomes.get(&reply) {
            return *known;
        }

        let outcome = self.classify(messages.get(reply).body());
        self.outcomes.insert(reply, outcome);
        outcome
    }

    /// Returns the key of the object that a request is for.
    fn key_of(&mut self, request: Value) -> Value {
        let Some(field) = &self.independent_by else { return Value::Null };
        let call = op_of_call(request);

        call.value.get(field).cloned().unwrap_or_else(|| {
            self.doubt = Some(Doubt::MissingKey { f: call.f.to_string(), field: field.clone() });
            Value::Null
        })
    }

    fn intern(&mut self, objects: Objects) -> ModelState {
        *self.state_ids.entry(objects).or_insert_with_key(|objects| {
            self.states.push(objects.clone());
            ModelState(self.states.len() - 1)
        })
    }

    fn classify(&mut self, reply: Value) -> CallResult {
        let returned = match ErrorReply::of(&reply) {
            None => Returned::Fields(declared_fields(reply)),
            Some(error) => match error.class() {
                ErrorClass::Result => Returned::Error(error.code.name()),
                ErrorClass::Definite => return CallResult::Failed,
                ErrorClass::Indefinite => return CallResult::Unknown,
            },
        };

        let unused = ResultId(self.results.len());
        CallResult::Returned(*self.results.entry(returned).or_insert(unused))
    }
}

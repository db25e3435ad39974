//! A model as a transition table, which maps a state and a request to the reply and the next state.

use std::{collections::BTreeMap, rc::Rc};

use maelstrom_check::__private::{Answer, Refusal, UncomparedErrors};

use crate::{
    Value,
    harness::{
        checker::{Model, ModelNode, model::Numbers},
        operation::op_of_call,
        record::{Diagnostic, DiagnosticKind},
        reply::{ErrorClass, ErrorReply, answer_of},
    },
    model_check::{doubt, hashing::FastMap, ids::MessageId, messages::Messages},
};

/// How often a request that a node has refused is repeated on the model, to see whether the model would refuse it a little later.
const REPEATS: usize = 3;

/// The sequential specification to which replies are compared.
pub(crate) struct Specification {
    model: Box<dyn AnyModel>,
    independent_by: Option<String>,
    /// The types of the requests that are not passed to the model.
    outside: Vec<String>,
    /// The meaning of each [`ModelState`].
    states: Vec<Objects>,
    state_ids: FastMap<Objects, ModelState>,
    steps: FastMap<(ModelState, MessageId), ModelStep>,
    answers: Numbers<Rc<Answer>>,
    outcomes: FastMap<MessageId, CallResult>,
    /// Whether the data of some error was not compared with the model's.
    pub(super) has_skipped_error_data: bool,
    pub(super) errors: UncomparedErrors,
    /// The diagnostic for the first request that the model could not handle.
    pub(super) doubt: Option<Diagnostic>,
}

/// The state of each independent object, by its key. Objects in the initial state are left out.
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
    /// The model's reply, or `None` if it does not reply.
    pub(super) answer: Option<AnswerId>,
}

/// What a reply says about its operation.
#[derive(Clone, Copy)]
pub(super) struct CallResult {
    /// The class of the reply's error. A success counts as `ErrorClass::Result`.
    pub(super) class: ErrorClass,
    pub(super) answer: AnswerId,
    pub(super) has_data: bool,
}

/// The id of an interned answer. Equal answers have the same id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct AnswerId(u32);

/// A [`ModelNode`] without its type parameter.
trait AnyModel {
    fn reply(&mut self, state: ObjectState, request: &str) -> Result<Option<Value>, String>;
    fn state_after_reply(&mut self) -> ObjectState;
    fn may_know_clients(&self) -> bool;
}

impl<M: Model> AnyModel for ModelNode<M> {
    fn reply(&mut self, state: ObjectState, request: &str) -> Result<Option<Value>, String> {
        self.request(state.0, request)
    }

    fn state_after_reply(&mut self) -> ObjectState {
        ObjectState(self.current())
    }

    fn may_know_clients(&self) -> bool {
        Self::may_know_clients(self)
    }
}

impl Specification {
    pub(crate) fn new<M: Model>() -> Self {
        Self {
            model: Box::new(ModelNode::<M>::new()),
            independent_by: None,
            outside: Vec::new(),
            states: vec![Objects::new()],
            state_ids: FastMap::from_iter([(Objects::new(), ModelState::default())]),
            steps: FastMap::default(),
            answers: Numbers::default(),
            outcomes: FastMap::default(),
            has_skipped_error_data: false,
            errors: UncomparedErrors::default(),
            doubt: None,
        }
    }

    /// Gives the model a state of its own for each value of a field.
    pub(crate) fn independent_by(self, field: Option<String>) -> Self {
        Self { independent_by: field, ..self }
    }

    /// Leaves out the requests of these types.
    pub(crate) fn without(self, types: Vec<String>) -> Self {
        Self { outside: types, ..self }
    }

    pub(super) fn is_outside(&self, request: MessageId, messages: &Messages) -> bool {
        self.outside.iter().any(|f| f == messages.get(request).function())
    }

    pub(super) fn apply(&mut self, state: ModelState, request: MessageId, messages: &Messages) -> ModelStep {
        if let Some(known) = self.steps.get(&(state, request)) {
            return *known;
        }

        let message = messages.get(request);
        let key = self.key_of(message.body());
        let mut objects = self.states[state.0].clone();
        let before = objects.remove(&key).unwrap_or_default();

        let reply = self.model.reply(before, &message.line_without_key());
        let answer = match reply {
            Ok(Some(body)) if !ErrorReply::of(&body).is_some_and(ErrorReply::is_unhandled) => {
                let answer = self.classify(body).answer;
                self.errors.add_of_model(message.function(), &self.answers.get(answer.0));
                Some(answer)
            }
            Ok(None) if message.msg_id.is_none() => None,
            Ok(reply) => {
                self.doubt.get_or_insert_with(|| {
                    doubt::unhandled_by_model(&op_of_call(message.body()), reply.as_ref())
                });
                None
            }
            Err(reason) => {
                self.doubt.get_or_insert(Diagnostic::new(DiagnosticKind::UnfitModel, reason));
                None
            }
        };

        let after = self.model.state_after_reply();
        if after != ObjectState::default() {
            objects.insert(key, after);
        }

        let step = ModelStep { to: self.intern(objects), answer };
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

    pub(super) fn may_know_clients(&self) -> bool {
        self.model.may_know_clients()
    }

    /// Whether the [outcome](Self::outcome) of an earlier reply has left open if its operation takes effect.
    pub(super) fn was_indefinite(&self, reply: MessageId) -> bool {
        self.outcomes[&reply].class == ErrorClass::Indefinite
    }

    /// Whether a client may get the answer `got` where the model answers `of_model`.
    pub(super) fn fits(&self, got: AnswerId, of_model: AnswerId) -> bool {
        got == of_model || self.answers.get(got.0).fits(&self.answers.get(of_model.0))
    }

    /// Whether `got` equals the model's answer `of_model`, as far as the model specifies it.
    pub(super) fn matches(&self, got: AnswerId, of_model: AnswerId) -> bool {
        self.answers.get(got.0).matches(&self.answers.get(of_model.0))
    }

    /// Records a node's answer to a request if it is an error, for the warnings about errors that were not compared with the
    /// model.
    pub(super) fn note(&mut self, request: MessageId, answer: AnswerId, messages: &Messages) {
        let answer = self.answers.get(answer.0);
        if answer.error.is_some() {
            self.errors.add_of_node(messages.get(request).function(), &answer);
        }
    }

    /// Notes an error that a node has given in a state, and the model has not.
    pub(super) fn note_unexplained(
        &mut self,
        mut state: ModelState,
        request: MessageId,
        answer: AnswerId,
        messages: &Messages,
    ) {
        let Some(refusal) = Refusal::new(messages.get(request).function(), &self.answers.get(answer.0))
        else {
            return;
        };
        self.errors.add_unexplained(refusal);

        // A node that refuses too early keeps the model from the state in which it would show that it has this error.
        self.apply(ModelState::default(), request, messages);
        for _ in 0..REPEATS {
            state = self.apply(state, request, messages).to;
        }
    }

    /// Runs a query of the model that no verdict depends on. If the model can't answer, that does not make the result unknown.
    pub(super) fn probe(&mut self, ask: impl FnOnce(&mut Self)) {
        if self.doubt.is_some() {
            return;
        }

        ask(self);

        // The step has to raise the doubt again if a verdict does need it.
        if self.doubt.take().is_some() {
            self.steps.clear();
        }
    }

    /// Returns the key of the object that a request is for.
    fn key_of(&mut self, request: Value) -> Value {
        let Some(field) = &self.independent_by else { return Value::Null };
        let call = op_of_call(request);

        call.value.get(field).cloned().unwrap_or_else(|| {
            self.doubt = Some(doubt::missing_key(&call.f, field));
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
        let class = ErrorReply::of(&reply).map_or(ErrorClass::Result, ErrorReply::class);
        let answer = Rc::new(answer_of(reply));

        CallResult { class, has_data: !answer.data.is_null(), answer: AnswerId(self.answers.number(answer)) }
    }
}

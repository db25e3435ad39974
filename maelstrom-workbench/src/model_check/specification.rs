//! The model as a table: what it replies to a request in one of its states, and its state after that.

use std::{collections::HashMap, hash::Hash};

use maelstrom::ErrorCode;

use super::{
    hashing::NumberMap,
    messages::{MessageId, Messages},
};
use crate::{
    Value,
    checker::{Model, ModelNode},
    history::declared_fields,
};

/// The number of a model's state. It is 0 at first.
pub(crate) type ModelState = u32;

/// What a reply says about an operation, by number.
pub(crate) type OutcomeId = u32;

/// The operation did not happen.
pub(super) const FAILED: OutcomeId = 0;
/// The operation may have happened, or still happen.
pub(super) const UNKNOWN: OutcomeId = 1;

/// A reply that says something about the state.
#[derive(PartialEq, Eq, Hash)]
enum Outcome {
    Fields(Value),
    Error(&'static str),
}

/// Handles a request in a state of the model. Returns the state after it, and the body of the reply, if there is one at once.
type Handle = Box<dyn FnMut(ModelState, &str) -> (ModelState, Option<Value>)>;

/// The sequential specification to which clients' replies are compared: a model that runs, and remembers what it did.
pub(crate) struct Specification {
    handle: Handle,
    steps: NumberMap<(ModelState, MessageId), (ModelState, OutcomeId)>,
    outcomes: HashMap<Outcome, OutcomeId>,
    replies: NumberMap<MessageId, OutcomeId>,
    /// Why the model can't judge the requests that it got, if it can't.
    pub(super) error: Option<String>,
}

impl Specification {
    pub(crate) fn new<M: Model>() -> Self {
        let mut model = ModelNode::<M>::new();
        let handle = move |state: ModelState, request: &str| {
            let body = model.request(state, request);
            (model.current(), body)
        };
        Self {
            handle: Box::new(handle),
            steps: NumberMap::default(),
            outcomes: HashMap::new(),
            replies: NumberMap::default(),
            error: None,
        }
    }

    fn number(&mut self, body: &Value) -> OutcomeId {
        let outcome = if body.get("type").and_then(Value::as_str) == Some("error") {
            let code = ErrorCode::from(body.get("code").and_then(Value::as_i64).unwrap_or(-1));
            match code {
                ErrorCode::KeyDoesNotExist | ErrorCode::KeyAlreadyExists | ErrorCode::PreconditionFailed => {
                    Outcome::Error(code.name())
                }
                code if code.is_definite() => return FAILED,
                _ => return UNKNOWN,
            }
        } else {
            Outcome::Fields(declared_fields(body.clone()))
        };
        let known = OutcomeId::try_from(self.outcomes.len()).expect("there are fewer than 2³² outcomes");
        *self.outcomes.entry(outcome).or_insert(UNKNOWN + 1 + known)
    }

    /// Returns the state after a request, and the outcome.
    pub(super) fn apply(
        &mut self,
        state: ModelState,
        request: MessageId,
        messages: &Messages,
    ) -> (ModelState, OutcomeId) {
        if let Some(known) = self.steps.get(&(state, request)) {
            return *known;
        }
        let (next, body) = (self.handle)(state, &messages.get(request).line);
        let outcome = body.as_ref().map_or(UNKNOWN, |body| self.number(body));
        if outcome == FAILED || outcome == UNKNOWN {
            let problem = body.map_or_else(|| "no reply at once".to_owned(), |body| body.to_string());
            let request = messages.describe_body(request);
            self.error.get_or_insert_with(|| format!("the model can't handle `{request}`: {problem}"));
        }
        self.steps.insert((state, request), (next, outcome));
        (next, outcome)
    }

    /// Returns the outcome that a reply to a client reports.
    pub(super) fn outcome(&mut self, reply: MessageId, messages: &Messages) -> OutcomeId {
        if let Some(known) = self.replies.get(&reply) {
            return *known;
        }
        let outcome = self.number(&messages.body(reply));
        self.replies.insert(reply, outcome);
        outcome
    }
}

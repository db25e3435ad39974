//! Models: nodes as sequential specifications of any protocol.

use std::{fmt::Write, hash::Hash, rc::Rc, time::Duration};

use maelstrom::{
    ErrorCode, Node,
    engine::{Engine, EngineOptions, Output},
};
use maelstrom_check::__private::{Receiver, check_receiver};

use super::{
    CheckError, CheckResult, Options,
    model::{Numbers, Reply, Request, State, StateMachine},
};
use crate::{
    Value,
    base::history::{History, declared_fields},
    harness::{
        handshake::init_line,
        reply::{ErrorReply, body_of},
    },
};

/// A sequential specification, written as a node: it replies to one request after another, and a cluster has to look as
/// if it did the same.
///
/// Every `#[maelstrom::node]` without `async` handlers is a model if it derives `Clone`, `PartialEq`, `Eq` and `Hash`. Its
/// replies may depend on the requests before only, not on time or chance.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a model",
    label = "not a model",
    note = "a model is a `#[maelstrom::node]` without `async` handlers that derives `Clone`, `PartialEq`, `Eq` and `Hash`"
)]
pub trait Model: Node<State = Self, Config = ()> + Clone + Eq + Hash {}

#[diagnostic::do_not_recommend]
impl<M: Node<State = M, Config = ()> + Clone + Eq + Hash> Model for M {}

/// Checks whether a history of typed operations is linearizable to a model. If `independent_by` is the name of a field,
/// operations with different values of it do not affect each other, and are checked separately, which is much faster.
///
/// Errors about the state (codes 20, 21 and 22) have to be those of the model. After other definite errors the operation did
/// not happen, and after all others it may have. So may a one-way message, unless the model has no handler for it.
///
/// The search has a budget, counted in steps, so that verdicts do not depend on the machine. A history that exhausts it is
/// unknown.
pub fn check_model<M: Model>(
    history: &History,
    independent_by: Option<&str>,
    options: &Options,
) -> CheckResult {
    let start: fn() -> Box<dyn Receiver> = || Box::new(ModelNode::<M>::new());
    check_receiver(history, start, independent_by, options)
}

/// A model that is running, with a number for each of its states. The first state is 0.
pub(crate) struct ModelNode<M: Model> {
    engine: Engine<M>,
    output: Output,
    states: Numbers<Rc<M>>,
}

impl<M: Model> ModelNode<M> {
    pub(crate) fn new() -> Self {
        let mut engine = Engine::<M>::new((), EngineOptions::new(0));
        let mut output = Output::default();
        engine.receive(Duration::ZERO, init_line("c1", "n1", &["n1"]).as_bytes());
        engine.take_output(&mut output);
        let mut node = Self { engine, output, states: Numbers::default() };
        node.current();
        node
    }

    /// Handles a request in a state. Returns the body of the reply, if there is one at once.
    pub(crate) fn request(&mut self, state: State, line: &str) -> Option<Value> {
        let current = self.engine.state_mut().expect("the model is running");
        *current = M::clone(&self.states.get(state));
        self.engine.receive(Duration::ZERO, line.as_bytes());
        self.engine.take_output(&mut self.output);

        let mut bodies = self.output.messages().filter_map(|(_, line)| body_of(line));
        bodies.find(|body| body.get("in_reply_to").is_some())
    }

    /// Returns the state after the last request.
    pub(crate) fn current(&mut self) -> State {
        self.states.number(Rc::new(self.engine.state().expect("the model's `#[init]` succeeds").clone()))
    }
}

impl<M: Model> StateMachine for ModelNode<M> {
    fn reply(&mut self, state: State, request: Request<'_>) -> Result<Reply, CheckError> {
        let body = self.request(state, &request_line(request));
        read_reply(request, body)
    }

    fn next_state(&mut self) -> State {
        self.current()
    }

    fn describe(&self, state: State) -> Value {
        let state = self.states.get(state);
        M::debug(&state).map_or_else(|| "a state without `Debug`".into(), |state| format!("{state:?}").into())
    }
}

impl<M: Model> Receiver for ModelNode<M> {
    fn receive(&mut self, state: State, message: Request<'_>) -> Result<bool, CheckError> {
        // It is sent as a request, because only a request is told that it has no handler.
        let Some(body) = self.request(state, &request_line(message)) else { return Ok(true) };

        if ErrorReply::of(&body).is_some_and(|error| error.code == ErrorCode::NotSupported) {
            return Ok(false);
        }
        read_reply(message, Some(body)).map(|_| true)
    }
}

fn request_line(request: Request<'_>) -> String {
    let kind = Value::from(request.f);
    let mut line = format!(r#"{{"src":"c1","dest":"n1","body":{{"type":{kind},"msg_id":1"#);
    if let Value::Object(fields) = request.fields {
        for (name, value) in fields {
            write!(line, ",{}:{value}", Value::from(name.as_str())).expect("a string accepts everything");
        }
    }
    line.push_str("}}");
    line
}

fn read_reply(request: Request<'_>, body: Option<Value>) -> Result<Reply, CheckError> {
    let body = body.ok_or_else(|| format!("the model does not reply to {request} at once"))?;

    match ErrorReply::of(&body) {
        None => Ok(Ok(declared_fields(body))),
        Some(error) if error.is_unhandled() => {
            let text = error.text.as_str().unwrap_or_default();
            Err(format!("the model can't handle {request}: {text}").into())
        }
        Some(error) => Ok(Err(error.code.name())),
    }
}

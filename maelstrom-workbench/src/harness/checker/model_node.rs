//! Models: nodes as sequential specifications of any protocol.

use std::{
    collections::BTreeMap,
    fmt::Write,
    hash::{Hash, Hasher},
    rc::Rc,
    time::Duration,
};

use maelstrom::{
    ErrorCode, Node,
    driver_api::{
        Circumstance, has_read_sender, may_know_clients, read_circumstance, restore, stored,
        stored_beside_fields,
    },
    engine::{Engine, EngineOptions, Output},
    storage::{Batch, Snapshot},
};
use maelstrom_check::__private::{
    Answer, Receiver, check_receiver, outside_model_advice, sender_of, set_sender,
};

use super::{
    CheckError, CheckResult, Options, Verdict,
    model::{Numbers, Reply, Request, State, StateMachine, is_error_about_state},
};
use crate::{
    Value,
    base::{
        history::{History, Kind, Operation},
        journal::is_client,
    },
    harness::{
        handshake::init_line,
        reply::{ErrorReply, answer_of, body_of},
    },
};

/// A sequential specification, written as a node: it replies to one request after another, and a cluster has to look as
/// if it did the same.
///
/// Every `#[maelstrom::node]` without `async` handlers is a model if it derives `Clone`, `PartialEq`, `Eq` and `Hash`. Its
/// replies may depend on the requests so far and on their senders, and it may use its storage. If it reads a clock or the names
/// of nodes, draws a random number, has a timer, or sends to a node or a service, the verdict is unknown and says so.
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
/// The *data* of an error are its further fields, such as the `detail` of a typed error, and its code if that is the node's own.
/// Where the model's error has data, an error about the state has to have the same. Any other error with data has to equal the
/// model's if it has the same data or the same code, or if both codes are own ones.
///
/// A valid result has a warning if a node gives an error of the model in a state in which the model does not, or with data that
/// the model's lacks.
///
/// The search has a budget, counted in steps, so that verdicts do not depend on the machine. A history that exhausts it is
/// unknown.
pub fn check_model<M: Model>(
    history: &History,
    independent_by: Option<&str>,
    options: &Options,
) -> CheckResult {
    check_with(start_model::<M>, history, independent_by, options)
}

/// A function that starts a model.
pub(crate) type StartModel = fn() -> Box<dyn Receiver>;

pub(crate) fn start_model<M: Model>() -> Box<dyn Receiver> {
    Box::new(ModelNode::<M>::new())
}

/// Like [`check_model`], but not generic over the model's type.
pub(crate) fn check_with(
    start: StartModel,
    history: &History,
    independent_by: Option<&str>,
    options: &Options,
) -> CheckResult {
    let result = check_receiver(history, start, independent_by, options);

    if result.verdict() == Verdict::Invalid
        && let Some(error) = refusal_with_effect(history, independent_by, &mut *start())
        && check_receiver(&with_indefinite_refusals(history), start, independent_by, options).verdict()
            != Verdict::Invalid
    {
        return CheckResult::failed(error);
    }
    result
}

/// A model that is running, with a number for each of its states. The first state is 0.
pub(crate) struct ModelNode<M: Model> {
    engine: Engine<M>,
    output: Output,
    states: Numbers<Rc<ModelState<M>>>,
    sender: Option<String>,
    /// What the model has done that a specification must not do, such as reading a clock. Its engine is unusable after that.
    flaw: Option<&'static str>,
}

struct ModelState<M> {
    /// The model's own value, or `None` if the model has not started.
    node: Option<M>,
    stored: Snapshot,
    /// The part of `stored` that is not the node's durable fields. Only this part is compared, since the rest follows from
    /// `node`.
    beside_fields: Batch,
}

impl<M: PartialEq> PartialEq for ModelState<M> {
    fn eq(&self, other: &Self) -> bool {
        self.node == other.node && self.beside_fields == other.beside_fields
    }
}

impl<M: Eq> Eq for ModelState<M> {}

impl<M: Hash> Hash for ModelState<M> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.node.hash(hasher);
        self.beside_fields.records().hash(hasher);
    }
}

impl<M: Model> ModelNode<M> {
    pub(crate) fn new() -> Self {
        let engine = Engine::<M>::new((), EngineOptions::new(0));
        let mut node =
            Self { engine, output: Output::default(), states: Numbers::default(), sender: None, flaw: None };

        node.step(&init_line("c1", "n1", &["n1"]));
        if has_read_sender(&node.engine) {
            node.flaw = Some("reads the sender of `init`");
        }

        node.current();
        node
    }

    /// Handles a request in a state. Returns the body of the reply, if there is one at once, or why this node is no model.
    pub(crate) fn request(&mut self, state: State, line: &str) -> Result<Option<Value>, String> {
        let state = self.states.get(state);
        if let (None, Some(current), Some(wanted)) = (self.flaw, self.engine.state_mut(), &state.node) {
            current.clone_from(wanted);
            restore(&mut self.engine, state.stored.clone());
            self.step(line);
        }

        if let Some(flaw) = self.flaw {
            return Err(format!(
                "the model {flaw}, but its replies have to follow from the requests alone: write a separate model \
                 without that, or begin with `Simulation::without_model()` and state properties"
            ));
        }

        let mut bodies = self.output.messages().filter_map(|(_, line)| body_of(line));
        Ok(bodies.find(|body| body.get("in_reply_to").is_some()))
    }

    pub(crate) fn may_know_clients(&self) -> bool {
        may_know_clients(&self.engine)
    }

    /// Returns the state after the last request.
    pub(crate) fn current(&mut self) -> State {
        let state = ModelState {
            node: self.engine.state().cloned(),
            stored: stored(&self.engine).clone(),
            beside_fields: stored_beside_fields(&self.engine),
        };
        self.states.number(Rc::new(state))
    }

    fn step(&mut self, line: &str) {
        self.engine.receive_str(Duration::ZERO, line);
        self.engine.take_output(&mut self.output);

        self.flaw = match read_circumstance(&self.engine) {
            Some(Circumstance::Clock) => Some("reads a clock"),
            Some(Circumstance::Chance) => Some("draws random numbers"),
            Some(Circumstance::Names) => Some("reads its id or the ids of the nodes"),
            None if self.output.messages().any(|(dest, _)| !is_client(dest)) => {
                Some("sends to a node or a service")
            }
            None if self.engine.state().is_none() => Some("fails or waits in its `#[init]`"),
            None if self.engine.outcome().is_some() => {
                Some("has stopped at a durable field that it can't store")
            }
            None => self.engine.deadline().map(|_| "has a timer, or a task that waits"),
        };
    }

    /// Like [`request`](Self::request), for an operation of a history.
    fn perform(&mut self, state: State, request: Request<'_>) -> Result<Option<Value>, CheckError> {
        let body = self.request(state, &request_line(request, self.sender.as_deref().unwrap_or("c1")))?;

        if has_read_sender(&self.engine) && self.sender.is_none() {
            return Err(
                format!("the model reads the sender of {request}, which this history does not have").into()
            );
        }
        Ok(body)
    }
}

impl<M: Model> StateMachine for ModelNode<M> {
    fn reply(&mut self, state: State, request: Request<'_>) -> Result<Reply, CheckError> {
        self.answer(state, request).map(Answer::into_reply)
    }

    fn next_state(&mut self) -> State {
        self.current()
    }

    fn describe(&self, state: State) -> Value {
        let state = self.states.get(state);
        let node = state.node.as_ref().and_then(M::debug);
        let node = node.map_or_else(|| "a state without `Debug`".to_owned(), |node| format!("{node:?}"));

        if state.beside_fields.is_empty() {
            node.into()
        } else {
            format!("{node}, storing {}", state.beside_fields).into()
        }
    }
}

impl<M: Model> Receiver for ModelNode<M> {
    fn receive(&mut self, state: State, message: Request<'_>) -> Result<bool, CheckError> {
        // The one-way message is sent as a request, because only a request gets an error reply if it has no
        // handler.
        let Some(body) = self.perform(state, message)? else { return Ok(true) };

        if ErrorReply::of(&body).is_some_and(|error| error.code == ErrorCode::NotSupported) {
            return Ok(false);
        }
        read_reply(message, Some(body)).map(|_| true)
    }

    fn answer(&mut self, state: State, request: Request<'_>) -> Result<Answer, CheckError> {
        read_reply(request, self.perform(state, request)?)
    }

    fn set_sender(&mut self, sender: Option<&str>) {
        self.sender = sender.map(str::to_owned);
    }
}

/// Looks for an operation that the model refuses as the node did, but that still changes the model's state. The checker leaves
/// refused operations out, so it would blame a node that behaves exactly like its model.
fn refusal_with_effect(
    history: &History,
    independent_by: Option<&str>,
    model: &mut dyn Receiver,
) -> Option<CheckError> {
    history.invocations().find_map(|(_, completion)| refusal(completion))?;
    let mut states: BTreeMap<Option<&Value>, State> = BTreeMap::new();

    for (invocation, completion) in history.invocations() {
        let state = states.entry(independent_by.and_then(|field| invocation.value.get(field))).or_default();
        let request = Request { f: &invocation.f, fields: &invocation.value };

        model.set_sender(sender_of(history, invocation.process));
        let error = model.answer(*state, request).ok().and_then(|answer| answer.error);

        match refusal(completion) {
            None => *state = model.next_state(),
            Some(name) if error == Some(name) && model.next_state() != *state => {
                let text = format!(
                    "the model changes its state in {request}, though its error `{name}` says that nothing happened"
                );
                return Some(text.into());
            }
            Some(_) => {}
        }
    }
    None
}

/// Returns the name of an error that says that the operation has not happened.
fn refusal(completion: Option<&Operation>) -> Option<&str> {
    completion.filter(|it| it.kind == Kind::Fail)?.error_name().filter(|name| !is_error_about_state(name))
}

/// Returns a copy of the history in which each refused operation is marked as indefinite, so it may have happened. An anomaly in
/// that copy can't be the model's fault.
fn with_indefinite_refusals(history: &History) -> History {
    let mut lenient = History::new();

    for mut entry in history.operations().iter().cloned() {
        if refusal(Some(&entry)).is_some() {
            entry.kind = Kind::Info;
        }
        if let Some(sender) = sender_of(history, entry.process) {
            set_sender(&mut lenient, entry.process, sender);
        }
        lenient.push(entry).expect("the order is the same");
    }
    lenient
}

fn request_line(request: Request<'_>, sender: &str) -> String {
    let kind = Value::from(request.f);
    let mut line = format!(r#"{{"src":"{sender}","dest":"n1","body":{{"type":{kind},"msg_id":1"#);
    if let Value::Object(fields) = request.fields {
        for (name, value) in fields {
            write!(line, ",{}:{value}", Value::from(name.as_str())).expect("a string accepts everything");
        }
    }
    line.push_str("}}");
    line
}

fn read_reply(request: Request<'_>, body: Option<Value>) -> Result<Answer, CheckError> {
    let body = body.ok_or_else(|| format!("the model does not reply to {request} at once"))?;

    match ErrorReply::of(&body) {
        Some(error) if error.is_unhandled() => {
            let text = error.text.as_str().unwrap_or_default();
            let advice = outside_model_advice(request.f);
            Err(format!("the model can't handle {request}: {text}; {advice}").into())
        }
        _ => Ok(answer_of(body)),
    }
}

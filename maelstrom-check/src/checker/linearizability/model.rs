//! Checks linearizability against the sequential specification of any protocol. The workbench implements the
//! specification for nodes.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

pub use super::specification::{Numbers, State};
use super::{
    answer::Returned,
    budget::{Budget, SharedBudget},
    model_run::ModelRun,
    objects::{Object, check_objects},
    receiver::{RequestsOnly, Start},
    search::Calls,
    uncompared::{Refusal, UncomparedErrors},
};
use crate::{
    Quirk, Value,
    checker::{CheckError, CheckResult, Options, Verdict, Warning, format},
    history::{History, Kind, Process, senders::sender_of},
};

/// A running sequential specification, which can be put into any state that it has been in. It starts in state 0.
pub trait StateMachine {
    /// Returns the reply to a request in a state.
    ///
    /// # Errors
    /// If the specification does not cover the request.
    fn reply(&mut self, state: State, request: Request<'_>) -> Result<Reply, CheckError>;

    /// Returns the state after the last request. This is separate from `reply`, because most replies differ from the recorded
    /// one, and then the state is not needed.
    fn next_state(&mut self) -> State;

    /// Returns a state as counterexamples show it.
    fn describe(&self, state: State) -> Value;
}

/// What a client asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Request<'h> {
    /// The function, such as `read`.
    pub f: &'h str,
    /// The request's arguments by name, or null.
    pub fields: &'h Value,
}

/// Formats the request as `` `balance {"account":"a"}` ``.
impl fmt::Display for Request<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.fields {
            Value::Null => write!(f, "`{}`", self.f),
            fields => write!(f, "`{} {}`", self.f, format::value(fields)),
        }
    }
}

/// The fields of a reply, or the name of an error.
pub type Reply = Result<Value, &'static str>;

/// Checks whether a history is linearizable to a state machine. `start` is called for each value of the field
/// `independent_by`.
///
/// The machine is a trait object so that the search is compiled once, with this crate's optimisations.
pub fn check_state_machine(
    history: &History,
    start: fn() -> Box<dyn StateMachine>,
    independent_by: Option<&str>,
    options: &Options,
) -> CheckResult {
    check(history, &|| Box::new(RequestsOnly(start())), independent_by, options)
}

pub(super) fn check(
    history: &History,
    start: Start<'_>,
    independent_by: Option<&str>,
    options: &Options,
) -> CheckResult {
    let result = linearize(history, start, independent_by, options, None);
    if result.verdict() != Verdict::Valid {
        return result;
    }

    let mut errors = UncomparedErrors::of_history(history, start, independent_by);
    for refusal in errors.shared() {
        if linearize(history, start, independent_by, options, Some(&refusal)).verdict() == Verdict::Invalid {
            errors.add_unexplained(refusal);
        }
    }
    result.warn(errors.warnings().into_iter().map(|text| Warning::new(Quirk::UncheckedRefusals, text, 1)))
}

/// Searches for a legal order. If `strict` is given, the model has to return that refusal wherever a node returned it.
fn linearize(
    history: &History,
    start: Start<'_>,
    independent_by: Option<&str>,
    options: &Options,
    strict: Option<&Refusal>,
) -> CheckResult {
    let check = |senders: Senders| {
        let objects = objects(history, independent_by, &ignored_messages(history, start)?, senders, strict)?;
        // Few objects are hard to check, and each needs some thousand replies of the model.
        let total = Budget::default();
        let budget =
            SharedBudget { total, per_object: total.steps / 40, per_call: 0, is_quick: options.quick };
        let run = |exchanges| ModelRun::new(exchanges, start());
        check_objects(history, &objects, run, budget).map(|(result, _)| result)
    };

    // Few models ask for the sender. For the others, equal calls of different clients can replace each other in the search.
    check(|_, _| None).or_else(|_| check(sender_of)).unwrap_or_else(CheckResult::failed)
}

/// A function that returns the sender that is passed to the model for the requests of a process.
type Senders = fn(&History, Process) -> Option<&str>;

/// A request and its reply.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Exchange<'h> {
    pub(super) request: Request<'h>,
    pub(super) sender: Option<&'h str>,
    /// The reply, or `None` if it is unknown. If it is a refusal rather than a result, it is only compared,
    /// and the exchange has no effect.
    pub(super) returned: Option<Returned<'h>>,
    /// Whether the model has to return the same reply even if that is not a result.
    is_strict: bool,
    pub(super) is_one_way: bool,
}

impl Exchange<'_> {
    pub(super) fn allows(&self, of_model: Returned<'_>) -> bool {
        self.returned.is_none_or(|it| if self.is_strict { it.matches(of_model) } else { it.fits(of_model) })
    }
}

pub(super) type Exchanges<'h> = Numbers<Exchange<'h>>;

/// Returns the types of the one-way messages for which the machine has no handler. They change none of its objects.
fn ignored_messages<'h>(history: &'h History, start: Start<'_>) -> Result<BTreeSet<&'h str>, CheckError> {
    let mut seen = BTreeSet::new();
    let mut ignored = BTreeSet::new();

    for (_, entry) in history.client_operations().filter(|(_, entry)| entry.is_one_way()) {
        let message = Request { f: &entry.f, fields: &entry.value };

        if !seen.insert(message.f) {
            continue;
        }

        let mut machine = start();
        machine.set_sender(sender_of(history, entry.process));
        if !machine.receive(0, message)? {
            ignored.insert(message.f);
        }
    }
    Ok(ignored)
}

fn objects<'h>(
    history: &'h History,
    independent_by: Option<&str>,
    ignored: &BTreeSet<&str>,
    senders: Senders,
    strict: Option<&Refusal>,
) -> Result<Vec<Object<'h, Exchanges<'h>>>, CheckError> {
    static ALL: Value = Value::Null;
    let mut objects: BTreeMap<&Value, Object<'h, Exchanges<'h>>> = BTreeMap::new();
    for (invoked, invocation) in history.client_operations().filter(|(_, it)| it.kind == Kind::Invoke) {
        let is_one_way = invocation.is_one_way();
        if is_one_way && ignored.contains(&*invocation.f) {
            continue;
        }

        let key = match independent_by {
            None => &ALL,
            Some(field) => invocation.value.get(field).ok_or_else(|| {
                let f = &invocation.f;
                let advice = outside_model_advice(f);
                let text =
                    format!("`{f}` has no field `{field}`, by which operations are independent; {advice}");
                CheckError::malformed(invocation.index, text)
            })?,
        };
        let object = objects.entry(key).or_insert_with(|| Object {
            key,
            name: independent_by
                .map_or_else(|| "the history".to_owned(), |field| format!("{field} {}", format::value(key))),
            calls: Calls::default(),
            failed: Vec::new(),
            data: Numbers::default(),
        });
        let completed = history.other_half(invoked);
        let completion = completed.map(|completed| &history.operations()[completed]);

        let error = completion.and_then(Returned::error_of);
        let is_strict =
            strict.is_some() && error.and_then(|it| Refusal::of(&invocation.f, it)).as_ref() == strict;
        let returned = if is_strict { error } else { completion.and_then(Returned::of) };

        let request = Request { f: &invocation.f, fields: &invocation.value };
        let sender = senders(history, invocation.process);
        let mut add = |returned, outcome| {
            let effect = object.data.number(Exchange { request, sender, returned, is_strict, is_one_way });
            object.add(effect, outcome, invoked, completed);
        };

        if returned.is_some() {
            add(returned, Kind::Ok);
        }
        if !returned.is_some_and(Returned::is_result) {
            add(None, completion.map_or(Kind::Info, |completion| completion.kind));
        }
    }
    Ok(objects.into_values().collect())
}

/// Returns the name of an error that says something about the state.
pub fn error_about_state(error: Option<&Value>) -> Option<&str> {
    let name = error?.as_list()?.first()?.as_str()?;
    is_error_about_state(name).then_some(name)
}

/// Whether the error of this name is a result, which a specification has to give too, rather than a refusal to serve.
pub fn is_error_about_state(name: &str) -> bool {
    matches!(name, "key-does-not-exist" | "key-already-exists" | "precondition-failed")
}

/// Returns advice on how to exclude requests of type `f` from a test's model.
pub fn outside_model_advice(f: &str) -> String {
    format!("if it changes nothing that the model specifies, add `.outside_model([\"{f}\"])`")
}

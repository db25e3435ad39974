//! Models: nodes as sequential specifications of any protocol.

use std::{collections::BTreeMap, hash::Hash};

use maelstrom::Node;

use super::{
    model_run::ModelRun,
    objects::{Object, check_objects},
    search::{Budget, Calls},
    specification::Numbers,
};
use crate::{
    Value,
    checker::{CheckError, CheckResult, Options, format},
    history::{History, Kind},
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
/// not happen, and after all others it may have.
///
/// The search has a budget, counted in steps, so that verdicts do not depend on the machine. A history that exhausts it is
/// unknown.
pub fn check_model<M: Model>(
    history: &History,
    independent_by: Option<&str>,
    options: &Options,
) -> CheckResult {
    let check = || {
        let objects = objects(history, independent_by)?;
        // Few objects are hard to check, and each needs some thousand replies of the model.
        let budget = Budget::default().split(objects.len().min(40));
        check_objects(history, &objects, ModelRun::<M>::new, budget, options.quick).map(|(result, _)| result)
    };
    check().unwrap_or_else(CheckResult::failed)
}

/// A request and its reply.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Exchange<'h> {
    pub(super) f: &'h str,
    pub(super) fields: &'h Value,
    /// The fields of the reply, or the name of an error about the state. `None` if it is unknown.
    pub(super) returned: Option<Result<&'h Value, &'h str>>,
}

pub(super) type Exchanges<'h> = Numbers<Exchange<'h>>;

fn objects<'h>(
    history: &'h History,
    independent_by: Option<&str>,
) -> Result<Vec<Object<'h, Exchanges<'h>>>, CheckError> {
    static ALL: Value = Value::Null;
    let mut objects: BTreeMap<&Value, Object<'h, Exchanges<'h>>> = BTreeMap::new();
    for (invoked, invocation) in history.client_operations().filter(|(_, it)| it.kind == Kind::Invoke) {
        let key = match independent_by {
            None => &ALL,
            Some(field) => invocation.value.get(field).ok_or_else(|| {
                let text =
                    format!("`{}` has no field `{field}`, by which operations are independent", invocation.f);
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
        let (returned, outcome) = match completion.map(|completion| (completion.kind, completion)) {
            Some((Kind::Ok, completion)) => (Some(Ok(&completion.value)), Kind::Ok),
            Some((Kind::Fail, completion)) => match error_about_state(completion.error.as_ref()) {
                Some(name) => (Some(Err(name)), Kind::Ok),
                None => (None, Kind::Fail),
            },
            _ => (None, Kind::Info),
        };
        let effect = object.data.number(Exchange { f: &invocation.f, fields: &invocation.value, returned });
        object.add(effect, outcome, invoked, completed);
    }
    Ok(objects.into_values().collect())
}

/// Returns the name of an error that says something about the state.
fn error_about_state(error: Option<&Value>) -> Option<&str> {
    let name = error?.as_list()?.first()?.as_str()?;
    ["key-does-not-exist", "key-already-exists", "precondition-failed"].contains(&name).then_some(name)
}

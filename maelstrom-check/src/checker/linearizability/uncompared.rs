//! Finds errors that a model also returns, and that pass only because they are not compared with the model.
//!
//! A node may refuse a request for reasons that no model knows, so most codes pass in any state. But if the model has the same
//! refusal, its author will believe that it is checked.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    answer::{Answer, Returned},
    model::{Request, State, is_error_about_state},
    receiver::Start,
};
use crate::{
    Value,
    history::{History, senders::sender_of},
};

/// One code of error, in reply to one type of request.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Refusal {
    request: String,
    error: String,
    /// The numeric code, if the node defines it, since all such codes share one name.
    own_code: Option<i64>,
}

/// The refusals of a model and of nodes, as far as they were seen.
#[derive(Debug, Default)]
pub struct UncomparedErrors {
    /// The refusals of the model, and whether each ever had data.
    of_model: BTreeMap<Refusal, bool>,
    /// The refusals of nodes, and whether each ever had data.
    of_nodes: BTreeMap<Refusal, bool>,
    /// The refusals that a node has given in a state in which the model would not.
    unexplained: BTreeSet<Refusal>,
}

impl Refusal {
    /// Returns the refusal in an answer to this type of request, or `None` if the answer is not an error.
    pub fn new(request: &str, answer: &Answer) -> Option<Self> {
        Self::of(request, answer.borrowed())
    }

    pub(super) fn of(request: &str, returned: Returned<'_>) -> Option<Self> {
        let error = returned.error?.to_owned();
        let own_code = returned.data.get("code").and_then(Value::as_i64);

        Some(Self { request: request.to_owned(), error, own_code })
    }

    fn describe(&self) -> String {
        let error = self.own_code.map_or_else(|| format!("`{}`", self.error), |code| code.to_string());
        format!("a node answered `{}` with the error {error}", self.request)
    }
}

impl UncomparedErrors {
    /// Collects the errors of a history, and those that the model gives to its requests.
    pub(super) fn of_history(history: &History, start: Start<'_>, independent_by: Option<&str>) -> Self {
        let mut errors = Self::default();

        for (_, entry) in history.outline().client_operations() {
            // An error about the state without data is compared as a whole.
            let error = Returned::error_of(entry).filter(|it| !it.is_result() || !it.data.is_null());
            if let Some(error) = error {
                note(&mut errors.of_nodes, &entry.f, error);
            }
        }

        if !errors.of_nodes.is_empty() {
            errors.ask_model(history, start, independent_by);
        }
        errors
    }

    /// Notes an answer of the model to a type of request.
    pub fn add_of_model(&mut self, request: &str, answer: &Answer) {
        note(&mut self.of_model, request, answer.borrowed());
    }

    /// Notes an answer of a node to a type of request.
    pub fn add_of_node(&mut self, request: &str, answer: &Answer) {
        note(&mut self.of_nodes, request, answer.borrowed());
    }

    /// Records that a node returned a refusal in a state in which the model would not.
    pub fn add_unexplained(&mut self, refusal: Refusal) {
        self.unexplained.insert(refusal);
    }

    /// Whether the model has given this refusal.
    pub fn is_of_model(&self, refusal: &Refusal) -> bool {
        self.of_model.contains_key(refusal)
    }

    /// Returns the refusals that both a node and the model have returned, and that the checker accepts in any state.
    pub(super) fn shared(&self) -> Vec<Refusal> {
        let lenient = self.of_nodes.keys().filter(|refusal| !is_error_about_state(&refusal.error));
        lenient.filter(|refusal| self.is_of_model(refusal)).cloned().collect()
    }

    /// Returns a warning for each error of the model that a node may have returned wrongly without failing the check.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();

        for (refusal, has_data) in &self.of_model {
            let answered = refusal.describe();

            if self.unexplained.contains(refusal) {
                warnings.push(format!(
                    "{answered}, which the model gives only in other states. That passes, since a node may refuse to \
                     serve: give an error about the state the code 20, 21 or 22"
                ));
            }
            if !has_data && self.of_nodes.get(refusal) == Some(&true) {
                warnings.push(format!(
                    "{answered} and data that was not compared, since the model's error has none: send it from the \
                     model too, as `typed_error` does"
                ));
            }
        }
        warnings
    }

    /// Replays the history's requests on the model to collect the errors that it returns. The refused requests are included,
    /// since a node that refuses too early would keep the model from reaching the state in which it refuses. Each refused request
    /// is also tried in the initial state.
    fn ask_model(&mut self, history: &History, start: Start<'_>, independent_by: Option<&str>) {
        let mut model = start();
        let mut states: BTreeMap<Option<&Value>, State> = BTreeMap::new();

        for (invocation, completion) in history.outline().invocations() {
            let request = Request { f: &invocation.f, fields: &invocation.value };
            let key = independent_by.and_then(|field| invocation.value.get(field));
            let state = states.entry(key).or_default();
            model.set_sender(sender_of(history, invocation.process));

            if completion.and_then(Returned::error_of).is_some()
                && let Ok(answer) = model.answer(State::default(), request)
            {
                self.add_of_model(request.f, &answer);
            }

            if let Ok(answer) = model.answer(*state, request) {
                self.add_of_model(request.f, &answer);
            }
            *state = model.next_state();
        }
    }
}

fn note(refusals: &mut BTreeMap<Refusal, bool>, request: &str, returned: Returned<'_>) {
    if let Some(refusal) = Refusal::of(request, returned) {
        *refusals.entry(refusal).or_default() |= !returned.data.is_null();
    }
}

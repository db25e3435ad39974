//! The verdicts of a workload's checker on all histories of a search.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use maelstrom::ErrorCode;

use super::messages::MessageId;
use crate::{Run, Value, checker::Verdict, history::Kind};

/// Errors with which a node has served a request.
const RESULTS: [ErrorCode; 2] = [ErrorCode::KeyDoesNotExist, ErrorCode::PreconditionFailed];

#[derive(Default)]
pub(super) struct Verdicts {
    /// By the requests and replies of a history.
    by_events: HashMap<Vec<MessageId>, Verdict>,
    /// All types of operations, each with its first error.
    invoked: BTreeMap<String, Option<Value>>,
    /// The types of which one was served.
    served: BTreeSet<String>,
}

impl Verdicts {
    pub(super) fn get(&self, events: &[MessageId]) -> Option<Verdict> {
        self.by_events.get(events).copied()
    }

    pub(super) fn add(&mut self, events: &[MessageId], run: &Run) {
        self.by_events.insert(events.to_vec(), run.verdict());
        for operation in run.history.operations() {
            let first_error = self.invoked.entry(operation.f.to_string()).or_default();
            *first_error = first_error.take().or_else(|| operation.error.clone());
            let error = operation.error.as_ref().and_then(|error| error.as_list()?.first()?.as_str());
            if operation.kind == Kind::Ok || RESULTS.iter().any(|code| error == Some(code.name())) {
                self.served.insert(operation.f.to_string());
            }
        }
    }

    /// Returns why a complete search without a failure says nothing, if it does.
    pub(super) fn warning(&self) -> Option<String> {
        let Some((f, error)) = self.invoked.iter().find(|(f, _)| !self.served.contains(*f)) else {
            let is_decided =
                self.invoked.is_empty() || self.by_events.values().any(|it| *it == Verdict::Valid);
            return (!is_decided)
                .then(|| "the checker could not decide any history: allow more `operations`".to_owned());
        };
        let error = error.as_ref().map_or("no reply".to_owned(), Value::to_string);
        Some(format!(
            "no `{f}` succeeded in any order ({error}). Is this the node's workload? Does it need `timers`, to elect a leader, \
             for example?"
        ))
    }
}

//! The verdicts of a workload's checker on the histories of all scripts, and which operations were served.

use std::collections::BTreeMap;

use maelstrom_check::checker::model::error_about_state;

use super::{Exchange, Histories};
use crate::{
    Run, Value,
    checker::Verdict,
    harness::reply::{ErrorClass, ErrorReply},
    history::Kind,
    model_check::{Oracle, doubt::Doubt, hashing::FastMap, ids::MessageId, messages::Messages},
};

#[derive(Default)]
pub(crate) struct Verdicts {
    by_events: FastMap<Vec<MessageId>, Verdict>,
    /// By the function of operations, such as `read`.
    coverage: BTreeMap<String, Coverage>,
}

#[derive(Default)]
struct Coverage {
    is_served: bool,
    first_error: Option<Value>,
}

impl Verdicts {
    /// Returns the verdict on the history with these requests and replies, if it was checked.
    pub(crate) fn get(&self, events: &[MessageId]) -> Option<Verdict> {
        self.by_events.get(events).copied()
    }

    pub(crate) fn insert(&mut self, events: &[MessageId], checked: &Run) {
        self.by_events.insert(events.to_vec(), checked.verdict());

        for operation in checked.history.operations() {
            let coverage = self.coverage.entry(operation.f.to_string()).or_default();
            let error = operation.error.as_ref();

            coverage.is_served |= operation.kind == Kind::Ok || error_about_state(error).is_some();
            if coverage.first_error.is_none() {
                coverage.first_error = error.cloned();
            }
        }
    }

    /// Notes which calls in the node's own types were served in any of these histories.
    pub(in crate::model_check) fn add_calls(&mut self, histories: &Histories, messages: &Messages) {
        for Exchange { request, reply } in histories.exchanges() {
            let request = messages.get(request);
            // A one-way message has no outcome.
            if request.msg_id.is_none() {
                continue;
            }

            let coverage = self.coverage.entry(request.label().kind.clone()).or_default();
            let Some(reply) = reply else { continue };

            match ErrorReply::of(&messages.get(reply).body()) {
                Some(error) if error.class() != ErrorClass::Result => {
                    coverage.first_error.get_or_insert_with(|| error.to_recorded());
                }
                _ => coverage.is_served = true,
            }
        }
    }

    /// Returns why a complete search without a counterexample is vacuous, if it is.
    pub(crate) fn doubt(&self, oracle: Oracle) -> Option<Doubt> {
        // Scenarios may expect some of their calls to be refused.
        let has_only_scenarios = matches!(oracle, Oracle::Calls { has_load: false, .. });
        if has_only_scenarios && self.coverage.values().any(|coverage| coverage.is_served) {
            return None;
        }

        if let Some((f, coverage)) = self.coverage.iter().find(|(_, coverage)| !coverage.is_served) {
            return Some(Doubt::NeverServed { f: f.clone(), error: coverage.first_error.clone() });
        }

        let is_any_valid = self.by_events.values().any(|verdict| *verdict == Verdict::Valid);
        let has_verdicts = !self.coverage.is_empty() && !self.by_events.is_empty();
        (has_verdicts && !is_any_valid).then_some(Doubt::NeverDecided)
    }
}

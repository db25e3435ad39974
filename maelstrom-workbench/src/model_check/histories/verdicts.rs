//! The verdicts of a workload's checker on the histories of all sampled scripts.

use std::collections::BTreeMap;

use crate::{
    Run, Value,
    checker::Verdict,
    harness::reply::recorded_result,
    history::Kind,
    model_check::{doubt::Doubt, hashing::FastMap, ids::MessageId},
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

            coverage.is_served |= operation.kind == Kind::Ok || error.and_then(recorded_result).is_some();
            if coverage.first_error.is_none() {
                coverage.first_error = error.cloned();
            }
        }
    }

    /// Returns why a complete search without a counterexample is vacuous, if it is.
    pub(crate) fn doubt(&self) -> Option<Doubt> {
        if let Some((f, coverage)) = self.coverage.iter().find(|(_, coverage)| !coverage.is_served) {
            return Some(Doubt::NeverServed { f: f.clone(), error: coverage.first_error.clone() });
        }

        let is_any_valid = self.by_events.values().any(|verdict| *verdict == Verdict::Valid);
        (!self.coverage.is_empty() && !is_any_valid).then_some(Doubt::NeverDecided)
    }
}

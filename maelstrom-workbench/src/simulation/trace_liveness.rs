//! Detects liveness properties that can't be judged on a trace, since the trace lacks the events that they
//! wait for.
//!
//! A trace has any few operations of a load, or none, and need not have an upgrade. "A seat is sold" then fails for a
//! correct node, too. The empty trace tells such a property from one like "all nodes agree".

use super::{TestDefinition, node_states::DeclaredRule};
use crate::{
    harness::{properties::When, record::DiagnosticKind},
    model_check::{self, Exploration, FailingOrder, trace::Trace},
    timed::transcript::Transcriber,
};

impl TestDefinition {
    /// Runs the model check `check`. If that fails a liveness property which can't be judged on a trace, runs it again without
    /// that property.
    pub(super) fn with_fair_liveness(&self, check: &dyn Fn(&Self) -> Exploration) -> Exploration {
        let result = check(self);
        let Some(failure) = &result.failure else { return result };
        let Some(DiagnosticKind::Liveness(name)) = failure.run.problems.first().map(|it| &it.kind) else {
            return result;
        };

        let layout = self.layout();
        let has_optional_work =
            !self.has_no_load() || layout.has_upgrades() || !layout.spare_nodes.is_empty();
        if !has_optional_work || !self.clone().fails_empty_trace(name, failure) {
            return result;
        }

        let mut others = self.clone();
        others.properties.retain(|property| property.when != When::Eventually || *property.name != **name);
        others.with_fair_liveness(check).without_liveness_property(name)
    }

    /// Whether this property alone fails without the steps of a counterexample. Replicas never need an operation to converge.
    fn fails_empty_trace(mut self, name: &str, failure: &FailingOrder) -> bool {
        self.properties
            .retain(|property| *property.name == *name && matches!(property.rule, DeclaredRule::Holds(_)));

        let Trace { settings, version, .. } = failure.trace();
        let empty = Trace { settings, version, ..Trace::default() };
        let setup = |bounds| self.setup_of_trace(&empty, bounds, &mut Transcriber::default());

        let failure = model_check::replay(&setup, &empty).result.failure;
        failure.is_some_and(|failure| failure.run.has_problem(&DiagnosticKind::Liveness(name.to_owned())))
    }
}

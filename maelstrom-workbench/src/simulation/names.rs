//! Detects names in a test that match nothing. A property that looks for such a name sees nothing, and so
//! holds for any node.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
};

use maelstrom::driver_api::Messages;

use super::{Operations, TestDefinition};
use crate::{
    harness::record::{DiagnosticKind, Run},
    model_check::Exploration,
};

/// The names that properties have looked for, in one run or one model check.
#[derive(Default)]
pub(super) struct Lookups {
    /// The messages that each node type handles, if operations are named after requests.
    handled: Option<Vec<&'static Messages>>,
    /// The names that were looked up, by their kind, each with whether it was ever found.
    found: Mutex<BTreeMap<Named, BTreeMap<String, bool>>>,
}

/// What a name stands for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Named {
    Operation,
    RequestField,
    ReplyField,
    StoredKey,
}

impl Lookups {
    pub(super) fn note(&self, kind: Named, name: &str, is_found: bool) {
        let mut found = self.found.lock().unwrap_or_else(PoisonError::into_inner);
        let names = found.entry(kind).or_default();

        if let Some(was_found) = names.get_mut(name) {
            *was_found |= is_found;
        } else {
            names.insert(name.to_owned(), is_found);
        }
    }

    /// Whether an operation of this name could succeed.
    pub(super) fn may_be_operation(&self, name: &str) -> bool {
        let handles =
            |node: &&Messages| node.has_fallback || node.handles(name) || node.part_for(name).is_some();

        self.handled.as_ref().is_none_or(|nodes| nodes.iter().any(handles))
    }

    /// Returns a warning for each name that was never found, unless a problem has cut the run short.
    pub(super) fn warnings(&self, run: Option<&Run>) -> Vec<String> {
        let mut problems = run.iter().flat_map(|run| &run.problems);
        if !problems.all(|problem| matches!(problem.kind, DiagnosticKind::Liveness(_))) {
            return Vec::new();
        }

        let mut warnings = Vec::new();
        for (named, names) in &*self.found.lock().unwrap_or_else(PoisonError::into_inner) {
            let lack = match named {
                Named::Operation => "no operation of this name was acknowledged",
                Named::RequestField => "no request had this field",
                Named::ReplyField => "no reply had this field",
                Named::StoredKey => "no node had stored this key",
            };

            let unmatched = names.iter().filter(|(_, was_found)| !**was_found);
            warnings.extend(unmatched.map(|(name, _)| format!("a property looked for `{name}`, but {lack}")));
        }
        warnings
    }
}

impl TestDefinition {
    /// Returns a copy of the test with an empty record of looked-up names, for one run or model check.
    pub(super) fn with_new_lookups(&self) -> Self {
        let types = self.roles.iter().flat_map(|role| &role.versions);
        let handled = matches!(self.operations, Operations::Typed(_))
            .then(|| types.map(|it| it.messages.declared()).collect());

        Self { lookups: Arc::new(Lookups { handled, ..Lookups::default() }), ..self.clone() }
    }

    /// Adds a warning to the result of a model check for each name or fingerprinted type that matched nothing.
    pub(super) fn with_unmatched_names(&self, mut result: Exploration) -> Exploration {
        let mut warnings = self.lookups.warnings(result.failure.as_ref().map(|failure| &failure.run));

        for (id, name) in &self.fingerprinted {
            if self.roles.iter().flat_map(|role| &role.versions).all(|version| version.id != *id) {
                warnings.push(format!("`fingerprint_of` has no effect: no role or version is a `{name}`"));
            }
        }

        result.warnings.extend(warnings);
        result
    }
}

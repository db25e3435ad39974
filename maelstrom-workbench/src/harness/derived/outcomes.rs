//! The evidence of a derived load. Most of its calls may be refused in one run, but each handler has to succeed in some run.

use std::collections::{BTreeMap, BTreeSet};

use super::{DerivedLoad, handler::Handler, shape::Shape, stalls::Stall};
use crate::{
    base::history::{History, Kind, NO_REPLY, OperationError, is_transient, without_numbers},
    harness::record::RunRecord,
};

/// How the calls of any number of runs have ended. The order of the runs makes no difference.
#[derive(Debug, Default)]
pub(crate) struct Outcomes {
    succeeded: BTreeSet<String>,
    /// By the type of the request, and by the error without its numbers.
    errors: BTreeMap<String, BTreeMap<String, Occurrences>>,
    /// The stall with the lowest seed.
    stall: Option<(u64, Stall)>,
}

#[derive(Debug)]
struct Occurrences {
    count: usize,
    least: OperationError,
}

impl Outcomes {
    pub(crate) fn add(&mut self, run: &RunRecord, nodes: &[String]) {
        self.add_completions(&run.history);

        let stall = Stall::find(&run.history, &run.faults, nodes).map(|stall| (run.seed, stall));
        self.stall = self.stall.take().into_iter().chain(stall).min();
    }

    /// Returns the warning about handlers that have stopped answering, with its seed.
    pub(crate) fn stall(&self) -> Option<(String, u64)> {
        self.stall.as_ref().map(|(seed, stall)| (stall.to_string(), *seed))
    }

    fn add_completions(&mut self, history: &History) {
        for (_, entry) in history.outline().client_operations() {
            if entry.kind == Kind::Invoke || self.succeeded.contains(&*entry.f) {
                continue;
            }
            if entry.kind == Kind::Ok || entry.is_one_way() {
                self.succeeded.insert(entry.f.to_string());
                continue;
            }

            let error = OperationError::of(entry);
            let alike = self
                .errors
                .entry(entry.f.to_string())
                .or_default()
                .entry(without_numbers(&error.to_string()));
            let alike = alike.or_insert_with(|| Occurrences { count: 0, least: error.clone() });

            alike.count += 1;
            if error < alike.least {
                alike.least = error;
            }
        }
    }

    /// Describes each handler that has never succeeded, with the remedy.
    pub(crate) fn untested(&self, load: &DerivedLoad) -> Vec<String> {
        let mut untested = BTreeMap::new();

        for handler in load.versions.iter().flatten().filter(|it| !self.succeeded.contains(&it.kind)) {
            untested.insert(&handler.kind, self.describe(handler));
        }
        for kind in load.left_to_other_loads.iter().filter(|kind| !self.succeeded.contains(*kind)) {
            untested.extend(self.commonest_error(kind).map(|(text, _)| (kind, text)));
        }
        untested.into_values().collect()
    }

    fn describe(&self, handler: &Handler) -> String {
        let kind = &handler.kind;
        let Some((text, error)) = self.commonest_error(kind) else {
            return format!("`{kind}` was never called: add runs");
        };

        // A parameter of which no value is known is surely to blame.
        let is_unknown = |shape: &Shape| shape.example().is_none();
        let has_unknown = handler.parameters.iter().any(|parameter| is_unknown(&parameter.shape));
        let suspects =
            handler.parameters.iter().filter(|parameter| is_unknown(&parameter.shape) == has_unknown);
        let lines: Vec<String> =
            suspects.map(|it| format!("`.values(\"{kind}.{}\", […])`", it.name.text)).collect();

        let remedy = if error.name == NO_REPLY {
            "wait longer with `.client_timeout(…)`".to_owned()
        } else if lines.is_empty() {
            "give `.values(…)` to the calls that have to come before it".to_owned()
        } else {
            format!("give it values that it accepts with {}", lines.join(" or "))
        };
        format!(
            "{text}\n  {remedy}, add runs if it needs many calls before it, or leave it out with `.skip({kind:?})`"
        )
    }

    fn commonest_error(&self, kind: &str) -> Option<(String, &OperationError)> {
        let errors = self.errors.get(kind)?;
        let calls: usize = errors.values().map(|alike| alike.count).sum();

        // The errors that faults cause say nothing about the arguments.
        let Occurrences { count, least } =
            errors.values().max_by_key(|it| (!is_transient(&it.least.name), it.count))?;

        Some((format!("`{kind}` never succeeded; {count} of its {calls} calls ended with {least}"), least))
    }
}

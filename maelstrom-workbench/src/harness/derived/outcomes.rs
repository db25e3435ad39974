//! Collects the outcomes of each handler over the runs of a derived test.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::driver_api::{Evidence, Fact};

use super::{
    DerivedLoad,
    memory::{Memory, suits},
    name::Words,
    stalls::Stall,
    successes::Successes,
};
use crate::{
    Value,
    base::history::{History, Kind, OperationError, is_transient, without_numbers},
    harness::{
        detectors::durable_timers::TimerFindings,
        handler_coverage::HandlerCoverage,
        record::{DiagnosticKind, Run},
    },
};

/// The accumulated outcomes of the runs of a derived test. The order in which runs are added makes no difference.
#[derive(Debug, Default)]
pub(crate) struct Outcomes {
    pub(super) runs: u64,
    /// The outcomes of the calls, by the type of the request.
    pub(super) calls: BTreeMap<String, Calls>,
    /// The facts that engines have reported about each handler, each with the lowest seed that shows it and its text in that run.
    pub(super) facts: BTreeMap<(String, Fact), (u64, String)>,
    pub(super) has_changed_fields: bool,
    pub(super) coverage: HandlerCoverage,
    pub(super) timers: TimerFindings,
    /// Why a replayed schedule does not fit the node.
    pub(super) mismatches: BTreeSet<String>,
    /// The names and owners of the values in successful writes and their replies.
    names_of_writes: BTreeSet<(Words, Words)>,
}

/// How the calls of one handler have ended.
#[derive(Debug, Default)]
pub(super) struct Calls {
    pub(super) successes: Successes,
    /// The errors, by their text without numbers. They are counted only until the first success.
    pub(super) errors: BTreeMap<String, Occurrences>,
}

#[derive(Debug)]
pub(super) struct Occurrences {
    pub(super) count: usize,
    pub(super) least: OperationError,
}

impl Outcomes {
    pub(crate) fn add(&mut self, run: &Run, load: &DerivedLoad) {
        self.runs += 1;
        self.add_history(&run.history, load);
        self.add_evidence(&run.evidence, &run.handlers, run.seed);
        self.timers.add_run(run);
        let mismatches = run.typed_warnings().filter(|it| it.kind == DiagnosticKind::OutdatedSchedule);
        self.mismatches.extend(mismatches.map(|it| it.text.clone()));

        let facts = &run.evidence.facts;

        // Without the final year, only a row of timeouts shows a handler that polls for ever.
        if run.schedule.final_jumps.is_empty()
            && let Some(stall) = Stall::find(&run.history, &run.faults, &run.schedule.nodes)
        {
            for kind in stall.into_handlers().filter(|kind| facts.contains_key(&(kind.clone(), Fact::Open))) {
                self.add_fact((kind, Fact::Unanswered), run.seed, "");
            }
        }
    }

    /// Adds what engines have reported.
    pub(crate) fn add_evidence(&mut self, evidence: &Evidence, handlers: &HandlerCoverage, seed: u64) {
        self.has_changed_fields |= evidence.has_changed_fields;
        self.coverage.add(handlers);

        for (fact, text) in &evidence.facts {
            self.add_fact(fact.clone(), seed, text);
        }
    }

    pub(crate) fn add_timers(&mut self, timers: &TimerFindings) {
        self.timers.add(timers);
    }

    /// Records a successful reply. Returns whether the reply is negative, such as `false` or `None`.
    pub(crate) fn add_success(&mut self, kind: &str, reply: &Value, load: &DerivedLoad) -> bool {
        let returns_value = load.handlers().any(|it| it.kind == kind && it.returns_value());
        self.calls.entry(kind.to_owned()).or_default().successes.add(reply, returns_value)
    }

    pub(super) fn has(&self, handler: &str, fact: Fact) -> bool {
        self.facts.contains_key(&(handler.to_owned(), fact))
    }

    /// Whether a handler has ever succeeded, according to a client or an engine. A long poll may succeed only after its client
    /// has given up.
    pub(super) fn has_succeeded(&self, kind: &str) -> bool {
        self.has(kind, Fact::Succeeded) || self.calls.get(kind).is_some_and(|calls| calls.successes.count > 0)
    }

    /// Whether a successful write has had a value whose name matches this field.
    pub(super) fn has_values_for(&self, field: Words) -> bool {
        self.names_of_writes.iter().any(|(name, owner)| suits(*name, *owner, field))
    }

    pub(crate) fn add_fact(&mut self, fact: (String, Fact), seed: u64, text: &str) {
        if self.facts.get(&fact).is_none_or(|(lowest, known)| (seed, text) < (*lowest, known)) {
            self.facts.insert(fact, (seed, text.to_owned()));
        }
    }

    fn add_history(&mut self, history: &History, load: &DerivedLoad) {
        let mut unseen_writes: BTreeSet<&str> =
            load.handlers().filter(|it| !it.is_read()).map(|it| &*it.kind).collect();

        for (invocation, _) in history.outline().invocations() {
            let Some(entry) = history.completion(invocation) else { continue };

            if entry.kind != Kind::Ok && !entry.is_one_way() {
                let calls = self.calls.entry(entry.f.to_string()).or_default();
                if calls.successes.count == 0 {
                    calls.add_error(OperationError::of(&entry));
                }
                continue;
            }

            let reply = if entry.is_one_way() { &Value::Null } else { &entry.value };
            let is_refusal = self.add_success(&entry.f, reply, load);

            if !is_refusal && unseen_writes.remove(&*entry.f) {
                for value in [&invocation.value, &entry.value] {
                    let leaves = Memory::default().leaves(value, Words::of(&entry.f));
                    self.names_of_writes.extend(leaves.iter().map(|(_, known)| (known.name, known.owner)));
                }
            }
        }
    }
}

impl Calls {
    /// Returns the most frequent error. Errors that faults cause say nothing about the arguments, so they rank last.
    pub(super) fn commonest_error(&self) -> Option<&Occurrences> {
        self.errors.values().max_by_key(|it| (!is_transient(&it.least.name), it.count))
    }

    fn add_error(&mut self, error: OperationError) {
        let alike = self.errors.entry(without_numbers(&error.to_string()));
        let alike = alike.or_insert_with(|| Occurrences { count: 0, least: error.clone() });

        alike.count += 1;
        if error < alike.least {
            alike.least = error;
        }
    }
}

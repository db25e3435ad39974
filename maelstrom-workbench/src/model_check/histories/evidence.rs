//! The evidence of a whole search: the verdicts on its histories, and which operations were served in any.

use std::{
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

use maelstrom_check::__private::{Asked, Tally, rule::Gap, unobserved};

use super::{Exchange, Histories, repeats::Repeats};
use crate::{
    base::history::Kind,
    harness::{
        checker::{Verdict, Warning},
        record::{Diagnostic, DiagnosticKind, Run},
        typed::IDLE_MODEL,
    },
    model_check::{
        Oracle, Setup, doubt,
        hashing::FastMap,
        ids::{Address, MessageId},
        messages::Messages,
        recording::missing_evidence,
    },
};

#[derive(Default)]
pub(crate) struct Evidence {
    by_events: FastMap<Vec<MessageId>, Judgement>,
    /// The operations of all traces together.
    tally: Tally,
    repeats: Repeats,
    uncompared_errors: BTreeSet<String>,
    /// For each number of successful operations, whether any history with that number is valid.
    is_any_valid: BTreeMap<usize, bool>,
    /// Whether a read in any history has observed a write. If not, `unobserved` has the warning for the last history.
    has_observed: bool,
    unobserved: Option<Warning>,
    /// Whether a scenario has drawn random numbers.
    pub(crate) has_drawing_scenario: bool,
    /// Whether a scenario has read its clock.
    pub(crate) has_timing_scenario: bool,
    /// An error that a scenario has passed on in some trace, without failing.
    pub(crate) scenario_error: Option<String>,
}

/// What a workload's checker and the rule for verdicts say of one history.
#[derive(Clone)]
pub(crate) struct Judgement {
    pub(crate) verdict: Verdict,
    pub(crate) missing_evidence: Option<Rc<str>>,
}

impl Evidence {
    /// Returns the judgement of the history with these requests and replies, if it was checked.
    pub(crate) fn get(&self, events: &[MessageId]) -> Option<&Judgement> {
        self.by_events.get(events)
    }

    pub(crate) fn insert(&mut self, setup: &Setup, events: &[MessageId], checked: &Run) -> Judgement {
        let missing_evidence = missing_evidence(setup, checked).map(Rc::from);
        let judgement = Judgement { verdict: checked.verdict(), missing_evidence };
        self.by_events.insert(events.to_vec(), judgement.clone());

        let successes = checked.history.operations().iter().filter(|entry| entry.kind == Kind::Ok).count();
        *self.is_any_valid.entry(successes).or_default() |= judgement.verdict == Verdict::Valid;

        if !self.has_observed {
            self.unobserved = unobserved(setup.name(), &checked.history);
            self.has_observed = self.unobserved.is_none();
        }

        self.tally.add_history(&checked.history);
        judgement
    }

    /// Notes which requests were answered in any of these histories.
    pub(in crate::model_check) fn add_exchanges(&mut self, histories: &Histories, messages: &Messages) {
        self.repeats.add(histories, messages);
        self.uncompared_errors.extend(histories.uncompared_errors());

        for &Exchange { request, reply } in &histories.exchanges {
            let request = messages.get(request);

            // What a setup has achieved is no evidence for the load.
            if matches!(request.src, Address::Client(client) if histories.is_of_setup(client)) {
                continue;
            }

            // A one-way message has no outcome. A workload's operations were added when their histories were checked.
            if request.msg_id.is_some() && request.op.is_none() {
                let label = request.label();
                let asked = Asked {
                    f: request.function().into(),
                    node: Some((&label.dest).into()),
                    ..Asked::default()
                };
                self.tally.add(asked, &messages.outcome(reply));
            }
        }
    }

    /// Returns why a complete search without a counterexample is not valid, or else warnings about it.
    pub(crate) fn assess(&self, setup: &Setup) -> Result<Vec<String>, Diagnostic> {
        let mut warnings: Vec<String> = self.uncompared_errors.iter().cloned().collect();

        let inside = self.tally.sum(|asked| !setup.outside_model.iter().any(|f| **f == *asked.f));
        if inside.count == 0 && !setup.outside_model.is_empty() {
            return Err(doubt::missing_evidence(IDLE_MODEL.to_owned(), None));
        }

        // Scenarios may expect some of their calls to be refused.
        let has_only_scenarios = matches!(setup.oracle, Oracle::Calls { has_load: false, .. });
        let total = self.tally.total();
        if has_only_scenarios && (total.count == 0 || total.is_served()) {
            return Ok(warnings);
        }

        let mut options = setup.test.checks.interrupted(true);
        options.may_fail = false;

        for gap in self.tally.gaps(setup.name(), &options) {
            match gap {
                Gap::Unserved { f, .. } => {
                    let of_requests = self.tally.by_request(|_| true).remove(f.as_str());
                    let error =
                        of_requests.unwrap_or_else(|| self.tally.sum(|asked| asked.f == f)).describe_error();
                    return Err(doubt::never_served(&f, &error));
                }
                _ if gap.verdict() == Verdict::Valid => warnings.push(gap.to_string()),
                _ => return Err(doubt::missing_evidence(gap.to_string(), None)),
            }
        }
        warnings.extend(self.unobserved.as_ref().map(Warning::to_string));
        warnings.extend(self.repeats.warnings());

        if let Some((node, _)) = self.tally.silent_nodes().next() {
            return Err(Diagnostic::new(
                DiagnosticKind::SilentNode,
                format!("{node} replied to no request in any trace"),
            ));
        }

        // A checker may need a few operations to decide anything, but then it has to go on deciding.
        match self.is_any_valid.last_key_value() {
            Some((_, false)) => Err(Diagnostic::new(
                DiagnosticKind::Undecided,
                "the checker could not decide any of the longest histories. Does it need more `operations`?",
            )),
            _ => Ok(warnings),
        }
    }
}

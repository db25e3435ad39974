//! The evidence of a whole search: the verdicts on its histories, and which operations were served in any.

use std::{collections::BTreeMap, rc::Rc, time::Duration};

use maelstrom_check::__private::{
    rule::{self, Gap},
    unobserved,
};

use super::{Exchange, Histories};
use crate::{
    Value,
    base::history::{History, Kind, Operation},
    harness::{
        checker::{Verdict, Warning},
        operation::{Completion, op_of_call},
        record::RunRecord,
        recorder::{Further, Recorder},
        workload::Op,
    },
    model_check::{
        Address, NodeIndex, Oracle, Setup,
        doubt::Doubt,
        hashing::FastMap,
        ids::MessageId,
        messages::{Messages, Role},
        recording::{is_served, missing_evidence},
    },
};

#[derive(Default)]
pub(crate) struct Evidence {
    by_events: FastMap<Vec<MessageId>, Judgement>,
    /// An operation for each way in which any has ended.
    examples: BTreeMap<Ending, Example>,
    /// Whether each node that was asked has replied.
    has_replied: BTreeMap<NodeIndex, bool>,
    /// Whether any history with this number of successful operations is valid.
    is_any_valid: BTreeMap<usize, bool>,
    /// Whether a read of any history shows a write. If not, the warning for the last one.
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

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Ending {
    f: String,
    is_ok: bool,
    /// The name of its error. `None` after a success, and without a reply.
    error: Option<Value>,
}

struct Example {
    op: Op,
    completion: Option<Completion>,
}

impl Evidence {
    /// Returns the judgement of the history with these requests and replies, if it was checked.
    pub(crate) fn get(&self, events: &[MessageId]) -> Option<&Judgement> {
        self.by_events.get(events)
    }

    pub(crate) fn insert(&mut self, setup: &Setup, events: &[MessageId], checked: &RunRecord) -> Judgement {
        let missing_evidence = missing_evidence(setup, checked).map(Rc::from);
        let judgement = Judgement { verdict: checked.verdict(), missing_evidence };
        self.by_events.insert(events.to_vec(), judgement.clone());

        let successes = checked.history.operations().iter().filter(|entry| entry.kind == Kind::Ok).count();
        *self.is_any_valid.entry(successes).or_default() |= judgement.verdict == Verdict::Valid;

        if !self.has_observed {
            self.unobserved = unobserved(setup.name(), &checked.history);
            self.has_observed = self.unobserved.is_none();
        }

        for (invocation, completion) in checked.history.invocations() {
            let op =
                Op { f: invocation.f.to_string().into(), value: invocation.value.clone(), is_final: false };
            self.add(Example { op, completion: completion.map(completion_of) });
        }
        judgement
    }

    /// Notes which requests were answered in any of these histories.
    pub(in crate::model_check) fn add_exchanges(&mut self, histories: &Histories, messages: &Messages) {
        for Exchange { request, reply } in histories.exchanges() {
            let request = messages.get(request);
            let reply = reply.filter(|reply| messages.get(*reply).role != Role::Timeout);

            // A one-way message has no outcome.
            if request.msg_id.is_none() {
                continue;
            }

            if let Address::Node(node) = request.dest {
                *self.has_replied.entry(node).or_default() |= reply.is_some();
            }
            // Those of a workload were added when their histories were checked.
            if request.op.is_none() {
                let completion = reply.map(|reply| Completion::of_call(messages.get(reply).body()));
                self.add(Example { op: op_of_call(request.body()), completion });
            }
        }
    }

    /// Returns why a complete search without a counterexample is not valid, or else warnings about it.
    pub(crate) fn assess(&self, setup: &Setup) -> Result<Vec<String>, Doubt> {
        let history = self.history();

        // Scenarios may expect some of their calls to be refused.
        if matches!(setup.oracle, Oracle::Calls { has_load: false, .. }) {
            let first = self.examples.values().next();
            return match first.filter(|_| !self.examples.values().any(Example::is_served)) {
                Some(example) => Err(self.never_served(&example.op.f)),
                None => Ok(Vec::new()),
            };
        }

        let mut options = setup.test.checks.interrupted(true);
        options.may_fail = false;

        let mut warnings = Vec::new();
        for gap in rule::gaps(setup.name(), &history, &options) {
            match &gap {
                Gap::Unserved { f, .. } => return Err(self.never_served(f)),
                _ if gap.verdict() == Verdict::Valid => warnings.push(gap.to_string()),
                _ => return Err(Doubt::MissingEvidence { reason: gap.to_string(), trace: None }),
            }
        }

        warnings.extend(self.unobserved.as_ref().map(Warning::to_string));

        if let Some((node, _)) = self.has_replied.iter().find(|(_, has_replied)| !**has_replied) {
            return Err(Doubt::SilentNode { node: setup.nodes()[node.index()].clone() });
        }

        // A checker may need a few operations to decide anything, but then it has to go on deciding.
        match self.is_any_valid.last_key_value() {
            Some((_, false)) => Err(Doubt::NeverDecided),
            _ => Ok(warnings),
        }
    }

    fn add(&mut self, example: Example) {
        let is_ok = matches!(example.completion, Some(Completion::Ok(_)));
        let error =
            example.error().map(|error| error.as_list().and_then(<[_]>::first).unwrap_or(error).clone());

        self.examples.entry(Ending { f: example.op.f.to_string(), is_ok, error }).or_insert(example);
    }

    /// Returns all examples as one history. They overlap, since they come from different traces.
    fn history(&self) -> History {
        let mut run = RunRecord::default();
        let mut recorder =
            Recorder { run: &mut run, now: Duration::ZERO, keeps_journal: false, observer: None };

        for (process, example) in (0..).zip(self.examples.values()) {
            recorder.invoke(process, &example.op, Further::new());
        }
        for (process, Example { op, completion }) in (0..).zip(self.examples.values()) {
            if let Some(completion) = completion {
                recorder.complete(process, op, completion.clone(), Further::new());
            }
        }
        run.history
    }

    fn never_served(&self, f: &str) -> Doubt {
        let error = self.examples.values().filter(|example| example.op.f == f).find_map(Example::error);
        Doubt::NeverServed { f: f.to_owned(), error: error.cloned() }
    }
}

impl Example {
    fn error(&self) -> Option<&Value> {
        match self.completion.as_ref()? {
            Completion::Ok(_) => None,
            Completion::Fail { error } => Some(error),
            Completion::Info { error } => error.as_ref(),
        }
    }

    fn is_served(&self) -> bool {
        self.completion.as_ref().is_some_and(|completion| is_served(completion.kind(), self.error()))
    }
}

fn completion_of(entry: &Operation) -> Completion {
    match entry.kind {
        Kind::Ok => Completion::Ok(entry.value.clone()),
        Kind::Fail => Completion::Fail { error: entry.error.clone().unwrap_or_default() },
        _ => Completion::Info { error: entry.error.clone() },
    }
}

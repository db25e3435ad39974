//! Counts the outcomes of operations and their requests. Every test mode uses this tally to decide whether a
//! test has produced enough evidence.
//!
//! Runs, files, searches and model checks all take their evidence from a `Tally`.

use std::collections::BTreeMap;

use smol_str::SmolStr;

use crate::{
    Value,
    checker::model::is_error_about_state,
    history::{History, Kind, Operation, operation::error_name, requests::sent_requests},
    registry::Workload,
};

/// How an operation has ended, from the least evidence to the most.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Outcome {
    /// No reply came in time.
    #[default]
    NoReply,
    /// The operation got an error that leaves open whether it took effect.
    IndefiniteError,
    /// The operation got an error that says that it did not take effect.
    DefiniteError,
    /// The operation got an error about the state, such as a failed precondition. That counts as an answer.
    Refused,
    /// The operation succeeded.
    Succeeded,
}

/// The key by which operations are counted: their function, the node that was asked, its version, and the phase.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Asked {
    /// The function.
    pub f: SmolStr,
    /// The node, if one was asked and is known.
    pub node: Option<SmolStr>,
    /// The version of the node. It is 0 for operations from a history, which does not record versions.
    pub version: usize,
    /// Whether the operation is of the final phase.
    pub is_final: bool,
}

/// A summary of the outcomes of a group of operations. Individual operations are given by their indices.
#[derive(Clone, Debug, Default)]
pub struct Outcomes {
    /// The number of operations.
    pub count: usize,
    /// The number of operations that definitely had no effect.
    pub failed: usize,
    /// The number of operations that got no reply, or an error that is not about the state.
    pub unserved: usize,
    /// The best outcome.
    pub best: Outcome,
    /// The error of an operation with the best outcome.
    pub error: Option<Value>,
    /// The first operation.
    pub example: usize,
    /// A reply that is malformed, or says that the node does not know the request.
    pub witness: Option<usize>,
}

/// The outcomes of operations, by function, node and version.
#[derive(Clone, Debug, Default)]
pub struct Tally(BTreeMap<Asked, Counted>);

#[derive(Clone, Debug, Default)]
struct Counted {
    operations: Outcomes,
    /// The requests that these operations have sent, by type.
    requests: BTreeMap<SmolStr, Outcomes>,
}

impl Tally {
    /// Counts the operations of one history.
    pub fn from_history(history: &History) -> Self {
        let mut tally = Self::default();
        tally.add_history(history);
        tally
    }

    /// Like [`from_history`](Self::from_history), for a history that may not say which operations have sent no request. The
    /// workload is `None` if it is a user's own.
    pub(super) fn of_workload(workload: Option<&Workload>, history: &History) -> Self {
        let mut tally = Self::from_history(history);
        tally.0.retain(|asked, _| workload.is_none_or(|workload| !workload.is_act_of_client(&asked.f)));
        tally
    }

    /// Adds the operations of a history that have sent a request. The others say nothing about nodes.
    pub fn add_history(&mut self, history: &History) {
        for (invocation, completion) in history.outline().invocations() {
            let end = completion.unwrap_or(invocation);
            let mut requests = sent_requests(end).peekable();
            if requests.peek().is_none() {
                continue;
            }

            let node = asked_node(history, invocation);
            let asked = Asked { f: invocation.f.clone(), node, version: 0, is_final: invocation.is_final };
            let counted = self.0.entry(asked).or_default();
            counted.operations.add(&Outcomes::single(end.kind, end.error.as_ref(), end.index));

            for request in requests {
                let error = end.error.as_ref().filter(|_| request.kind != Kind::Ok);
                let outcome = Outcomes::single(request.kind, error, end.index);
                counted.requests.entry(request.name.into()).or_default().add(&outcome);
            }
        }
    }

    /// Adds operations that are one request each.
    pub fn add(&mut self, asked: Asked, outcomes: &Outcomes) {
        let name = asked.f.clone();
        let counted = self.0.entry(asked).or_default();

        counted.operations.add(outcomes);
        counted.requests.entry(name).or_default().add(outcomes);
    }

    /// Sums up the operations that `is_counted` accepts.
    pub fn sum(&self, is_counted: impl Fn(&Asked) -> bool) -> Outcomes {
        self.by(|asked| is_counted(asked).then_some(())).remove(&()).unwrap_or_default()
    }

    /// Sums up all operations.
    pub fn total(&self) -> Outcomes {
        self.sum(|_| true)
    }

    /// Sums up each group of operations, and leaves out those without a group.
    pub fn by<'t, G: Ord>(&'t self, group: impl Fn(&'t Asked) -> Option<G>) -> BTreeMap<G, Outcomes> {
        let mut groups: BTreeMap<G, Outcomes> = BTreeMap::new();
        for (asked, counted) in &self.0 {
            if let Some(group) = group(asked) {
                groups.entry(group).or_default().add(&counted.operations);
            }
        }
        groups
    }

    /// Sums up each function.
    pub fn by_function(&self) -> BTreeMap<&str, Outcomes> {
        self.by(|asked| Some(asked.f.as_str()))
    }

    /// Sums up each type of request that was sent by the operations that `is_counted` accepts.
    pub fn by_request(&self, is_counted: impl Fn(&Asked) -> bool) -> BTreeMap<&str, Outcomes> {
        let mut types: BTreeMap<&str, Outcomes> = BTreeMap::new();

        for (_, counted) in self.0.iter().filter(|(asked, _)| is_counted(asked)) {
            for (name, outcomes) in &counted.requests {
                types.entry(name).or_default().add(outcomes);
            }
        }
        types
    }

    /// Whether the final phase has a function or a type of request of this name.
    pub fn has_final(&self, name: &str) -> bool {
        let mut finals = self.0.iter().filter(|(asked, _)| asked.is_final);
        finals.any(|(asked, counted)| asked.f == name || counted.requests.contains_key(name))
    }
}

impl Outcomes {
    /// Classifies one operation by its last entry.
    pub fn single(kind: Kind, error: Option<&Value>, index: usize) -> Self {
        let name = error.and_then(error_name);
        let best = match (kind, name) {
            (Kind::Ok, _) => Outcome::Succeeded,
            (Kind::Invoke, _) | (_, Some("net-timeout")) => Outcome::NoReply,
            (_, Some(name)) if is_error_about_state(name) => Outcome::Refused,
            (Kind::Fail, _) => Outcome::DefiniteError,
            (Kind::Info, _) => Outcome::IndefiniteError,
        };

        // An indefinite error does not prove a bug, not even `crash`: a correct node may pass one on.
        let is_witness = matches!(name, Some("malformed-reply" | "malformed-request" | "not-supported"));
        let witness = is_witness.then_some(index);
        let failed = usize::from(kind == Kind::Fail);

        // In a file, a `cas` that fails without an error was refused.
        let is_served = best >= Outcome::Refused || kind == Kind::Fail && error.is_none();
        let unserved = usize::from(!is_served);

        Self { count: 1, failed, unserved, best, error: error.cloned(), example: index, witness }
    }

    /// Whether any succeeded.
    pub fn has_success(&self) -> bool {
        self.best == Outcome::Succeeded
    }

    /// Whether there are operations, and none succeeded.
    pub fn lacks_success(&self) -> bool {
        self.count > 0 && !self.has_success()
    }

    /// Whether any got a reply in time.
    pub fn has_reply(&self) -> bool {
        self.best != Outcome::NoReply
    }

    /// Whether any operation succeeded, or got an error about the state, such as a failed precondition.
    pub fn is_served(&self) -> bool {
        self.best >= Outcome::Refused
    }

    /// Formats the error of the best outcome for a message to the user.
    pub fn describe_error(&self) -> String {
        let error = self.error.as_ref().filter(|_| self.best != Outcome::NoReply);
        error.map_or("no reply".to_owned(), Value::to_string)
    }

    fn add(&mut self, other: &Self) {
        if other.best > self.best {
            self.best = other.best;
            self.error.clone_from(&other.error);
        }
        if self.count == 0 || other.example < self.example {
            self.example = other.example;
        }

        self.witness = self.witness.into_iter().chain(other.witness).min();
        self.count += other.count;
        self.failed += other.failed;
        self.unserved += other.unserved;
    }
}

fn asked_node(history: &History, invocation: &Operation) -> Option<SmolStr> {
    // A file need not name nodes. Each has a final operation, whose process then stands for it.
    let node = history.node_of(invocation.process).map(SmolStr::from);
    node.or_else(|| invocation.is_final.then(|| invocation.process.to_string().into()))
}

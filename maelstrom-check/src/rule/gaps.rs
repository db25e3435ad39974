//! The evidence that a history lacks.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use crate::{
    checker::{EXEMPT, Options, Verdict, format, model::is_error_about_state},
    history::{History, Kind, Operation, Process},
    registry::Workload,
};

/// The number of requests without a reply from which on silence is no longer bad luck.
pub const MIN_SILENT_REQUESTS: usize = 5;

/// Evidence that a history lacks. Operations are given by their indices.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Gap {
    /// There are no operations.
    Empty,
    /// No operation of a function was served.
    Unserved {
        /// The function.
        f: String,
        /// The number of its operations that failed.
        failed: usize,
        /// The number of the others.
        indeterminate: usize,
        /// One of them.
        example: usize,
        /// A reply that is malformed, or says that the node does not know the request.
        witness: Option<usize>,
    },
    /// No longer returned: the checker of `lin-kv` judges each refusal.
    #[doc(hidden)]
    WronglyRefused {
        /// The refusal.
        witness: usize,
        /// Its description.
        text: String,
    },
    /// Nodes served no final operation of a function, though faults had ended.
    NoFinal {
        /// The function.
        f: String,
        /// The nodes, or the processes if their nodes are not known.
        nodes: Vec<String>,
        /// One of the operations.
        example: usize,
    },
    /// This function was served, but only with refusals that the state allows.
    OnlyRefused(String),
    /// This function, which changes the state, was never invoked.
    NeverInvoked(String),
    /// All operations at a node timed out, though there were no faults.
    TimedOut {
        /// The node.
        node: String,
        /// The number of the operations.
        count: usize,
        /// One of them.
        example: usize,
    },
    /// Clients of a recorded history never finished: their last operations have no completion.
    Unfinished {
        /// One of the operations.
        example: usize,
        /// Its description.
        text: String,
        /// Whether no other operation shows what it would have.
        is_needed: bool,
    },
}

/// An invocation, and its completion if it has one.
type Call<'h> = (&'h Operation, Option<&'h Operation>);

impl Gap {
    /// The best verdict that a history with this gap can have. If that is valid, the gap is worth a warning.
    pub fn verdict(&self) -> Verdict {
        match self {
            Self::OnlyRefused(_) | Self::NeverInvoked(_) | Self::Unfinished { is_needed: false, .. } => {
                Verdict::Valid
            }
            _ if self.witness().is_some() => Verdict::Invalid,
            _ => Verdict::Unknown,
        }
    }

    pub(super) fn witness(&self) -> Option<usize> {
        match self {
            Self::Unserved { witness, .. } => *witness,
            Self::WronglyRefused { witness, .. } => Some(*witness),
            _ => None,
        }
    }

    pub(super) fn example(&self) -> Option<usize> {
        match self {
            Self::Unserved { example, .. }
            | Self::NoFinal { example, .. }
            | Self::TimedOut { example, .. }
            | Self::Unfinished { example, .. } => Some(*example),
            _ => None,
        }
    }
}

impl fmt::Display for Gap {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Empty => out.write_str("the history has no operations"),
            Self::Unserved { f, failed, indeterminate, .. } => {
                write!(out, "no `{f}` succeeded: {failed} failed, {indeterminate} indeterminate")
            }
            Self::WronglyRefused { text, .. } | Self::Unfinished { text, .. } => out.write_str(text),
            Self::NoFinal { f, nodes, .. } => {
                write!(out, "no final {f} succeeded at {}", format::list(nodes, "or"))
            }
            Self::TimedOut { node, count, .. } => write!(out, "all {count} operations at {node} timed out"),
            Self::OnlyRefused(f) => {
                write!(out, "`{f}` was only ever refused, so its effect is untested: add operations")
            }
            Self::NeverInvoked(f) => {
                write!(out, "no `{f}` was invoked, so there was little to check: add operations")
            }
        }
    }
}

/// Returns the evidence that a history of the workload with this name lacks.
pub fn gaps(workload: &str, history: &History, options: &Options) -> Vec<Gap> {
    of_workload(Workload::find(workload), history, options)
}

/// Like [`gaps`]. The workload is `None` if it is a user's own.
pub(super) fn of_workload(workload: Option<&Workload>, history: &History, options: &Options) -> Vec<Gap> {
    let mut by_f: BTreeMap<&str, Vec<Call<'_>>> = BTreeMap::new();
    for call @ (invocation, _) in history.outline().invocations() {
        if !EXEMPT.contains(&invocation.f.as_str()) && !invocation.is_one_way() {
            by_f.entry(&invocation.f).or_default().push(call);
        }
    }

    let mut gaps = Vec::new();
    for (f, calls) in &by_f {
        if !options.may_fail && !calls.iter().any(is_success) {
            gaps.push(without_success(workload, f, calls, history, options));
        } else if !options.interrupted {
            gaps.extend(missing_finals(f, calls, history));
        }
    }

    if options.may_fail {
        return gaps;
    }
    if by_f.is_empty() {
        gaps.push(Gap::Empty);
    } else if let Some(workload) = workload
        && !by_f.contains_key(workload.write)
    {
        gaps.push(Gap::NeverInvoked(workload.write.to_owned()));
    }
    gaps
}

/// Returns the nodes of a run without faults that served nobody in time.
pub(super) fn timed_out_nodes(history: &History) -> Vec<Gap> {
    if has_faults(history) {
        return Vec::new();
    }

    let mut by_node: BTreeMap<&str, Vec<&Operation>> = BTreeMap::new();
    for completion in history.outline().invocations().filter_map(|(_, completion)| completion) {
        if let Some(node) = history.node_of(completion.process).filter(|_| sends_request(completion)) {
            by_node.entry(node).or_default().push(completion);
        }
    }

    let is_timeout = |completion: &&Operation| completion.error_name() == Some("net-timeout");
    by_node.retain(|_, completions| {
        completions.len() >= MIN_SILENT_REQUESTS && completions.iter().all(is_timeout)
    });

    let gap = |(node, completions): (&str, Vec<&Operation>)| Gap::TimedOut {
        node: node.to_owned(),
        count: completions.len(),
        example: completions[0].index,
    };
    by_node.into_iter().map(gap).collect()
}

/// A client of a log crashes, and goes back to the beginning, without asking its node.
fn sends_request(operation: &Operation) -> bool {
    let is_local =
        EXEMPT.contains(&operation.f.as_str()) || operation.further.contains_key("seek-to-beginning?");
    !is_local && !operation.is_one_way()
}

fn has_faults(history: &History) -> bool {
    history.outline().operations().iter().any(|entry| entry.process == Process::Nemesis)
}

/// Whether any operation succeeded.
pub(super) fn has_success(history: &History) -> bool {
    history.outline().invocations().any(|call| is_success(&call))
}

fn is_success((_, completion): &Call<'_>) -> bool {
    completion.is_some_and(|completion| completion.kind == Kind::Ok)
}

/// Classifies the calls of a function, of which there are some, and none succeeded.
fn without_success(
    workload: Option<&Workload>,
    f: &str,
    calls: &[Call<'_>],
    history: &History,
    options: &Options,
) -> Gap {
    let completions = || calls.iter().filter_map(|(_, completion)| *completion);

    // An indefinite error is no witness, not even `crash`: a right node may pass one on.
    let witness = completions().find(|completion| {
        matches!(completion.error_name(), Some("malformed-reply" | "malformed-request" | "not-supported"))
    });

    // In a user's own workload, its model or checker decides which refusals are right.
    let may_refuse = workload.is_none_or(|workload| workload.may_refuse(f));
    let is_refused = completions().filter_map(Operation::error_name).any(is_error_about_state);
    if may_refuse && is_refused && witness.is_none() && has_success(history) {
        return Gap::OnlyRefused(f.to_owned());
    }

    let failed = completions().filter(|completion| completion.kind == Kind::Fail).count();
    Gap::Unserved {
        f: f.to_owned(),
        failed,
        indeterminate: calls.len() - failed,
        example: completions().next().unwrap_or(calls[0].0).index,
        // A later operation might have succeeded.
        witness: witness.filter(|_| !options.interrupted).map(|completion| completion.index),
    }
}

fn missing_finals(f: &str, calls: &[Call<'_>], history: &History) -> Option<Gap> {
    let finals = || calls.iter().filter(|(invocation, _)| invocation.is_final);
    let node = |(invocation, _): &Call<'_>| {
        history.node_of(invocation.process).map_or_else(|| invocation.process.to_string(), str::to_owned)
    };

    let served: BTreeSet<String> = finals().filter(|call| is_success(call)).map(node).collect();
    let unserved = || finals().filter(|call| !served.contains(&node(call)));

    let (invocation, completion) = unserved().next()?;
    let example = completion.unwrap_or(invocation).index;
    let nodes: BTreeSet<String> = unserved().map(node).collect();
    Some(Gap::NoFinal { f: f.to_owned(), nodes: nodes.into_iter().collect(), example })
}

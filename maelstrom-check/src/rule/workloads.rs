//! The kinds of operations in Maelstrom's workloads.

use crate::history::{History, Operation};

/// The functions of a workload.
pub(super) struct Functions {
    /// The one without which the others have nothing to observe.
    pub(super) write: &'static str,
    others: &'static [&'static str],
}

/// Returns the functions of a workload, unless it is a user's own.
pub(super) fn find(workload: &str) -> Option<Functions> {
    let functions = |write, others| Some(Functions { write, others });

    match workload {
        "broadcast" => functions("broadcast", &["read"]),
        "echo" => functions("echo", &[]),
        "g-counter" | "pn-counter" | "g-set" => functions("add", &["read"]),
        "kafka" => {
            functions("send", &["poll", "txn", "assign", "subscribe", "crash", "debug-topic-partitions"])
        }
        "lin-kv" => functions("write", &["read", "cas"]),
        "txn-list-append" | "txn-rw-register" => functions("txn", &[]),
        "unique-ids" => functions("generate", &[]),
        _ => None,
    }
}

/// Returns the first operation that the workload does not have.
pub(super) fn foreign_operation<'h>(workload: &str, history: &'h History) -> Option<&'h Operation> {
    // Jepsen's tests name transactions freely. Their checkers reject values of another shape.
    let Functions { write, others } = find(workload).filter(|functions| functions.write != "txn")?;

    let mut invocations = history.invocations().map(|(invocation, _)| invocation);
    invocations.find(|invocation| invocation.f != write && !others.contains(&invocation.f.as_str()))
}

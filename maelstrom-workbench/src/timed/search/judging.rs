//! What a run means for a search.

use maelstrom_check::__private::rule::has_witness;

use crate::{
    base::history::{Kind, Operation},
    harness::{
        checker::{CheckResult, Verdict},
        record::RunRecord,
    },
};

/// Whether the history of a run shows a bug. It is none that operations failed, as they may with more faults than the test asked for. Nor is it one
/// that a history is too hard to decide, or has nothing to decide by: among thousands, some of a correct node are like that.
pub(super) fn has_wrong_history(run: &RunRecord, is_as_given: bool) -> bool {
    let is_failure = |name: &str, result: &CheckResult| match (name, result.verdict()) {
        ("availability", _) if !is_as_given => false,
        // The checker has failed, or the cluster serves nobody after its recovery.
        ("workload", Verdict::Unknown) => result.result().contains_key("error") || !has_recovered(run),
        _ => has_witness(name, result),
    };

    run.check_results.iter().any(|(name, result)| is_failure(name, result))
}

/// Whether any final operation succeeded. If there are none, none had to.
fn has_recovered(run: &RunRecord) -> bool {
    // The final `assign` of a log succeeds without a request.
    let is_final = |operation: &&Operation| operation.is_final && operation.f != "assign";

    let mut finals = run.history.outline().operations().iter().filter(is_final).peekable();
    finals.peek().is_none() || finals.any(|operation| operation.kind == Kind::Ok)
}

/// Whether any operation succeeded. If there are none, none had to.
pub(crate) fn has_success(run: &RunRecord) -> bool {
    let entries = run.history.outline().client_operations().map(|(_, entry)| entry);
    let completions = entries.filter(|entry| !entry.is_one_way()).map(|entry| entry.kind);
    let mut completions = completions.filter(|kind| *kind != Kind::Invoke).peekable();
    completions.peek().is_none() || completions.any(|kind| kind == Kind::Ok)
}

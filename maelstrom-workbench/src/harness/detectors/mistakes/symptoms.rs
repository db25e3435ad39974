//! Symptoms of mistakes that only the record of a whole run shows.

use maelstrom::ErrorCode;
use maelstrom_check::__private::{rule::MIN_SILENT_REQUESTS, sent_requests};

use crate::{
    Value,
    base::history::{Kind, NO_REPLY, Operation, Process},
    harness::record::{Diagnostic, DiagnosticKind, Run},
};

/// A node that did not answer its handshake, or let most of its operations time out.
#[derive(Clone, Debug)]
pub(crate) struct Unresponsive {
    pub(crate) node: usize,
    /// The function (`f`) of the last operation that timed out, or `None` if the handshake did.
    pub(crate) f: Option<String>,
}

/// Returns the problem that nodes have served nothing in a whole run without faults.
pub(crate) fn only_crashes(run: &Run) -> Option<Diagnostic> {
    // A correct node may pass on an error 13, but only if it has asked someone.
    if run.servers.sent > 0 {
        return None;
    }

    let mut count = 0;
    for (invocation, completion) in run.history.outline().invocations() {
        let end = completion.unwrap_or(invocation);

        for request in sent_requests(end) {
            if request.kind == Kind::Ok || !is_crash(end) {
                return None;
            }
            count += 1;
        }
    }
    if count < MIN_SILENT_REQUESTS {
        return None;
    }

    let text =
        format!("all {count} requests got error 13, though there were no faults and no node sent a message");
    Some(Diagnostic::new(DiagnosticKind::Silence, text))
}

/// Returns the first node that has let most of its operations time out.
pub(super) fn mostly_timeouts(run: &Run) -> Option<Unresponsive> {
    // For each node, by how many its timeouts outnumber its replies, and the function of the last timeout.
    let mut balances: Vec<(i64, Option<&str>)> = vec![(0, None); run.schedule.nodes.len()];
    for completion in run.history.outline().operations().iter().filter(|it| it.kind != Kind::Invoke) {
        let Process::Client(process) = completion.process else { continue };
        let Some(node) = run.schedule.node_of(process) else { continue };
        let (balance, last) = &mut balances[node];

        if completion.error.as_ref().and_then(Value::as_str) == Some(NO_REPLY) {
            *balance += 1;
            *last = Some(&completion.f);
        } else {
            *balance -= 1;
        }
    }

    let node = balances.iter().position(|(balance, _)| *balance > 0)?;
    Some(Unresponsive { node, f: balances[node].1.map(str::to_owned) })
}

fn is_crash(completion: &Operation) -> bool {
    completion.error_name() == Some(ErrorCode::Crash.name())
}

//! The prefix of a timed run, from which a trace or the step debugger continues.

use maelstrom_check::__private::CompactSort;

use super::{ids::MessageId, messages::Messages};
use crate::{
    base::{
        history::{Operation, Process},
        journal::{Cause, EventKind, summary},
    },
    harness::{nemesis::FaultLog, recorder::NumberedLine, workload::Op},
    timed::backend::Prefix,
};

/// The open operations and undelivered messages at the end of a timed prefix, with the model checker's ids.
#[derive(Default)]
pub(super) struct Unfinished {
    pub(super) operations: Vec<OpenOperation>,
    pub(super) in_flight: Vec<JournaledMessage>,
    pub(super) unsent: Vec<MessageId>,
}

/// An operation of a history that has no completion yet.
#[derive(Clone, Copy)]
pub(super) struct OpenOperation {
    pub(super) process: u64,
    pub(super) request: MessageId,
}

/// A message whose sending is in a journal.
#[derive(Clone, Copy)]
pub(super) struct JournaledMessage {
    pub(super) message: MessageId,
    pub(super) journal_id: u64,
}

struct OpenRequest {
    process: u64,
    op: Op,
    sent: NumberedLine,
}

impl Prefix {
    pub(super) fn has_faults(&self) -> bool {
        let FaultLog { lasting, changes, messages, .. } = &self.run.faults;
        !(lasting.is_empty() && changes.is_empty() && messages.is_empty())
    }

    /// Returns the names of the clients that wait for a reply.
    pub(super) fn waiting_clients(&self) -> Vec<String> {
        let mut names = Vec::new();

        for request in self.open_requests() {
            let [_, client, _] = summary(&request.sent.line);
            if !names.contains(&client) {
                names.push(client);
            }
        }
        names
    }

    /// Returns the names of the clients whose `init` is on its way to a node that has just started.
    pub(super) fn senders_of_inits(&self) -> Vec<String> {
        let summaries = self.in_flight.iter().map(|sent| summary(&sent.line));
        let inits =
            summaries.filter(|[kind, src, _]| kind == "init" && !self.run.schedule.nodes.contains(src));
        inits.map(|[_, client, _]| client).collect()
    }

    /// Returns the operations and messages that are unfinished at the end of the prefix. Leaves out the messages of clients that
    /// have stopped waiting.
    pub(super) fn unfinished(&self, messages: &mut Messages, has_ordered_links: bool) -> Unfinished {
        let open = self.open_requests();
        let mut unfinished = Unfinished::default();

        for OpenRequest { process, op, sent } in &open {
            if let Some(request) = messages.intern(&sent.line, Some(op)) {
                unfinished.operations.push(OpenOperation { process: *process, request });
            }
        }

        for NumberedLine { id, line } in &self.in_flight {
            let op = open.iter().find(|request| request.sent.id == *id).map(|request| &request.op);
            if let Some(message) = messages.intern(line, op) {
                unfinished.in_flight.push(JournaledMessage { message, journal_id: *id });
            }
        }

        // Without ordered links the messages are not sorted, because saved traces rely on their existing
        // order.
        if has_ordered_links {
            unfinished.in_flight.compact_sort_by_key(|sent| sent.journal_id);
        }

        unfinished.unsent = self.unsent.iter().filter_map(|line| messages.intern(line, None)).collect();
        unfinished
    }

    fn open_requests(&self) -> Vec<OpenRequest> {
        let open = self.run.history.invocations().filter(|(_, completion)| completion.is_none());
        open.filter_map(|(invocation, _)| self.last_request_of(invocation)).collect()
    }

    fn last_request_of(&self, invocation: &Operation) -> Option<OpenRequest> {
        let Operation { process: Process::Client(process), index, f, value, is_final, .. } = invocation
        else {
            return None;
        };

        let cause = Some(Cause::Operation(*index));
        let event =
            self.run.journal.iter().rfind(|event| event.kind == EventKind::Send && event.cause == cause)?;

        let op = Op { f: f.to_string().into(), value: value.clone(), is_final: *is_final };
        Some(OpenRequest { process: *process, op, sent: NumberedLine::parse(&event.line)? })
    }
}

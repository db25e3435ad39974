//! The beginning of a timed run, after which a person goes on by hand.

use std::rc::Rc;

use crate::{
    Run,
    harness::node::NodePast,
    history::Process,
    journal::{Cause, Event, EventKind},
};

/// A timed run up to some step.
#[derive(Debug)]
pub(crate) struct Beginning {
    /// Its history, schedule and journal.
    pub(crate) run: Run,
    pub(crate) nodes: Vec<Rc<NodePast>>,
    /// Messages in flight, with their ids.
    pub(crate) in_flight: Vec<String>,
    /// Messages that nodes have written, and that are not in the journal yet. They have no ids.
    pub(crate) unsent: Vec<String>,
    pub(crate) clients: usize,
    /// Whether services have Maelstrom's quirks.
    pub(crate) compat: bool,
}

/// A request without a reply, in a timed run.
#[derive(Debug)]
pub(super) struct OpenRequest {
    pub(super) process: u64,
    pub(super) client: String,
    /// The request without its id.
    pub(super) line: String,
    pub(super) is_in_flight: bool,
}

impl Beginning {
    /// Returns the requests of clients that wait for a reply.
    pub(super) fn open_requests(&self) -> Vec<OpenRequest> {
        let open = self.run.history.invocations().filter(|(_, completion)| completion.is_none());
        let request = |(invocation, _): (&crate::history::Operation, _)| {
            let Process::Client(process) = invocation.process else { return None };
            let is_request = |event: &&Event| {
                event.kind == EventKind::Send && event.cause == Some(Cause::Operation(invocation.index))
            };
            let event = self.run.journal.iter().rfind(is_request)?;
            let (_, line) = without_id(&event.line)?;
            let client = line.split('"').nth(3)?.to_owned();
            Some(OpenRequest {
                process,
                client,
                is_in_flight: self.in_flight.iter().any(|line| **line == *event.line),
                line,
            })
        };
        open.filter_map(request).collect()
    }
}

/// Returns the id of a message, and the message without it.
pub(super) fn without_id(line: &str) -> Option<(u64, String)> {
    let (id, rest) = line.strip_prefix("{\"id\":")?.split_once(',')?;
    Some((id.parse().ok()?, format!("{{{rest}")))
}

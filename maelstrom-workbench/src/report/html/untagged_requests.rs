//! The operations of clients' requests, for journals that do not record them.
//!
//! A journal of version 1 may have requests without a `cause`. The history still determines it: the first request of an
//! operation is sent at the very nanosecond of its invocation, and a client performs one operation at a time.

use std::{
    collections::{HashMap, VecDeque},
    time::Duration,
};

use super::body::Line;
use crate::{
    base::{
        history::{Operation, Process, nanos::nanos},
        journal::{Cause, Event, is_client},
    },
    harness::record::Run,
};

/// Matches the requests of a journal, in order, with the invocations of a history.
#[derive(Debug)]
pub(super) struct UntaggedRequests {
    history_start: Duration,
    nodes: Vec<String>,
    /// Invocations whose first request has not been seen, in order of time.
    expected: VecDeque<Invocation>,
    /// The latest invocation of each client, by the client's name.
    latest: HashMap<String, Invocation>,
}

/// An operation that sends requests. Times are in ns, by the history's clock.
#[derive(Clone, Copy, Debug)]
struct Invocation {
    index: usize,
    node: usize,
    start: u64,
    end: u64,
}

impl UntaggedRequests {
    pub(super) fn new(run: &Run) -> Self {
        let with_requests = |(invocation, completion): (&Operation, Option<&Operation>)| {
            let Process::Client(process) = invocation.process else { return None };
            let node = run.schedule.node_of(process)?;
            let start = invocation.time;
            let end = completion.map_or(u64::MAX, |completion| completion.time);

            // An operation that took no time has sent nothing, like a crash of a kafka client.
            (start < end).then_some(Invocation { index: invocation.index, node, start, end })
        };

        Self {
            history_start: run.history_start,
            nodes: run.schedule.nodes.clone(),
            expected: run.history.outline().invocations().filter_map(with_requests).collect(),
            latest: HashMap::new(),
        }
    }

    /// Returns the cause of the next message that was sent: as recorded, or else as the history implies it.
    pub(super) fn cause(&mut self, event: &Event, line: &Line<'_>) -> Option<Cause> {
        if matches!(event.cause, Some(Cause::Operation(_))) {
            // This journal records operations, so a request without one belongs to none.
            self.expected.clear();
            self.latest.clear();
        }

        event.cause.or_else(|| self.operation(event, line).map(Cause::Operation))
    }

    fn operation(&mut self, event: &Event, line: &Line<'_>) -> Option<usize> {
        // A restarted node is set up again while operations go on.
        if !is_client(&line.src) || matches!(&*line.kind(), "init" | "topology") {
            return None;
        }

        let time = nanos(event.time.checked_sub(self.history_start)?);
        if let Some(current) = self.latest.get(&*line.src).filter(|latest| time < latest.end) {
            return Some(current.index);
        }

        while self.expected.front().is_some_and(|invocation| invocation.start < time) {
            self.expected.pop_front();
        }

        // Operations that begin at the same time send their requests in the same order.
        let mut simultaneous = self.expected.iter().take_while(|invocation| invocation.start == time);
        let position = simultaneous.position(|invocation| self.nodes[invocation.node] == line.dest)?;
        let invocation = self.expected.remove(position)?;
        self.latest.insert(line.src.to_string(), invocation);
        Some(invocation.index)
    }
}

//! Detects messages that should not have been polled, or not yet.
//!
//! Cycles are found by sorting instead of a graph search. Every cycle has a poll that ended before the send of one of
//! its messages began, so merging these spans of time finds every component that Elle's search finds.

use super::operations::{Action, MessageId, Operations};
use crate::{checker::compact::CompactSort, history::Kind};

/// A message that was polled unexpectedly. Operations are given by their positions.
#[derive(Clone, Copy, Debug)]
pub(super) struct UnexpectedPoll {
    pub(super) id: MessageId,
    /// The completion of its send, if there is one.
    pub(super) writer: Option<usize>,
    pub(super) reader: usize,
}

/// Returns the polls of messages whose sends failed.
pub(super) fn aborted(operations: &Operations<'_>) -> Vec<UnexpectedPoll> {
    let mut aborted = Vec::new();
    for completion in operations.completions.iter().filter(|completion| completion.kind == Kind::Ok) {
        let Action::Poll(polled) = &completion.action else { continue };
        for &(key, ref pairs) in polled {
            for pair in pairs {
                let id = MessageId { key, message: pair.message };
                let message = operations.message(id);
                if message.has_failed {
                    aborted.push(UnexpectedPoll { id, writer: message.writer, reader: completion.position });
                }
            }
        }
    }
    aborted
}

/// Returns the messages that no client sent, with the first poll of each.
pub(super) fn phantoms(operations: &Operations<'_>) -> Vec<UnexpectedPoll> {
    let is_unsent = |(id, message): (MessageId, &super::operations::Message<'_>)| {
        let reader = message.first_reader.filter(|_| !message.is_sent)?;
        Some(UnexpectedPoll { id, writer: None, reader })
    };
    let mut phantoms: Vec<_> = operations.messages().filter_map(is_unsent).collect();
    phantoms.compact_sort_by_key(|phantom| phantom.reader);
    phantoms
}

/// Returns the cycles of dependencies and real time, each as the message of it that was polled first.
///
/// An edge goes from the send of a message to every poll that returned it, and from every success to what begins after it.
/// Time alone makes no cycle, so each has a poll that completed before the send of its message began. Such a poll connects
/// all that happened between the two, and where these spans overlap, they are one component.
pub(super) fn early(operations: &Operations<'_>) -> Vec<UnexpectedPoll> {
    let mut spans: Vec<(usize, usize, MessageId, usize)> = Vec::new();
    for (id, message) in operations.messages() {
        let (Some(reader), Some(writer)) = (message.first_poll, message.writer) else { continue };
        let has_failed = operations.history.operations()[writer].kind == Kind::Fail;
        if let Some(invoked) = operations.history.other_half(writer)
            && !has_failed
            && reader < invoked
        {
            spans.push((reader, invoked, id, writer));
        }
    }
    spans.compact_sort();
    let (mut early, mut end): (Vec<UnexpectedPoll>, usize) = (Vec::new(), 0);
    for (reader, invoked, id, writer) in spans {
        if early.is_empty() || reader >= end {
            early.push(UnexpectedPoll { id, writer: Some(writer), reader });
        }
        end = end.max(invoked);
    }
    early
}

/// Whether there is no edge at all between sends and polls, so that no order is known.
pub(super) fn has_no_order(operations: &Operations<'_>) -> bool {
    let any_read =
        operations.messages().any(|(_, message)| message.first_reader.is_some() && message.writer.is_some());
    let possible = operations
        .completions
        .iter()
        .filter(|it| it.kind != Kind::Fail && !matches!(it.action, Action::Assign(_)));
    let first_success = possible.clone().filter(|it| it.kind == Kind::Ok).map(|it| it.position).min();
    let last_begun = possible.filter_map(|it| operations.history.other_half(it.position)).max();
    let any_after = first_success.zip(last_begun).is_some_and(|(success, begun)| success < begun);
    !any_read && !any_after
}

//! Reconstructs the log of each key, and finds messages that are misplaced or missing.

use super::operations::{Key, MessageId, Operations};
use crate::checker::{
    clojure::{hash, position_in_set},
    compact::CompactSort,
};

/// The log of a key: its offsets that hold a message, in order. An index is a place in this list.
#[derive(Debug, Default)]
pub(super) struct Log {
    pub(super) entries: Vec<Entry>,
    /// For each message, the last index of an entry in which it is the first message. The order of messages is checked by these
    /// indices.
    pub(super) indices: Vec<Option<usize>>,
    /// For each message the first and the last index with it.
    spans: Vec<Option<(usize, usize)>>,
}

/// An offset with its messages. More than one is an error.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) offset: i64,
    pub(super) messages: Vec<usize>,
}

impl Log {
    pub(super) fn of_key(key: &Key<'_>) -> Self {
        let messages = key.messages.iter().enumerate();
        let mut offsets: Vec<(i64, usize)> = messages
            .flat_map(|(message, of)| of.offsets.iter().map(move |offset| (*offset, message)))
            .collect();
        offsets.sort_unstable();
        // Of several messages at an offset only the first has the index. It is the one that Maelstrom takes from a set.
        let position = |message: usize| position_in_set(hash(key.messages[message].value));
        for several in offsets.chunk_by_mut(|a, b| a.0 == b.0).filter(|several| several.len() > 1) {
            several.compact_sort_by_key(|(_, message)| position(*message));
        }
        let mut log = Self {
            entries: Vec::new(),
            indices: vec![None; key.messages.len()],
            spans: vec![None; key.messages.len()],
        };
        for (offset, message) in offsets {
            match log.entries.last_mut() {
                Some(entry) if entry.offset == offset => entry.messages.push(message),
                _ => {
                    log.indices[message] = Some(log.entries.len());
                    log.entries.push(Entry { offset, messages: vec![message] });
                }
            }
            let index = log.entries.len() - 1;
            log.spans[message] = Some((log.spans[message].map_or(index, |(first, _)| first), index));
        }
        log
    }
}

/// An offset with several messages.
#[derive(Clone, Copy, Debug)]
pub(super) struct Conflict {
    pub(super) key: usize,
    pub(super) index: usize,
}

/// Returns the offsets with several messages.
pub(super) fn conflicts(operations: &Operations<'_>) -> Vec<Conflict> {
    let mut conflicts = Vec::new();
    for (key, of_key) in operations.keys.iter().enumerate() {
        let entries = of_key.log.entries.iter().enumerate();
        let several = entries.filter(|(_, entry)| entry.messages.len() > 1);
        conflicts.extend(several.map(|(index, _)| Conflict { key, index }));
    }
    conflicts
}

/// A message that was acknowledged and never polled, though a later one was.
#[derive(Clone, Copy, Debug)]
pub(super) struct LostWrite {
    pub(super) id: MessageId,
    pub(super) index: usize,
    /// The position of the send's completion.
    pub(super) writer: usize,
    /// The last index that was polled, with the message there and the position of its first poll.
    pub(super) last_polled: usize,
    pub(super) later: Option<(MessageId, usize)>,
}

/// Returns the messages that were acknowledged and never polled, though a later one was.
pub(super) fn lost_writes(operations: &Operations<'_>) -> Vec<LostWrite> {
    let mut lost = Vec::new();
    for (key, of_key) in operations.keys.iter().enumerate() {
        let log = &of_key.log;
        let Some(last_polled) = last_polled(of_key) else { continue };
        let later = || {
            let is_last =
                |message: &&usize| log.spans[**message].is_some_and(|(_, last)| last == last_polled);
            let message = *log.entries[last_polled].messages.iter().find(is_last)?;
            let id = MessageId { key, message };
            Some((id, operations.message(id).first_reader?))
        };
        let before = lost.len();
        for (message, of) in of_key.messages.iter().enumerate() {
            if let (Some((index, last)), true, None, Some(writer)) =
                (log.spans[message], of.is_acknowledged, of.first_poll, of.writer)
                && last <= last_polled
            {
                let id = MessageId { key, message };
                lost.push(LostWrite { id, index, writer, last_polled, later: later() });
            }
        }
        lost[before..].compact_sort_by_key(|lost| lost.index);
    }
    lost
}

/// Returns the greatest first index of all messages that were polled. Everything before it could have been polled.
pub(super) fn last_polled(key: &Key<'_>) -> Option<usize> {
    let polled = key.messages.iter().zip(&key.log.spans).filter(|(message, _)| message.first_poll.is_some());
    polled.filter_map(|(_, span)| span.map(|(first, _)| first)).max()
}

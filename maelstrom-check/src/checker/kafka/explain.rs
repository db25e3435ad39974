//! Explains the errors in a Kafka history.

use super::{
    commits::LostCommit,
    errors::Report,
    logs::{Conflict, LostWrite},
    operations::{Action, MessageId},
    order::{IncompletePoll, Jump},
    unexpected::UnexpectedPoll,
};
use crate::{
    checker::format,
    history::{Kind, Moment, Operation},
};

/// How many of several messages or offsets are listed.
const MAX_LISTED: usize = 3;

pub(super) const NO_ORDER: &str = "no message was polled, and no send or poll succeeded before another one began, so that no \
                                   order is known";

impl Report<'_, '_> {
    fn operation(&self, position: usize) -> &Operation {
        &self.operations.history.operations()[position]
    }

    fn process(&self, position: usize) -> String {
        self.operations.history.describe_process(self.operation(position).process)
    }

    /// Returns the moment of an operation, which is added to the evidence.
    fn time(&self, position: usize) -> Moment {
        let operation = self.operation(position);
        self.evidence.borrow_mut().operations.push(operation.index);
        self.operations.history.moment(operation)
    }

    /// Formats the process and the time of an operation: `process 3 at 1.20 s`.
    fn who(&self, position: usize) -> String {
        format!("{} at {}", self.process(position), self.time(position))
    }

    fn key(&self, key: usize) -> &str {
        &self.operations.keys[key].name
    }

    fn value(&self, id: MessageId) -> String {
        format::value(self.operations.message(id).value)
    }

    /// Formats a message with its key, and makes it the value of the evidence if that has none: `message 7 of key "0"`.
    fn message(&self, id: MessageId) -> String {
        let value = || self.operations.message(id).value.clone();
        self.evidence.borrow_mut().value.get_or_insert_with(value);
        format!("message {} of key {:?}", self.value(id), self.key(id.key))
    }

    /// Formats a message with the offset at an index of the log: `message 7 (offset 6)`.
    fn with_offset(&self, key: usize, (message, index): (usize, usize)) -> String {
        let offset = self.operations.keys[key].log.entries[index].offset;
        format!("message {} (offset {offset})", self.value(MessageId { key, message }))
    }

    /// Formats the outcome of a send: `acknowledged to process 1 at 0.9 s`.
    fn sent(&self, writer: usize) -> String {
        let outcome = match self.operation(writer).kind {
            Kind::Ok => "acknowledged to",
            Kind::Fail => "refused to",
            Kind::Invoke | Kind::Info => "sent with unknown outcome by",
        };
        format!("{outcome} {}", self.who(writer))
    }

    pub(super) fn phantom(&self, poll: &UnexpectedPoll) -> String {
        format!("{}, which no client sent, was polled by {}", self.message(poll.id), self.who(poll.reader))
    }

    pub(super) fn aborted(&self, poll: &UnexpectedPoll) -> String {
        let failed = poll.writer.map_or_default(|writer| format!(", {},", self.sent(writer)));
        format!("{}{failed} was polled by {}", self.message(poll.id), self.who(poll.reader))
    }

    pub(super) fn early(&self, poll: &UnexpectedPoll) -> String {
        let invoked = poll.writer.and_then(|writer| self.operations.history.other_half(writer));
        let began = invoked.map(|invoked| format!(", before it was sent by {}", self.who(invoked)));
        let (message, reader) = (self.message(poll.id), self.who(poll.reader));
        format!("{message} was polled by {reader}{}", began.unwrap_or_default())
    }

    pub(super) fn conflict(&self, conflict: &Conflict) -> String {
        let Conflict { key, index } = *conflict;
        let entry = &self.operations.keys[key].log.entries[index];
        let message = |message: &usize| {
            let id = MessageId { key, message: *message };
            format!("message {} ({})", self.value(id), self.first_seen(id, entry.offset))
        };
        let messages: Vec<_> = entry.messages.iter().take(MAX_LISTED).map(message).collect();
        format!("offset {} of key {:?} has {}", entry.offset, self.key(key), format::list(&messages, "and"))
    }

    pub(super) fn duplicate(&self, &id: &MessageId) -> String {
        let offset = |offset: &i64| format!("offset {offset} ({})", self.first_seen(id, *offset));
        let offsets = self.operations.message(id).offsets.iter();
        let offsets: Vec<_> = offsets.take(MAX_LISTED).map(offset).collect();
        format!("{} was sent once, but has {}", self.message(id), format::list(&offsets, "and"))
    }

    /// Returns the first operation that showed a message at an offset: `polled by process 1 at 1.20 s`.
    fn first_seen(&self, id: MessageId, offset: i64) -> String {
        let shown = self.operations.completions.iter().find_map(|completion| {
            let how = match &completion.action {
                Action::Send { id: sent, offset: Some(at) } => {
                    (*sent == id && *at == offset && completion.kind != Kind::Fail)
                        .then_some("acknowledged to")
                }
                Action::Poll(polled) => {
                    let mut pairs = polled.iter().filter(|(key, _)| *key == id.key).flat_map(|it| &it.1);
                    let has = pairs.any(|pair| pair.message == id.message && pair.offset == Some(offset));
                    has.then_some("polled by")
                }
                Action::Send { .. } | Action::Assign(_) => None,
            };
            Some(format!("{} {}", how?, self.who(completion.position)))
        });
        shown.expect("offsets are those of sends and polls")
    }

    pub(super) fn lost_write(&self, lost: &LostWrite) -> String {
        let offset = self.operations.keys[lost.id.key].log.entries[lost.index].offset;
        let later = lost.later.map_or_else(String::new, |(later, reader)| {
            let message = self.with_offset(later.key, (later.message, lost.last_polled));
            format!(", though the later {message} was, by {}", self.who(reader))
        });
        let (message, sent) = (self.message(lost.id), self.sent(lost.writer));
        format!("{message}, {sent} with offset {offset}, was never polled{later}")
    }

    pub(super) fn unseen(&self, &id: &MessageId) -> String {
        let (message, text) = (self.operations.message(id), self.message(id));
        if let Some(reader) = message.first_poll {
            return format!("{text}, first polled by {}, counts as unseen in Maelstrom", self.who(reader));
        }
        let sent = message.writer.map_or_default(|writer| format!(", {}", self.sent(writer)));
        let offset = message.offsets.first();
        let offset = offset.map_or_default(|offset| format!(" with offset {offset}"));
        let last = self.operations.last_success();
        let until = last.map_or_default(|last| format!(" until the end, at {}", self.time(last)));
        format!("{text}{sent}{offset}, was not polled{until}")
    }

    pub(super) fn incomplete_poll(&self, incomplete: &IncompletePoll) -> String {
        let who = self.who(incomplete.poll);
        let writer = self.operations.message(incomplete.id).writer;
        let sent = writer.map_or_default(|writer| format!(", {},", self.sent(writer)));
        format!(
            "the last poll of {who} returned nothing, though the process had not polled {}{sent} yet, and others had",
            self.message(incomplete.id)
        )
    }

    pub(super) fn lost_commit(&self, lost: &LostCommit) -> String {
        let LostCommit { key, offset, earlier, now, later } = *lost;
        let had =
            if self.operation(earlier).f == "poll" { "had committed" } else { "had read the committed" };
        let now = now.map_or_else(
            || "missing".to_owned(),
            |now| format!("{now}, which no other process had committed in the meantime"),
        );
        let (process, key) = (self.process(earlier), self.key(key));
        let [earlier, later] = [earlier, later].map(|position| self.time(position));
        format!(
            "{process} {had} offset {offset} of key {key:?} by {earlier}, but at {later} the committed offset was {now}"
        )
    }

    pub(super) fn in_poll(&self, jump: &Jump) -> String {
        let ((from, to), skipped) = (self.ends(jump), self.skipped(jump));
        let (key, who) = (self.key(jump.key), self.who(jump.ops[1]));
        format!("a poll of key {key:?} by {who} has {to} after {from}{skipped}")
    }

    pub(super) fn between_polls(&self, jump: &Jump) -> String {
        let ((from, to), skipped, key) = (self.ends(jump), self.skipped(jump), self.key(jump.key));
        let [earlier, later] = jump.ops;
        format!(
            "after a poll of key {key:?} by {} had ended with {from}, its next one, at {}, began with {to}{skipped}",
            self.who(earlier),
            self.time(later)
        )
    }

    pub(super) fn between_sends(&self, jump: &Jump) -> String {
        let ((from, to), key) = (self.ends(jump), self.key(jump.key));
        let (process, [earlier, later]) = (self.process(jump.ops[0]), jump.ops.map(|at| self.time(at)));
        format!(
            "{process} sent {from} to key {key:?} at {earlier}, and {to}, which comes before it, at {later}"
        )
    }

    /// Returns both messages of a jump.
    fn ends(&self, jump: &Jump) -> (String, String) {
        (self.with_offset(jump.key, jump.from), self.with_offset(jump.key, jump.to))
    }

    /// Formats the messages that a jump skips: `, without message 7 (offset 6)`. The text is empty for a jump back.
    fn skipped(&self, jump: &Jump) -> String {
        let skipped = jump.from.1 + 1..jump.to.1;
        if skipped.is_empty() {
            return String::new();
        }
        let entries = &self.operations.keys[jump.key].log.entries;
        let message = |index: usize| self.with_offset(jump.key, (entries[index].messages[0], index));
        let mut messages: Vec<String> = skipped.clone().take(MAX_LISTED).map(message).collect();
        if skipped.len() > MAX_LISTED {
            messages.push(format!("{} others", skipped.len() - MAX_LISTED));
        }
        format!(", without {}", format::list(&messages, "and"))
    }
}

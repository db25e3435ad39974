//! The last messages that nodes and services have received from each other, of which copies can arrive late.

use std::{cell::OnceCell, collections::VecDeque, time::Duration};

use super::{Address, InFlight};
use crate::base::journal::message_kind;

/// The maximum number of messages in an inbox, and their size in bytes.
const MAX_MESSAGES: usize = 2_000;
const MAX_BYTES: usize = 4 << 20;

/// An inbox for each address.
#[derive(Debug, Default)]
pub(crate) struct Inboxes(Vec<Inbox>);

#[derive(Debug, Default)]
struct Inbox {
    /// The messages, in the order of their arrival.
    messages: VecDeque<Received>,
    bytes: usize,
}

/// A message whose `at` is the time at which it was delivered.
#[derive(Debug)]
pub(crate) struct Received {
    pub(crate) message: InFlight,
    kind: OnceCell<Box<str>>,
}

impl Received {
    pub(crate) fn kind(&self) -> &str {
        self.kind.get_or_init(|| message_kind(&self.message.line).into())
    }

    fn is(&self, src: Address, kind: &str) -> bool {
        self.message.src == src && self.kind() == kind
    }
}

impl Inboxes {
    pub(crate) fn add(&mut self, now: Duration, message: &InFlight) {
        if self.0.len() <= message.dest.0 {
            self.0.resize_with(message.dest.0 + 1, Inbox::default);
        }

        let inbox = &mut self.0[message.dest.0];
        inbox.bytes += message.line.len();
        inbox
            .messages
            .push_back(Received { message: InFlight { at: now, ..message.clone() }, kind: OnceCell::new() });

        while (inbox.messages.len() > MAX_MESSAGES || inbox.bytes > MAX_BYTES)
            && let Some(oldest) = inbox.messages.pop_front()
        {
            inbox.bytes -= oldest.message.line.len();
        }
    }

    /// Empties the inbox of a node that was killed: nothing that was sent before reaches it after its restart.
    pub(crate) fn clear(&mut self, receiver: Address) {
        if let Some(inbox) = self.0.get_mut(receiver.0) {
            *inbox = Inbox::default();
        }
    }

    /// Returns the messages of a receiver, oldest first.
    pub(crate) fn of(&self, receiver: Address) -> &VecDeque<Received> {
        const NONE: &VecDeque<Received> = &VecDeque::new();
        self.0.get(receiver.0).map_or(NONE, |inbox| &inbox.messages)
    }

    /// Returns the message of a link and a kind that arrived nearest to a time. Of several that arrived at once, `skip` are
    /// passed over.
    pub(crate) fn nearest(
        &self,
        link: [Address; 2],
        kind: &str,
        time: Duration,
        skip: u32,
    ) -> Option<&InFlight> {
        let [src, dest] = link;
        let messages = self.of(dest);
        let first_since = |time| messages.partition_point(|it| it.message.at < time);
        let fits = |received: &&Received| received.is(src, kind);

        let middle = first_since(time);
        let sides = [messages.range(middle..).find(fits), messages.range(..middle).rfind(fits)];
        let nearest =
            sides.into_iter().flatten().map(|it| it.message.at).min_by_key(|at| at.abs_diff(time))?;

        let at_once = messages.range(first_since(nearest)..).take_while(|it| it.message.at == nearest);
        at_once.filter(fits).take(skip as usize + 1).last().map(|it| &it.message)
    }

    /// Returns the `skip` with which [`nearest`](Self::nearest) finds the message at an index of an inbox.
    pub(crate) fn skip_of(&self, receiver: Address, index: usize) -> u32 {
        let messages = self.of(receiver);
        let wanted = &messages[index];

        let at_once = messages.range(..index).rev().take_while(|it| it.message.at == wanted.message.at);
        at_once.filter(|it| it.is(wanted.message.src, wanted.kind())).fold(0, |count, _| count + 1)
    }

    /// Whether no other message of its link has arrived after this one.
    pub(crate) fn is_last_of_link(&self, message: &InFlight) -> bool {
        let last = self.of(message.dest).iter().rfind(|it| it.message.src == message.src);
        last.is_some_and(|last| last.message.id == message.id)
    }
}

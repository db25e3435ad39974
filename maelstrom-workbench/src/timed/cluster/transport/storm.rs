//! Notices a message that multiplies, long before it fills the memory.
//!
//! A *copy* is a message with the payload of the message that has caused it, directly or through one other message. Correct nodes send
//! bursts, forward copies along a chain, and send copies to all their followers. A storm differs in having all of these at once:
//!
//! - Very many messages are in flight, and messages with more than one copy account for much of that number.
//! - One link gets the same copy again and again, and that payload is among the messages with more than one copy.
//! - Copies of that payload also lead from that link's receiver back to its sender, so nothing ends them.

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    hash::BuildHasher,
    mem,
};

use foldhash::fast::FixedState;

use super::Outgoing;
use crate::{
    base::journal::{Cause, summary},
    timed::config::RunLimits,
};

/// A run with fewer messages in flight pays nothing.
const MIN_WATCHED_IN_FLIGHT: usize = 10_000;
/// A run can end once its messages in flight are this share of its limit for delivered ones: 200,000 by default.
const MESSAGES_PER_STORM_MESSAGE: u64 = 50;
/// How often one link has to get a copy of a message that has caused it.
const MIN_COPIES_PER_LINK: u32 = 50;
/// It forgets all at this number, so that a long and busy run takes little memory.
const MAX_WATCHED: usize = 1_000_000;

/// The hash of a body without its ids.
type PayloadHash = u64;

/// The indices of a sender and a receiver.
type Link = [usize; 2];

#[derive(Default)]
pub(crate) struct StormWatch {
    /// By a message's id.
    sent: HashMap<u64, Sent, FixedState>,
    copies: HashMap<(PayloadHash, Link), u32, FixedState>,
    /// The number of copies that were not the first copy of their original.
    further_copies: u64,
    /// The payloads of those copies.
    branching: HashSet<PayloadHash, FixedState>,
    /// The links on the way from an original to its copy.
    links: BTreeSet<(PayloadHash, Link)>,
}

#[derive(Clone, Copy)]
struct Sent {
    payload: PayloadHash,
    link: Link,
    /// The id of the message that has caused it.
    cause: u64,
    has_copy: bool,
}

impl StormWatch {
    /// Returns the type of a message that was just sent, if it multiplies.
    #[inline]
    pub(crate) fn watch(
        &mut self,
        message: &Outgoing,
        in_flight: usize,
        message_limit: u64,
    ) -> Option<String> {
        if in_flight < MIN_WATCHED_IN_FLIGHT {
            if !self.sent.is_empty() {
                *self = Self::default();
            }
            return None;
        }

        let (payload, copies) = self.count_copy(message)?;

        // A test that has lowered its limit expects to end there.
        let crowd = message_limit / MESSAGES_PER_STORM_MESSAGE;
        let is_crowded = message_limit >= RunLimits::default().messages && in_flight as u64 >= crowd;

        let is_storm = is_crowded
            && self.further_copies >= crowd / 2
            && copies.is_multiple_of(MIN_COPIES_PER_LINK)
            && self.branching.contains(&payload)
            && self.leads_back(payload, message.link.map(|end| end.0));

        is_storm.then(|| {
            let [kind, ..] = summary(&message.line);
            kind
        })
    }

    /// If the message is a copy, returns its payload, and how often its link has got that copy.
    #[cold]
    fn count_copy(&mut self, message: &Outgoing) -> Option<(PayloadHash, u32)> {
        let Cause::Message(cause) = message.trigger?.cause else { return None };
        if self.sent.len() == MAX_WATCHED {
            *self = Self::default();
        }

        let (payload, is_reply) = payload_of(&message.line);
        let link = message.link.map(|end| end.0);
        self.sent.insert(message.id, Sent { payload, link, cause, has_copy: false });

        // All acknowledgements look alike, and only their requests can multiply.
        if is_reply {
            return None;
        }

        let parent = *self.sent.get(&cause)?;
        let original = if parent.payload == payload { cause } else { parent.cause };
        let original = self.sent.get_mut(&original).filter(|original| original.payload == payload)?;

        if mem::replace(&mut original.has_copy, true) {
            self.further_copies += 1;
            self.branching.insert(payload);
        }

        self.links.insert((payload, link));
        if parent.payload != payload {
            self.links.insert((payload, parent.link));
        }

        let copies = self.copies.entry((payload, link)).or_default();
        *copies += 1;
        Some((payload, *copies))
    }

    /// Returns whether copies of a payload lead from a link's receiver to its sender.
    fn leads_back(&self, payload: PayloadHash, [sender, receiver]: Link) -> bool {
        let mut reached = BTreeSet::from([receiver]);
        let mut unvisited = vec![receiver];

        while let Some(node) = unvisited.pop() {
            let links = self.links.range((payload, [node, 0])..=(payload, [node, usize::MAX]));
            let next = links.map(|(_, [_, to])| *to);
            unvisited.extend(next.filter(|to| reached.insert(*to)));
        }
        reached.contains(&sender)
    }
}

/// Also returns whether the message is a reply. Only the runtime tells a message's cause, and it writes the ids last.
fn payload_of(line: &str) -> (PayloadHash, bool) {
    let body = line.split_once(r#""body":"#).map_or(line, |(_, body)| body);
    let (body, is_reply) = without_last_id(body.trim_end_matches('}'), r#","in_reply_to":"#);
    let (payload, _) = without_last_id(body, r#","msg_id":"#);

    (FixedState::default().hash_one(payload), is_reply)
}

fn without_last_id<'b>(body: &'b str, key: &str) -> (&'b str, bool) {
    let rest = body.trim_end_matches(|letter: char| letter.is_ascii_digit()).strip_suffix(key);
    (rest.unwrap_or(body), rest.is_some())
}

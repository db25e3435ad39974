//! Notices a message that multiplies, long before it fills the memory.
//!
//! Many messages in flight prove nothing, since a correct node may send a burst. Neither does a message that is passed on, as in a
//! flood that each node forwards once. A storm has both, and it also sends the same payload over the same link again and again.

use std::{collections::HashMap, hash::BuildHasher};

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

#[derive(Default)]
pub(crate) struct StormWatch {
    /// By a message's id: its payload, and the payload of the message that has caused it.
    payloads: HashMap<u64, [Option<PayloadHash>; 2], FixedState>,
    /// By payload and link, how often a message has caused its own payload, directly or through a reply.
    copies: HashMap<(PayloadHash, [usize; 2]), u32, FixedState>,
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
            if !self.payloads.is_empty() {
                *self = Self::default();
            }
            return None;
        }

        let copies = self.count_copy(message)?;

        // A test that has lowered its limit expects to end there.
        let is_crowded = message_limit >= RunLimits::default().messages
            && in_flight as u64 >= message_limit / MESSAGES_PER_STORM_MESSAGE;
        (is_crowded && copies >= MIN_COPIES_PER_LINK).then(|| {
            let [kind, ..] = summary(&message.line);
            kind
        })
    }

    /// If the message repeats one of its last two causes, returns how often that has happened on its link.
    #[cold]
    fn count_copy(&mut self, message: &Outgoing) -> Option<u32> {
        let Cause::Message(cause) = message.trigger?.cause else { return None };
        if self.payloads.len() == MAX_WATCHED {
            *self = Self::default();
        }

        let (payload, is_reply) = payload_of(&message.line);
        let causes = self.payloads.get(&cause).copied().unwrap_or_default();
        self.payloads.insert(message.id, [Some(payload), causes[0]]);

        // All acknowledgements look alike, and only their requests can multiply.
        if is_reply || !causes.contains(&Some(payload)) {
            return None;
        }

        let copies = self.copies.entry((payload, message.link.map(|end| end.0))).or_default();
        *copies += 1;
        Some(*copies)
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

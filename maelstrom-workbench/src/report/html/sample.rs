//! Samples the messages that a report shows individually if there are too many: those around the failure, and
//! those that belong to it at any time.

use std::collections::{BTreeMap, VecDeque};

use maelstrom_check::__private::CompactSort;

use super::{Delivery, body::Kept, causality::Origin};
use crate::base::journal::Cause;

/// The maximum number of messages that are shown one by one.
pub const MAX_MESSAGES: usize = 100_000;
/// The maximum number of sampled messages from before the failure, if there are more messages after it. They get the larger
/// share, because earlier messages explain most.
const MAX_BEFORE: usize = MAX_MESSAGES / 4 * 3;
/// The maximum number of messages that are kept far from the time of the failure because they belong to it.
const MAX_PINNED: usize = 5_000;

/// A message with its outcome. Times are in µs by the history's clock.
#[derive(Debug)]
pub(super) struct SampledMessage {
    pub(super) id: u64,
    pub(super) sent: i64,
    /// What happened to it, by number, and when. A duplicated message has several outcomes.
    pub(super) ends: Vec<(Delivery, i64)>,
    pub(super) content: Kept,
    pub(super) cause: Option<Cause>,
    pub(super) handled: Option<u64>,
    pub(super) origin: Origin,
}

/// A sample of a journal's messages. Takes them in the order of their numbers.
#[derive(Debug)]
pub(super) struct MessageSample {
    /// The time of the failure.
    focus: i64,
    around: VecDeque<SampledMessage>,
    /// The number of messages in `around` that were sent before the failure.
    before: usize,
    /// Messages in flight that did not fit. Whether they belong to the failure is known at their end only.
    in_flight: BTreeMap<u64, SampledMessage>,
    pinned: Vec<SampledMessage>,
}

impl MessageSample {
    pub(super) fn new(focus: i64) -> Self {
        let (around, in_flight) = (VecDeque::new(), BTreeMap::new());
        Self { focus, around, before: 0, in_flight, pinned: Vec::new() }
    }

    /// Adds a message that was sent. `is_pinned` tells whether a message with an outcome belongs to the failure.
    pub(super) fn add(&mut self, message: SampledMessage, is_pinned: impl Fn(&SampledMessage) -> bool) {
        let is_before = message.sent <= self.focus;
        if self.around.len() >= MAX_MESSAGES {
            if !is_before && self.before <= MAX_BEFORE {
                self.in_flight.insert(message.id, message);
                return;
            }
            if let Some(first) = self.around.pop_front() {
                self.before -= usize::from(first.sent <= self.focus);
                if first.ends.is_empty() {
                    self.in_flight.insert(first.id, first);
                } else {
                    self.pin(first, is_pinned);
                }
            }
        }
        self.before += usize::from(is_before);
        self.around.push_back(message);
    }

    /// The time of the failure.
    pub(super) fn focus(&self) -> i64 {
        self.focus
    }

    /// Returns when a message was sent, if it is still known.
    pub(super) fn sent(&self, id: u64) -> Option<i64> {
        let at = self.around.binary_search_by_key(&id, |message| message.id).ok();
        at.map(|at| &self.around[at]).or_else(|| self.in_flight.get(&id)).map(|message| message.sent)
    }

    pub(super) fn end(&mut self, id: u64, end: (Delivery, i64), is_pinned: impl Fn(&SampledMessage) -> bool) {
        if let Ok(at) = self.around.binary_search_by_key(&id, |message| message.id) {
            self.around[at].ends.push(end);
        } else if let Some(mut message) = self.in_flight.remove(&id) {
            message.ends.push(end);
            self.pin(message, is_pinned);
        }
    }

    fn pin(&mut self, message: SampledMessage, is_pinned: impl Fn(&SampledMessage) -> bool) {
        if self.pinned.len() < MAX_PINNED && is_pinned(&message) {
            self.pinned.push(message);
        }
    }

    /// Returns the messages of the sample, in the order of their numbers.
    pub(super) fn finish(self) -> Vec<SampledMessage> {
        let mut all: Vec<SampledMessage> = self.around.into_iter().chain(self.pinned).collect();
        all.compact_sort_by_key(|message| message.id);
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Samples the given number of messages, one each µs, of which every thousandth belongs to the failure,
    /// and returns their numbers.
    fn sample(count: u64, focus: i64) -> Vec<u64> {
        let is_pinned = |message: &SampledMessage| message.id.is_multiple_of(1_000);
        let mut sample = MessageSample::new(focus);
        for id in 0..count {
            let sent = i64::try_from(id).unwrap();
            let (ends, origin) = (Vec::new(), Origin::default());
            sample.add(
                SampledMessage {
                    id,
                    sent,
                    ends,
                    content: Kept::Line("".into()),
                    cause: None,
                    handled: None,
                    origin,
                },
                is_pinned,
            );
            // Ten are in flight at any time.
            if let Some(ended) = id.checked_sub(10) {
                assert_eq!(sample.sent(ended), Some(sent - 10));
                sample.end(ended, (Delivery::Received, sent), is_pinned);
            }
        }
        let sampled = sample.finish();
        assert!(sampled.is_sorted_by_key(|message| message.id));
        sampled.iter().map(|message| message.id).collect()
    }

    #[test]
    fn a_sample_has_all_messages_that_fit_wherever_the_focus_is() {
        for focus in [i64::MIN, 0, 50_000, i64::MAX] {
            assert_eq!(sample(100_000, focus).len(), MAX_MESSAGES);
        }
    }

    #[test]
    fn a_sample_of_more_has_those_around_the_focus_and_those_that_belong_to_the_failure() {
        for (focus, first) in
            [(i64::MIN, 0), (0, 0), (150_000, 75_000), (250_000, 175_000), (299_999, 200_000)]
        {
            let sampled = sample(300_000, focus);
            let around = (first..first + 100_000).collect::<Vec<u64>>();
            let far = (0..299_990).step_by(1_000).filter(|id| !around.contains(id));
            let mut expected: Vec<u64> = around.iter().copied().chain(far).collect();
            expected.sort_unstable();
            assert!(sampled.iter().eq(&expected), "{} of {} at {focus}", sampled.len(), expected.len());
        }
    }
}

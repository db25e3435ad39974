//! [`RoundTrips`], a round-trip time estimator that sets the sender's acknowledgement timeout.

use std::{collections::VecDeque, ops::RangeInclusive, time::Duration};

use super::{
    outbox::SUSPECTED_PAUSE,
    wire::{Batch, Cursor},
};

/// The number of batches that are remembered.
const WINDOW: usize = 8;
/// The maximum acknowledgement timeout, and so the longest delay that the loss of one batch can cause.
const MAX_ACK_TIMEOUT: Duration = Duration::from_secs(8);

/// The latest batches to one receiver, and how long their acknowledgements took.
///
/// An acknowledgement does not say which transmission of a batch it answers, so it is attributed to the last
/// one. Thus neither loss nor a partition makes a link look slow. A link that really is slow is still
/// detected, since its receiver also answers the last transmission.
#[derive(Debug, Default)]
pub(crate) struct RoundTrips {
    stream: u64,
    sent_batches: VecDeque<SentBatch>,
}

/// The latest transmission of a batch.
#[derive(Debug)]
struct SentBatch {
    first: u64,
    /// The range of cursors that can acknowledge this batch. The receiver may have received more messages
    /// from an earlier batch.
    answers: RangeInclusive<u64>,
    left_at: Duration,
    round_trip: Option<Duration>,
}

impl RoundTrips {
    /// Records that a batch is sent. Returns the minimum timeout for its acknowledgement.
    pub(crate) fn depart(&mut self, batch: &Batch<'_>, now: Duration) -> Duration {
        if self.stream != batch.stream {
            *self = Self { stream: batch.stream, ..Self::default() };
        }

        let previous = self.sent_batches.back();
        let sent_until = previous.map_or(0, |sent| *sent.answers.end()).max(batch.end());
        let is_copy = previous.is_some_and(|sent| sent.first == batch.first && sent.round_trip.is_none());

        if is_copy {
            self.sent_batches.pop_back();
        } else if self.sent_batches.len() == WINDOW {
            self.sent_batches.pop_front();
        }

        let answers = batch.end()..=sent_until;
        self.sent_batches.push_back(SentBatch {
            first: batch.first,
            answers,
            left_at: now,
            round_trip: None,
        });

        // The end of a partition is noticed as soon on a slow link as on a fast one.
        self.ack_timeout().min(if is_copy { SUSPECTED_PAUSE } else { MAX_ACK_TIMEOUT })
    }

    /// Notes an acknowledgement, which may be late or a duplicate.
    pub(crate) fn answer(&mut self, cursor: Cursor, now: Duration) {
        if cursor.stream == self.stream
            && let Some(sent) = self.sent_batches.iter_mut().rfind(|sent| sent.answers.contains(&cursor.next))
        {
            sent.round_trip = Some(now.saturating_sub(sent.left_at));
        }
    }

    fn ack_timeout(&self) -> Duration {
        let mut times: Vec<Duration> = self.sent_batches.iter().filter_map(|sent| sent.round_trip).collect();
        times.sort_unstable();

        // One late answer, as after a pause of this node, says little about the link.
        let [_, .., slowest] = times[..] else { return Duration::ZERO };
        let median = times[(times.len() - 1) / 2];

        median.min(slowest / 2).saturating_mul(3)
    }
}

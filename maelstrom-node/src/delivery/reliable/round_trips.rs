//! [`RoundTrips`], a round-trip time estimator that sets the sender's acknowledgement timeout.

use std::{collections::VecDeque, ops::RangeInclusive, time::Duration};

use super::{
    outbox::SUSPECTED_PAUSE,
    wire::{Batch, Cursor},
};

/// The number of batches that are remembered.
const WINDOW: usize = 8;
/// The longest time that the loss of one batch can cost.
const MAX_PATIENCE: Duration = Duration::from_secs(8);

/// The latest batches to one receiver, and how long their acknowledgements took.
///
/// An acknowledgement does not say which copy of a batch it answers, so it counts for the last one. Thus neither loss nor a
/// partition makes a link look slow. A link that is slow shows it, since its receiver answers the last copy too.
#[derive(Debug, Default)]
pub(crate) struct RoundTrips {
    stream: u64,
    flights: VecDeque<Flight>,
}

/// The last copy of a batch.
#[derive(Debug)]
struct Flight {
    first: u64,
    /// The cursors that can answer it. The receiver may have got more from an earlier batch.
    answers: RangeInclusive<u64>,
    left_at: Duration,
    round_trip: Option<Duration>,
}

impl RoundTrips {
    /// Notes that a batch leaves. Returns the least time to wait for its acknowledgement.
    pub(crate) fn depart(&mut self, batch: &Batch<'_>, now: Duration) -> Duration {
        if self.stream != batch.stream {
            *self = Self { stream: batch.stream, ..Self::default() };
        }

        let previous = self.flights.back();
        let sent_until = previous.map_or(0, |flight| *flight.answers.end()).max(batch.end());
        let is_copy =
            previous.is_some_and(|flight| flight.first == batch.first && flight.round_trip.is_none());

        if is_copy {
            self.flights.pop_back();
        } else if self.flights.len() == WINDOW {
            self.flights.pop_front();
        }

        let answers = batch.end()..=sent_until;
        self.flights.push_back(Flight { first: batch.first, answers, left_at: now, round_trip: None });

        // The end of a partition is noticed as soon on a slow link as on a fast one.
        self.patience().min(if is_copy { SUSPECTED_PAUSE } else { MAX_PATIENCE })
    }

    /// Notes an acknowledgement, which may be late or a duplicate.
    pub(crate) fn answer(&mut self, cursor: Cursor, now: Duration) {
        if cursor.stream == self.stream
            && let Some(flight) =
                self.flights.iter_mut().rfind(|flight| flight.answers.contains(&cursor.next))
        {
            flight.round_trip = Some(now.saturating_sub(flight.left_at));
        }
    }

    fn patience(&self) -> Duration {
        let mut times: Vec<Duration> = self.flights.iter().filter_map(|flight| flight.round_trip).collect();
        times.sort_unstable();

        // One late answer, as after a pause of this node, says little about the link.
        let [_, .., slowest] = times[..] else { return Duration::ZERO };
        let median = times[(times.len() - 1) / 2];

        median.min(slowest / 2).saturating_mul(3)
    }
}

//! Backpressure: decides when a host stops reading its node's output, so that a burst of replies waits in the
//! node.
//!
//! Heartbeats and other clients' replies then wait too. So the host waits only for clients that read quickly. A slow one runs into
//! the limit of the [connection table](super::connection_table) instead, and loses its connection.

use std::time::Duration;

/// The high watermark of unsent replies, above which the host pauses reading its node's output. The pause ends at the low
/// watermark.
const HIGH_BYTES: usize = 128 << 20;
const LOW_BYTES: usize = 120 << 20;
/// The longest such pause: the time in which remote clients have to read the backlog down to the low watermark.
const MAX_WAIT: Duration = Duration::from_secs(1);
/// The limit of unsent replies to the gateway in the host's own process. That gateway always reads, so the host starts to wait for
/// it early, and waits without a timeout.
const MAX_OWN_BYTES: usize = 64 << 20;

/// The replies that wait in a host's connections.
#[derive(Clone, Copy, Default)]
pub(super) struct Backlog {
    pub(super) own_bytes: usize,
    pub(super) remote_bytes: usize,
}

#[derive(Default)]
pub(super) struct Backpressure {
    high_since: Option<Duration>,
    pub(super) is_on: bool,
}

impl Backpressure {
    pub(super) fn update(&mut self, now: Duration, backlog: Backlog) {
        if backlog.remote_bytes > HIGH_BYTES {
            self.high_since.get_or_insert(now);
        } else if backlog.remote_bytes <= LOW_BYTES {
            self.high_since = None;
        }

        self.is_on =
            backlog.own_bytes > MAX_OWN_BYTES || self.high_since.is_some_and(|since| now < since + MAX_WAIT);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the largest backlog, and for how long a node with endless replies has waited within five seconds.
    fn burst(reply_bytes: usize, read_bytes_per_ms: usize) -> (usize, Duration) {
        let mut pressure = Backpressure::default();
        let (mut remote_bytes, mut peak, mut waited_ms) = (0_usize, 0, 0);

        for now in (0..5_000).map(Duration::from_millis) {
            remote_bytes = remote_bytes.saturating_sub(read_bytes_per_ms);
            pressure.update(now, Backlog { own_bytes: 0, remote_bytes });

            if pressure.is_on {
                waited_ms += 1;
            } else {
                remote_bytes += reply_bytes;
            }
            peak = peak.max(remote_bytes);
        }
        (peak, Duration::from_millis(waited_ms))
    }

    #[test]
    fn a_quick_client_bounds_the_backlog_and_a_slow_one_holds_up_the_node_only_once() {
        let mut rng = fastrand::Rng::with_seed(1);

        for _ in 0..200 {
            let reply_bytes = rng.usize(100_000..8 << 20);

            assert!(burst(reply_bytes, rng.usize(20_000..200_000)).0 <= HIGH_BYTES + reply_bytes);
            assert_eq!(burst(reply_bytes, rng.usize(..8_000)).1, MAX_WAIT);
        }
    }
}

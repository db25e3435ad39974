//! Schedules the health probes that a host sends along its clients' path, and decides when that path counts
//! as broken.

use std::time::{Duration, Instant};

const INTERVAL: Duration = Duration::from_secs(1);
/// The interval until the first probe succeeds. It is short, since the host is not healthy before that.
const FIRST_INTERVAL: Duration = Duration::from_millis(200);
/// How long a failover or a busy handler may delay the reply to a probe. A slow member gets a multiple of
/// this, up to `MAX_REPLY_TIMEOUT`.
const REPLY_TIMEOUT: Duration = Duration::from_secs(5);
const MAX_REPLY_TIMEOUT: Duration = Duration::from_secs(30);

/// The schedule and the results of the host's probes of its node. Time is counted in ticks, so that a stall of the host is not
/// blamed on the node.
#[derive(Default)]
pub(super) struct Probe {
    until_next: Duration,
    since_success: Duration,
    last_success: Option<Instant>,
    last_error: Option<String>,
}

impl Probe {
    /// Advances the time by `length`, and returns whether a probe is due. Time during which the host is not ready does not count
    /// towards the probe's timeout, since the host then has a better reason to report.
    pub(super) fn tick(&mut self, length: Duration, is_ready: bool) -> bool {
        if is_ready {
            self.since_success += length;
        }
        if is_ready && self.last_success.is_none() {
            self.until_next = self.until_next.min(FIRST_INTERVAL);
        }

        self.until_next = self.until_next.saturating_sub(length);
        let is_due = self.until_next.is_zero();
        if is_due {
            self.until_next = INTERVAL;
        }
        is_due
    }

    /// Records that a probe has succeeded. A client's successful request counts too, since a probe may be queued behind many
    /// requests.
    pub(super) fn note_success(&mut self) {
        self.since_success = Duration::ZERO;
        self.last_success = Some(Instant::now());
        self.last_error = None;
    }

    /// Returns the real time since the latest success.
    pub(super) fn success_age(&self) -> Option<Duration> {
        self.last_success.map(|time| time.elapsed())
    }

    pub(super) fn note_error(&mut self, text: &str) {
        self.last_error = Some(text.to_owned());
    }

    /// Whether a probe has had time for its reply since the latest success.
    pub(super) fn is_late(&self) -> bool {
        self.since_success > INTERVAL * 3 / 2
    }

    /// Returns why clients are not served, and the next step.
    pub(super) fn failure(&self, slowdown: u32) -> Option<String> {
        let is_overdue = self.since_success > INTERVAL + (REPLY_TIMEOUT * slowdown).min(MAX_REPLY_TIMEOUT);

        is_overdue.then(|| match &self.last_error {
            Some(error) => format!("requests fail ({error}): see the node's log"),
            None => "requests get no reply: look for a handler that blocks, a stalled disk or a slow link"
                .to_owned(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_outages_show_until_they_end_and_short_ones_never() {
        const TICK: Duration = Duration::from_millis(100);
        let mut rng = fastrand::Rng::with_seed(1);
        let mut probe = Probe::default();

        for _ in 0..1_000 {
            let is_ready = rng.bool();

            for tick in 1..rng.u32(1..100) {
                if probe.tick(TICK, is_ready) && rng.bool() {
                    probe.note_error("no room");
                }

                match tick {
                    51..=60 if is_ready => {}
                    _ => assert_eq!(probe.failure(1).is_some(), is_ready && tick > 60),
                }
                assert_eq!(probe.failure(2), None);
            }

            for _ in 0..rng.u32(10..30) {
                if probe.tick(TICK, true) {
                    probe.note_success();
                }
            }
            assert_eq!(probe.failure(1), None);
        }
    }
}

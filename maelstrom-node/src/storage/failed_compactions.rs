//! Backoff for failed compactions: decides when one is retried, and which failures are logged.

use std::time::{Duration, Instant};

use crate::base::error::Error;

/// The first pause after a failed compaction. It doubles up to `LONGEST_PAUSE`.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(32);

/// The failures since the last compaction that has succeeded.
pub(super) struct FailedCompactions {
    pub(super) last_error: Error,
    pause: Duration,
    pause_end: Instant,
    /// The file length at which a compaction is retried without waiting for the pause to end, since a busy
    /// node could fill its disk meanwhile.
    retry_length: u64,
}

impl FailedCompactions {
    /// Records a failed compaction. Returns a warning to log, unless one was already returned during the current backoff pause.
    pub(super) fn add(
        failures: &mut Option<Self>,
        error: Error,
        now: Instant,
        retry_length: u64,
    ) -> Option<String> {
        let warning = format!("a compaction has failed, and is tried again later: {}", error.text());

        let (pause, pause_end, warning) = match failures {
            None => (FIRST_PAUSE, now + FIRST_PAUSE, Some(warning)),
            Some(earlier) if now < earlier.pause_end => (earlier.pause, earlier.pause_end, None),
            Some(earlier) => {
                let pause = LONGEST_PAUSE.min(2 * earlier.pause);
                (pause, now + pause, Some(warning))
            }
        };

        *failures = Some(Self { last_error: error, pause, pause_end, retry_length });
        warning
    }

    pub(super) fn is_retry_due(&self, now: Instant, file_length: u64) -> bool {
        now >= self.pause_end || file_length >= self.retry_length
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the seconds with an attempt, and the seconds with a warning, if each attempt fails.
    fn attempts_and_warnings(bytes_per_s: u64) -> (Vec<u64>, Vec<u64>) {
        let start = Instant::now();
        let mut failures: Option<FailedCompactions> = None;
        let (mut attempts, mut warnings) = (Vec::new(), Vec::new());

        for second in 0..100 {
            let (now, length) = (start + Duration::from_secs(second), second * bytes_per_s);

            if failures.as_ref().is_none_or(|failures| failures.is_retry_due(now, length)) {
                let warning = FailedCompactions::add(&mut failures, Error::crash("full"), now, length + 100);
                attempts.push(second);
                warnings.extend(warning.map(|_| second));
            }
        }
        (attempts, warnings)
    }

    #[test]
    fn the_pause_doubles_and_only_a_growing_file_cuts_it_short() {
        let after_pauses = vec![0, 1, 3, 7, 15, 31, 63, 95];

        assert_eq!(attempts_and_warnings(1), (after_pauses.clone(), after_pauses.clone()));
        assert_eq!(attempts_and_warnings(100), ((0..100).collect(), after_pauses));
    }
}

//! Warnings about slow syncs and compactions, during which a node handles nothing.

use std::{mem, time::Duration};

use crate::storage::WriteTimes;

/// The words by which tests recognise the warnings about a slow disk in a log.
pub const SLOW_DISK_WORDS: &str = "ms for its storage";

const SLOW: Duration = Duration::from_millis(200);
/// The time after a warning during which further warnings are suppressed, unless an operation is twice as slow.
const QUIET_TIME: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(super) struct SlowDisk {
    syncs: SlowOperations,
    compactions: SlowOperations,
}

#[derive(Default)]
struct SlowOperations {
    quiet_until: Duration,
    last_logged: Duration,
    unlogged: u64,
}

impl SlowDisk {
    pub(super) fn warnings(&mut self, now: Duration, times: WriteTimes) -> impl Iterator<Item = String> {
        let sync = self.syncs.warning("sync", now, times.sync);
        let compaction = self.compactions.warning("compaction", now, times.compaction);

        sync.into_iter().chain(compaction)
    }
}

impl SlowOperations {
    fn warning(&mut self, name: &str, now: Duration, time: Duration) -> Option<String> {
        if time < SLOW {
            return None;
        }
        if now < self.quiet_until && time < 2 * self.last_logged {
            self.unlogged += 1;
            return None;
        }

        self.quiet_until = now + QUIET_TIME;
        self.last_logged = time;

        let warning = format!("slow {name}: the node waited {} {SLOW_DISK_WORDS}", time.as_millis());
        Some(match mem::take(&mut self.unlogged) {
            0 => warning,
            count => format!("{warning}; other slow {name}s since the last warning: {count}"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_is_logged_once_a_minute_unless_it_gets_much_slower() {
        let mut disk = SlowDisk::default();
        let mut log = Vec::new();

        let writes = [(0, 199, 0), (1, 400, 0), (2, 799, 300), (60, 400, 300), (61, 200, 0), (62, 5_000, 0)];
        for (second, sync, compaction) in writes {
            let [sync, compaction] = [sync, compaction].map(Duration::from_millis);
            log.extend(disk.warnings(Duration::from_secs(second), WriteTimes { sync, compaction }));
        }

        let expected = [
            "slow sync: the node waited 400 ms for its storage",
            "slow compaction: the node waited 300 ms for its storage",
            "slow sync: the node waited 200 ms for its storage; other slow syncs since the last warning: 2",
            "slow sync: the node waited 5000 ms for its storage",
        ];
        assert_eq!(log, expected);
    }
}

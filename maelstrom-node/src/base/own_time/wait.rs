//! Measures how long other threads or processes have had to answer, excluding their scheduler delay.

use std::{path::Path, time::Duration};

use crate::base::proc_fs;

/// The real time between two samples of the other threads' activity. Most waits end before the first sample.
const INTERVAL: Duration = Duration::from_millis(200);
/// The maximum ratio of real time to counted time. Some time always counts, so that a wait for a permanently stopped process
/// ends.
const MAX_SLOWDOWN: u32 = 30;
/// The unit of CPU time in `/proc`.
const TICK: Duration = Duration::from_millis(10);

/// Measures a wait for other threads or processes. It counts real time while they sleep or block, and their
/// CPU time while they are runnable.
#[derive(Debug, Default)]
pub struct Wait {
    /// The time that was counted up to the last sample.
    counted: Duration,
    /// The real time since the last sample.
    recent: Duration,
    cpu_time: Option<Duration>,
}

/// A sample of the activity of some threads.
#[derive(Clone, Copy, Debug, Default)]
pub struct Activity {
    /// Whether one of the threads is running, or is ready to run.
    pub wants_processor: bool,
    /// The total CPU time that the sampled threads have used so far.
    pub cpu_time: Duration,
}

impl Wait {
    /// Adds elapsed real time. Calls `look` at intervals to sample the activity. If that returns `None`, all
    /// of the time counts.
    pub fn add(&mut self, real_time: Duration, look: &dyn Fn() -> Option<Activity>) {
        self.recent += real_time;
        if self.recent < INTERVAL {
            return;
        }

        let recent = std::mem::take(&mut self.recent);
        let activity = look();

        self.counted += match activity.filter(|activity| activity.wants_processor) {
            Some(Activity { cpu_time, .. }) => {
                let used = cpu_time.saturating_sub(self.cpu_time.unwrap_or(cpu_time));
                used.clamp(recent / MAX_SLOWDOWN, recent)
            }
            None => recent,
        };
        self.cpu_time = activity.map(|activity| activity.cpu_time);
    }

    /// Returns the time that counts towards the wait so far. It is updated only at each sample, so in steps of up to 200 ms.
    pub fn time(&self) -> Duration {
        self.counted
    }
}

impl Activity {
    /// Reads the activity of a thread from its folder in `/proc`. The folder of a process has the CPU time of
    /// all its threads.
    pub fn of(folder: &Path) -> Option<Self> {
        let fields = proc_fs::stat_fields(folder)?;
        let fields: Vec<&str> = fields.split(' ').collect();

        // In user and in kernel mode, its own and that of the children which have ended.
        let mut cpu_time = Duration::ZERO;
        for ticks in fields.get(11..15)? {
            cpu_time += TICK * ticks.parse().ok()?;
        }
        Some(Self::in_state(fields[0], cpu_time))
    }

    /// Returns the activity for a process state as `ps` prints it. A thread wants a CPU if it is runnable,
    /// stopped, or held by a debugger.
    pub fn in_state(state: &str, cpu_time: Duration) -> Self {
        Self { wants_processor: state.starts_with(['R', 'T', 't']), cpu_time }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates a wait of one minute for a thread that is in `state` and uses `cpu_ms` of CPU time per second. Returns the
    /// number of whole seconds that are counted.
    fn of_a_minute(state: &str, cpu_ms: u64) -> u64 {
        let mut wait = Wait::default();
        for second in 0..60 {
            let activity = Activity::in_state(state, Duration::from_millis(second * cpu_ms));
            wait.add(Duration::from_secs(1), &|| Some(activity));
        }
        wait.time().as_secs()
    }

    #[test]
    fn sleeping_and_spinning_count() {
        assert_eq!([of_a_minute("S", 0), of_a_minute("D", 0), of_a_minute("R", 1_000)], [60, 60, 59]);
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_thread_whose_name_is_not_utf_8_has_an_activity() {
        proc_fs::tests::with_invalid_name(|| {
            assert!(Activity::of(Path::new("/proc/thread-self")).unwrap().wants_processor);
        });
    }

    #[test]
    fn a_starved_thread_has_had_only_its_cpu_time() {
        assert_eq!(of_a_minute("R", 100), 5);
    }

    #[test]
    fn a_wait_for_a_stopped_process_is_long_but_ends() {
        assert_eq!(of_a_minute("T", 0), 1);
    }
}

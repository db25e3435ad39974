//! Progress output for a single long run. A search shows its progress only between its runs.

use std::time::Duration;

use maelstrom::driver_api::own_time::thread_cpu_time;

use crate::{
    base::terminal::{current_test, write_to_terminal},
    timed::cluster::Cluster,
};

/// The CPU time after which a run prints its first progress line. Each further line comes when the time has doubled.
const FIRST_LINE: Duration = Duration::from_secs(10);
/// The number of turns of the event loop between two readings of the clock.
const TURNS_PER_READING: u64 = 1 << 10;

#[derive(Default)]
pub(super) struct LongRun {
    turns: u64,
    /// The thread's CPU time at the first reading of the clock, and the CPU time of the run at which the next progress line is
    /// due.
    times: Option<(Duration, Duration)>,
}

impl LongRun {
    #[inline]
    pub(super) fn watch(&mut self, cluster: &Cluster<'_>) {
        self.turns += 1;

        if self.turns.is_multiple_of(TURNS_PER_READING) {
            self.write_due_line(cluster);
        }
    }

    #[cold]
    fn write_due_line(&mut self, cluster: &Cluster<'_>) {
        if let Some(taken) = self.take_due_line(thread_cpu_time()) {
            write_to_terminal(&describe(cluster, taken));
        }
    }

    /// Returns how long the run has taken, if a line is due.
    fn take_due_line(&mut self, now: Duration) -> Option<Duration> {
        let (start, due) = self.times.get_or_insert((now, FIRST_LINE));
        let taken = Some(now.saturating_sub(*start)).filter(|taken| taken >= due)?;

        *due = 2 * taken;
        Some(taken)
    }
}

#[cold]
fn describe(cluster: &Cluster<'_>, taken: Duration) -> String {
    let test = current_test().map_or_default(|name| format!(" in `{name}`"));
    let steering = cluster.config.variation.steering.as_ref();
    let strategy =
        steering.map_or_default(|steering| format!(" and the strategy `{}`", steering.strategy.name));

    format!(
        "simulating{test} for {} s: the run with seed {}{strategy} has sent {} messages in {:.1} s of its time",
        taken.as_secs(),
        cluster.config.seed,
        cluster.network().next_id,
        cluster.recording.now.as_secs_f64()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_come_at_growing_intervals_from_the_first_reading() {
        let mut run = LongRun::default();
        let lines = (100..200).filter_map(|seconds| run.take_due_line(Duration::from_secs(seconds)));

        assert_eq!(lines.map(|taken| taken.as_secs()).collect::<Vec<_>>(), [10, 20, 40, 80]);
    }
}

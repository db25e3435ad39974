//! Detects a real-time run that fell behind the clock. On an overloaded machine, latencies and timeouts say
//! nothing about the nodes.

use std::{collections::BTreeMap, path::PathBuf, time::Duration};

use crate::harness::{
    record::{Diagnostic, Lateness, Run},
    recovery::RECOVERY_TIME,
};

/// The shortest delay that counts as lag. A shorter delay is usual on any machine.
const MIN_DELAY: Duration = Duration::from_millis(20);
/// The length from which a single delay distorts a run.
const MAX_DELAY: Duration = Duration::from_millis(500);
/// The total from which shorter delays distort a run, provided that they also add up to a fifth of the run.
const MAX_TOTAL: Duration = Duration::from_secs(2);

/// How long each thread was ready, but did not run, by its folder in `/proc`.
pub(crate) type ThreadWaits = BTreeMap<PathBuf, Duration>;

/// The longest of some delays, and their sum.
#[derive(Clone, Copy, Debug, Default)]
struct Delays {
    longest: Duration,
    total: Duration,
}

/// The delays of a run.
#[derive(Debug, Default)]
pub(crate) struct Lag {
    /// By how much the backend has missed its deadlines, by the second in which it noticed that.
    missed: BTreeMap<u64, Delays>,
    /// The longest time that a node has waited for a processor in all, with its name.
    starved: Option<(Duration, String)>,
    /// When the recovery before the final reads began.
    recovery_start: Option<Duration>,
    /// The waits of the nodes' threads [`RECOVERY_TIME`] before the final reads. The system reports only totals.
    baseline: Option<ThreadWaits>,
}

impl Delays {
    fn of(delays: impl IntoIterator<Item = Duration>) -> Self {
        let unusual = delays.into_iter().filter(|delay| *delay >= MIN_DELAY);

        unusual.map(|delay| Self { longest: delay, total: delay }).fold(Self::default(), Self::and)
    }

    fn and(self, other: Self) -> Self {
        Self { longest: self.longest.max(other.longest), total: self.total + other.total }
    }

    fn distort(&self, time: Duration) -> bool {
        self.longest >= MAX_DELAY || is_much(self.total, time)
    }
}

impl Lag {
    /// Records by how much the backend has missed a deadline.
    pub(crate) fn missed_by(&mut self, now: Duration, delay: Duration) {
        if delay >= MIN_DELAY {
            let of_second = self.missed.entry(now.as_secs()).or_default();
            *of_second = of_second.and(Delays::of([delay]));
        }
    }

    /// Records how long a node has waited for a processor.
    pub(crate) fn starved(&mut self, node: &str, time: Duration) {
        if self.starved.as_ref().is_none_or(|(longest, _)| time > *longest) {
            self.starved = Some((time, node.to_owned()));
        }
    }

    /// Takes the baseline once no more than [`RECOVERY_TIME`] is left of a recovery of this length. Call it throughout the recovery.
    ///
    /// A shorter recovery has no baseline, so all waits of its run count as near the final reads.
    pub(crate) fn recovering(&mut self, now: Duration, length: Duration, read: impl FnOnce() -> ThreadWaits) {
        let start = *self.recovery_start.get_or_insert(now);

        if length.checked_sub(RECOVERY_TIME).is_some_and(|early_part| now >= start + early_part) {
            self.baseline.get_or_insert_with(read);
        }
    }

    /// Returns what a busy machine may have done to a run of this length, whose final reads began at this time. `waits` are those at
    /// its end.
    pub(crate) fn lateness(
        &self,
        run: Duration,
        final_reads: Option<Duration>,
        waits: &ThreadWaits,
    ) -> Lateness {
        // A longer wait for a processor would have delayed a reply, and the run would have fallen behind.
        let of_nodes = if self.much_starved(run).is_some() { MAX_DELAY } else { Duration::ZERO };

        // Nodes make up for an earlier delay within a recovery.
        let near = final_reads.map(|time| time.saturating_sub(RECOVERY_TIME));
        let is_late = |since| {
            let rest = run.saturating_sub(since);
            self.delays_since(since).distort(rest) || is_much(self.longest_since_baseline(waits), rest)
        };

        Lateness {
            of_message: self.delays_since(Duration::ZERO).longest.max(of_nodes),
            is_near_final_reads: near.is_some_and(is_late),
        }
    }

    /// Returns the longest time that one thread has waited for a processor since the baseline.
    fn longest_since_baseline(&self, waits: &ThreadWaits) -> Duration {
        let before = |thread| self.baseline.as_ref()?.get(thread).copied();

        waits
            .iter()
            .map(|(thread, wait)| wait.saturating_sub(before(thread).unwrap_or_default()))
            .max()
            .unwrap_or_default()
    }

    /// Returns the delays from the beginning of that second on.
    fn delays_since(&self, since: Duration) -> Delays {
        self.missed.range(since.as_secs()..).fold(Delays::default(), |sum, (_, delays)| sum.and(*delays))
    }

    fn much_starved(&self, run: Duration) -> Option<&(Duration, String)> {
        self.starved.as_ref().filter(|(time, _)| is_much(*time, run))
    }

    /// Returns the warning for a run of this length, if it fell behind real time. `waits` are the times for which its clients
    /// have waited.
    pub(crate) fn warning(&self, run: Duration, waits: &[Duration]) -> Option<String> {
        let own = self.delays_since(Duration::ZERO);
        let of_clients = Delays::of(waits.iter().copied());

        let evidence = if own.distort(run) {
            let (longest, total) = (own.longest.as_secs_f64(), own.total.as_secs_f64());
            format!("the workbench was up to {longest:.2} s late, and {total:.1} s in all")
        } else {
            // A thread that serves nothing may wait for long, as the monitor of Go's runtime does.
            let (time, node) =
                self.much_starved(run).filter(|_| waits.is_empty() || of_clients.distort(run))?;
            format!("{node} waited {:.1} s for a processor", time.as_secs_f64())
        };

        let opening = Diagnostic::FELL_BEHIND;
        Some(format!(
            "{opening}, as on an overloaded machine: {evidence}. Time-outs and latencies may not be the nodes' fault; \
             close other programs"
        ))
    }
}

fn is_much(time: Duration, run: Duration) -> bool {
    time >= MAX_TOTAL.max(run / 5)
}

/// Returns how long each operation of a run has taken.
pub(crate) fn waits_of_clients(run: &Run) -> Vec<Duration> {
    let invocations = run.history.outline().invocations();
    let waits =
        invocations.filter_map(|(invocation, completion)| completion?.time.checked_sub(invocation.time));

    waits.map(Duration::from_nanos).collect()
}

/// Returns when the final reads of a run began, by the clock of the backend.
pub(crate) fn start_of_final_reads(run: &Run) -> Option<Duration> {
    let first = run.history.outline().operations().iter().find(|entry| entry.is_final)?;

    Some(run.history_start + Duration::from_nanos(first.time))
}

#[cfg(test)]
mod tests {
    use super::*;

    const RUN: Duration = Duration::from_secs(20);

    fn after(count: usize, delay_ms: u64) -> Option<String> {
        let mut lag = Lag::default();
        (0..count).for_each(|_| lag.missed_by(RUN, Duration::from_millis(delay_ms)));
        lag.warning(RUN, &[])
    }

    #[test]
    fn one_long_delay_or_many_short_ones_are_warned_of() {
        assert_eq!(after(10_000, 5), None);
        assert_eq!(after(9, 400), None);
        assert!(after(1, 3_000).unwrap().contains("up to 3.00 s late, and 3.0 s in all"));
        assert!(after(100, 40).unwrap().contains("up to 0.04 s late, and 4.0 s in all"));
    }

    #[test]
    fn the_node_that_waited_longest_for_a_processor_is_named() {
        let mut lag = Lag::default();
        lag.starved("n0", Duration::from_secs(3));
        assert_eq!(lag.warning(RUN, &[MAX_DELAY]), None);

        lag.starved("n1", Duration::from_secs(9));
        lag.starved("n2", Duration::from_secs(5));
        assert!(lag.warning(RUN, &[MAX_DELAY]).unwrap().contains("n1 waited 9.0 s for a processor"));
    }

    #[test]
    fn a_thread_that_delays_no_reply_only_makes_latencies_doubtful() {
        let mut lag = Lag::default();
        lag.missed_by(RUN, Duration::from_millis(435));
        assert_eq!(lag.lateness(RUN, None, &ThreadWaits::new()).of_message, Duration::from_millis(435));

        lag.starved("n0", Duration::from_secs(7));
        assert_eq!(lag.warning(RUN, &[Duration::from_millis(160); 10]), None);
        assert!(lag.warning(RUN, &[Duration::from_millis(160); 30]).is_some());
        assert_eq!(lag.lateness(RUN, None, &ThreadWaits::new()).of_message, MAX_DELAY);
    }

    #[test]
    fn a_delay_is_near_the_final_reads_from_one_recovery_before_them() {
        let is_near = |seconds: &[u64], delay_ms| {
            let mut lag = Lag::default();
            for second in seconds {
                lag.missed_by(Duration::from_secs(*second), Duration::from_millis(delay_ms));
            }
            lag.lateness(Duration::from_secs(31), Some(Duration::from_secs(30)), &ThreadWaits::new())
                .is_near_final_reads
        };

        assert_eq!([1, 19, 20, 31].map(|second| is_near(&[second], 1_500)), [false, false, true, true]);
        assert_eq!([5, 6].map(|count| is_near(&vec![25; count], 400)), [false, true]);
    }

    /// Whether contention is near the final reads of a run with 20 s of load, in which each thread waits during a range of seconds.
    fn is_contention_near(recovery_s: u64, threads: &[(u64, u64)]) -> bool {
        let seconds = Duration::from_secs;
        let waits_at = |now: u64| -> ThreadWaits {
            let wait = |(from, to): &(u64, u64)| seconds(now.clamp(*from, *to) - from);
            threads.iter().enumerate().map(|(id, range)| (id.to_string().into(), wait(range))).collect()
        };

        let (mut lag, end) = (Lag::default(), 20 + recovery_s);
        for now in 20..=end {
            lag.recovering(seconds(now), seconds(recovery_s), || waits_at(now));
        }
        lag.starved("n0", waits_at(end).into_values().max().unwrap());
        lag.lateness(seconds(end), Some(seconds(end)), &waits_at(end)).is_near_final_reads
    }

    #[test]
    fn only_a_wait_for_a_processor_in_the_last_ten_seconds_is_near_the_final_reads() {
        assert!(!is_contention_near(10, &[(0, 21)]));
        assert!(is_contention_near(10, &[(0, 22)]));
        assert!(!is_contention_near(45, &[(0, 56)]));
        assert!(is_contention_near(45, &[(55, 57)]));

        // The load is within ten seconds of the final reads.
        assert!(is_contention_near(2, &[(15, 20)]));
    }

    #[test]
    fn a_long_wait_during_the_load_does_not_hide_a_later_wait_of_another_thread() {
        assert!(is_contention_near(10, &[(0, 19), (25, 30)]));
    }
}

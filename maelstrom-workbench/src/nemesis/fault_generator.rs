//! Faults drawn from the seed. Each kind has its own random streams.

use std::time::Duration;

use super::{
    Fault, FaultKind, INTERVAL, LinkFault, Nemesis, PartitionKind, blocked_links, partition::one_way,
};
use crate::random::{Stream, Streams};

/// Generates the faults of a nemesis, and their ends.
#[derive(Debug)]
pub(crate) struct FaultGenerator {
    nemesis: Nemesis,
    times: Stream,
    kinds: Stream,
    next: Duration,
    /// The latest time that could have been drawn for the next step.
    latest: Duration,
    is_active: bool,
}

impl FaultGenerator {
    pub(crate) fn new(nemesis: Nemesis, streams: Streams) -> Self {
        let name = nemesis.kind.name();
        Self {
            nemesis,
            times: streams.stream(&format!("nemesis.{name}.times")),
            kinds: streams.stream(&format!("nemesis.{name}.kinds")),
            next: Duration::ZERO,
            latest: Duration::ZERO,
            is_active: false,
        }
    }

    /// Draws everything after the time `now` from another seed. The next step is due at any of the times that are left, also a
    /// kill that only waits for nodes to recover: if its time were certain, the event before it would get the blame.
    pub(crate) fn redraw(&mut self, now: Duration, seed: u64) {
        self.times.redraw(seed);
        self.kinds.redraw(seed);
        self.next = now + self.times.uniform(self.latest.saturating_sub(now));
    }

    /// The time at which the next step is due, from the beginning of the main phase. A kill waits until all nodes have
    /// been up for a while; `all_up_since` is when the last one started.
    pub(crate) fn due(&self, all_up_since: Option<Duration>) -> Option<Duration> {
        if self.nemesis.kind != FaultKind::Kill || self.is_active {
            return Some(self.next);
        }
        // Before the first kill there is nothing to recover from.
        let ready =
            all_up_since.map(|since| if since.is_zero() { since } else { since + self.nemesis.recovery });
        ready.map(|ready| ready.max(self.next))
    }

    /// Generates the step that is due at `due`, in a cluster of `n` nodes.
    pub(crate) fn next(&mut self, due: Duration, n: usize) -> Fault {
        let longest = self.nemesis.interval.unwrap_or(INTERVAL) * 2;
        (self.next, self.latest) = (due + self.times.uniform(longest), due + longest);
        self.is_active = !self.is_active;
        if self.is_active { self.begin(n) } else { Fault::End(self.nemesis.kind) }
    }

    fn begin(&mut self, n: usize) -> Fault {
        let Nemesis { kind, probability, services, .. } = self.nemesis;
        let random = &mut self.kinds;
        match kind {
            FaultKind::Partition => {
                let kind = PartitionKind::ALL[random.index(4)];
                Fault::StartPartition { kind, blocked: blocked_links(kind, n, random) }
            }
            FaultKind::OneWay => Fault::StartOneWay { blocked: one_way(n, random) },
            FaultKind::Hold => Fault::StartHold { held: one_way(n, random) },
            FaultKind::Kill => Fault::Kill { nodes: self.targets(n) },
            FaultKind::Pause => Fault::Pause { nodes: self.targets(n) },
            FaultKind::Messages(kind) => Fault::StartLinkFault(LinkFault { kind, probability, services }),
            FaultKind::Clock => {
                let nodes = self.targets(n);
                let ahead_ms = nodes.into_iter().map(|node| (node, jump_ms(&mut self.kinds))).collect();
                Fault::SetClocks { ahead_ms }
            }
        }
    }

    fn targets(&mut self, n: usize) -> Vec<usize> {
        let mut nodes: Vec<usize> = (0..n).collect();
        self.kinds.shuffle(&mut nodes);
        nodes.truncate(self.nemesis.targets.count(n));
        nodes.sort_unstable();
        nodes
    }
}

/// Draws how far a clock jumps: from 4 ms to about four minutes in either direction, with small jumps as likely as
/// large ones. Jepsen's clock nemesis draws from the same range.
fn jump_ms(random: &mut Stream) -> i64 {
    let magnitude = 1_i64 << (2 + random.below(16));
    let rest = i64::try_from(random.below(magnitude.unsigned_abs())).expect("it is below a small number");
    if random.coin() { magnitude + rest } else { -(magnitude + rest) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::nemesis::Targets;

    fn generator(nemesis: Nemesis) -> FaultGenerator {
        FaultGenerator::new(nemesis, Streams::new(1))
    }

    #[test]
    fn beginnings_and_ends_alternate_from_the_start() {
        let mut partitions = generator(Nemesis::partitions());
        assert_eq!(partitions.due(None), Some(Duration::ZERO));
        assert!(matches!(partitions.next(Duration::ZERO, 5), Fault::StartPartition { .. }));
        let due = partitions.due(None).unwrap();
        assert!(due > Duration::ZERO && due < Duration::from_secs(20));
        assert_eq!(partitions.next(due, 5), Fault::End(FaultKind::Partition));
        assert!(matches!(partitions.next(due, 5), Fault::StartPartition { .. }));
    }

    #[test]
    fn a_kill_waits_until_all_nodes_have_been_up_for_a_while() {
        let mut kills = generator(Nemesis::kills().recovery(Duration::from_secs(3)));
        assert_eq!(kills.due(Some(Duration::ZERO)), Some(Duration::ZERO));
        kills.next(Duration::ZERO, 5);
        // A restart does not wait.
        assert!(kills.due(None).is_some());
        kills.next(Duration::from_secs(1), 5);
        assert_eq!(kills.due(None), None);
        let late = Duration::from_secs(100);
        assert_eq!(kills.due(Some(late)), Some(late + Duration::from_secs(3)));
    }

    #[test]
    fn the_time_of_a_kill_that_waits_for_recovery_is_drawn_anew() {
        let due = |seed| {
            let mut kills = generator(Nemesis::kills().recovery(Duration::from_millis(1)));
            kills.next(Duration::ZERO, 5);
            kills.next(Duration::ZERO, 5);
            let now = kills.next;
            kills.redraw(now, seed);
            kills.due(Some(now))
        };
        assert_ne!(due(1), due(2));
    }

    #[test]
    fn the_requested_number_of_nodes_is_hit() {
        for (targets, of_five, of_one) in
            [(Targets::One, 1, 1), (Targets::Minority, 2, 0), (Targets::Majority, 3, 1), (Targets::All, 5, 1)]
        {
            for (n, expected) in [(5, of_five), (1, of_one)] {
                let Fault::Kill { nodes } =
                    generator(Nemesis::kills().targets(targets)).next(Duration::ZERO, n)
                else {
                    panic!("the first step kills");
                };
                assert_eq!(nodes.len(), expected, "{targets} of {n}");
            }
        }
    }

    #[test]
    fn clocks_jump_both_ways_within_minutes() {
        let mut random = Streams::new(1).stream("test");
        let jumps: Vec<i64> = (0..1000).map(|_| jump_ms(&mut random)).collect();
        assert!(jumps.iter().any(|ms| *ms < -60_000) && jumps.iter().any(|ms| *ms > 60_000));
        assert!(jumps.iter().all(|ms| (4..262_144).contains(&ms.abs())));
    }

    #[test]
    fn one_fault_does_not_change_the_draws_of_another() {
        let steps = |other: bool| {
            let mut kills = generator(Nemesis::kills());
            if other {
                generator(Nemesis::pauses()).next(Duration::ZERO, 5);
            }
            (0..6).map(|_| kills.next(Duration::ZERO, 5)).collect::<Vec<_>>()
        };
        assert_eq!(steps(false), steps(true));
    }
}

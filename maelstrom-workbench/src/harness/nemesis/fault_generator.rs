//! Generates faults from the seed. Each kind has its own random streams.

use std::{ops::Range, time::Duration};

use super::{
    Fault, FaultKind, LinkFault, Nemesis, Opening, PartitionKind, Targets, blocked_links,
    partition::{links_among_members, one_way, separation},
    time_jump::DrawnJumps,
};
use crate::base::{
    layout::Roster,
    random::{Stream, Streams},
};

/// Generates the faults of a nemesis, and their ends.
#[derive(Debug)]
pub(crate) struct FaultGenerator {
    nemesis: Nemesis,
    times: Stream,
    kinds: Stream,
    /// A separate random stream for drawing again when `kinds` has drawn a fault that blocks no link, so that the later draws of
    /// `kinds` stay the same. Maelstrom does not draw again.
    second_draws: Option<Stream>,
    next: Duration,
    /// The times that could have been drawn for the next step.
    possible: Range<Duration>,
    /// The periods of its opening that are still to come.
    opening: Opening,
    is_active: bool,
    /// The state for drawing jumps of time. `None` for other kinds of faults.
    jumps: Option<DrawnJumps>,
}

impl FaultGenerator {
    pub(crate) fn new(nemesis: Nemesis, opening: Opening, streams: Streams) -> Self {
        let kind = nemesis.kind.name();
        let name = nemesis.role.map_or_else(|| kind.to_owned(), |role| format!("{kind}.{role}"));
        let mut generator = Self {
            nemesis,
            times: streams.stream(&format!("nemesis.{name}.times")),
            kinds: streams.stream(&format!("nemesis.{name}.kinds")),
            second_draws: Some(streams.stream(&format!("nemesis.{name}.second-draws"))),
            next: Duration::ZERO,
            possible: Duration::ZERO..Duration::ZERO,
            opening,
            is_active: false,
            jumps: None,
        };

        if nemesis.kind == FaultKind::TimeJump {
            let jumps = DrawnJumps::new(&mut generator.kinds);
            generator.nemesis =
                nemesis.interval(nemesis.mean_interval().saturating_mul(jumps.interval_factor()));
            generator.jumps = Some(jumps);
        }

        // At the very beginning a node has nothing that a change could lose.
        if !nemesis.kind.is_lasting() || !generator.opening.is_empty() {
            generator.draw_next_time(Duration::ZERO);
        }
        generator
    }

    pub(crate) fn kind(&self) -> FaultKind {
        self.nemesis.kind
    }

    /// Sets whether a partition may block no link, as in Maelstrom.
    pub(crate) fn compat(mut self, compat: bool) -> Self {
        self.second_draws.take_if(|_| compat);
        self
    }

    /// Makes the generator begin at this time, rather than at the start of the main phase.
    pub(crate) fn beginning_at(mut self, start: Duration) -> Self {
        self.next += start;
        self.possible = self.possible.start + start..self.possible.end + start;
        self
    }

    /// Reseeds all draws after the time `now`. The time of the next step is drawn again from the times that are still possible.
    /// That includes a kill that only waits for nodes to recover: if its time were certain, the event before it would get the
    /// blame.
    pub(crate) fn redraw(&mut self, now: Duration, seed: u64) {
        self.times.redraw(seed);
        self.kinds.redraw(seed);
        if let Some(second_draws) = &mut self.second_draws {
            second_draws.redraw(seed);
        }
        self.draw_time_from(now.max(self.possible.start));
    }

    /// The time at which the next step is due, from the beginning of the main phase. A kill, or a change of a node, waits
    /// until all nodes have been up for a while; `all_up_since` is when the last one started.
    pub(crate) fn due(&self, all_up_since: Option<Duration>) -> Option<Duration> {
        if self.jumps.as_ref().is_some_and(DrawnJumps::are_over) {
            return None;
        }

        let takes_node_down = self.changes_nodes() || self.nemesis.kind == FaultKind::Kill && !self.is_active;
        if !takes_node_down {
            return Some(self.next);
        }
        self.nemesis.ready_at(all_up_since).map(|ready| ready.max(self.next))
    }

    /// The time at which the next step would be due, if it did not have to wait for a recovery.
    pub(crate) fn drawn_time(&self) -> Duration {
        self.next
    }

    /// Returns the step that ends its fault, if one lasts.
    pub(crate) fn end(&self) -> Option<Fault> {
        (self.is_active && self.nemesis.kind.is_lasting()).then_some(Fault::End(self.nemesis.kind))
    }

    /// Generates the step that is due at `due`. There is none if no node is left to change.
    pub(crate) fn next(&mut self, due: Duration, roster: &Roster) -> Option<Fault> {
        // A small jump would fall between two operations. This one spans the whole run so far.
        let jump = (!self.opening.is_empty()).then_some(due);

        self.draw_next_time(due);
        self.is_active = !self.is_active;

        if self.is_active || !self.nemesis.kind.is_lasting() {
            self.begin(roster, jump)
        } else {
            Some(Fault::End(self.nemesis.kind))
        }
    }

    fn changes_nodes(&self) -> bool {
        matches!(self.nemesis.kind, FaultKind::Node(_))
    }

    fn draw_next_time(&mut self, after: Duration) {
        let period = self.opening.pop_front().unwrap_or(Duration::ZERO..self.nemesis.max_length());
        self.possible = after + period.start..after + period.end;
        self.draw_time_from(self.possible.start);
    }

    fn draw_time_from(&mut self, earliest: Duration) {
        self.next = earliest + self.times.uniform(self.possible.end.saturating_sub(earliest));
    }

    /// Draws the step that begins the next fault. `jump` is the least distance by which clocks jump.
    fn begin(&mut self, roster: &Roster, jump: Option<Duration>) -> Option<Fault> {
        let Nemesis { kind, probability, services, role, targets, .. } = self.nemesis;
        let n = roster.len();
        let is_aimed_at = |node| roster.has_role(node, role);

        let fault = match kind {
            FaultKind::Partition if role.is_some() => {
                let kind = if targets == Targets::One { PartitionKind::One } else { PartitionKind::Majority };
                Fault::StartPartition { kind, blocked: separation(&self.targets(roster), n) }
            }
            FaultKind::Partition => self.blocking(roster, |random| {
                let kind = PartitionKind::ALL[random.index(4)];
                Fault::StartPartition { kind, blocked: blocked_links(kind, n, random) }
            }),
            FaultKind::OneWay => self
                .blocking(roster, |random| Fault::StartOneWay { blocked: one_way(n, is_aimed_at, random) }),
            FaultKind::Hold => {
                self.blocking(roster, |random| Fault::StartHold { held: one_way(n, is_aimed_at, random) })
            }
            FaultKind::Kill => Fault::Kill { nodes: self.targets(roster) },
            FaultKind::Pause => Fault::Pause { nodes: self.targets(roster) },
            FaultKind::Messages(kind) => Fault::StartLinkFault(LinkFault { kind, probability, services }),

            FaultKind::Clock => {
                let nodes = self.targets(roster);
                let size_ms = jump.and_then(|jump| i64::try_from(jump.as_millis()).ok());
                let clocks = nodes.into_iter().map(|node| {
                    let drawn = jump_ms(&mut self.kinds);
                    (node, size_ms.map_or(drawn, |size| size.max(drawn.abs()) * drawn.signum()))
                });
                Fault::SetClocks { ahead_ms: clocks.collect() }
            }
            FaultKind::TimeJump => {
                return Some(Fault::TimeJump(self.jumps.as_mut()?.draw(&mut self.kinds)));
            }
            FaultKind::Node(change) => {
                let mut candidates = roster.candidates(change, role);
                self.kinds.shuffle(&mut candidates);
                return Some(Fault::Node(change, *candidates.first()?));
            }
        };

        Some(fault)
    }

    /// Draws a fault of links, repeating the draw until it blocks a link between members, if the cluster has such a link.
    fn blocking(&mut self, roster: &Roster, draw: impl Fn(&mut Stream) -> Fault) -> Fault {
        let has_link = roster.members().count() > 1
            && roster.members().any(|node| roster.has_role(node, self.nemesis.role));
        let blocks = |fault: &Fault| match fault {
            Fault::StartPartition { blocked: links, .. }
            | Fault::StartOneWay { blocked: links }
            | Fault::StartHold { held: links } => links_among_members(links, roster).next().is_some(),
            _ => true,
        };

        let mut fault = draw(&mut self.kinds);
        if let Some(random) = self.second_draws.as_mut().filter(|_| has_link) {
            while !blocks(&fault) {
                fault = draw(random);
            }
        }
        fault
    }

    fn targets(&mut self, roster: &Roster) -> Vec<usize> {
        let mut nodes: Vec<usize> =
            roster.members().filter(|node| roster.has_role(*node, self.nemesis.role)).collect();
        self.kinds.shuffle(&mut nodes);
        nodes.truncate(self.nemesis.targets.count(nodes.len()));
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
    use crate::base::layout::Layout;

    fn roster(nodes: usize) -> Roster {
        let names: Vec<String> = (0..nodes).map(|number| format!("n{number}")).collect();
        Roster::new(&names, &Layout::default())
    }

    fn generator(nemesis: Nemesis) -> FaultGenerator {
        FaultGenerator::new(nemesis, Opening::new(), Streams::new(1))
    }

    #[test]
    fn beginnings_and_ends_alternate_from_the_start() {
        let mut partitions = generator(Nemesis::partitions());
        assert_eq!(partitions.due(None), Some(Duration::ZERO));
        assert!(matches!(partitions.next(Duration::ZERO, &roster(5)).unwrap(), Fault::StartPartition { .. }));
        let due = partitions.due(None).unwrap();
        assert!(due > Duration::ZERO && due < Duration::from_secs(20));
        assert_eq!(partitions.next(due, &roster(5)).unwrap(), Fault::End(FaultKind::Partition));
        assert!(matches!(partitions.next(due, &roster(5)).unwrap(), Fault::StartPartition { .. }));
    }

    #[test]
    fn a_partition_blocks_a_link_except_as_in_maelstrom() {
        let empty = |nodes, compat| {
            let mut partitions = generator(Nemesis::partitions()).compat(compat);
            let steps = (0..200).map(|_| partitions.next(Duration::ZERO, &roster(nodes)).unwrap());
            steps
                .filter(
                    |step| matches!(step, Fault::StartPartition { blocked: links, .. } if links.is_empty()),
                )
                .count()
        };

        assert_eq!([1, 2, 3, 4, 7].map(|nodes| empty(nodes, false)), [100, 0, 0, 0, 0]);
        assert!(empty(2, true) > 30 && empty(3, true) > 10);
    }

    #[test]
    fn a_kill_waits_until_all_nodes_have_been_up_for_a_while() {
        let mut kills = generator(Nemesis::kills().recovery(Duration::from_secs(3)));
        assert_eq!(kills.due(Some(Duration::ZERO)), Some(Duration::ZERO));
        kills.next(Duration::ZERO, &roster(5)).unwrap();
        // A restart does not wait.
        assert!(kills.due(None).is_some());
        kills.next(Duration::from_secs(1), &roster(5)).unwrap();
        assert_eq!(kills.due(None), None);
        let late = Duration::from_secs(100);
        assert_eq!(kills.due(Some(late)), Some(late + Duration::from_secs(3)));
    }

    #[test]
    fn the_time_of_a_kill_that_waits_for_recovery_is_drawn_anew() {
        let due = |seed| {
            let mut kills = generator(Nemesis::kills().recovery(Duration::from_millis(1)));
            kills.next(Duration::ZERO, &roster(5)).unwrap();
            kills.next(Duration::ZERO, &roster(5)).unwrap();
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
                    generator(Nemesis::kills().targets(targets)).next(Duration::ZERO, &roster(n)).unwrap()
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
                generator(Nemesis::pauses()).next(Duration::ZERO, &roster(5)).unwrap();
            }
            (0..6).map(|_| kills.next(Duration::ZERO, &roster(5)).unwrap()).collect::<Vec<_>>()
        };
        assert_eq!(steps(false), steps(true));
    }
}

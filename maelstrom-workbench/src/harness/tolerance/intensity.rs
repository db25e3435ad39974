//! Measures how intense the faults of a schedule are for its cluster.
//!
//! Removing something from a schedule can make the rest harder: the kill of one node of three becomes the kill of the only node, a
//! shorter wait leaves no time to recover, and without a `join` a `leave` takes the majority away.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use super::Tolerance;
use crate::{
    base::layout::{Layout, NodeChange, Roster, intended_role},
    harness::{
        nemesis::{Fault, FaultKind, windows},
        schedule::Schedule,
    },
};

/// The worst case of each aspect of a schedule's faults.
#[derive(Clone, Debug)]
pub(crate) struct FaultIntensity {
    /// The greatest share of a role that a kind of fault hits at once.
    shares: BTreeMap<(FaultKind, Option<String>), Share>,
    /// The longest fault of each kind.
    lengths: BTreeMap<FaultKind, Duration>,
    /// The shortest time with all nodes up and connected, between two faults that take a node down.
    recovery: Duration,
    /// The shortest time from the start of a node to a kill, or to each kind of change. Unlike the recovery, it is not zero
    /// just because links were blocked.
    waits: BTreeMap<FaultKind, Duration>,
    /// The number of changes that a [careful operator](Roster::candidates) would not make.
    careless_changes: usize,
}

/// The fraction of nodes that a fault hits, distinguished only as finely as the guarantees of protocols do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Share {
    Minority,
    /// Half of them or more, but not all.
    Most,
    All,
}

/// A cluster that follows the faults of a schedule.
struct Walk<'s> {
    names: &'s [String],
    roster: Roster,
    /// The nodes that each kind of fault has hit, and that it has not let go.
    hit: BTreeMap<FaultKind, BTreeSet<usize>>,
    /// The kinds of faults that block links now.
    blocking: BTreeSet<FaultKind>,
    /// The time with all nodes up and connected since a node was last down. `None` if no node has been down.
    calm: Option<Duration>,
    /// When a node last restarted or joined, if one has.
    last_start: Option<Duration>,
    now: Duration,
    intensity: FaultIntensity,
}

impl FaultIntensity {
    pub(crate) fn of(schedule: &Schedule, layout: &Layout) -> Self {
        let mut walk = Walk {
            names: &schedule.nodes,
            roster: Roster::new(&schedule.nodes, layout),
            hit: BTreeMap::new(),
            blocking: BTreeSet::new(),
            calm: None,
            last_start: None,
            now: Duration::ZERO,
            intensity: Self {
                shares: BTreeMap::new(),
                lengths: lengths(schedule),
                recovery: Duration::MAX,
                waits: BTreeMap::new(),
                careless_changes: 0,
            },
        };

        for (time, step) in schedule.faults() {
            walk.wait_until(time);
            walk.follow(step);
        }
        walk.intensity
    }

    /// Whether this intensity is within what a test allows, given the intensity of one of that test's runs.
    /// Only the run tells what the targets of a fault mean for its cluster, and how long its nodes take to
    /// start.
    pub(crate) fn is_within(&self, tolerance: &Tolerance, known: &Self) -> bool {
        let keeps_share = |(target, share)| known.shares.get(target).is_some_and(|known| share <= known);
        let keeps_length = |(kind, length): (&FaultKind, &Duration)| {
            Some(*length) <= known.lengths.get(kind).copied().max(tolerance.max_length(*kind))
        };
        let keeps_wait = |(kind, wait): (&FaultKind, &Duration)| {
            let mut allowed =
                known.waits.get(kind).copied().into_iter().chain(tolerance.time_to_recover(*kind));
            allowed.any(|allowed| *wait >= allowed)
        };

        self.shares.iter().all(keeps_share)
            && self.lengths.iter().all(keeps_length)
            && self.waits.iter().all(keeps_wait)
            && self.recovery >= known.recovery
            && self.careless_changes <= known.careless_changes
    }
}

impl Share {
    fn of(hit: usize, all: usize) -> Self {
        if 2 * hit < all {
            Self::Minority
        } else if hit < all {
            Self::Most
        } else {
            Self::All
        }
    }
}

impl Walk<'_> {
    fn wait_until(&mut self, time: Duration) {
        let is_calm = self.blocking.is_empty() && !self.hit.contains_key(&FaultKind::Kill);

        if let Some(calm) = self.calm.as_mut().filter(|_| is_calm) {
            *calm += time.saturating_sub(self.now);
        }
        self.now = time;
    }

    fn follow(&mut self, step: &Fault) {
        let kind = step.kind();

        match step {
            Fault::Kill { nodes } if !nodes.is_empty() => {
                self.take_down(kind);
                self.hit(kind, nodes.iter().copied());
            }
            Fault::Pause { nodes } => self.hit(kind, nodes.iter().copied()),
            Fault::SetClocks { ahead_ms: clocks } => self.hit(kind, clocks.iter().map(|(node, _)| *node)),
            Fault::StartPartition { .. } | Fault::StartOneWay { .. } | Fault::StartHold { .. } => {
                self.blocking.insert(kind);
            }
            Fault::End(_) => {
                if self.hit.remove(&kind).is_some() && kind == FaultKind::Kill {
                    self.last_start = Some(self.now);
                }
                self.blocking.remove(&kind);
            }
            Fault::Node(change, node) => self.change(*change, *node),
            Fault::Kill { .. } | Fault::StartLinkFault(_) | Fault::Message(_) | Fault::TimeJump(_) => {}
        }
    }

    fn change(&mut self, change: NodeChange, node: usize) {
        if self.roster.obstacle(change, node).is_some() {
            return;
        }
        if !self.roster.candidates(change, None).contains(&node) {
            self.intensity.careless_changes += 1;
        }

        self.take_down(FaultKind::Node(change));
        if change != NodeChange::Join {
            self.hit(FaultKind::Node(change), [node]);
            self.hit.remove(&FaultKind::Node(change));
        }

        self.roster.apply(change, node);
        if self.roster.is_member(node) {
            self.last_start = Some(self.now);
        }
    }

    fn take_down(&mut self, kind: FaultKind) {
        if let Some(start) = self.last_start {
            let wait = self.now.saturating_sub(start);
            let shortest = self.intensity.waits.entry(kind).or_insert(wait);
            *shortest = wait.min(*shortest);
        }

        if let Some(calm) = self.calm.replace(Duration::ZERO) {
            self.intensity.recovery = self.intensity.recovery.min(calm);
        }
    }

    fn hit(&mut self, kind: FaultKind, nodes: impl IntoIterator<Item = usize>) {
        let hit = self.hit.entry(kind).or_default();
        hit.extend(nodes.into_iter().filter(|node| self.roster.is_member(*node)));

        let role_of = |node: usize| intended_role(&self.names[node]);
        let roles: BTreeSet<Option<String>> = hit.iter().map(|node| role_of(*node)).collect();
        for role in roles {
            let has_role = |node: &usize| role_of(*node) == role;
            let share = Share::of(
                hit.iter().copied().filter(has_role).count(),
                self.roster.members().filter(has_role).count(),
            );

            let greatest = self.intensity.shares.entry((kind, role)).or_insert(share);
            *greatest = share.max(*greatest);
        }
    }
}

/// Returns the length of the longest fault of each kind. One without an end lasts as long as the schedule.
fn lengths(schedule: &Schedule) -> BTreeMap<FaultKind, Duration> {
    let mut lengths: BTreeMap<FaultKind, Duration> = BTreeMap::new();

    for (step, start, end) in windows(schedule.faults()) {
        if step.is_beginning() {
            let length = end.unwrap_or_else(|| schedule.length()).saturating_sub(start);
            let longest = lengths.entry(step.kind()).or_default();
            *longest = length.max(*longest);
        }
    }
    lengths
}

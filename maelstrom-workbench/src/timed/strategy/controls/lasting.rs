//! Faults that overlap, each with its own end.
//!
//! A step of a schedule ends all faults of a kind. So a strategy only says which faults it wants, and the steps follow from that.

use std::time::Duration;

use super::{Controls, INSTANT, Order};
use crate::harness::nemesis::{Fault, FaultKind, Nemesis, PartitionKind, isolation, separation};

/// A safety margin before the latest end of a fault. It exceeds the time for all steps of one change, which are a nanosecond
/// apart.
const MARGIN: Duration = Duration::from_micros(1);

/// The overlapping faults that a strategy wants to be active, and those that are active in the run.
#[derive(Default)]
pub(super) struct Lasting {
    wanted: Vec<Window>,
    active: Vec<Window>,
    /// The time of the last step. The messages that the end of a fault releases have to arrive before the next step.
    last_step: Option<Duration>,
}

#[derive(Clone, PartialEq)]
struct Window {
    fault: Fault,
    until: Duration,
}

impl Lasting {
    /// Returns the next beginning or end of a fault that brings the active faults closer to the wanted ones, if one is needed
    /// now.
    pub(super) fn next_step(&mut self, now: Duration) -> Option<Fault> {
        if self.last_step.replace(now) == Some(now) {
            return None;
        }
        self.wanted.retain(|window| now < window.until);

        let over = self.active.iter().filter(|window| !self.wanted.contains(window));
        let ending: Vec<FaultKind> = over.map(|window| window.fault.kind()).collect();

        // New faults come first, so that nothing slips through between two of them.
        let can_begin =
            |window: &&Window| !self.active.contains(window) && !ending.contains(&window.fault.kind());
        if let Some(window) = self.wanted.iter().find(can_begin) {
            self.active.push(window.clone());
            return Some(window.fault.clone());
        }

        let kind = *ending.first()?;
        self.active.retain(|window| window.fault.kind() != kind);
        Some(Fault::End(kind))
    }

    fn wants(&self, kind: FaultKind) -> bool {
        self.wanted.iter().any(|window| window.fault.kind() == kind)
    }

    /// Whether an active fault holds back the messages of this link.
    pub(super) fn holds(&self, [sender, receiver]: [usize; 2]) -> bool {
        self.active.iter().any(|window| match &window.fault {
            Fault::StartHold { held } => {
                held.iter().any(|(to, from)| *to == receiver && from.contains(&sender))
            }
            _ => false,
        })
    }
}

/// Methods for faults that may overlap. Each fault lasts until [`heal`](Self::heal), but no longer than its `length`, or than the
/// nodes tolerate. A fault that they do not tolerate at all is left out, and the method then returns `false`.
impl Controls<'_> {
    /// Ends all overlapping faults.
    pub(crate) fn heal(&mut self) {
        self.state.lasting.wanted.clear();
        self.order(INSTANT, Order::Adjust);
    }

    /// Ends the faults of one kind.
    pub(crate) fn end(&mut self, kind: FaultKind) {
        self.state.lasting.wanted.retain(|window| window.fault.kind() != kind);
        self.order(INSTANT, Order::Adjust);
    }

    /// Takes over active faults, each with the time at which it began. They last as long as the nodes tolerate, or until they are healed.
    pub(crate) fn adopt(&mut self, active: Vec<(Fault, Duration)>) {
        for (fault, start) in active {
            let latest = start.saturating_add(self.state.tolerance.least_max_length(fault.kind()));
            let until = latest.min(self.state.end).saturating_sub(MARGIN);

            self.state.lasting.active.push(Window { fault: fault.clone(), until });
            self.state.lasting.wanted.push(Window { fault, until });
            self.order(until.saturating_sub(self.run.now).max(INSTANT), Order::Adjust);
        }
    }

    /// Whether the nodes tolerate a fault of this kind at this node.
    pub(crate) fn allows(&self, kind: FaultKind, node: usize) -> bool {
        self.allowed(kind, node).is_some()
    }

    /// Isolates a node from the others by a fault of this kind: a partition, a hold, a pause or a kill. Returns whether that is
    /// allowed.
    pub(crate) fn take_away(&mut self, node: usize, kind: FaultKind, length: Duration) -> bool {
        let Some(allowed) = self.allowed(kind, node) else { return false };
        let nodes = self.run.roster.len();
        let has_targets = kind == FaultKind::Pause || allowed.aimed_at().is_some();

        let fault = match kind {
            FaultKind::Kill => return self.kill(&[node], length),
            // Only of these faults does a test say how many nodes they hit.
            _ if has_targets && (self.state.lasting.wants(kind) || self.max_targets(&allowed) == 0) => {
                return false;
            }
            FaultKind::Partition => {
                Fault::StartPartition { kind: PartitionKind::One, blocked: isolation(&[node], nodes) }
            }
            FaultKind::Hold => Fault::StartHold { held: isolation(&[node], nodes) },
            FaultKind::Pause => Fault::Pause { nodes: vec![node] },
            _ => return false,
        };
        self.want(fault, &allowed, length)
    }

    /// Separates a group of nodes from the others, by a partition or by holding messages back. The nodes of the group still reach
    /// each other.
    pub(crate) fn separate(&mut self, nodes: &[usize], kind: FaultKind, length: Duration) -> bool {
        let allowed = self.allowed(kind, nodes[0]).filter(|allowed| allowed.aimed_at().is_none());
        let Some(allowed) = allowed else { return false };

        let links = separation(nodes, self.run.roster.len());
        let fault = match kind {
            FaultKind::Partition => Fault::StartPartition { kind: PartitionKind::Majority, blocked: links },
            FaultKind::Hold => Fault::StartHold { held: links },
            _ => return false,
        };
        self.want(fault, &allowed, length)
    }

    /// Kills as many of these nodes as may be killed at once, the first ones first.
    pub(crate) fn kill(&mut self, nodes: &[usize], length: Duration) -> bool {
        let Some((allowed, nodes)) = self.killable(nodes) else { return false };
        let is_planned = self.state.lasting.wants(FaultKind::Kill);

        !is_planned && self.want(Fault::Kill { nodes }, &allowed, length)
    }

    /// Holds the messages from one node to another, also those in flight.
    pub(crate) fn hold_link(&mut self, [sender, receiver]: [usize; 2], length: Duration) {
        if let Some(allowed) =
            self.allowed(FaultKind::Hold, receiver).or(self.allowed(FaultKind::Hold, sender))
        {
            self.want(Fault::StartHold { held: vec![(receiver, vec![sender])] }, &allowed, length);
        }
    }

    /// Drops the messages from one node to another, also those in flight. Without one-way partitions it isolates the receiver.
    pub(crate) fn block_link(&mut self, [sender, receiver]: [usize; 2], length: Duration) {
        match self.allowed(FaultKind::OneWay, receiver).or(self.allowed(FaultKind::OneWay, sender)) {
            Some(allowed) => {
                self.want(Fault::StartOneWay { blocked: vec![(receiver, vec![sender])] }, &allowed, length)
            }
            None => self.take_away(receiver, FaultKind::Partition, length),
        };
    }

    fn allowed(&self, kind: FaultKind, node: usize) -> Option<Nemesis> {
        let roster = self.run.roster;
        self.state.tolerance.at(kind, node, roster).copied().filter(|_| roster.is_member(node))
    }

    fn want(&mut self, fault: Fault, allowed: &Nemesis, length: Duration) -> bool {
        let now = self.run.now;
        let until = (now + length.min(allowed.max_length())).min(self.state.end).saturating_sub(MARGIN);
        if until <= now + MARGIN {
            return false;
        }

        self.state.lasting.wanted.push(Window { fault, until });
        self.order(INSTANT, Order::Adjust);
        self.order(until.saturating_sub(now), Order::Adjust);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn s(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    fn steps_from(lasting: &mut Lasting, time: Duration) -> Vec<Fault> {
        (0..).map_while(|instants| lasting.next_step(time + instants * INSTANT)).collect()
    }

    #[test]
    fn a_fault_outlasts_the_end_of_another_of_its_kind() {
        let [short, long] = [0, 1].map(|receiver| Fault::StartHold { held: vec![(receiver, vec![2])] });
        let wanted = vec![Window { fault: short, until: s(1) }, Window { fault: long.clone(), until: s(2) }];
        let mut lasting = Lasting { wanted, ..Lasting::default() };

        assert_eq!(steps_from(&mut lasting, s(0)).len(), 2);
        assert_eq!(steps_from(&mut lasting, s(1)), [Fault::End(FaultKind::Hold), long]);
        assert_eq!(steps_from(&mut lasting, s(2)), [Fault::End(FaultKind::Hold)]);
    }

    #[test]
    fn a_fault_begins_before_one_of_another_kind_ends() {
        let active = vec![Window { fault: Fault::StartHold { held: isolation(&[0], 3) }, until: s(9) }];
        let wanted = vec![Window { fault: Fault::Pause { nodes: vec![1] }, until: s(9) }];
        let mut lasting = Lasting { wanted, active, last_step: None };

        assert_eq!(lasting.next_step(s(1)), Some(Fault::Pause { nodes: vec![1] }));
        assert_eq!(lasting.next_step(s(1)), None);
        assert_eq!(lasting.next_step(s(1) + INSTANT), Some(Fault::End(FaultKind::Hold)));
    }
}

//! Faults that a test asked for, and that had no effect. A pass says nothing about them.
//!
//! A nemesis is unused if none of its steps had an effect. A step of a scenario or of a schedule counts by itself.

use std::collections::BTreeSet;

use super::Cluster;
use crate::{
    base::history::Kind,
    harness::{
        nemesis::{Fault, FaultKind, FaultStep, LinkFaultKind, NodeChange, links_among_members},
        network::Address,
        record::{Warning, WarningKind},
    },
};

/// What the steps of a run's faults have hit. The network knows which of them have hit a message.
#[derive(Debug, Default)]
pub(super) struct FaultEffects {
    /// The nodes that each kind has hit, or a link of which it has blocked.
    hit: BTreeSet<(FaultKind, usize)>,
    /// The kinds of the steps that have hit no node, each with the nodes that it named.
    missed: BTreeSet<(FaultKind, Vec<usize>)>,
    /// The kinds that have come when there was something to lose.
    met_state: BTreeSet<FaultKind>,
}

impl Cluster<'_> {
    /// Notes what a step is about to hit.
    pub(super) fn note_effect(&mut self, step: &FaultStep) {
        let (named, hit): (&[usize], Vec<usize>) = match step {
            FaultStep::End(_) | FaultStep::Message(_) => return,
            FaultStep::Begin(Fault::Links(_)) => (&[], Vec::new()),
            FaultStep::Begin(Fault::Partition(_, links) | Fault::OneWay(links) | Fault::Hold(links)) => {
                (&[], links_among_members(links, &self.roster).flatten().collect())
            }
            FaultStep::Begin(Fault::Kill(nodes) | Fault::Pause(nodes)) => {
                (nodes, nodes.iter().copied().filter(|node| self.network.is_open(Address(*node))).collect())
            }
            FaultStep::Begin(Fault::Clocks(clocks)) => {
                let wrong = clocks.iter().filter(|(node, ahead_ms)| *ahead_ms != 0 && self.is_member(*node));
                (&[], wrong.map(|(node, _)| *node).collect())
            }
            FaultStep::Node(change, node) => {
                let is_possible = self.roster.obstacle(*change, *node).is_none();
                (std::slice::from_ref(node), is_possible.then_some(*node).into_iter().collect())
            }
        };

        if hit.is_empty() {
            self.fault_effects.missed.insert((step.kind(), named.to_vec()));
        } else if !self.fault_effects.met_state.contains(&step.kind()) && self.may_have_state() {
            self.fault_effects.met_state.insert(step.kind());
        }
        self.fault_effects.hit.extend(hit.into_iter().map(|node| (step.kind(), node)));
    }

    /// Returns a warning for each unused fault of a run that has passed.
    pub(super) fn unused_faults(&self) -> Vec<Warning> {
        // A strategy is free to leave faults out.
        if self.is_interrupted() || !self.run.problems.is_empty() || self.config.steering.is_some() {
            return Vec::new();
        }

        let nemeses = &self.config.nemeses;
        let recurring = nemeses.iter().filter(|_| self.config.schedule.is_none()).filter_map(|it| {
            Some((format!("the fault `{}`", it.short_name()), self.lack(it.kind, it.aimed_at())?))
        });

        let has_hit_message = |kind| matches!(kind, FaultKind::Messages(_)) && self.network.has_hit(kind);
        let is_unused = |kind| !has_hit_message(kind) && nemeses.iter().all(|it| it.kind != kind);
        let missed = self.fault_effects.missed.iter().filter(|(kind, _)| is_unused(*kind));
        let missed = missed.map(|(kind, nodes)| (self.describe_step(*kind, nodes), miss(*kind)));

        let unused = recurring.chain(missed).map(|(fault, lack)| format!("{fault} had no effect: {lack}"));
        unused.map(|text| Warning { text, kind: WarningKind::UnusedFault }).collect()
    }

    /// Whether an operation has succeeded or nodes have talked. Without a load, their timers may be all that is tested.
    fn may_have_state(&self) -> bool {
        self.run.servers.received > 0
            || self.config.rate <= 0.0 && !self.main_elapsed().is_zero()
            || self.run.history.outline().client_operations().any(|(_, entry)| entry.kind == Kind::Ok)
    }

    /// Says why no fault of a kind had an effect on a role, if none had.
    fn lack(&self, kind: FaultKind, role: Option<&str>) -> Option<&'static str> {
        let FaultEffects { hit, met_state, .. } = &self.fault_effects;
        let has_hit_node = hit.iter().any(|(by, node)| *by == kind && self.roster.has_role(*node, role));

        match kind {
            FaultKind::Messages(_) if self.network.has_hit(kind) => None,
            _ if !has_hit_node => Some(miss(kind)),
            FaultKind::Partition | FaultKind::OneWay | FaultKind::Hold if !self.network.has_hit(kind) => {
                Some("no message was sent over a link that it blocked")
            }
            FaultKind::Kill | FaultKind::Node(NodeChange::DiskLoss) if !met_state.contains(&kind) => {
                Some("it came before there was anything to lose")
            }
            _ => None,
        }
    }

    /// ``one `pause` of n1``.
    fn describe_step(&self, kind: FaultKind, nodes: &[usize]) -> String {
        let names: Vec<&str> = nodes.iter().map(|node| &*self.config.nodes[*node]).collect();

        match kind {
            // That is how a scenario partitions.
            FaultKind::OneWay => "one partition".to_owned(),
            _ if names.is_empty() => format!("one `{}`", kind.name()),
            _ => format!("one `{}` of {}", kind.name(), names.join(", ")),
        }
    }
}

/// Says what a fault has missed that has hit nothing.
fn miss(kind: FaultKind) -> &'static str {
    match kind {
        FaultKind::Partition | FaultKind::OneWay | FaultKind::Hold => "it hit no link between two nodes",
        FaultKind::Kill | FaultKind::Pause => "it hit no running node",
        FaultKind::Clock => "it changed the clock of no node",
        FaultKind::Messages(LinkFaultKind::Slow) => "no message between nodes was sent while it lasted",
        FaultKind::Messages(_) => "it hit no message between nodes",
        FaultKind::Node(_) => "it changed no node before the load ended",
    }
}

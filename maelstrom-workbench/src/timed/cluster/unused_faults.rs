//! Faults that a test asked for, and that had no effect. A pass says nothing about them.
//!
//! A nemesis is unused if none of its steps had an effect. A step of a scenario or of a schedule counts by itself.

use std::collections::BTreeSet;

use super::Cluster;
use crate::harness::{
    nemesis::{Fault, FaultKind, FaultStep, LinkFaultKind, Nemesis, links_among_members},
    network::Address,
    record::{Warning, WarningKind},
};

/// What the steps of a run's faults have hit. The network knows which faults of all links have hit a message.
#[derive(Debug, Default)]
pub(super) struct FaultEffects {
    /// The nodes that each kind has hit, or a link of which it has blocked.
    hit: BTreeSet<(FaultKind, usize)>,
    /// The kinds of the steps that have hit no node, each with the nodes that it named.
    missed: BTreeSet<(FaultKind, Vec<usize>)>,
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
        let recurring = nemeses.iter().filter(|it| self.config.schedule.is_none() && !self.had_effect(it));
        let recurring =
            recurring.map(|nemesis| warning(&format!("the fault `{}`", nemesis.short_name()), nemesis.kind));

        let is_unused = |kind| !self.has_hit_message(kind) && nemeses.iter().all(|it| it.kind != kind);
        let single = self.fault_effects.missed.iter().filter(|(kind, _)| is_unused(*kind));
        let single = single.map(|(kind, nodes)| warning(&self.describe_step(*kind, nodes), *kind));

        recurring.chain(single).collect()
    }

    fn had_effect(&self, nemesis: &Nemesis) -> bool {
        let is_its_own = |(kind, node): &(FaultKind, usize)| {
            *kind == nemesis.kind && self.roster.has_role(*node, nemesis.aimed_at())
        };
        self.has_hit_message(nemesis.kind) || self.fault_effects.hit.iter().any(is_its_own)
    }

    fn has_hit_message(&self, kind: FaultKind) -> bool {
        matches!(kind, FaultKind::Messages(kind) if self.network.has_hit(kind))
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

fn warning(fault: &str, kind: FaultKind) -> Warning {
    let lack = match kind {
        FaultKind::Partition | FaultKind::OneWay | FaultKind::Hold => "it hit no link between two nodes",
        FaultKind::Kill | FaultKind::Pause => "it hit no running node",
        FaultKind::Clock => "it changed the clock of no node",
        FaultKind::Messages(LinkFaultKind::Slow) => "no message between nodes was sent while it lasted",
        FaultKind::Messages(_) => "it hit no message between nodes",
        FaultKind::Node(_) => "it changed no node before the load ended",
    };
    Warning { text: format!("{fault} had no effect: {lack}"), kind: WarningKind::UnusedFault }
}

//! Detects faults that a test asked for, but that had no effect. A pass says nothing about them.
//!
//! A nemesis is unused if none of its steps had an effect. A step of a scenario or of a schedule counts by itself.

use std::collections::BTreeSet;

use crate::{
    base::{history::Kind, layout::Roster},
    harness::{
        nemesis::{Fault, FaultKind, LinkFaultKind, Nemesis, NodeChange, links_among_members},
        network::Network,
        record::{Diagnostic, DiagnosticKind, Run},
    },
};

/// What the steps of a run's faults have hit. The network knows which of them have hit a message.
#[derive(Debug, Default)]
pub(crate) struct FaultEffects {
    /// The nodes that each kind of fault has hit, directly or by blocking one of their links.
    hit: BTreeSet<(FaultKind, usize)>,
    /// The kinds of the steps that have hit no node, each with the nodes that it named.
    missed: BTreeSet<(FaultKind, Vec<usize>)>,
    /// The kinds of faults that have occurred while the nodes may have had state to lose.
    met_state: BTreeSet<FaultKind>,
}

impl FaultEffects {
    /// Notes what a step is about to hit.
    pub(crate) fn note(
        &mut self,
        step: &Fault,
        roster: &Roster,
        connected_among: impl FnOnce(&[usize]) -> Vec<usize>,
        run: &Run,
        has_idled: bool,
    ) {
        let (named, hit): (&[usize], Vec<usize>) = match step {
            Fault::End(_) | Fault::Message(_) => return,
            Fault::TimeJump(_) => (&[], roster.members().collect()),
            Fault::StartLinkFault(_) => (&[], Vec::new()),
            Fault::StartPartition { blocked: links, .. }
            | Fault::StartOneWay { blocked: links }
            | Fault::StartHold { held: links } => {
                (&[], links_among_members(links, roster).flatten().collect())
            }
            Fault::Kill { nodes } | Fault::Pause { nodes } => (nodes, connected_among(nodes)),
            Fault::SetClocks { ahead_ms: clocks } => {
                let wrong =
                    clocks.iter().filter(|(node, ahead_ms)| *ahead_ms != 0 && roster.is_member(*node));
                (&[], wrong.map(|(node, _)| *node).collect())
            }
            Fault::Node(change, node) => {
                let is_possible = roster.obstacle(*change, *node).is_none();
                (std::slice::from_ref(node), is_possible.then_some(*node).into_iter().collect())
            }
        };

        if hit.is_empty() {
            self.missed.insert((step.kind(), named.to_vec()));
        } else if !self.met_state.contains(&step.kind()) && may_have_state(run, has_idled) {
            self.met_state.insert(step.kind());
        }
        self.hit.extend(hit.into_iter().map(|node| (step.kind(), node)));
    }

    /// Returns a warning for each unused fault.
    pub(crate) fn unused(
        &self,
        nemeses: &[Nemesis],
        is_replay: bool,
        names: &[String],
        roster: &Roster,
        network: &Network,
    ) -> Vec<Diagnostic> {
        let mut warnings = Vec::new();

        // A schedule takes the place of the nemeses.
        for nemesis in nemeses.iter().filter(|_| !is_replay) {
            if let Some(reason) = self.why_unused(nemesis.kind, nemesis.aimed_at(), roster, network) {
                warnings.push(no_effect(
                    nemesis.kind,
                    &format!("the fault `{}`", nemesis.short_name()),
                    reason,
                ));
            }
        }

        for (kind, nodes) in &self.missed {
            let has_hit_message = matches!(kind, FaultKind::Messages(_)) && network.has_hit(*kind);
            let has_nemesis = nemeses.iter().any(|nemesis| nemesis.kind == *kind);

            if !has_hit_message && !has_nemesis {
                warnings.push(no_effect(*kind, &describe_step(*kind, nodes, names), miss(*kind)));
            }
        }
        warnings
    }

    /// Says why no fault of a kind had an effect on a role, if none had.
    fn why_unused(
        &self,
        kind: FaultKind,
        role: Option<&str>,
        roster: &Roster,
        network: &Network,
    ) -> Option<&'static str> {
        let Self { hit, met_state, .. } = self;
        let has_hit_node = hit.iter().any(|(by, node)| *by == kind && roster.has_role(*node, role));

        match kind {
            FaultKind::Messages(_) if network.has_hit(kind) => None,
            _ if !has_hit_node => Some(miss(kind)),
            FaultKind::Partition | FaultKind::OneWay | FaultKind::Hold if !network.has_hit(kind) => {
                Some("no message was sent over a link that it blocked")
            }
            FaultKind::Kill | FaultKind::Node(NodeChange::DiskLoss) if !met_state.contains(&kind) => {
                Some("it came before there was anything to lose")
            }
            _ => None,
        }
    }
}

/// Whether the nodes may have state that a fault could destroy: an operation has succeeded, nodes have exchanged messages, or the
/// run `has_idled`. Without a load, their timers may be all that is tested.
fn may_have_state(run: &Run, has_idled: bool) -> bool {
    run.servers.received > 0
        || has_idled
        || run.history.outline().client_operations().any(|(_, entry)| entry.kind == Kind::Ok)
}

fn no_effect(kind: FaultKind, fault: &str, reason: &str) -> Diagnostic {
    let kind = match kind {
        FaultKind::Node(_) => DiagnosticKind::UnusedChange,
        _ => DiagnosticKind::UnusedFault,
    };
    Diagnostic::new(kind, format!("{fault} had no effect: {reason}"))
}

/// Names a step: ``one `pause` of n1``.
fn describe_step(kind: FaultKind, nodes: &[usize], names: &[String]) -> String {
    let names: Vec<&str> = nodes.iter().map(|node| &*names[*node]).collect();

    match kind {
        // A scenario's partition is a one-way fault.
        FaultKind::OneWay => "one partition".to_owned(),
        _ if names.is_empty() => format!("one `{}`", kind.name()),
        _ => format!("one `{}` of {}", kind.name(), names.join(", ")),
    }
}

/// Returns the text that explains why a fault of this kind had no effect, if it hit nothing.
fn miss(kind: FaultKind) -> &'static str {
    match kind {
        FaultKind::Partition | FaultKind::OneWay | FaultKind::Hold => "it hit no link between two nodes",
        FaultKind::Kill | FaultKind::Pause => "it hit no running node",
        FaultKind::Clock | FaultKind::TimeJump => "it changed the clock of no node",
        FaultKind::Messages(LinkFaultKind::Slow) => "no message between nodes was sent while it lasted",
        FaultKind::Messages(_) => "it hit no message between nodes",
        FaultKind::Node(_) => "it changed no node before the load ended",
    }
}

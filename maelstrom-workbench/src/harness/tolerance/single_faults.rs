//! The faults that a model check may have once in a trace, without doing what the test has not declared.

use super::Tolerance;
use crate::{
    base::layout::{NodeChange, role_of},
    harness::nemesis::{FaultKind, LinkFaultKind, Nemesis},
};

/// One occurrence of a declared fault.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SingleFault {
    /// The fault itself, after any that has to precede it. Each happens at most once.
    pub(crate) steps: Vec<TraceFault>,
    /// The role that kills, disk losses and leaves hit, if not any.
    pub(crate) role: Option<&'static str>,
}

/// A fault as a step of a trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TraceFault {
    Kill,
    /// One message between two different nodes is lost.
    Partition,
    Loss,
    Duplicate,
    Change(NodeChange),
}

impl Tolerance {
    /// Returns a single occurrence of each fault that a trace can have.
    pub(crate) fn single_faults(&self, nodes: &[String]) -> Vec<SingleFault> {
        self.faults.iter().filter_map(|fault| self.single_fault(fault, nodes)).collect()
    }

    /// Returns the faults that only a run can have. Delays are left out, since a trace has them as other orders.
    pub(crate) fn faults_of_runs_only(&self, nodes: &[String]) -> impl Iterator<Item = &Nemesis> {
        let is_delay = |kind| {
            matches!(
                kind,
                FaultKind::Hold | FaultKind::Messages(LinkFaultKind::Reorder | LinkFaultKind::Slow)
            )
        };

        self.faults
            .iter()
            .filter(move |fault| !is_delay(fault.kind) && self.single_fault(fault, nodes).is_none())
    }

    fn single_fault(&self, nemesis: &Nemesis, nodes: &[String]) -> Option<SingleFault> {
        use TraceFault::{Change, Duplicate, Kill, Loss, Partition};

        let role = nemesis.aimed_at();
        let targets = nodes.iter().filter(|node| role.is_none_or(|role| role_of(node) == role)).count();
        let has_losses =
            self.of_kind(FaultKind::Messages(LinkFaultKind::Loss)).any(|losses| losses.aimed_at().is_none());

        // A trace does not wait between two changes.
        let is_prompt = |fault: &Nemesis| fault.aimed_at().is_none() && fault.time_to_recover().is_zero();
        let has_prompt = |change| self.of_kind(FaultKind::Node(change)).any(is_prompt);

        let steps = match nemesis.kind {
            FaultKind::Kill if nemesis.target_count(targets) > 0 => vec![Kill],
            FaultKind::Node(NodeChange::Leave)
                if has_prompt(NodeChange::Join) && nemesis.time_to_recover().is_zero() =>
            {
                vec![Change(NodeChange::Join), Change(NodeChange::Leave)]
            }
            FaultKind::Node(change @ (NodeChange::DiskLoss | NodeChange::Leave)) => vec![Change(change)],
            // Bounds can't aim the other faults at a role.
            _ if role.is_some() => return None,
            FaultKind::Messages(LinkFaultKind::Loss) => vec![Loss],
            FaultKind::Partition | FaultKind::OneWay if has_losses => vec![Loss],
            FaultKind::Partition | FaultKind::OneWay => vec![Partition],
            FaultKind::Messages(LinkFaultKind::Duplicate) => vec![Duplicate],
            FaultKind::Node(change @ (NodeChange::Join | NodeChange::Upgrade)) => vec![Change(change)],
            FaultKind::Node(NodeChange::Downgrade)
                if has_prompt(NodeChange::Upgrade) && has_prompt(NodeChange::Downgrade) =>
            {
                vec![Change(NodeChange::Upgrade), Change(NodeChange::Downgrade)]
            }
            _ => return None,
        };
        Some(SingleFault { steps, role })
    }
}

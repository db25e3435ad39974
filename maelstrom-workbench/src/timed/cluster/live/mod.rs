//! A live cluster: it has no load and no end, and its requests and faults come from outside.
//!
//! `call.rs` has a request and its outcome, and `callers.rs` the clients that send them.

mod call;
mod callers;

pub use self::call::{BadCall, Call, CallOutcome};
pub(crate) use self::callers::Callers;
use super::{Cluster, HostAction, Outbox};
use crate::harness::{
    nemesis::{Fault, FaultKind, FaultStep, PartitionKind, separation},
    network::Address,
    record::WarningKind,
    service::lasting::{Entry, restored},
    services::Services,
};

/// What a person does to the nodes with these indices.
#[derive(Clone, Debug)]
pub enum Intervention {
    /// Kills them.
    Kill(Vec<usize>),
    /// Starts them again, after a kill if they are running.
    Restart(Vec<usize>),
    /// Cuts them off from the others, in place of any earlier partition.
    Partition(Vec<usize>),
    /// Ends the partition.
    Heal,
}

impl Cluster<'_> {
    /// Makes it live before it starts, with what its services had in earlier runs.
    pub(crate) fn make_live(&mut self, entries: Vec<Entry>) {
        self.services = Services(restored(entries));
        self.outbox = Some(Outbox::default());
    }

    /// Returns what services have written since the last call.
    pub(crate) fn take_service_writes(&mut self) -> Vec<Entry> {
        let served = self.outbox.iter_mut().flat_map(|outbox| outbox.served.drain(..));
        served
            .filter_map(|(request, service, answer)| Entry::written_by(&request, service, &answer))
            .collect()
    }

    /// Whether a node was killed or has crashed.
    pub(crate) fn is_down(&self, node: usize) -> bool {
        !self.network.is_open(Address(node))
    }

    /// Takes a node off the network that has ended by itself, so that it can be restarted.
    pub(crate) fn remove_crashed(&mut self, node: usize, actions: &mut Vec<HostAction>) {
        self.kill(node, actions);
    }

    pub(crate) fn intervene(&mut self, intervention: &Intervention, actions: &mut Vec<HostAction>) {
        match intervention {
            Intervention::Kill(nodes) => self.kill_running(nodes, actions),
            Intervention::Restart(nodes) => {
                self.kill_running(nodes, actions);
                self.restart_only(nodes, actions);
            }
            Intervention::Partition(nodes) => {
                let kind = if nodes.len() == 1 { PartitionKind::One } else { PartitionKind::Majority };
                let links = separation(nodes, self.roster.len());

                self.heal(actions);
                self.inject(&FaultStep::Begin(Fault::Partition(kind, links)), actions);
            }
            Intervention::Heal => self.heal(actions),
        }
    }

    /// Returns the warnings so far that a person wants to see before the end. Their number is bounded.
    pub(crate) fn urgent_warnings(&self) -> impl Iterator<Item = String> {
        let remarks = self.warnings.iter().filter(|warning| warning.kind == WarningKind::Remark);
        remarks.map(|warning| warning.text.clone()).chain(self.unreadable.unseen.firsts())
    }

    fn kill_running(&mut self, nodes: &[usize], actions: &mut Vec<HostAction>) {
        let running: Vec<usize> = nodes.iter().copied().filter(|node| !self.is_down(*node)).collect();

        if !running.is_empty() {
            self.inject(&FaultStep::Begin(Fault::Kill(running)), actions);
        }
    }

    fn restart_only(&mut self, nodes: &[usize], actions: &mut Vec<HostAction>) {
        for node in nodes {
            self.restart(*node, actions);
        }
        self.recorder().faults_ended(FaultKind::Kill, Some(nodes));

        // In a history all kills end together, so those of other nodes begin again.
        let others: Vec<usize> = self.roster.members().filter(|node| self.is_down(*node)).collect();
        if !others.is_empty() {
            self.recorder().fault_began(Fault::Kill(others));
        }
    }

    fn heal(&mut self, actions: &mut Vec<HostAction>) {
        if !self.network.blocked.is_empty() {
            self.inject(&FaultStep::End(FaultKind::Partition), actions);
        }
    }
}

//! A live cluster: it has no load and no end, and its requests and faults come from outside.

pub use super::clients::call::{BadCall, Call, CallOutcome};
pub(crate) use super::clients::callers::Callers;
use super::{Cluster, HostAction};
use crate::harness::{
    nemesis::{Fault, FaultKind, FaultStep, PartitionKind, separation},
    record::WarningKind,
    service::lasting::Entry,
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
        self.transport.restore_services(entries);
        self.clients.make_live();
    }

    /// Returns what services have written since the last call.
    pub(crate) fn take_service_writes(&mut self) -> Vec<Entry> {
        self.transport.take_service_writes()
    }

    /// Sends a call from one of the `callers`. The host keeps them, as only it knows who waits for a call.
    pub(crate) fn send_call<T>(&mut self, callers: &mut Callers<T>, call: &Call, waiter: T) {
        let timeout = self.config.timeout_of(self.workload);

        if let Some(message) =
            callers.prepare(call, waiter, timeout, &mut self.transport, &mut self.recording)
        {
            self.send(message);
        }
    }

    /// Ends the calls that have got their replies, or have timed out.
    pub(crate) fn advance_calls<T>(&mut self, callers: &mut Callers<T>) {
        callers.advance(&mut self.recording, self.clients.take_live_replies());
    }

    /// Ends the calls to a node whose process has ended.
    pub(crate) fn abandon_calls<T>(&mut self, callers: &mut Callers<T>, node: usize) {
        callers.abandon(&mut self.recording, node);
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
                let links = separation(nodes, self.roster().len());

                self.heal(actions);
                self.inject(&FaultStep::Begin(Fault::Partition(kind, links)), actions);
            }
            Intervention::Heal => self.heal(actions),
        }
    }

    /// Returns the warnings so far that a person wants to see before the end. Their number is bounded.
    pub(crate) fn urgent_warnings(&self) -> impl Iterator<Item = String> {
        let remarks = self.recording.warnings().filter(|warning| warning.kind == WarningKind::Remark);
        remarks.map(|warning| warning.text.clone()).chain(self.mistakes.unreadable.unseen_errors())
    }

    fn kill_running(&mut self, nodes: &[usize], actions: &mut Vec<HostAction>) {
        let running = self.transport.connected_among(nodes);

        if !running.is_empty() {
            self.inject(&FaultStep::Begin(Fault::Kill(running)), actions);
        }
    }

    fn restart_only(&mut self, nodes: &[usize], actions: &mut Vec<HostAction>) {
        for node in nodes {
            self.restart(*node, actions);
        }
        self.recording.recorder().faults_ended(FaultKind::Kill, Some(nodes));

        // In a history all kills end together, so those of other nodes begin again.
        let others = self.transport.disconnected_members(self.roster());
        if !others.is_empty() {
            self.recording.recorder().fault_began(Fault::Kill(others));
        }
    }

    fn heal(&mut self, actions: &mut Vec<HostAction>) {
        if !self.network().blocked.is_empty() {
            self.inject(&FaultStep::End(FaultKind::Partition), actions);
        }
    }
}

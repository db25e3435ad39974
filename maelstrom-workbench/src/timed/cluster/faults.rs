//! Faults: what the nemesis does to nodes and to the network.

use super::{Cluster, HostAction};
use crate::harness::{
    handshake::INIT_MSG_ID,
    nemesis::{Fault, FaultKind, FaultStep},
    network::Address,
    properties::NodeFault,
};

impl Cluster<'_> {
    /// Makes a step of the nemesis, and records it.
    pub(crate) fn inject(&mut self, step: &FaultStep, actions: &mut Vec<HostAction>) {
        if !self.fault_kinds.contains(&step.kind()) {
            self.fault_kinds.push(step.kind());
        }
        self.main_phase.follow(step, self.main_elapsed());

        self.note_effect(step);

        match step {
            FaultStep::Begin(fault) => self.begin_fault(fault.clone(), actions),
            FaultStep::End(kind) => self.end_faults(*kind, actions),
            FaultStep::Node(change, node) => self.change_node(*change, *node, actions),
            FaultStep::Message(fault) => self.inject_into_message(fault.clone(), actions),
        }
    }

    fn begin_fault(&mut self, mut fault: Fault, actions: &mut Vec<HostAction>) {
        let kind = fault.kind();

        match &mut fault {
            Fault::Partition(_, links) | Fault::OneWay(links) | Fault::Hold(links) => {
                for (receiver, senders) in links {
                    let link = |sender: &usize| (kind, Address(*receiver), Address(*sender));
                    self.network.blocked.extend(senders.iter().map(link));
                }
            }
            Fault::Kill(nodes) => self.kill_all(nodes, actions),
            Fault::Pause(nodes) => {
                nodes.retain(|node| self.network.is_open(Address(*node)));

                self.nodes.paused.extend(&*nodes);
                self.nodes.ever_paused.extend(&*nodes);
                actions.extend(nodes.iter().map(|node| HostAction::Pause(*node)));
            }
            Fault::Links(fault) => {
                self.network.faults.insert(fault.kind, *fault);
            }
            Fault::Clocks(clocks) => {
                for (node, ahead_ms) in clocks.iter().copied() {
                    actions.push(HostAction::Clock { node, ahead_ms });
                    self.nodes.wrong_clocks.push(node);
                }
            }
        }

        self.recorder().fault_began(fault);
    }

    fn end_faults(&mut self, kind: FaultKind, actions: &mut Vec<HostAction>) {
        let mut revived = None;

        match kind {
            FaultKind::Partition | FaultKind::OneWay | FaultKind::Hold => self.network.heal(self.now, kind),
            FaultKind::Kill => revived = Some(self.restart_killed(actions)),
            FaultKind::Pause => {
                actions.extend(self.nodes.paused.iter().map(|node| HostAction::Resume(*node)));
                revived = Some(std::mem::take(&mut self.nodes.paused));
            }
            FaultKind::Messages(kind) => {
                self.network.faults.remove(&kind);
            }
            FaultKind::Clock => {
                let wrong = std::mem::take(&mut self.nodes.wrong_clocks);
                actions.extend(wrong.into_iter().map(|node| HostAction::Clock { node, ahead_ms: 0 }));
            }
            FaultKind::Node(_) => {}
        }

        self.recorder().faults_ended(kind, revived.as_deref());
    }

    fn kill_all(&mut self, nodes: &[usize], actions: &mut Vec<HostAction>) {
        let running: Vec<usize> =
            nodes.iter().copied().filter(|node| self.network.is_open(Address(*node))).collect();

        for node in &running {
            self.kill(*node, actions);
        }
        if !running.is_empty() {
            actions.push(HostAction::Completed(NodeFault::Kill(running)));
        }
    }

    /// Kills a node. It loses its memory and all messages in flight to it; those that it has sent are still delivered.
    pub(super) fn kill(&mut self, node: usize, actions: &mut Vec<HostAction>) {
        if !self.network.is_open(Address(node)) {
            return;
        }
        self.nodes.up.remove(&node);
        self.main_phase.set_all_up_since(None);
        self.nodes.paused.retain(|paused| *paused != node);
        self.network.close(Address(node));
        if let Some(inboxes) = &mut self.inboxes {
            inboxes.clear(Address(node));
        }
        if let Some(client) = self.requests.cancel_init(node) {
            self.strays.abandon(client, INIT_MSG_ID);
        }
        actions.push(HostAction::Kill(node));
    }

    /// Restarts all killed nodes. Returns them.
    fn restart_killed(&mut self, actions: &mut Vec<HostAction>) -> Vec<usize> {
        let killed: Vec<usize> =
            self.roster.members().filter(|node| !self.network.is_open(Address(*node))).collect();
        for node in &killed {
            self.restart(*node, actions);
        }
        if !killed.is_empty() {
            actions.push(HostAction::Completed(NodeFault::Restart(killed.clone())));
        }
        killed
    }

    pub(super) fn restart(&mut self, node: usize, actions: &mut Vec<HostAction>) {
        self.start_node(node, actions);
        self.observations.restarted(node, self.history_time());
    }

    /// Starts a node after the first handshakes.
    pub(super) fn start_node(&mut self, node: usize, actions: &mut Vec<HostAction>) {
        actions.push(HostAction::Start {
            node,
            version: self.roster.version(node),
            disk: self.disk_of(node),
        });
        self.nodes.lost_disks.remove(&node);

        self.network.reopen(Address(node));
        self.send_init(node);
    }
}

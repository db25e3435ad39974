//! Faults: what the nemesis does to nodes and to the network.

use super::{Action, Cluster};
use crate::{
    Value,
    harness::{
        handshake::INIT_MSG_ID,
        nemesis::{Fault, FaultKind},
        network::Address,
    },
};

impl Cluster<'_> {
    /// Causes or ends a fault, and adds both entries of that step to the history.
    pub(crate) fn inject(&mut self, fault: &Fault, actions: &mut Vec<Action>) {
        if !self.fault_kinds.contains(&fault.kind()) {
            self.fault_kinds.push(fault.kind());
        }

        if let Some(fault) = fault.message_fault() {
            return self.inject_into_message(fault, actions);
        }

        let affected = self.apply(fault, actions);
        self.recorder().fault(fault, affected);
    }

    /// Returns the nodes concerned, where they are known only now.
    fn apply(&mut self, fault: &Fault, actions: &mut Vec<Action>) -> Option<Value> {
        match fault {
            Fault::StartPartition { blocked: links, .. }
            | Fault::StartOneWay { blocked: links }
            | Fault::StartHold { held: links } => {
                for (receiver, senders) in links {
                    let link = |sender: &usize| (fault.kind(), Address(*receiver), Address(*sender));
                    self.network.blocked.extend(senders.iter().map(link));
                }
            }
            Fault::End(kind @ (FaultKind::Partition | FaultKind::OneWay | FaultKind::Hold)) => {
                self.network.heal(self.now, *kind);
            }
            Fault::Kill { nodes } => nodes.iter().for_each(|node| self.kill(*node, actions)),
            Fault::End(FaultKind::Kill) => return Some(self.restart_killed(actions)),
            Fault::Pause { nodes } => {
                let is_running = |node: &usize| self.network.is_open(Address(*node));
                let nodes: Vec<usize> = nodes.iter().copied().filter(is_running).collect();
                self.nodes.paused.extend(&nodes);
                self.nodes.ever_paused.extend(&nodes);
                actions.extend(nodes.iter().map(|node| Action::Pause(*node)));
                return Some(self.names(&nodes));
            }
            Fault::End(FaultKind::Pause) => {
                let nodes = std::mem::take(&mut self.nodes.paused);
                actions.extend(nodes.iter().map(|node| Action::Resume(*node)));
                return Some(self.names(&nodes));
            }
            Fault::StartLinkFault(fault) => {
                self.network.faults.insert(fault.kind, *fault);
            }
            Fault::End(FaultKind::Messages(kind)) => {
                self.network.faults.remove(kind);
            }
            Fault::SetClocks { ahead_ms } => {
                for (node, ahead_ms) in ahead_ms.iter().copied() {
                    actions.push(Action::Clock { node, ahead_ms });
                    self.nodes.wrong_clocks.push(node);
                }
            }
            Fault::End(FaultKind::OfNode(change, node)) => {
                return Some(self.change_node(*change, *node, actions));
            }
            Fault::End(FaultKind::Node(_) | FaultKind::OfMessage(_)) => {}
            Fault::End(FaultKind::Clock) => {
                let wrong = std::mem::take(&mut self.nodes.wrong_clocks);
                actions.extend(wrong.into_iter().map(|node| Action::Clock { node, ahead_ms: 0 }));
            }
        }
        None
    }

    /// Kills a node. It loses its memory and all messages in flight to it; those that it has sent are still delivered.
    pub(super) fn kill(&mut self, node: usize, actions: &mut Vec<Action>) {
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
        actions.push(Action::Kill(node));
    }

    /// Restarts all killed nodes. Returns their names.
    fn restart_killed(&mut self, actions: &mut Vec<Action>) -> Value {
        let killed: Vec<usize> =
            self.roster.members().filter(|node| !self.network.is_open(Address(*node))).collect();
        for node in &killed {
            self.restart(*node, actions);
        }
        self.names(&killed)
    }

    pub(super) fn restart(&mut self, node: usize, actions: &mut Vec<Action>) {
        self.start_node(node, actions);
        self.observations.restarted(node, self.history_time());
    }

    /// Starts a node after the first handshakes.
    pub(super) fn start_node(&mut self, node: usize, actions: &mut Vec<Action>) {
        self.network.reopen(Address(node));
        actions.push(Action::Start(node));
        self.send_init(node);
    }

    fn names(&self, nodes: &[usize]) -> Value {
        nodes.iter().map(|node| self.options.nodes[*node].as_str()).collect()
    }
}

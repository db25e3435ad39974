//! Applies a fault to the nodes and to the network. Upgrades, lost disks, joining and leaving count as
//! faults.

use std::time::Duration;

use super::{BackendAction, Cluster, faults::copied_at, phases::Phase};
use crate::{
    base::layout::NodeChange,
    harness::{
        handshake::INIT_MSG_ID,
        nemesis::{Fault, FaultKind},
        network::Address,
        properties::NodeFault,
    },
};

impl Cluster<'_> {
    /// Returns the lines of the copies that the schedule is going to deliver up to a time.
    pub(crate) fn copies_due_by(&self, time: Duration) -> impl Iterator<Item = &str> {
        let due = self.main_phase.scheduled_faults().take_while(move |(due, _)| *due <= time);
        due.filter_map(|(due, fault)| Some(&*copied_at(&fault.message_fault()?, due, &self.transport)?.line))
    }

    /// Begins or ends a fault, and records that in the history.
    pub(crate) fn inject(&mut self, step: &Fault, actions: &mut Vec<BackendAction>) {
        let elapsed = self.main_elapsed();
        let has_idled = self.config.rate <= 0.0 && !elapsed.is_zero();

        // A node that the setup starts is not a fault, so it justifies no later error or missing reply.
        if !matches!(self.phases.current, Phase::SetupScript { .. }) {
            self.faults.note(step, &self.nodes.roster, &self.transport, &self.recording.run, has_idled);
        }
        self.main_phase.follow(step, elapsed);

        match step {
            Fault::StartPartition { blocked: links, .. }
            | Fault::StartOneWay { blocked: links }
            | Fault::StartHold { held: links } => {
                for (receiver, senders) in links {
                    self.transport.block(step.kind(), senders.iter().copied(), *receiver);
                }
                self.recording.recorder().fault_began(step.clone());
            }
            Fault::Kill { nodes } => {
                self.kill_all(nodes, actions);
                self.recording.recorder().fault_began(step.clone());
            }
            Fault::Pause { nodes } => {
                let mut nodes = nodes.clone();
                nodes.retain(|node| self.transport.is_connected(*node));

                self.nodes.pause(&nodes, actions);
                self.recording.recorder().fault_began(Fault::Pause { nodes });
            }
            Fault::StartLinkFault(fault) => {
                self.transport.network.faults.insert(fault.kind, *fault);
                self.recording.recorder().fault_began(step.clone());
            }
            Fault::SetClocks { ahead_ms } => {
                self.nodes.skew_clocks(ahead_ms, actions);
                self.recording.recorder().fault_began(step.clone());
            }
            Fault::End(kind) => self.end_faults(*kind, actions),
            Fault::Node(change, node) => self.change_node(*change, *node, actions),
            Fault::TimeJump(length) => {
                actions.push(BackendAction::TimeJump(*length));
                self.recording.recorder().time_jumped(*length);
            }
            Fault::Message(fault) => {
                let copy = self.faults.aim_at_message(fault.clone(), &self.transport, &mut self.recording);
                if let Some(copy) = copy {
                    self.deliver(copy, actions);
                }
            }
        }
    }

    /// Returns why a change of a node is impossible now.
    pub(crate) fn obstacle(&self, change: NodeChange, node: usize) -> Option<String> {
        let obstacle = self.roster().obstacle(change, node)?;
        Some(format!("{} {obstacle}", self.config.nodes[node]))
    }

    fn end_faults(&mut self, kind: FaultKind, actions: &mut Vec<BackendAction>) {
        let mut revived = None;

        match kind {
            FaultKind::Partition | FaultKind::OneWay | FaultKind::Hold => {
                self.transport.network.heal(self.now(), kind);
            }
            FaultKind::Kill => revived = Some(self.restart_killed(actions)),
            FaultKind::Pause => revived = Some(self.nodes.resume_all(actions)),
            FaultKind::Messages(kind) => {
                self.transport.network.faults.remove(&kind);
            }
            FaultKind::Clock => self.nodes.reset_clocks(actions),
            FaultKind::Node(_) | FaultKind::TimeJump => {}
        }

        self.recording.recorder().faults_ended(kind, revived.as_deref());
    }

    /// Applies an upgrade, downgrade, disk loss, join or leave to a node. An impossible change is only recorded, as when
    /// shrinking has removed an earlier step that it needs.
    fn change_node(&mut self, change: NodeChange, node: usize, actions: &mut Vec<BackendAction>) {
        if !self.nodes.apply(change, node) {
            return self.recording.recorder().node_changed(change, None);
        }

        match change {
            NodeChange::Upgrade | NodeChange::Downgrade | NodeChange::DiskLoss => {
                self.restart_if_running(node, actions);
            }
            NodeChange::Join => {
                self.main_phase.set_all_up_since(None);
                self.start_node(node, actions);
            }
            NodeChange::Leave => {
                self.kill(node, actions);
                self.note_if_all_are_up();
            }
        }

        actions.push(BackendAction::Completed(NodeFault::Change(change, node)));
        self.main_phase.workers.follow(&self.nodes.roster);
        self.recording.recorder().node_changed(change, Some(node));
    }

    /// Kills and restarts a node if it is running. A node that is already killed stays down, and shows the change when it
    /// restarts.
    fn restart_if_running(&mut self, node: usize, actions: &mut Vec<BackendAction>) {
        if self.transport.is_connected(node) {
            self.kill(node, actions);
            self.restart(node, actions);
        }
    }

    fn kill_all(&mut self, nodes: &[usize], actions: &mut Vec<BackendAction>) {
        let running = self.transport.connected_among(nodes);

        for node in &running {
            self.kill(*node, actions);
        }
        if !running.is_empty() {
            actions.push(BackendAction::Completed(NodeFault::Kill(running)));
        }
    }

    /// Kills a node. It loses its memory and all messages in flight to it; those that it has sent are still delivered.
    pub(super) fn kill(&mut self, node: usize, actions: &mut Vec<BackendAction>) {
        if !self.transport.is_connected(node) {
            return;
        }

        self.nodes.kill(node, actions);
        self.transport.disconnect_node(node);
        self.main_phase.set_all_up_since(None);
        if let Some(init) = self.clients.requests.init_of(node) {
            self.clients.requests.remove(init.client);
            self.mistakes.replies.abandon(init.client, INIT_MSG_ID);
        }
    }

    /// Restarts all killed nodes. Returns them.
    fn restart_killed(&mut self, actions: &mut Vec<BackendAction>) -> Vec<usize> {
        let killed = self.transport.disconnected_members(self.roster());

        for node in &killed {
            self.restart(*node, actions);
        }
        if !killed.is_empty() {
            actions.push(BackendAction::Completed(NodeFault::Restart(killed.clone())));
        }
        killed
    }

    pub(super) fn restart(&mut self, node: usize, actions: &mut Vec<BackendAction>) {
        self.start_node(node, actions);
        self.recording.observe_restart(node);
    }

    /// Starts a node after the first handshakes.
    fn start_node(&mut self, node: usize, actions: &mut Vec<BackendAction>) {
        self.nodes.start(node, actions);
        self.transport.network.reopen(Address(node));
        self.send_init(node);
    }

    /// Begins the time that the cluster has to recover before the next fault, once no member is down.
    pub(super) fn note_if_all_are_up(&mut self) {
        if self.nodes.are_all_up() {
            self.main_phase.set_all_up_since(Some(self.main_elapsed()));
        }
    }
}

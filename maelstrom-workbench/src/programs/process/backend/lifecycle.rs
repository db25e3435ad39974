//! Kills and starts of nodes during a run: restarts, upgrades, lost disks, and nodes that join.

use std::{thread, time::Duration};

use rustix::process::Signal;

use super::{NodeSlot, ProcessBackend, State};
use crate::{
    base::clock::AwakeInstant,
    harness::record::DiagnosticKind,
    programs::process::{activity::activity_of, node::KILL_TIMEOUT, startup::Waiting},
    timed::cluster::Disk,
};

/// How long after a kill to wait for those child processes of a node that don't hold its pipes. Where nothing reaps orphans, as
/// in many containers, they never leave the process group.
const CHILDREN_TIMEOUT: Duration = Duration::from_millis(100);
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// How a node's process is to be started.
#[derive(Clone, Copy, Debug)]
pub(in crate::programs::process) struct Launch {
    pub(in crate::programs::process) node: usize,
    pub(in crate::programs::process) version: usize,
    /// Whether the node has run before.
    pub(in crate::programs::process) is_restart: bool,
    pub(in crate::programs::process) has_lost_disk: bool,
}

impl Launch {
    pub(super) fn first(node: usize) -> Self {
        Self { node, version: 0, is_restart: false, has_lost_disk: false }
    }
}

impl ProcessBackend<'_, '_> {
    /// Kills a node for the nemesis. What it has already written is delivered.
    pub(super) fn kill(&mut self, node: usize) {
        if self.nodes[node].state != State::Alive {
            return;
        }

        let process = &mut self.nodes[node].process;
        self.cpu_time_of_killed += activity_of(process.group).map_or_default(|it| it.cpu_time);

        process.signal(Signal::KILL);
        if let Err(error) = process.reap() {
            self.cluster.recording.problem(DiagnosticKind::Machine, error.to_string());
        }

        // Behind a wrapper script the node is a child, and holds the lock of its data until it has ended, too.
        let killed_at = AwakeInstant::now();
        self.read_remaining_output(node);
        while self.nodes[node].process.has_child_with_pipes() && killed_at.elapsed() < KILL_TIMEOUT {
            thread::sleep(POLL_INTERVAL);
            self.read_remaining_output(node);
        }

        let slot = &mut self.nodes[node];
        slot.state = State::Killed(killed_at);
        slot.process.close();
    }

    /// Restarts a killed node, or starts one that joins.
    pub(super) fn start(&mut self, node: usize, version: usize, disk: Disk) {
        let old = &self.nodes[node];
        let is_restart = match old.state {
            State::Killed(at) => {
                while old.process.has_group() && at.elapsed() < CHILDREN_TIMEOUT {
                    thread::sleep(POLL_INTERVAL);
                }
                true
            }
            State::Spare => false,
            State::Alive | State::Crashed | State::Examined => return,
        };

        let has_lost_disk = disk == Disk::Lost;
        let mut process = match (self.start_node)(Launch { node, version, is_restart, has_lost_disk }) {
            Ok(process) => process,
            Err(error) if self.live.is_some() => return self.stay_down(node, &error.to_string()),
            Err(error) => return self.cluster.give_up(DiagnosticKind::Machine, error.to_string()),
        };

        // The log goes on, and would not show who wrote which part.
        if is_restart && process.program != old.process.program {
            process.note(&format!("restarts as {}", process.program.as_deref().unwrap_or_default()));
        }
        if has_lost_disk {
            process.note("restarts without its data");
        }

        let waiting = Waiting::unless_compat(&self.cluster.config);
        self.nodes[node] = NodeSlot { dropped: old.dropped, version, ..NodeSlot::new(process, waiting) };
    }
}

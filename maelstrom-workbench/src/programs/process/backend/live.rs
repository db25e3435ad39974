//! The additional work of the event loop for a live cluster.

use std::{collections::BTreeSet, io, path::PathBuf};

use maelstrom::driver_api::http::UNFINISHED_OPENAPI;

use super::{Launch, NodeSlot, ProcessBackend, State};
use crate::{
    programs::process::{
        data::directory_of,
        live::{Command, DataFolder, Inbox, News, NodeState, Remote},
        unresponsive,
    },
    timed::cluster::{BackendAction, live::Intervention},
};

/// The connection of a backend to the outside.
pub(in crate::programs::process) struct Live {
    pub(super) inbox: Inbox,
    /// The handle by which other threads control the cluster. It is handed out when all nodes are ready.
    remote: Option<Remote>,
    data: Option<DataFolder>,
    /// The folder with the nodes' directories.
    directories: Option<PathBuf>,
    tell: Box<dyn FnMut(News)>,
    told_problems: usize,
    told_warnings: BTreeSet<String>,
}

impl Live {
    pub(in crate::programs::process) fn new(
        (remote, inbox): (Remote, Inbox),
        data: Option<DataFolder>,
        directories: Option<PathBuf>,
        tell: Box<dyn FnMut(News)>,
    ) -> Self {
        Self {
            inbox,
            remote: Some(remote),
            data,
            directories,
            tell,
            told_problems: 0,
            told_warnings: BTreeSet::new(),
        }
    }
}

impl ProcessBackend<'_, '_> {
    /// Stores what services have written, and answers calls. Must be called before any write to a node.
    pub(super) fn advance_live(&mut self) -> io::Result<()> {
        let Some(live) = self.live.as_mut().filter(|_| !self.cluster.is_done()) else { return Ok(()) };

        let written = self.cluster.take_service_writes();
        if let Some(data) = &mut live.data {
            data.store(&written, self.cluster.callers().next_msg_id)?;
        }

        self.cluster.end_overdue_calls(|node| unresponsive::unended_message(&self.nodes[node].process, node));
        for (waiter, outcome) in self.cluster.take_ended_calls() {
            let _ = waiter.send(outcome);
        }

        if let Some(remote) = live.remote.take_if(|_| self.cluster.has_begun()) {
            live.data.iter().try_for_each(DataFolder::claim)?;
            (live.tell)(News::Ready(remote));
        }
        Ok(())
    }

    pub(super) fn obey_commands(&mut self) {
        let commands = self.live.as_ref().map(|live| live.inbox.take());

        for command in commands.unwrap_or_default() {
            self.cluster.recording.now = self.start.elapsed();
            self.obey(command);
        }
    }

    /// Reports new problems and warnings of a live cluster. If the cluster fails to start, they appear only in the record of the
    /// run.
    pub(super) fn tell_news(&mut self) {
        let Some(live) = self.live.as_mut().filter(|_| self.cluster.has_begun()) else { return };

        for problem in &self.cluster.run().problems[live.told_problems..] {
            (live.tell)(News::Trouble(problem.text.clone()));
            live.told_problems += 1;
        }
        for warning in self.cluster.urgent_warnings() {
            if live.told_warnings.insert(warning.clone()) {
                (live.tell)(News::Trouble(warning));
            }
        }
    }

    /// Starts a node again if it has ended while it built its OpenAPI document, which it then leaves out. Returns whether it runs.
    pub(super) fn repeat_start_without_openapi(&mut self, node: usize) -> bool {
        let Some(Live { directories: Some(directories), tell, .. }) = self.live.as_deref_mut() else {
            return false;
        };
        let NodeSlot { process, version, init, waiting, is_second_start, .. } = &mut self.nodes[node];
        let (name, version) = (&process.name, *version);

        let is_unfinished = directory_of(directories, name).join(UNFINISHED_OPENAPI).exists();
        if !is_unfinished || *is_second_start || self.cluster.is_done() {
            return false;
        }

        let launch = Launch { node, version, is_restart: true, has_lost_disk: false };
        let Ok(process) = (self.start_node)(launch) else { return false };
        tell(News::Trouble(format!(
            "{name} has ended while it built its OpenAPI document, and starts without it; `GET /openapi.json` names the type"
        )));

        // Nodes get their `init` at different times, so it may be yet to come.
        let (init, waiting) = (init.take(), waiting.take());
        self.nodes[node] = NodeSlot { version, is_second_start: true, ..NodeSlot::new(process, waiting) };
        if let Some(init) = init {
            self.enqueue(node, &init);
        }
        true
    }

    /// Treats a node that has crashed like one that was killed.
    pub(super) fn await_restart(&mut self, node: usize) {
        let mut actions = Vec::new();
        self.cluster.remove_crashed(node, &mut actions);

        // The crashed process has yet to be reaped, and may have children, so it is killed like a running
        // one.
        self.nodes[node].state = State::Alive;
        self.act_live(actions);
    }

    /// Leaves a node down that could not restart, and reports the reason. The other nodes keep running, since their state may
    /// exist nowhere else.
    pub(super) fn stay_down(&mut self, node: usize, reason: &str) {
        // There is no process to kill.
        self.cluster.intervene(&Intervention::Kill(vec![node]), &mut Vec::new());

        if let Some(live) = &mut self.live {
            (live.tell)(News::Trouble(reason.to_owned()));
        }
    }

    fn obey(&mut self, command: Command) {
        match command {
            Command::Call(call, waiter) => self.cluster.send_call(&call, waiter),
            Command::Intervene(intervention, done) => {
                let mut actions = Vec::new();
                self.cluster.intervene(&intervention, &mut actions);
                self.act_live(actions);
                let _ = done.send(());
            }
            Command::States(waiter) => {
                let states = (0..self.nodes.len()).map(|node| self.state(node));
                let _ = waiter.send(states.collect());
            }
        }
    }

    fn state(&self, node: usize) -> NodeState {
        NodeState {
            process: process_id(&self.nodes[node]),
            has_crashed: self.cluster.has_crashed(node),
            is_cut_off_from_first: self.cluster.are_separated(0, node),
        }
    }

    fn act_live(&mut self, actions: Vec<BackendAction>) {
        for action in actions {
            if let BackendAction::Kill(node) = action {
                self.cluster.abandon_calls(node);
            }
            self.act(action);
        }
    }
}

fn process_id(node: &NodeSlot) -> Option<i32> {
    node.process.group.filter(|_| node.state == State::Alive).map(|id| id.as_raw_nonzero().get())
}

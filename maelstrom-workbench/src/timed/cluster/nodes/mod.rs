//! The status of each node, and the order in which nodes are started.
//!
//! Maelstrom starts its services, and all nodes in parallel. So nodes appear in any order, and a message to one that does
//! not exist yet ends the test: Maelstrom stops reading the sender's output. `early_message.rs` reports such messages.

mod early_message;

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    mem,
    time::Duration,
};

use maelstrom::driver_api::startup_time;

pub(super) use self::early_message::{EarlyMessage, warn_of_early_message};
use super::{BackendAction, Disk};
use crate::base::{
    layout::{NodeChange, Roster},
    random::Stream,
};

/// The time between the starts of two nodes, and the limit for all nodes. Maelstrom took 230 ms for 25 nodes.
const START_INTERVAL: Duration = Duration::from_millis(10);
const MAX_START_TIME: Duration = Duration::from_secs(2);

/// The nodes by their indices. A method that changes what a backend runs appends the [`BackendAction`] for it.
pub(crate) struct Nodes {
    pub(super) roster: Roster,
    /// The nodes that are not started yet, with their times.
    start_times: VecDeque<(Duration, usize)>,
    /// The nodes that have answered their last `init`, and were not killed since.
    pub(crate) up: BTreeSet<usize>,
    /// The nodes that have received no message since their `init`, each with the time until which the runtime delays its outgoing
    /// messages. They are tracked only if nodes have to fall silent.
    delaying: BTreeMap<usize, Duration>,
    paused: Vec<usize>,
    pub(super) ever_paused: BTreeSet<usize>,
    wrong_clocks: Vec<usize>,
    /// The nodes whose next start is with empty storage.
    lost_disks: BTreeSet<usize>,
    /// The messages to nodes that are not started yet, and their size.
    early_messages: Vec<EarlyMessage>,
    pub(super) early_bytes: u64,
}

impl Nodes {
    pub(crate) fn new(roster: Roster, random: &mut Stream) -> Self {
        let mut order: Vec<usize> = roster.members().collect();
        let count = order.len();
        random.shuffle(&mut order);
        let interval = START_INTERVAL.min(MAX_START_TIME / u32::try_from(count.max(1)).unwrap_or(u32::MAX));

        Self {
            roster,
            start_times: (0..).map(|k| interval * k).zip(order).collect(),
            up: BTreeSet::new(),
            delaying: BTreeMap::new(),
            paused: Vec::new(),
            ever_paused: BTreeSet::new(),
            wrong_clocks: Vec::new(),
            lost_disks: BTreeSet::new(),
            early_messages: Vec::new(),
            early_bytes: 0,
        }
    }

    pub(crate) fn next_start(&self) -> Option<Duration> {
        self.start_times.front().map(|(at, _)| *at)
    }

    pub(crate) fn is_started(&self, node: usize) -> bool {
        self.start_times.iter().all(|(_, missing)| *missing != node)
    }

    /// Removes the next node to start from the list, if it is due.
    pub(crate) fn take_due_start(&mut self, now: Duration) -> Option<usize> {
        self.next_start().filter(|at| *at <= now)?;
        self.start_times.pop_front().map(|(_, node)| node)
    }

    /// Keeps a message until its receiver is started.
    pub(crate) fn keep_early_message(&mut self, message: EarlyMessage) {
        self.early_bytes += message.line.len() as u64;
        self.early_messages.push(message);
    }

    pub(crate) fn take_early_messages(&mut self, dest: usize) -> Vec<EarlyMessage> {
        let messages: Vec<_> = self.early_messages.extract_if(.., |message| message.dest == dest).collect();

        self.early_bytes -= messages.iter().map(|message| message.line.len() as u64).sum::<u64>();
        messages
    }

    /// Whether all members have answered their last `init`.
    pub(crate) fn are_all_up(&self) -> bool {
        self.up.len() == self.roster.members().count()
    }

    /// Notes that the runtime delays the messages of a node that has just come up. Returns until when.
    pub(crate) fn begin_startup_delay(&mut self, node: usize, now: Duration) -> Duration {
        let until = now + startup_time(self.roster.len());
        self.delaying.insert(node, until);
        until
    }

    #[inline]
    pub(crate) fn end_startup_delay(&mut self, node: usize) {
        if !self.delaying.is_empty() {
            self.delaying.remove(&node);
        }
    }

    /// Returns the latest time until which a node's messages are delayed.
    pub(crate) fn last_startup_delay(&self) -> Option<Duration> {
        self.delaying.values().copied().max()
    }

    /// Starts a node after the first handshakes.
    pub(crate) fn start(&mut self, node: usize, actions: &mut Vec<BackendAction>) {
        actions.push(BackendAction::Start {
            node,
            version: self.roster.version(node),
            disk: self.disk_at_start(node),
        });
        self.lost_disks.remove(&node);
    }

    pub(crate) fn kill(&mut self, node: usize, actions: &mut Vec<BackendAction>) {
        self.up.remove(&node);
        self.paused.retain(|paused| *paused != node);
        actions.push(BackendAction::Kill(node));
    }

    pub(crate) fn pause(&mut self, nodes: &[usize], actions: &mut Vec<BackendAction>) {
        self.paused.extend(nodes);
        self.ever_paused.extend(nodes);
        actions.extend(nodes.iter().map(|node| BackendAction::Pause(*node)));
    }

    /// Resumes all paused nodes. Returns them.
    pub(crate) fn resume_all(&mut self, actions: &mut Vec<BackendAction>) -> Vec<usize> {
        actions.extend(self.paused.iter().map(|node| BackendAction::Resume(*node)));
        mem::take(&mut self.paused)
    }

    /// Makes the clock of each of these nodes fast by the given number of milliseconds.
    pub(crate) fn skew_clocks(&mut self, clocks: &[(usize, i64)], actions: &mut Vec<BackendAction>) {
        for &(node, ahead_ms) in clocks {
            actions.push(BackendAction::Clock { node, ahead_ms });
            self.wrong_clocks.push(node);
        }
    }

    pub(crate) fn reset_clocks(&mut self, actions: &mut Vec<BackendAction>) {
        actions.extend(self.wrong_clocks.drain(..).map(|node| BackendAction::Clock { node, ahead_ms: 0 }));
    }

    /// Changes the version, the disk or the membership of a node. Returns whether that is possible.
    pub(crate) fn apply(&mut self, change: NodeChange, node: usize) -> bool {
        let is_possible = self.roster.apply(change, node);
        if is_possible && change == NodeChange::DiskLoss {
            self.lost_disks.insert(node);
        }
        is_possible
    }

    pub(crate) fn disk_at_start(&self, node: usize) -> Disk {
        if self.lost_disks.contains(&node) { Disk::Lost } else { Disk::Kept }
    }
}

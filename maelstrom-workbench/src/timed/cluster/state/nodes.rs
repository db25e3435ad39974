//! The status of each node, and the order in which nodes are started.
//!
//! Maelstrom starts its services, and all nodes in parallel. So nodes appear in any order, and a message to one that does
//! not exist yet ends the test: Maelstrom stops reading the sender's output.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    time::Duration,
};

use crate::{
    Value,
    base::{journal::Trigger, layout::Roster, random::Stream},
};

/// The time between the starts of two nodes, and the limit for all nodes. Maelstrom 0.2.5 took 230 ms for 25 nodes.
const START_INTERVAL: Duration = Duration::from_millis(10);
const MAX_START_TIME: Duration = Duration::from_secs(2);

/// The nodes by their indices.
#[derive(Debug, Default)]
pub(crate) struct Nodes {
    /// The nodes that have answered their last `init`, and were not killed since.
    pub(crate) up: BTreeSet<usize>,
    /// The nodes that have received nothing since, with the time until which the runtime delays their messages. They are
    /// noted only if nodes have to fall silent.
    pub(crate) delaying: BTreeMap<usize, Duration>,
    /// The names as JSON.
    pub(crate) quoted_names: Vec<String>,
    /// The nodes that are not started yet, with their times.
    pub(crate) start_times: VecDeque<(Duration, usize)>,
    /// The nodes that are paused, and those whose clocks are wrong.
    pub(crate) paused: Vec<usize>,
    pub(crate) wrong_clocks: Vec<usize>,
    pub(crate) ever_paused: BTreeSet<usize>,
    /// The nodes whose next start is with empty storage.
    pub(crate) lost_disks: BTreeSet<usize>,
    /// The messages to nodes that are not started yet, and their size.
    pub(crate) early_messages: Vec<EarlyMessage>,
    pub(crate) early_bytes: u64,
    /// The node that ended the run by not answering its `init` or the set-up request.
    pub(crate) timed_out_in_handshake: Option<usize>,
}

/// A message that waits for its receiver to be started.
#[derive(Debug)]
pub(crate) struct EarlyMessage {
    pub(crate) src: usize,
    pub(crate) dest: usize,
    pub(crate) line: String,
    pub(crate) trigger: Option<Trigger>,
}

impl Nodes {
    pub(crate) fn new(names: &[String], roster: &Roster, random: &mut Stream) -> Self {
        let mut order: Vec<usize> = roster.members().collect();
        let count = order.len();
        random.shuffle(&mut order);
        let interval = START_INTERVAL.min(MAX_START_TIME / u32::try_from(count.max(1)).unwrap_or(u32::MAX));
        Self {
            quoted_names: names.iter().map(|name| Value::from(name.as_str()).to_string()).collect(),
            start_times: (0..).map(|k| interval * k).zip(order).collect(),
            ..Self::default()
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
}

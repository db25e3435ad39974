//! [`Cluster`]: wikis in virtual time, on a network that loses the messages that a test chooses.

use std::{collections::BTreeMap, ops::Range, time::Duration};

use maelstrom::{
    engine::{Engine, EngineOptions, Output},
    storage::Snapshot,
};
use serde_json::{Value, json};
use test_support::time::secs;

use super::wiki::{Page, Tuning, Version, Wiki};

const CLIENT: &str = "c0";

pub(super) struct Cluster {
    pub(super) now: Duration,
    pub(super) loses: Box<dyn FnMut(&Transmission) -> bool>,
    /// When each write has succeeded.
    pub(super) replies: BTreeMap<Version, Duration>,
    pub(super) logs: Vec<String>,
    /// The size of all messages between nodes so far.
    pub(super) sent_bytes: usize,
    machines: Vec<Machine>,
    tuning: Tuning,
    latency: Duration,
    /// The receiver and text of each message, by the time of arrival and then by the order of sending.
    in_flight: BTreeMap<(Duration, usize), (usize, String)>,
    requests: usize,
}

pub(super) struct Transmission {
    pub(super) time: Duration,
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) bytes: usize,
}

#[derive(Default)]
struct Machine {
    engine: Option<Engine<Wiki>>,
    disk: Snapshot,
    started: Duration,
    next_timer: Option<Duration>,
}

impl Cluster {
    /// Returns a cluster that is at rest.
    pub(super) fn new(size: usize, latency: Duration, tuning: Tuning) -> Self {
        let mut cluster = Self {
            now: Duration::ZERO,
            loses: Box::new(|_| false),
            replies: BTreeMap::new(),
            logs: Vec::new(),
            sent_bytes: 0,
            machines: (0..size).map(|_| Machine::default()).collect(),
            tuning,
            latency,
            in_flight: BTreeMap::new(),
            requests: 0,
        };

        for node in 0..size {
            cluster.restart(node);
        }
        cluster.run(secs(5));
        cluster
    }

    pub(super) fn wiki(&self, node: usize) -> &Wiki {
        self.machines[node].engine.as_ref().and_then(Engine::state).expect("it has started")
    }

    pub(super) fn restart(&mut self, node: usize) {
        let machine = &mut self.machines[node];
        let options =
            EngineOptions::new(self.requests as u64).unix_epoch(self.now).stored(machine.disk.clone());
        machine.engine = Some(Engine::new(self.tuning, options));
        machine.started = self.now;

        let names: Vec<_> = (0..self.machines.len()).map(|node| format!("n{node}")).collect();
        self.request(node, json!({"type": "init", "node_id": names[node], "node_ids": names}));
    }

    pub(super) fn restart_empty(&mut self, node: usize) {
        self.machines[node].disk = Snapshot::default();
        self.restart(node);
    }

    pub(super) fn shut_down(&mut self, node: usize) {
        self.handle(node, Engine::shutdown);
    }

    pub(super) fn put(&mut self, node: usize, pages: Range<Page>, bytes: usize) -> Version {
        self.request(node, json!({"type": "put", "pages": pages, "bytes": bytes}))
    }

    pub(super) fn request(&mut self, node: usize, mut body: Value) -> Version {
        self.requests += 1;
        body["msg_id"] = json!(self.requests);
        body["version"] = json!(self.requests);

        let line = json!({"src": CLIENT, "dest": format!("n{node}"), "body": body}).to_string();
        self.handle(node, |engine, now| engine.receive_str(now, &line));
        self.requests
    }

    pub(super) fn run(&mut self, time: Duration) {
        let end = self.now + time;
        while self.step(end).is_some() {}
    }

    /// Lets one node handle a message or its timers, and returns that node. If none has any by `end`, it waits until then.
    pub(super) fn step(&mut self, end: Duration) -> Option<usize> {
        let timers =
            self.machines.iter().zip(0..).filter_map(|(machine, node)| Some((machine.next_timer?, node)));
        let timer = timers.min().filter(|(time, _)| *time <= end);
        self.now = timer.map_or(end, |(time, _)| time);

        if let Some(first) = self.in_flight.first_entry().filter(|first| first.key().0 <= self.now) {
            let ((arrival, _), (node, line)) = first.remove_entry();
            self.now = arrival;
            self.handle(node, |engine, now| engine.receive_str(now, &line));
            return Some(node);
        }

        let (_, node) = timer?;
        self.handle(node, Engine::advance);
        Some(node)
    }

    fn handle(&mut self, node: usize, input: impl FnOnce(&mut Engine<Wiki>, Duration)) {
        let machine = &mut self.machines[node];
        let engine = machine.engine.as_mut().expect("it has started");
        let mut output = Output::default();

        input(engine, self.now.saturating_sub(machine.started));
        engine.take_output(&mut output);
        assert!(output.failures.is_empty(), "n{node} {}", output.failures[0]);

        machine.next_timer = engine.deadline().map(|time| self.now.max(machine.started + time));
        machine.disk.apply(&output.writes);
        self.logs.extend(output.logs.iter().map(|line| line.text.clone()));

        for (to, line) in output.messages() {
            if to == CLIENT {
                self.note_reply(line);
            } else {
                self.send(node, to[1..].parse().expect("it is the name of a node"), line);
            }
        }
    }

    fn note_reply(&mut self, line: &str) {
        let mut reply: Value = serde_json::from_str(line).expect("a message is JSON");
        assert_ne!(reply["body"]["type"], "error", "{line}");

        let version = serde_json::from_value(reply["body"]["in_reply_to"].take()).expect("it is a reply");
        self.replies.insert(version, self.now);
    }

    fn send(&mut self, from: usize, to: usize, line: &str) {
        self.sent_bytes += line.len();

        if !(self.loses)(&Transmission { time: self.now, from, to, bytes: line.len() }) {
            self.in_flight.insert((self.now + self.latency, self.sent_bytes), (to, line.to_owned()));
        }
    }
}

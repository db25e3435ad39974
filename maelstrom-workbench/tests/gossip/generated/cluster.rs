//! [`Cluster`]: engines and their disks on a network, one step at a time. A `Simulation` could not restore a disk.

use std::time::Duration;

use maelstrom::{
    engine::{EngineOptions, Output},
    storage::Snapshot,
};
use serde_json::{Value, json};
use test_support::random::Stream;

use super::{
    case::Case,
    change::Version,
    failure::{Checked, Rule},
    network::{Link, Network},
    process::{self, Input, Process},
};

const CLIENT: &str = "c0";
const UNIX_EPOCH: Duration = Duration::from_secs(1_700_000_000);

pub(super) struct Cluster<'c> {
    pub(super) now: Duration,
    pub(super) network: Network,
    pub(super) machines: Vec<Machine>,
    case: &'c Case,
    seeds: Stream,
    /// That of the last step.
    output: Output,
}

#[derive(Default)]
pub(super) struct Machine {
    pub(super) disk: Snapshot,
    /// The members at its first start.
    pub(super) node_ids: Vec<usize>,
    /// `None` while it is down.
    pub(super) process: Option<Box<dyn Process>>,
    started: Duration,
    next_timer: Option<Duration>,
}

pub(super) fn name(node: usize) -> String {
    format!("n{node}")
}

impl<'c> Cluster<'c> {
    pub(super) fn new(case: &'c Case) -> Self {
        let machine = |_| Machine { node_ids: (0..case.founders).collect(), ..Machine::default() };

        Self {
            now: Duration::ZERO,
            network: Network::new(case),
            machines: (0..case.nodes()).map(machine).collect(),
            case,
            seeds: Stream::new(case.seed, "engines"),
            output: Output::default(),
        }
    }

    pub(super) fn running(&self) -> Vec<usize> {
        (0..self.machines.len()).filter(|node| self.machines[*node].process.is_some()).collect()
    }

    pub(super) fn process(&self, node: usize) -> &dyn Process {
        self.machines[node].process.as_deref().expect("it is running")
    }

    pub(super) fn start(&mut self, node: usize, version: Version) -> Checked {
        let machine = &mut self.machines[node];
        let seed = self.seeds.below(u64::MAX);
        let options = EngineOptions::new(seed).unix_epoch(UNIX_EPOCH + self.now).stored(machine.disk.clone());

        machine.process = Some(process::spawn(self.case, version, options));
        machine.started = self.now;

        let node_ids: Vec<_> = machine.node_ids.iter().copied().map(name).collect();
        let joins = node >= self.case.founders;
        self.request(
            node,
            json!({"type": "init", "node_id": name(node), "node_ids": node_ids, "joins": joins}),
        )
    }

    pub(super) fn shut_down(&mut self, node: usize) -> Checked {
        self.handle(node, Input::Shutdown)?;
        self.kill(node);
        Ok(())
    }

    pub(super) fn kill(&mut self, node: usize) {
        self.machines[node].process = None;
        self.machines[node].next_timer = None;
    }

    pub(super) fn request(&mut self, node: usize, mut body: Value) -> Checked {
        body["msg_id"] = json!(1);
        let line = json!({"src": CLIENT, "dest": name(node), "body": body}).to_string();
        self.handle(node, Input::Line(&line))?;

        match self.output.messages().find(|(to, _)| **to == CLIENT) {
            Some((_, reply)) if reply.contains(r#"_ok""#) => Ok(()),
            reply => Rule::NodesRun.broken(format!("the reply to {line} is {reply:?}")),
        }
    }

    /// Lets one node handle a message or its timers, and returns that node. If none has any by `end`, it waits until then.
    pub(super) fn step(&mut self, end: Duration) -> Checked<Option<usize>> {
        let timers =
            self.machines.iter().enumerate().filter_map(|(node, machine)| Some((machine.next_timer?, node)));
        let timer = timers.min().filter(|(time, _)| *time <= end);
        let end = timer.map_or(end, |(time, _)| time);

        while let Some(arrival) = self.network.next_arrival().filter(|arrival| *arrival <= end) {
            let message = self.network.take_next().expect("one arrives");
            let node = message.link.to;

            if self.machines[node].process.is_some() {
                self.now = arrival;
                self.handle(node, Input::Line(&message.text))?;
                return Ok(Some(node));
            }
        }

        self.now = end;
        let Some((_, node)) = timer else { return Ok(None) };

        self.handle(node, Input::Timer)?;
        Ok(Some(node))
    }

    fn handle(&mut self, node: usize, input: Input<'_>) -> Checked {
        let machine = &mut self.machines[node];
        let process = machine.process.as_mut().expect("it is running");
        process.handle(self.now.saturating_sub(machine.started), input, &mut self.output);

        machine.next_timer = process.next_timer().map(|time| self.now.max(machine.started + time));
        machine.disk.apply(&self.output.writes);

        for (to, line) in self.output.messages().filter(|(to, _)| **to != CLIENT) {
            let to = to[1..].parse().expect("it is the name of a node");
            self.network.send(self.now, Link { from: node, to }, line);
        }

        match self.output.failures.first() {
            Some(failure) => Rule::NodesRun.broken(format!("n{node} {failure}")),
            None => Ok(()),
        }
    }
}

//! Members on machines whose disks, links and handlers take virtual time. As in a program, a member does nothing else while it
//! computes or syncs. All times are milliseconds. Each reply to a client is checked as it arrives.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write,
    time::Duration,
};

use maelstrom::{
    driver_api::{AnyEngine, UnstartedNode},
    engine::{EngineOptions, Output},
    storage::{Batch, Snapshot},
};
use maelstrom_admin::{Role, Status};
use maelstrom_replicated::{__private::Limits, Replicated};
use serde_json::{Value, json};

use crate::ledger::{IS_BROKEN, LOAD_TIME, Ledger, NewLedger, WORK, add};

pub(crate) type Name = &'static str;

/// A link is as slow as its slower end.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Speed {
    pub(crate) sync: u64,
    pub(crate) latency: u64,
    pub(crate) bytes_per_ms: u64,
}

pub(crate) const FAST: Speed = Speed { sync: 0, latency: 1, bytes_per_ms: 1 << 30 };

pub(crate) struct Machines {
    pub(crate) now: u64,
    pub(crate) limits: Limits,
    pub(crate) deployment: Value,
    pub(crate) speeds: BTreeMap<Name, Speed>,
    /// All messages to and from these members are lost.
    pub(crate) isolated: BTreeSet<Name>,
    /// All messages from the first member to the second are lost.
    pub(crate) cut: BTreeSet<(Name, Name)>,
    /// These members start with a higher `version`.
    pub(crate) upgraded: BTreeSet<Name>,
    /// These members name the first revision of the protocol, in which nobody could measure.
    pub(crate) of_first_revision: BTreeSet<Name>,
    /// The service fails to start at these members.
    pub(crate) broken: BTreeSet<Name>,
    /// The synced batches. Any beginning of them is an old copy, or a cut log.
    pub(crate) disks: BTreeMap<Name, Vec<Batch>>,
    pub(crate) logs: String,
    founders: Vec<Name>,
    running: BTreeMap<Name, Process>,
    /// In microseconds.
    link_free_at: BTreeMap<(Name, Name), u64>,
    in_flight: BTreeMap<(u64, u64), (Name, String)>,
    /// For each request, the highest total that was acknowledged before it.
    floors: BTreeMap<u64, u64>,
    acknowledged: BTreeSet<u64>,
    replies: BTreeMap<u64, Value>,
    next_id: u64,
}

struct Process {
    engine: AnyEngine,
    started_at: u64,
    busy_until: Option<u64>,
    input: Vec<String>,
    output: Output,
}

impl Machines {
    /// Returns machines that are not started yet.
    pub(crate) fn new(founders: &[Name], speed: Speed, case: u64) -> Self {
        LOAD_TIME.set(0);

        Self {
            now: 0,
            limits: Limits::USUAL,
            deployment: json!({"is_embedded": true}),
            speeds: founders.iter().map(|name| (*name, speed)).collect(),
            isolated: BTreeSet::new(),
            cut: BTreeSet::new(),
            upgraded: BTreeSet::new(),
            of_first_revision: BTreeSet::new(),
            broken: BTreeSet::new(),
            disks: BTreeMap::new(),
            logs: String::new(),
            founders: founders.to_vec(),
            running: BTreeMap::new(),
            link_free_at: BTreeMap::new(),
            in_flight: BTreeMap::new(),
            floors: BTreeMap::new(),
            acknowledged: BTreeSet::new(),
            replies: BTreeMap::new(),
            next_id: case << 32,
        }
    }

    /// Starts the founders, and waits until they serve.
    pub(crate) fn serving(mut self) -> Self {
        for name in self.founders.clone() {
            self.start(name);
        }
        self.retry(self.founders[0], &add(0), 120_000);
        self
    }

    /// Starts a member on its disk. One that runs is killed.
    pub(crate) fn start(&mut self, name: Name) {
        let node = if self.upgraded.contains(name) {
            UnstartedNode::new::<Replicated<NewLedger>>(self.limits)
        } else {
            UnstartedNode::new::<Replicated<Ledger>>(self.limits)
        };
        let engine = AnyEngine::new(node, EngineOptions::new(self.next_id).stored(self.disk(name)));
        let process = Process {
            engine,
            started_at: self.now,
            busy_until: None,
            input: Vec::new(),
            output: Output::default(),
        };

        self.running.insert(name, process);
        self.speeds.entry(name).or_insert(FAST);

        let names: BTreeSet<Name> = self.founders.iter().copied().chain([name]).collect();
        let joins = !self.founders.contains(&name) || !self.acknowledged.is_empty();
        let init = json!({"type": "init", "node_id": name, "node_ids": names, "joins": joins, "$deployment": self.deployment});
        self.send_as("starter", name, init);
    }

    pub(crate) fn kill(&mut self, name: Name) {
        self.running.remove(name);
    }

    /// Ends the input of a member, and waits for its end.
    pub(crate) fn stop(&mut self, name: Name) {
        let process = self.running.get_mut(name).unwrap();
        process.engine.shutdown(Duration::from_millis(self.now - process.started_at));

        self.run(50 + 4 * self.speeds[name].sync);
        assert!(matches!(self.running.remove(name).unwrap().engine.outcome(), Some(Ok(()))));
    }

    /// Lets a member stand still. Its input waits.
    pub(crate) fn stall(&mut self, name: Name, time: u64) {
        self.running.get_mut(name).unwrap().busy_until = Some(self.now + time);
    }

    pub(crate) fn separate(&mut self, name: Name, others: &[Name]) {
        self.cut.extend(others.iter().flat_map(|other| [(name, *other), (*other, name)]));
    }

    pub(crate) fn wipe(&mut self, name: Name) {
        self.disks.remove(name);
        self.start(name);
    }

    pub(crate) fn is_running(&self, name: Name) -> bool {
        self.running.contains_key(name)
    }

    pub(crate) fn set_speed(&mut self, speed: Speed) {
        self.speeds.values_mut().for_each(|own| *own = speed);
    }

    pub(crate) fn disk(&self, name: Name) -> Snapshot {
        let mut disk = Snapshot::default();

        self.disks.get(name).into_iter().flatten().for_each(|batch| disk.apply(batch));
        disk
    }

    pub(crate) fn stored(&self, name: Name) -> Snapshot {
        self.running[name].engine.node().unwrap().downcast_ref::<Replicated<Ledger>>().unwrap().stored()
    }

    /// An operator takes a leader or a follower as whole, and goes on to the next disk. So these roles need a vote.
    pub(crate) fn status(&mut self, name: Name) -> Status {
        let reply = self.call(name, json!({"type": "$replicated.status"}));
        let status: Status = serde_json::from_value(reply).unwrap();

        let votes = &status.votes;
        let has_vote = votes.voters.iter().any(|voters| voters.contains(&votes.own));
        let seems_whole = matches!(status.role, Role::Leader | Role::Follower);
        assert!(has_vote || !seems_whole, "{name} is a {} without a vote", status.role);

        status
    }

    /// Returns the running members, the leader first.
    pub(crate) fn roles<const N: usize>(&mut self) -> [Name; N] {
        let mut names: Vec<_> = self.running.keys().copied().collect();

        names.sort_by_cached_key(|name| self.status(name).role != Role::Leader);
        names.try_into().unwrap()
    }

    pub(crate) fn send(&mut self, to: Name, body: Value) -> u64 {
        self.send_as("operator0", to, body)
    }

    /// Returns `null` after a minute without a reply.
    pub(crate) fn call(&mut self, to: Name, body: Value) -> Value {
        let id = self.send(to, body);

        self.run_until(self.now + 60_000, Some(id));
        self.replies.remove(&id).unwrap_or_default()
    }

    /// Repeats a request until it succeeds. Returns the number of failed attempts.
    #[track_caller]
    pub(crate) fn retry(&mut self, to: Name, body: &Value, limit: u64) -> usize {
        let deadline = self.now + limit;
        let mut failures = 0;

        loop {
            let reply = self.call(to, body.clone());
            assert!(self.now <= deadline, "no success of {body} at {to} within {limit} ms: {reply}");
            if reply.is_object() && reply["type"] != "error" {
                return failures;
            }

            failures += 1;
            self.run(20);
        }
    }

    /// Sends a write to each of these members. Returns whether one succeeds within this time.
    pub(crate) fn serves(&mut self, members: &[Name], time: u64) -> bool {
        let ids: Vec<u64> = members.iter().map(|name| self.send(name, add(0))).collect();

        (0..time / 10).any(|_| {
            self.run(10);
            ids.iter().any(|id| self.replies.get(id).is_some_and(|reply| reply["type"] == "add_ok"))
        })
    }

    pub(crate) fn run(&mut self, time: u64) {
        self.run_until(self.now + time, None);
    }

    pub(crate) fn log(&mut self, text: impl std::fmt::Display) {
        writeln!(self.logs, "{} {text}", self.now).unwrap();
    }

    fn send_as(&mut self, from: &str, to: Name, mut body: Value) -> u64 {
        self.next_id += 1;
        body["msg_id"] = self.next_id.into();
        body["id"] = self.next_id.into();
        self.floors.insert(self.next_id, self.acknowledged.last().copied().unwrap_or(0));

        self.deliver(to, json!({"src": from, "dest": to, "body": body}).to_string());
        self.next_id
    }

    fn deliver(&mut self, to: Name, line: String) {
        if let Some(process) = self.running.get_mut(to) {
            process.input.push(line);
        }
    }

    fn run_until(&mut self, end: u64, reply: Option<u64>) {
        while reply.is_none_or(|id| !self.replies.contains_key(&id)) {
            let arrival = self.in_flight.keys().next().map(|(time, _)| (*time, None));
            let steps = self
                .running
                .iter()
                .filter_map(|(name, process)| Some((process.due()?.max(self.now), Some(*name))));
            let Some((time, name)) = steps.chain(arrival).min().filter(|(time, _)| *time <= end) else {
                return self.now = end;
            };

            self.now = time;
            if let Some(name) = name {
                self.step(name);
            } else {
                let (to, line) = self.in_flight.pop_first().unwrap().1;
                self.deliver(to, line);
            }
        }
    }

    fn step(&mut self, name: Name) {
        let process = self.running.get_mut(name).unwrap();
        if process.busy_until.take().is_some() {
            let output = std::mem::take(&mut process.output);
            return self.put_out(name, output);
        }

        IS_BROKEN.set(self.broken.contains(name));
        let age = self.now - process.started_at;
        for line in process.input.drain(..) {
            process.engine.receive_str(Duration::from_millis(age), &line);
        }
        process.engine.advance(Duration::from_millis(age + WORK.get()));
        process.engine.take_output(&mut process.output);

        let sync = if process.output.writes.is_empty() { 0 } else { self.speeds[name].sync };
        process.busy_until = Some(self.now + WORK.take() + sync);
    }

    fn put_out(&mut self, from: Name, output: Output) {
        output.logs.iter().for_each(|line| self.log(format_args!("{from} {}", line.text)));
        assert!(output.failures.is_empty() || self.broken.contains(from), "{from}: {:?}", output.failures);

        for (to, line) in output.messages() {
            match self.speeds.get_key_value(to.as_str()) {
                Some((to, _)) if self.of_first_revision.contains(from) => {
                    self.transmit(from, to, &line.replace(r#""revision":1"#, r#""revision":0"#));
                }
                Some((to, _)) => self.transmit(from, to, line),
                None if to.starts_with('n') => {}
                None => self.check_reply(serde_json::from_str::<Value>(line).unwrap()["body"].take()),
            }
        }
        if !output.writes.is_empty() {
            self.disks.entry(from).or_default().push(output.writes);
        }
    }

    fn transmit(&mut self, from: Name, to: Name, line: &str) {
        if self.isolated.contains(from) || self.isolated.contains(to) || self.cut.contains(&(from, to)) {
            return;
        }

        let [one, other] = [self.speeds[from], self.speeds[to]];
        let free_at = self.link_free_at.entry((from, to)).or_default();
        *free_at = (*free_at).max(1_000 * self.now)
            + 1_000 * line.len() as u64 / one.bytes_per_ms.min(other.bytes_per_ms);

        self.next_id += 1;
        self.in_flight
            .insert((*free_at / 1_000 + one.latency.max(other.latency), self.next_id), (to, line.to_owned()));
    }

    fn check_reply(&mut self, reply: Value) {
        let id = reply["in_reply_to"].as_u64().unwrap();
        let floor = self.floors.remove(&id).expect("a request has one reply");

        if let Some(total) = reply["total"].as_u64() {
            let is_new = reply["type"] == "read_ok" || self.acknowledged.insert(total);
            assert!(total >= floor && is_new, "a write is lost: {reply} follows a total of {floor}");
        }
        self.replies.insert(id, reply);
    }
}

impl Process {
    fn due(&self) -> Option<u64> {
        let timer = || u64::try_from(self.engine.deadline()?.as_nanos().div_ceil(1_000_000)).ok();
        self.busy_until
            .or_else(|| if self.input.is_empty() { Some(self.started_at + timer()?) } else { Some(0) })
    }
}

impl Drop for Machines {
    fn drop(&mut self) {
        if std::thread::panicking() {
            println!("{}", self.logs);
            self.running.iter().for_each(|(name, process)| println!("{name}: {:?}", process.engine.status()));
        }
    }
}

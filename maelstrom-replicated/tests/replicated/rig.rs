//! A cluster that a test drives by hand. Unlike a scenario, the test can see who leads, keep messages back, and exchange disks.

use std::{
    cell::Cell,
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

use maelstrom::{
    Error, Node,
    driver_api::{AnyEngine, UnstartedNode, wrapper},
    engine::{EngineOptions, Output},
    storage::Snapshot,
};
use maelstrom_replicated::Replicated;
use serde_json::{Value, json};

use crate::nodes::Config;

pub(crate) const THREE: [&str; 3] = ["n0", "n1", "n2"];
pub(crate) const FIVE: [&str; 5] = ["n0", "n1", "n2", "n3", "n4"];

thread_local! {
    /// A node sets this to let its present step take so long. Meanwhile it sends and receives nothing.
    pub(crate) static STEP_TIME: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

pub(crate) struct Rig {
    pub(crate) now: Duration,
    running: BTreeMap<&'static str, Running>,
    pub(crate) disks: BTreeMap<&'static str, Snapshot>,
    pub(crate) in_flight: VecDeque<Value>,
    /// Says which messages go to `held` instead of their receivers.
    pub(crate) holds: Box<dyn Fn(&Value) -> bool>,
    pub(crate) held: Vec<Value>,
    pub(crate) replies: BTreeMap<u64, Value>,
    pub(crate) logs: String,
    /// A test has to take those that it expects.
    pub(crate) failures: Vec<String>,
    /// What `init` says in `$deployment`.
    pub(crate) deployment: Value,
    /// The copies that members have kept before a migration.
    pub(crate) copies: Vec<(&'static str, Snapshot)>,
    /// The members that have no free disk space for a copy.
    pub(crate) full_disks: Vec<&'static str>,
    next_id: u64,
}

struct Running {
    engine: AnyEngine,
    started_at: Duration,
    /// The end of a step that takes time.
    busy_until: Option<Duration>,
    /// The messages that arrive during that step.
    unread: Vec<Value>,
}

impl Rig {
    pub(crate) fn new<S: Node<Config: Config>>(names: &[&'static str]) -> Self {
        Self::with_seed::<S>(names, 0)
    }

    pub(crate) fn with_seed<S: Node<Config: Config>>(names: &[&'static str], seed: u64) -> Self {
        let mut rig = Self {
            now: Duration::ZERO,
            running: BTreeMap::new(),
            disks: BTreeMap::new(),
            in_flight: VecDeque::new(),
            holds: Box::new(|_| false),
            held: Vec::new(),
            replies: BTreeMap::new(),
            logs: String::new(),
            failures: Vec::new(),
            deployment: Value::Null,
            copies: Vec::new(),
            full_disks: Vec::new(),
            next_id: seed << 20,
        };
        for name in names {
            rig.start::<S>(name, names);
        }
        rig.run(1_000);
        rig
    }

    /// Starts a member on its disk. One that runs is killed.
    pub(crate) fn start<S: Node<Config: Config>>(&mut self, name: &'static str, node_ids: &[&str]) {
        assert_eq!(self.try_start::<Replicated<S>>(name, node_ids)["type"], "init_ok");
    }

    /// Returns the reply to `init`.
    pub(crate) fn try_start<N: Node<Config: Config>>(
        &mut self,
        name: &'static str,
        node_ids: &[&str],
    ) -> Value {
        let options = EngineOptions::new(self.next_id).stored(self.disks.entry(name).or_default().clone());
        let engine = AnyEngine::new(UnstartedNode::new::<N>(Config::VALUE), options);

        self.running
            .insert(name, Running { engine, started_at: self.now, busy_until: None, unread: Vec::new() });

        let init =
            json!({"type": "init", "node_id": name, "node_ids": node_ids, "$deployment": self.deployment});
        self.call_as("starter", name, init)
    }

    pub(crate) fn kill(&mut self, name: &str) {
        self.running.remove(name);
    }

    /// Ends the input of a node, and waits for its end.
    pub(crate) fn stop(&mut self, name: &'static str) {
        self.step(name, AnyEngine::shutdown);
        self.run(20);
        assert!(matches!(self.running.remove(name).unwrap().engine.outcome(), Some(Ok(()))));
    }

    /// Keeps back all messages between this member and the others.
    pub(crate) fn isolate(&mut self, name: &'static str) {
        self.holds = Box::new(move |message| {
            let ends = [&message["src"], &message["dest"]].map(|end| end.as_str().unwrap());
            ends.contains(&name) && ends.iter().all(|end| end.starts_with('n'))
        });
    }

    /// Lets all messages pass, and those that were held too.
    pub(crate) fn heal(&mut self) {
        self.holds = Box::new(|_| false);
        self.in_flight.extend(self.held.drain(..));
    }

    pub(crate) fn status(&self, name: &str) -> String {
        self.running[name].engine.status().unwrap()
    }

    #[allow(dead_code, reason = "only the test `mistakes` uses it")]
    pub(crate) fn has_failed(&self, name: &str) -> bool {
        matches!(self.running[name].engine.outcome(), Some(Err(_)))
    }

    pub(crate) fn member<S: Node>(&self, name: &str) -> &Replicated<S> {
        self.running[name].engine.node().unwrap().downcast_ref().unwrap()
    }

    /// Returns the running nodes of a cluster that is at rest, the leader first.
    pub(crate) fn roles<const N: usize>(&self) -> [&'static str; N] {
        let mut names: Vec<_> = self.running.keys().copied().collect();

        names.sort_by_key(|name| !self.status(name).starts_with("leader"));
        assert!(self.status(names[0]).starts_with("leader"));
        names.try_into().unwrap()
    }

    /// Sends a request, and returns its id.
    pub(crate) fn send(&mut self, from: &str, to: &str, mut body: Value) -> u64 {
        self.next_id += 1;
        body["msg_id"] = self.next_id.into();

        self.in_flight.push_back(json!({"src": from, "dest": to, "body": body}));
        self.next_id
    }

    pub(crate) fn call(&mut self, to: &str, body: Value) -> Value {
        self.call_as("c1", to, body)
    }

    pub(crate) fn call_as(&mut self, from: &str, to: &str, body: Value) -> Value {
        let id = self.send(from, to, body);
        self.reply(id)
    }

    pub(crate) fn reply(&mut self, id: u64) -> Value {
        for _ in 0..15_000 {
            self.run(1);
            if let Some(reply) = self.replies.remove(&id) {
                return reply;
            }
        }
        panic!("no reply");
    }

    /// Returns the new total.
    #[track_caller]
    pub(crate) fn pay(&mut self, to: &str, amount: u64) -> u64 {
        let reply = self.call(to, pay(amount));
        assert_eq!(reply["type"], "pay_ok", "{reply}");
        reply["total"].as_u64().unwrap()
    }

    /// Lets time pass. Messages take none.
    pub(crate) fn run(&mut self, millis: u64) {
        let end = self.now + Duration::from_millis(millis);

        for _ in 0..1_000_000 {
            let deadlines = self.running.iter().filter_map(|(name, it)| {
                Some((it.busy_until.or_else(|| Some(it.started_at + it.engine.deadline()?))?, *name))
            });

            match (self.in_flight.pop_front(), deadlines.min()) {
                (Some(message), _) => self.deliver(message),
                (None, Some((time, name))) if time <= end => {
                    self.now = self.now.max(time);

                    if self.running[name].busy_until.is_some() {
                        self.end_step(name);
                    } else {
                        self.step(name, AnyEngine::advance);
                    }
                }
                (None, _) => return self.now = end,
            }
        }
        panic!("the members never rest");
    }

    /// Stops the monotonic clock of a node, as the suspension of its machine does.
    pub(crate) fn while_frozen(&mut self, name: &'static str, meanwhile: impl FnOnce(&mut Self)) {
        let (mut node, began) = (self.running.remove(name).unwrap(), self.now);

        meanwhile(self);
        node.started_at += self.now.saturating_sub(began);
        self.running.insert(name, node);
    }

    fn deliver(&mut self, message: Value) {
        let dest = message["dest"].as_str().unwrap();

        if (self.holds)(&message) {
            self.held.push(message);
        } else if let Some(busy) = self.running.get_mut(dest).filter(|node| node.busy_until.is_some()) {
            busy.unread.push(message);
        } else if let Some((name, _)) = self.running.get_key_value(dest) {
            self.step(name, |engine, now| engine.receive_str(now, &message.to_string()));
        } else if !dest.starts_with('n') {
            let earlier = self
                .replies
                .insert(message["body"]["in_reply_to"].as_u64().unwrap(), message["body"].clone());
            assert_eq!(earlier, None, "a request has one reply");
        }
    }

    fn step(&mut self, name: &'static str, step: impl FnOnce(&mut AnyEngine, Duration)) {
        let node = self.running.get_mut(name).unwrap();
        step(&mut node.engine, self.now.saturating_sub(node.started_at));

        match STEP_TIME.take() {
            Duration::ZERO => self.end_step(name),
            time => node.busy_until = Some(self.now + time),
        }
    }

    fn end_step(&mut self, name: &'static str) {
        let Running { engine, busy_until, unread, .. } = self.running.get_mut(name).unwrap();
        let mut output = Output::default();

        *busy_until = None;
        self.in_flight.extend(unread.drain(..));
        engine.take_output(&mut output);

        if let Some((data, outcome)) = wrapper::take_wanted_copy(engine) {
            if self.full_disks.contains(&name) {
                outcome.set(Err(Error::crash("the disk is full"))).unwrap();
            } else {
                self.copies.push((name, data));
                outcome.set(Ok(())).unwrap();
            }
        }

        self.disks.get_mut(name).unwrap().apply(&output.writes);
        self.in_flight
            .extend(output.messages().map(|(_, line)| serde_json::from_str::<Value>(line).unwrap()));
        self.logs.extend(output.logs.iter().map(|line| format!("{:?} {name} {}\n", self.now, line.text)));
        self.failures.extend(output.failures.iter().map(|failure| format!("{name} {failure}")));
    }
}

impl Drop for Rig {
    fn drop(&mut self) {
        println!("{}", self.logs);
        assert!(std::thread::panicking() || self.failures.is_empty(), "{:?}", self.failures);
    }
}

pub(crate) fn pay(amount: u64) -> Value {
    json!({"type": "pay", "amount": amount})
}

pub(crate) fn keyed(key: &str, request: Value) -> Value {
    json!({"type": "$once", "key": key, "request": request})
}

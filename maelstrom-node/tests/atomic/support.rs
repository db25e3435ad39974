//! A node with a disk and two clocks, in virtual time.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::{
    Node,
    driver_api::{AnyEngine, UnstartedNode},
    engine::{EngineOptions, Output},
    storage::Snapshot,
};
use serde_json::{Value, json};

pub(crate) const SECOND: Duration = Duration::from_secs(1);

pub(crate) struct Machine {
    pub(crate) engine: AnyEngine,
    pub(crate) disk: Snapshot,
    /// The time since its last start.
    pub(crate) now: Duration,
    /// The wall clock at its last start.
    pub(crate) epoch: Duration,
    /// By the ids of their requests, and without ids.
    pub(crate) replies: BTreeMap<u64, Value>,
    /// The bodies of all other messages.
    pub(crate) sent: Vec<Value>,
    pub(crate) failures: Vec<String>,
    /// The length of each batch of records, as text.
    pub(crate) batches: Vec<usize>,
    last_id: u64,
    node: fn() -> UnstartedNode,
}

impl Machine {
    pub(crate) fn new<N: Node<Config = ()>>() -> Self {
        Self::with_options::<N>(EngineOptions::new(0))
    }

    pub(crate) fn with_options<N: Node<Config = ()>>(options: EngineOptions) -> Self {
        let node = || UnstartedNode::new::<N>(());
        let mut machine = Self {
            engine: AnyEngine::new(node(), options),
            disk: Snapshot::default(),
            now: Duration::ZERO,
            epoch: 1_000 * SECOND,
            replies: BTreeMap::new(),
            sent: Vec::new(),
            failures: Vec::new(),
            batches: Vec::new(),
            last_id: 0,
            node,
        };

        machine.init();
        machine
    }

    /// Kills the node, which loses the output that was not flushed.
    pub(crate) fn restart(&mut self) {
        self.engine = AnyEngine::new((self.node)(), EngineOptions::new(0).stored(self.disk.clone()));
        self.epoch += std::mem::take(&mut self.now);
        self.init();
    }

    fn init(&mut self) {
        self.set_epoch(self.epoch);
        let reply = self.call(json!({"type": "init", "node_id": "n1", "node_ids": ["n1", "n2"]}));
        assert_eq!(reply, json!({"type": "init_ok"}));
    }

    pub(crate) fn set_epoch(&mut self, epoch: Duration) {
        self.epoch = epoch;
        self.engine.set_unix_epoch(epoch);
    }

    /// Passes a request to the node without taking its output, and returns its id.
    pub(crate) fn receive(&mut self, mut body: Value) -> u64 {
        self.last_id += 1;
        body["msg_id"] = self.last_id.into();

        self.engine.receive_str(self.now, &format!(r#"{{"src":"c1","dest":"n1","body":{body}}}"#));
        self.last_id
    }

    pub(crate) fn send(&mut self, body: Value) -> u64 {
        let id = self.receive(body);

        self.wait(Duration::ZERO);
        id
    }

    /// Returns the reply, which has to come at once.
    #[track_caller]
    pub(crate) fn call(&mut self, body: Value) -> Value {
        let id = self.send(body);
        self.replies.remove(&id).unwrap()
    }

    /// Returns the reply after some time.
    #[track_caller]
    pub(crate) fn call_and_wait(&mut self, body: Value, time: Duration) -> Value {
        let id = self.send(body);

        self.wait(time);
        self.replies.remove(&id).unwrap()
    }

    pub(crate) fn wait(&mut self, time: Duration) {
        let end = self.now + time;
        self.flush();

        while let Some(deadline) = self.engine.deadline().filter(|deadline| *deadline <= end) {
            self.now = self.now.max(deadline);
            self.engine.advance(self.now);
            self.flush();
        }
        self.now = end;
    }

    /// Takes the output. The node must not have stopped, or answered a request twice.
    pub(crate) fn flush(&mut self) {
        let mut output = Output::default();
        self.engine.take_output(&mut output);
        assert!(self.engine.outcome().is_none(), "{:?}", self.engine.outcome());

        self.disk.apply(&output.writes);
        self.batches.extend((!output.writes.is_empty()).then(|| output.writes.to_string().len()));
        self.failures.extend(output.failures.iter().map(ToString::to_string));

        for (_, line) in output.messages() {
            let mut body = serde_json::from_str::<Value>(line).unwrap()["body"].take();
            body.as_object_mut().unwrap().remove("msg_id");

            match body.as_object_mut().unwrap().remove("in_reply_to") {
                Some(id) => assert_eq!(self.replies.insert(id.as_u64().unwrap(), body), None),
                None => self.sent.push(body),
            }
        }
    }

    pub(crate) fn node<N: Node>(&self) -> &N {
        self.engine.node().unwrap().downcast_ref().unwrap()
    }

    pub(crate) fn stored_keys(&self) -> usize {
        self.disk.part("$once/keys").keys().count()
    }
}

pub(crate) fn keyed(key: &str, request: &Value) -> Value {
    json!({"type": "$once", "key": key, "request": request})
}

/// Panics without printing anything.
pub(crate) fn quiet_panic() -> ! {
    std::panic::resume_unwind(Box::new("planned"))
}

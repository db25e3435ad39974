//! A host that shows what reaches the disk, and what is sent.

use std::{num::NonZeroUsize, time::Duration};

use maelstrom::{
    Node,
    driver_api::{AnyEngine, UnstartedNode},
    engine::{EngineOptions, Output},
    storage::Snapshot,
};
use serde_json::{Value, json};

pub(crate) struct Machine {
    pub(crate) engine: AnyEngine,
    pub(crate) disk: Snapshot,
    /// What the last [`flush`](Self::flush) has taken.
    pub(crate) output: Output,
    now: Duration,
}

impl Machine {
    /// Returns a node that has received `init`.
    pub(crate) fn new<N: Node<Config = ()>>(disk: &Snapshot, slice: Option<NonZeroUsize>) -> Self {
        let options = EngineOptions::new(0).stored(disk.clone());
        let mut engine = AnyEngine::new(UnstartedNode::new::<N>(()), options);
        if let Some(entries) = slice {
            engine.load_in_slices(entries);
        }

        let mut machine = Self { engine, disk: disk.clone(), output: Output::default(), now: Duration::ZERO };
        machine.receive(json!({"type": "init", "node_id": "n1", "node_ids": ["n1", "n2"]}));
        machine
    }

    pub(crate) fn started<N: Node<Config = ()>>(disk: &Snapshot) -> Self {
        let mut machine = Self::new::<N>(disk, None);
        let reply = machine.flush().remove(0);

        assert_eq!(reply["type"], "init_ok", "{reply}");
        machine
    }

    pub(crate) fn receive(&mut self, mut body: Value) {
        body["msg_id"] = 1.into();
        self.engine.receive_str(self.now, &json!({"src": "c1", "dest": "n1", "body": body}).to_string());
    }

    /// Makes the step at the next deadline. Returns whether there was one.
    pub(crate) fn tick(&mut self) -> bool {
        let Some(deadline) = self.engine.deadline() else { return false };

        self.now = deadline;
        self.engine.advance(deadline);
        true
    }

    /// Stores the writes, and returns the bodies of the messages.
    pub(crate) fn flush(&mut self) -> Vec<Value> {
        self.engine.take_output(&mut self.output);
        self.disk.apply(&self.output.writes);

        self.output
            .messages()
            .map(|(_, line)| serde_json::from_str::<Value>(line).unwrap()["body"].take())
            .collect()
    }

    pub(crate) fn node<N: Node>(&self) -> &N {
        self.engine.node().unwrap().downcast_ref().unwrap()
    }
}

pub(crate) fn disk(batch: &str) -> Snapshot {
    let mut disk = Snapshot::default();

    disk.apply(&batch.parse().unwrap());
    disk
}

/// Returns the text of the error with which a node refuses to start. It must not have written or sent anything else.
pub(crate) fn refusal<N: Node<Config = ()>>(disk: &Snapshot) -> String {
    let mut machine = Machine::new::<N>(disk, None);
    let sent = machine.flush();

    assert!(matches!(machine.engine.outcome(), Some(Err(_))));
    assert_eq!(machine.disk, *disk);
    assert_eq!(sent.len(), 1);
    sent[0]["text"].as_str().unwrap().to_owned()
}

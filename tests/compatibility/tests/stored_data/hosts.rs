//! Nodes that run on a copy of a sample, and are called in JSON.

use std::{
    collections::BTreeMap,
    path::PathBuf,
    sync::mpsc::{Receiver, channel},
    time::{Duration, Instant},
};

use maelstrom::{
    Node,
    host::{Host, HostOptions},
};
use serde_json::{Value, json};

/// No test depends on the speed of the machine.
const LONG: Duration = Duration::from_secs(120);

/// A replicated member waits this long for the member that a test leaves out.
const STARTUP_WAIT: Duration = Duration::from_millis(500);

pub(crate) struct Hosts<N: Node> {
    running: BTreeMap<String, Host<N>>,
    sent: Receiver<String>,
    last_id: u64,
}

impl<N: Node<Config = ()>> Hosts<N> {
    /// Starts some nodes of a cluster, each on its directory.
    pub(crate) fn start<'n>(cluster: &[&str], nodes: impl IntoIterator<Item = (&'n str, PathBuf)>) -> Self {
        let (wire, sent) = channel();
        let mut running = BTreeMap::new();

        for (node, directory) in nodes {
            let wire = wire.clone();
            let options =
                HostOptions::new(node, directory).cluster(cluster.iter().copied(), move |_, line| {
                    let _ = wire.send(line.to_string());
                });
            running.insert(node.to_owned(), Host::start(options.startup_wait(STARTUP_WAIT)).unwrap());
        }
        Self { running, sent, last_id: 0 }
    }

    pub(crate) fn send(&self, src: &str, node: &str, body: &Value) {
        let message = json!({"src": src, "dest": node, "body": body});
        self.running[node].inbox().deliver(message.to_string()).unwrap();
    }

    /// Returns the reply, without its ids. The request is repeated while there is no leader.
    pub(crate) fn call(&mut self, node: &str, mut body: Value) -> Value {
        let deadline = Instant::now() + LONG;

        loop {
            self.last_id += 1;
            body["msg_id"] = self.last_id.into();
            self.send("c9", node, &body);

            let mut reply = self.deliver_until(|message| message["dest"] == "c9");
            reply.as_object_mut().unwrap().retain(|name, _| name != "msg_id" && name != "in_reply_to");
            if !matches!(reply["code"].as_u64(), Some(0 | 11)) || Instant::now() > deadline {
                return reply;
            }
        }
    }

    /// Delivers the nodes' messages to each other, and returns the body of the first that is wanted.
    pub(crate) fn deliver_until(&self, is_wanted: impl Fn(&Value) -> bool) -> Value {
        let deadline = Instant::now() + LONG;

        while Instant::now() < deadline {
            let line = self.sent.recv_timeout(LONG).unwrap();
            let mut message: Value = line.parse().unwrap();
            if is_wanted(&message) {
                return message["body"].take();
            }

            if let Some(host) = self.running.get(message["dest"].as_str().unwrap()) {
                host.inbox().deliver(line).unwrap();
            }
        }
        panic!("no node sends the wanted message");
    }
}

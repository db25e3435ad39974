//! Nodes that run on a copy of this release's data, and are called in JSON.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    process::Command,
    sync::mpsc::{Receiver, channel},
    time::{Duration, Instant},
};

use maelstrom::{
    Node,
    host::{Host, HostOptions},
};
use serde_json::{Value, json};
use tempfile::TempDir;

/// No test depends on the speed of the machine.
const LONG: Duration = Duration::from_secs(120);

pub struct Hosts<N: Node> {
    running: BTreeMap<String, Host<N>>,
    sent: Receiver<String>,
    last_id: u64,
}

impl<N: Node<Config = ()>> Hosts<N> {
    /// Starts some nodes of a cluster, each on its directory.
    pub fn start<'n>(cluster: &[&str], nodes: impl IntoIterator<Item = (&'n str, PathBuf)>) -> Self {
        let (wire, sent) = channel();
        let mut running = BTreeMap::new();

        for (node, directory) in nodes {
            let wire = wire.clone();
            let options =
                HostOptions::new(node, directory).cluster(cluster.iter().copied(), move |_, line| {
                    let _ = wire.send(line.to_string());
                });
            running.insert(node.to_owned(), Host::start(options).unwrap());
        }
        Self { running, sent, last_id: 0 }
    }

    /// Returns the reply, without its ids. The request is repeated while there is no leader.
    pub fn call(&mut self, node: &str, mut body: Value) -> Value {
        let deadline = Instant::now() + LONG;

        loop {
            self.last_id += 1;
            body["msg_id"] = self.last_id.into();
            let request = json!({"src": "c9", "dest": node, "body": body});
            self.running[node].inbox().deliver(request.to_string()).unwrap();

            let mut reply = self.deliver_until(|message| message["dest"] == "c9");
            reply.as_object_mut().unwrap().retain(|name, _| name != "msg_id" && name != "in_reply_to");
            if !matches!(reply["code"].as_u64(), Some(0 | 11)) || Instant::now() > deadline {
                return reply;
            }
        }
    }

    /// Delivers the nodes' messages to each other, and returns the body of the first that is wanted.
    pub fn deliver_until(&self, is_wanted: impl Fn(&Value) -> bool) -> Value {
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

pub fn data(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("data/4a5c8abb").join(path)
}

pub fn copy_of(folder: &str) -> TempDir {
    let copy = TempDir::new().unwrap();
    let copied = Command::new("cp").arg("-R").arg(data(folder).join(".")).arg(copy.path()).status();

    assert!(copied.unwrap().success());
    copy
}

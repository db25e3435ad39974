//! Nodes as processes with disks, and a router between them. It reads their costs from `/proc`, so it needs Linux.

use std::{
    collections::BTreeMap,
    env, fs,
    io::{BufRead, BufReader, Write},
    process::{Child, Command, Stdio},
    sync::{Arc, RwLock, mpsc},
    thread,
    time::Duration,
};

use maelstrom::RawMessage;
use serde_json::{Value, json};

pub(crate) const FOUNDERS: [&str; 3] = ["n0", "n1", "n2"];
const CLIENTS: usize = 64;

/// The way to each node, by its name. All other messages go to the empty name.
type Routes = Arc<RwLock<BTreeMap<&'static str, mpsc::Sender<String>>>>;

pub(crate) struct Cluster {
    kind: &'static str,
    directory: tempfile::TempDir,
    children: BTreeMap<&'static str, Child>,
    routes: Routes,
    replies: mpsc::Receiver<String>,
    last_id: u64,
}

impl Cluster {
    /// Returns three nodes that have a leader. This program is their program, with the variable `NODE`.
    pub(crate) fn new(kind: &'static str) -> Self {
        let (sender, replies) = mpsc::channel();
        let routes = Arc::new(RwLock::new([("", sender)].into()));
        let directory = tempfile::tempdir().unwrap();

        let mut cluster = Self { kind, directory, children: BTreeMap::new(), routes, replies, last_id: 0 };
        for name in FOUNDERS {
            cluster.start(name);
        }
        cluster.insist("n0", &json!({"type": "write", "key": 0, "value": 0}));
        cluster
    }

    /// Returns once the node has answered `init`.
    pub(crate) fn start(&mut self, name: &'static str) {
        let mut command = Command::new(env::current_exe().unwrap());
        command.env("NODE", self.kind).env("MAELSTROM_DATA", self.directory.path().join(name));
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();

        let (sender, lines) = mpsc::channel::<String>();
        let mut stdin = child.stdin.take().unwrap();
        thread::spawn(move || {
            while let Ok(first) = lines.recv() {
                let block: String = [first].into_iter().chain(lines.try_iter()).collect();
                stdin.write_all(block.as_bytes()).ok();
            }
        });

        let (routes, stdout) = (Arc::clone(&self.routes), child.stdout.take().unwrap());
        thread::spawn(move || {
            BufReader::new(stdout).lines().map_while(Result::ok).for_each(|line| route(&routes, line));
        });

        self.routes.write().unwrap().insert(name, sender);
        self.children.insert(name, child);

        let init = json!({"type": "init", "node_id": name, "node_ids": FOUNDERS, "joins": !FOUNDERS.contains(&name)});
        self.call("c0", name, &init, Duration::from_secs(120)).unwrap();
    }

    pub(crate) fn kill(&mut self, name: &str) {
        let mut child = self.children.remove(name).unwrap();

        child.kill().unwrap();
        child.wait().unwrap();
    }

    /// Repeats a request until it succeeds.
    pub(crate) fn insist(&mut self, to: &str, request: &Value) -> Value {
        let attempt = |_| {
            thread::sleep(Duration::from_millis(20));
            self.call("operator", to, request, Duration::from_secs(2))
        };
        (0..500).find_map(attempt).expect("the cluster serves")
    }

    /// Lets 64 clients write to this many keys in turn, at all running nodes. Returns the number of errors.
    pub(crate) fn write(&mut self, writes: usize, keys: usize) -> usize {
        let names: Vec<&str> = self.children.keys().copied().collect();
        let mut errors = 0;

        for number in 0..writes + CLIENTS {
            if number >= CLIENTS {
                errors += usize::from(
                    !self.replies.recv_timeout(Duration::from_secs(30)).unwrap().contains("write_ok"),
                );
            }
            if number < writes {
                let write = json!({"type": "write", "key": number % keys, "value": 1_000_000 + self.last_id});
                self.send("c1", names[number % names.len()], write);
            }
        }
        errors
    }

    pub(crate) fn cpu_seconds(&self, name: &str) -> f64 {
        self.proc_file(name, "schedstat").split(' ').next().unwrap().parse::<f64>().unwrap() / 1e9
    }

    pub(crate) fn peak_megabytes(&self, name: &str) -> f64 {
        let status = self.proc_file(name, "status");
        status.split_once("VmHWM:").unwrap().1.split_whitespace().next().unwrap().parse::<f64>().unwrap()
            / 1e3
    }

    #[expect(clippy::cast_precision_loss, reason = "the file is small")]
    pub(crate) fn disk_megabytes(&self, name: &str) -> f64 {
        fs::metadata(self.directory.path().join(name).join("storage.wal")).unwrap().len() as f64 / 1e6
    }

    fn proc_file(&self, name: &str, file: &str) -> String {
        fs::read_to_string(format!("/proc/{}/{file}", self.children[name].id())).unwrap()
    }

    fn call(&mut self, from: &str, to: &str, request: &Value, patience: Duration) -> Option<Value> {
        self.send(from, to, request.clone());

        loop {
            let reply = self.replies.recv_timeout(patience).ok()?.parse::<Value>().unwrap()["body"].take();
            if reply["in_reply_to"] == self.last_id {
                return Some(reply).filter(|reply| reply["type"] != "error");
            }
        }
    }

    fn send(&mut self, from: &str, to: &str, mut body: Value) {
        self.last_id += 1;
        body["msg_id"] = self.last_id.into();

        route(&self.routes, json!({"src": from, "dest": to, "body": body}).to_string());
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        while let Some(name) = self.children.keys().next() {
            self.kill(name);
        }
    }
}

fn route(routes: &Routes, line: String) {
    // A kill may have cut it short.
    let Ok(dest) = RawMessage::from_line(&line).map(|message| message.dest) else { return };
    let name = if dest.role() == "n" { dest.as_str() } else { "" };

    if let Some(receiver) = routes.read().unwrap().get(name) {
        receiver.send(line + "\n").ok();
    }
}

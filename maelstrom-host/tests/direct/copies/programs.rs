//! Programs with data directories and without hosts. `strace` records their file calls, or tampers with one.

use std::{
    collections::{BTreeMap, BTreeSet},
    env, fs,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use serde_json::{Value, json};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    process::{Child, Command},
    sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel},
    time::interval,
};

use crate::nodes::VARIABLE;

const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// Each node's directory is `root/ID`.
pub(super) struct Programs {
    root: PathBuf,
    node: &'static str,
    ids: &'static [&'static str],
    running: BTreeMap<&'static str, Child>,
    /// The lines of each node, and then `None`.
    sender: UnboundedSender<(&'static str, Option<String>)>,
    lines: UnboundedReceiver<(&'static str, Option<String>)>,
}

#[derive(Clone, Debug)]
pub(super) struct Tracing {
    /// Only calls on these paths within a node's directory count.
    pub(super) paths: &'static [&'static str],
    /// The fault to inject, such as `fsync:when=2:signal=KILL`. Each thread counts its own calls.
    pub(super) injection: Option<String>,
}

impl Programs {
    pub(super) async fn start(
        root: &Path,
        node: &'static str,
        ids: &'static [&'static str],
        tracing: Option<&Tracing>,
    ) -> Self {
        let (sender, lines) = unbounded_channel();
        let root = root.canonicalize().unwrap();
        let mut programs = Self { root, node, ids, running: BTreeMap::new(), sender, lines };

        for id in ids {
            programs.start_node(id, tracing).await;
        }
        programs
    }

    /// Returns the total, or `None` as soon as a node ends. The request has a key, so it takes effect once.
    pub(super) async fn try_add(&mut self, delta: u64) -> Option<u64> {
        let add = json!({"type": "add", "delta": delta});
        let key = format!("{} {delta}", self.node);
        let mut body = if delta == 0 { add } else { json!({"type": "$once", "key": key, "request": add}) };
        body["msg_id"] = 2.into();

        let request = json!({"src": "c1", "dest": "n1", "body": body}).to_string();
        let mut retries = interval(RETRY_INTERVAL);

        loop {
            let (id, line) = tokio::select! {
                _ = retries.tick() => {
                    self.send("n1", &request).await;
                    continue;
                }
                Some(event) = self.lines.recv() => event,
            };

            let Some(line) = line else {
                self.running.remove(id).unwrap().wait().await.unwrap();
                return None;
            };

            let message: Value = line.parse().unwrap_or_default();
            match message["dest"].as_str() {
                Some("c1") if message["body"]["type"] == "add_ok" => {
                    return message["body"]["total"].as_u64();
                }
                Some(receiver) => self.send(receiver, &line).await,
                None => {}
            }
        }
    }

    /// Returns the total, and how many nodes have ended meanwhile. Those are started again, without `strace`.
    pub(super) async fn add(&mut self, delta: u64) -> (u64, usize) {
        for ends in 0..=self.ids.len() {
            if let Some(total) = self.try_add(delta).await {
                return (total, ends);
            }

            let ended = self.ids.iter().find(|id| !self.running.contains_key(**id)).unwrap();
            self.start_node(ended, None).await;
        }
        panic!("a node has ended without `strace`: {}", self.log());
    }

    pub(super) async fn kill(mut self) {
        for child in self.running.values_mut() {
            child.kill().await.unwrap();
        }
    }

    pub(super) fn log(&self) -> String {
        fs::read_to_string(self.root.join("log")).unwrap()
    }

    async fn start_node(&mut self, id: &'static str, tracing: Option<&Tracing>) {
        let data = self.root.join(id);
        let program = env::current_exe().unwrap();
        let log = fs::File::options().create(true).append(true).open(self.root.join("log")).unwrap();

        let mut command = match tracing {
            Some(tracing) => tracing.command(&program, &data),
            None => Command::new(program),
        };
        command.env(VARIABLE, self.node).env("MAELSTROM_DATA", data);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(log).kill_on_drop(true);

        let mut child = command.spawn().expect("`strace` is installed");
        let mut output = BufReader::new(child.stdout.take().unwrap()).lines();
        self.running.insert(id, child);

        let sender = self.sender.clone();
        tokio::spawn(async move {
            while let Ok(Some(line)) = output.next_line().await {
                sender.send((id, Some(line))).ok();
            }
            sender.send((id, None)).ok();
        });

        let init = json!({"type": "init", "msg_id": 1, "node_id": id, "node_ids": self.ids});
        self.send(id, &json!({"src": "c0", "dest": id, "body": init}).to_string()).await;
    }

    async fn send(&mut self, receiver: &str, line: &str) {
        if let Some(child) = self.running.get_mut(receiver) {
            child.stdin.as_mut().unwrap().write_all(format!("{line}\n").as_bytes()).await.ok();
        }
    }
}

impl Tracing {
    fn command(&self, program: &Path, data: &Path) -> Command {
        let mut command = Command::new("strace");

        // With `-D`, the node is the child.
        command.args(["-D", "-f", "-y", "-qq", "-o"]).arg(data.with_extension("trace"));
        command.args(self.injection.iter().map(|injection| format!("--inject={injection}")));

        for path in self.paths {
            let path = if path.is_empty() { data.to_owned() } else { data.join(path) };
            command.arg("-P").arg(path);
        }

        command.arg(program);
        command
    }
}

/// Returns each call of a traced node: its thread, its name, and its arguments.
pub(super) fn traced_calls(data: &Path) -> Vec<[String; 3]> {
    let trace = fs::read_to_string(data.with_extension("trace")).unwrap();

    let parse = |line: &str| {
        let (thread, call) = line.split_once(' ')?;
        let (name, arguments) = call.trim_start().split_once('(')?;

        name.chars().all(char::is_alphanumeric).then(|| [thread, name, arguments].map(str::to_owned))
    };
    trace.lines().filter_map(parse).collect()
}

/// Returns the name of each call of a traced node, and its number among those of that name in its thread.
pub(super) fn numbered_calls(data: &Path) -> BTreeSet<(String, u32)> {
    let mut counts = BTreeMap::new();

    let number = |[thread, name, _]: [String; 3]| {
        let count = counts.entry((thread, name.clone())).or_insert(0);
        *count += 1;
        (name, *count)
    };
    traced_calls(data).into_iter().map(number).collect()
}

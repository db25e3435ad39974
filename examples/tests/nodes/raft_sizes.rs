//! Raft with large values, over a transport that limits the size of a message.

use std::time::Duration;

use examples::{
    lin_kv::KvNode,
    raft::{Raft, StateMachine},
};
use maelstrom::{
    Handle, Node, Part, RawMessage, Result,
    engine::{Engine, EngineOptions, Output},
};
use serde_json::{Value, json};

const MIB: usize = 1 << 20;
/// The size of the largest command, plus space for its envelope.
const MAX_MESSAGE: usize = 4 * MIB + 1024;
const IDS: [&str; 3] = ["n0", "n1", "n2"];
const TICK: Duration = Duration::from_millis(10);

/// Three nodes, whose messages arrive after a tick.
struct Cluster<N: Node> {
    engines: Vec<Engine<N>>,
    now: Duration,
    /// Whether `n2` is cut off. Then it has no time, too, so that it starts no elections.
    is_n2_down: bool,
    /// The lengths of the messages to `n2`.
    sent_to_n2: Vec<usize>,
    replies: Vec<Value>,
}

impl<N: Node<Config = ()>> Cluster<N> {
    /// Returns a cluster in which `n0` or `n1` leads, and `n2` is down.
    fn new() -> Self {
        let engines = (0..3).map(|seed| Engine::new((), EngineOptions::new(seed))).collect();
        let mut cluster = Self {
            engines,
            now: Duration::ZERO,
            is_n2_down: true,
            sent_to_n2: Vec::new(),
            replies: Vec::new(),
        };

        for (node, id) in IDS.iter().enumerate() {
            cluster.send(node, &json!({"type": "init", "node_id": id, "node_ids": IDS}).to_string());
        }
        cluster.run(Duration::from_secs(2));
        cluster
    }

    fn send(&mut self, node: usize, body: &str) {
        let line = format!(r#"{{"src":"c1","dest":"{}","body":{body}}}"#, IDS[node]);
        self.engines[node].receive(self.now, line.as_bytes());
    }

    fn run(&mut self, time: Duration) {
        let end = self.now + time;
        while self.now < end {
            self.tick();
        }
    }

    fn tick(&mut self) {
        self.now += TICK;
        let running = if self.is_n2_down { 2 } else { 3 };

        let mut outputs: [Output; 3] = Default::default();
        for (engine, output) in self.engines[..running].iter_mut().zip(&mut outputs) {
            engine.advance(self.now);
            engine.take_output(output);
            assert!(output.failures.is_empty(), "{:?}", output.failures);
        }

        for (dest, line) in outputs.iter().flat_map(Output::messages) {
            assert!(line.len() <= MAX_MESSAGE, "a message of {} bytes: {line:.200}", line.len());
            if dest == "n2" {
                self.sent_to_n2.push(line.len());
            }
            match IDS.iter().position(|id| dest == id) {
                Some(node) if node < running => self.engines[node].receive(self.now, line.as_bytes()),
                Some(_) => {}
                None => self.replies.push(RawMessage::from_line(line).unwrap().body.payload.parse().unwrap()),
            }
        }
    }

    /// Sends a request with these fields, as JSON text, and returns the reply.
    fn ask(&mut self, node: usize, kind: &str, fields: &str) -> Value {
        self.send(node, &format!(r#"{{"type":"{kind}","msg_id":2,{fields}}}"#));
        while self.replies.is_empty() {
            self.tick();
        }
        self.replies.remove(0)
    }
}

impl Cluster<KvNode> {
    fn write(&mut self, node: usize, value: &str) -> Value {
        self.ask(node, "write", &format!(r#""key":1,"value":{value}"#))
    }

    fn log_len(&self, node: usize) -> u64 {
        self.engines[node].storage().part("raft").log_len()
    }
}

/// Returns a JSON string of this length.
fn text(length: usize) -> String {
    format!(r#""{}""#, "v".repeat(length - 2))
}

#[test]
fn a_follower_that_missed_ten_megabytes_catches_up_in_batches() {
    let mut cluster = Cluster::<KvNode>::new();
    for _ in 0..100 {
        assert_eq!(cluster.write(0, &text(100_000))["type"], "write_ok");
    }
    assert!(
        cluster.sent_to_n2.iter().all(|length| *length < 1024),
        "nothing large is repeated while it is down"
    );

    cluster.is_n2_down = false;
    cluster.run(Duration::from_secs(3));
    assert!(cluster.log_len(2) > 100);
    assert_eq!(cluster.log_len(2), cluster.log_len(0));
    assert_eq!(cluster.sent_to_n2.iter().max().unwrap() / 100_000, 5, "five entries fit in a batch");
}

#[test]
fn the_largest_command_is_replicated_and_a_larger_one_is_refused() {
    let mut cluster = Cluster::<KvNode>::new();

    // One of the two forwards it.
    for node in 0..2 {
        let before = cluster.log_len(node);
        assert_eq!(cluster.write(node, &text(4 * MIB))["code"], 12);
        assert_eq!(cluster.log_len(node), before);
        assert_eq!(cluster.write(node, &text(4 * MIB - 100))["type"], "write_ok");
    }

    cluster.is_n2_down = false;
    cluster.run(Duration::from_secs(3));
    assert_eq!(cluster.log_len(2), cluster.log_len(0));
    assert_eq!(cluster.ask(2, "read", r#""key":1"#)["value"].as_str().unwrap().len(), 4 * MIB - 102);
}

#[test]
fn a_value_that_is_nested_too_deeply_for_followers_is_refused() {
    let nested = |depth: usize| format!("{}{}", "[".repeat(depth), "]".repeat(depth));
    let mut cluster = Cluster::<KvNode>::new();

    for node in 0..2 {
        assert_eq!(cluster.write(node, &nested(123))["code"], 12);
        assert_eq!(cluster.write(node, &nested(122))["type"], "write_ok");
    }
}

#[test]
fn the_error_of_a_cas_quotes_only_the_beginnings_of_large_values() {
    let mut cluster = Cluster::<KvNode>::new();
    cluster.write(0, &text(3 * MIB));

    let reply = cluster.ask(0, "cas", &format!(r#""key":1,"from":{},"to":2"#, text(2 * MIB)));
    let start = format!("\"{}…", "v".repeat(199));
    assert_eq!(reply["code"], 22);
    assert_eq!(reply["text"], format!("key 1 has the value {start}, and not {start}"));
}

#[test]
fn integers_are_stored_exactly_or_refused() {
    let mut cluster = Cluster::<KvNode>::new();

    for kept in ["18446744073709551615", "-9223372036854775808", r#"["18446744073709551616",1e+300]"#] {
        cluster.write(0, kept);
        assert_eq!(cluster.ask(1, "read", r#""key":1"#)["value"], kept.parse::<Value>().unwrap());
    }
    for refused in ["18446744073709551616", "-9223372036854775809", r#"{"a": [1, 18446744073709551617]}"#] {
        assert_eq!(cluster.write(0, refused)["code"], 12, "{refused}");
    }
}

/// Answers with five megabytes. The command says whether it is read-only.
#[derive(Debug, Default)]
struct Verbose;

impl StateMachine for Verbose {
    type Command = bool;
    type Answer = String;

    fn is_read_only(command: &bool) -> bool {
        *command
    }

    fn apply(&mut self, _: &bool) -> Result<String> {
        Ok("v".repeat(5_000_000))
    }
}

#[derive(Default)]
struct Talker {
    raft: Part<Raft<Verbose>>,
}

#[maelstrom::node(parts(raft: Raft<Verbose>))]
impl Talker {
    #[rpc(reply(text))]
    async fn talk(node: &Handle<Self>, is_read_only: bool) -> Result<String> {
        let (raft, ctx) = node.with(|talker| Part::detached(&talker.raft));
        Raft::run(&raft, &ctx, is_read_only).await
    }
}

#[test]
fn an_answer_that_is_too_large_is_an_error_which_is_definite_only_for_a_read() {
    let mut cluster = Cluster::<Talker>::new();

    for node in 0..2 {
        let reply = cluster.ask(node, "talk", r#""is_read_only":true"#);
        assert_eq!(reply["code"], 14);
        assert_eq!(reply["text"], "the answer has 5000002 bytes; the limit is 4194304");

        assert_eq!(cluster.ask(node, "talk", r#""is_read_only":false"#)["code"], 13);
    }
}

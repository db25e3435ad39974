//! Three nodes of the example `lin-kv` as a service: with large values, and under a minute of load and kills.

mod support;

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};

use async_nats::{Client, RequestErrorKind};
use serde_json::{Value, json};
use support::{Program, Server, client_options};
use tokio::{sync::mpsc, time::sleep};

const CLIENTS: usize = 10;
const KEYS: usize = 5;
const LOAD: Duration = Duration::from_secs(60);
const KILL_INTERVAL: Duration = Duration::from_secs(4);

/// Kills the node of a host.
fn kill_node(host: &Program) {
    let host = host.0.id().to_string();
    assert!(Command::new("pkill").args(["-KILL", "--parent", &host]).status().unwrap().success());
}

/// What the clients saw, in the format of `cargo workbench check`.
struct History {
    begun: Instant,
    lines: Mutex<Vec<String>>,
}

impl History {
    fn push(&self, process: usize, kind: &str, f: &str, value: &Value) {
        let mut lines = self.lines.lock().unwrap();
        let time = u64::try_from(self.begun.elapsed().as_nanos()).unwrap();
        let line = json!({"index": lines.len(), "time": time, "process": process, "type": kind, "f": f, "value": value});
        lines.push(line.to_string());
    }
}

/// Sends a request, and returns the body of the reply. Without one it is an error with one of Maelstrom's codes.
async fn request(client: &Client, kind: &str, fields: Value) -> Value {
    match client.request(format!("request.{kind}"), fields.to_string().into()).await {
        Ok(reply) => serde_json::from_slice(&reply.payload).unwrap(),
        // No node is running, so the request was not delivered.
        Err(error) if error.kind() == RequestErrorKind::NoResponders => json!({"type": "error", "code": 11}),
        Err(_) => json!({"type": "error", "code": 0}),
    }
}

/// Repeats a request while nodes start, or elect a leader.
async fn request_until_ok(client: &Client, kind: &str, fields: Value) -> Value {
    let begun = Instant::now();
    loop {
        let reply = request(client, kind, fields.clone()).await;
        if reply["type"] != "error" {
            return reply;
        }
        assert!(begun.elapsed() < Duration::from_secs(120), "`{kind}` does not succeed: {reply}");
        sleep(Duration::from_millis(100)).await;
    }
}

/// Reads a key, changes the value that it has read, and writes another one; then the same with the next key.
async fn load(client: Client, number: usize, history: Arc<History>) {
    let (mut process, mut known) = (number, Value::Null);
    for count in 0.. {
        if history.begun.elapsed() > LOAD {
            return;
        }
        let (key, new) = ((number + count / 3) % KEYS, count * CLIENTS + number);
        let (f, fields, value) = match count % 3 {
            0 => ("read", json!({"key": key}), json!([key, null])),
            1 => ("cas", json!({"key": key, "from": known, "to": new}), json!([key, [known, new]])),
            _ => ("write", json!({"key": key, "value": new}), json!([key, new])),
        };
        history.push(process, "invoke", f, &value);
        let reply = request(&client, f, fields).await;
        match reply["code"].as_u64() {
            None if f == "read" => {
                known = reply["value"].clone();
                history.push(process, "ok", f, &json!([key, known]));
            }
            None => history.push(process, "ok", f, &value),
            // The operation may have happened, or may still happen. So its process never continues.
            Some(0 | 13) => {
                history.push(process, "info", f, &value);
                process += CLIENTS;
            }
            Some(_) => history.push(process, "fail", f, &value),
        }
        sleep(Duration::from_millis(20)).await;
    }
}

/// Builds the node and the workbench, and returns their directory.
fn build_programs() -> PathBuf {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap();
    let build = Command::new("cargo")
        .args(["build", "--profile", "quick", "--locked", "-p", "examples", "-p", "maelstrom-cli"])
        .args(["--bin", "lin-kv", "--bin", "maelstrom-workbench"])
        .current_dir(repository)
        .env("CARGO_TARGET_DIR", "target")
        .status();
    assert!(build.unwrap().success());
    repository.join("target/quick")
}

#[tokio::test]
async fn a_typed_client_gets_values_and_errors() {
    let node = build_programs().join("lin-kv");
    let server = Server::start("typed-client");
    let _hosts = ["n1", "n2", "n3"].map(|id| Program::start(&mut server.host(id, &node)));
    let client = client_options().connect(&server.url).await.unwrap();
    request_until_ok(&client, "write", json!({"key": "visits", "value": 41})).await;

    let increment = |key| {
        let mut program = Command::new(env!("CARGO_BIN_EXE_kv-client"));
        program
            .arg(key)
            .env("NATS_URL", &server.url)
            .env("NATS_PASSWORD", support::CLIENT_PASSWORD)
            .output()
            .unwrap()
    };

    assert_eq!(increment("visits").stdout, b"42\n");
    assert!(String::from_utf8(increment("other").stderr).unwrap().contains("key-does-not-exist (20)"));
}

#[tokio::test]
async fn a_client_cannot_send_what_is_only_for_peers() {
    let node = build_programs().join("lin-kv");
    let server = Server::start("peers-only");
    let _hosts = ["n1", "n2", "n3"].map(|id| Program::start(&mut server.host(id, &node)));
    let client = client_options().connect(&server.url).await.unwrap();
    request_until_ok(&client, "write", json!({"key": "x", "value": 7})).await;

    // No field makes it another sender's message, one of another type, or a reply.
    let fields = json!({"src": "n2", "type": "read", "in_reply_to": 1, "term": 99, "last_log_index": 99, "last_log_term": 99});
    for kind in ["request_vote", "append_entries", "execute", "$reliable", "$reliable_ack"] {
        let reply = request(&client, kind, fields.clone()).await;
        assert_eq!((&reply["code"], &reply["peers_only"]), (&json!(10), &json!(true)), "{reply}");
    }

    let init = request(&client, "init", json!({"node_id": "n9", "node_ids": ["n9"]})).await;
    assert_eq!(init["text"], "only the host sends `init`");

    let with_prefix = request(&client, "part.read", json!({})).await;
    assert_eq!(with_prefix["text"], "this node has no handler for `part.read`");
    assert_eq!(request_until_ok(&client, "read", json!({"key": "x"})).await["value"], 7);
}

#[tokio::test]
async fn a_follower_that_missed_ten_megabytes_catches_up() {
    let node = build_programs().join("lin-kv");
    let server = Server::start("catch-up");
    let start = |id| Program::start(&mut server.host(id, &node));
    let (n1, _n2) = (start("n1"), start("n2"));
    let client = client_options().connect(&server.url).await.unwrap();

    for key in 0..100 {
        request_until_ok(&client, "write", json!({"key": key, "value": "v".repeat(100_000)})).await;
    }
    let large = "v".repeat(1_000_000);
    request_until_ok(&client, "write", json!({"key": "large", "value": large})).await;
    let refused = request(&client, "write", json!({"key": "large", "value": "v".repeat(8_000_000)})).await;
    assert_eq!(refused["code"], 12);

    // From now on, no write is committed unless `n3` has the whole log.
    drop(n1);
    let _n3 = start("n3");
    request_until_ok(&client, "write", json!({"key": "last", "value": 1})).await;
    assert!(request_until_ok(&client, "read", json!({"key": "large"})).await["value"] == large);
}

#[tokio::test]
async fn lin_kv_is_linearizable_as_a_service_while_nodes_are_killed() {
    let programs = build_programs();
    let server = Server::start("lin-kv");
    let hosts = ["n1", "n2", "n3"].map(|id| Program::start(&mut server.host(id, &programs.join("lin-kv"))));
    let (events, mut reported) = mpsc::unbounded_channel();
    let client = client_options()
        .event_callback(move |event| {
            let _ = events.send(event.to_string());
            async {}
        })
        .connect(&server.url)
        .await
        .unwrap();

    request_until_ok(&client, "write", json!({"key": "x", "value": 7})).await;
    // Clients can't send what only nodes may send.
    client.publish("node.n1", "{}".into()).await.unwrap();
    while !reported.recv().await.unwrap().contains("Permissions Violation for Publish to \"node.n1\"") {}

    kill_node(&hosts[0]);
    let reply = request_until_ok(&client, "read", json!({"key": "x"})).await;
    println!("after a kill: {reply}");
    assert_eq!(reply["value"], 7);

    let history = Arc::new(History { begun: Instant::now(), lines: Mutex::default() });
    let clients: Vec<_> =
        (0..CLIENTS).map(|number| tokio::spawn(load(client.clone(), number, Arc::clone(&history)))).collect();
    let mut kills = 0;
    while history.begun.elapsed() < LOAD {
        sleep(KILL_INTERVAL).await;
        // Each in turn, and then all at once.
        let killed = if kills % 4 == 3 { &hosts[..] } else { &hosts[kills % 4..=kills % 4] };
        killed.iter().for_each(kill_node);
        kills += 1;
    }
    for client in clients {
        client.await.unwrap();
    }
    let reply = request_until_ok(&client, "read", json!({"key": "x"})).await;
    println!("after {kills} more kills: {reply}");
    assert_eq!(reply["value"], 7);

    let lines = history.lines.lock().unwrap().join("\n");
    for kind in ["ok", "fail", "info"] {
        println!("{kind}: {} operations", lines.matches(&format!(r#""type":"{kind}""#)).count());
    }
    let file = server.directory.join("history.jsonl");
    fs::write(&file, lines).unwrap();
    let checked = Command::new(programs.join("maelstrom-workbench"))
        .args(["check", "--workload", "lin-kv"])
        .arg(&file)
        .status();
    assert!(checked.unwrap().success(), "{} is not linearizable", file.display());
}

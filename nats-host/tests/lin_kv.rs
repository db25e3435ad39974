//! Three nodes of the example `lin-kv` as a service, with Debian's `nats-server`, under a minute of load and kills.

use std::{
    fs,
    net::TcpListener,
    path::Path,
    process::{Child, Command},
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};

use async_nats::{Client, ConnectOptions, RequestErrorKind};
use serde_json::{Value, json};
use tokio::{sync::mpsc, time::sleep};

const CLIENTS: usize = 10;
const KEYS: usize = 5;
const LOAD: Duration = Duration::from_secs(60);
const KILL_INTERVAL: Duration = Duration::from_secs(4);

/// Ends with the test.
struct Program(Child);

impl Program {
    fn start(command: &mut Command) -> Self {
        Self(command.spawn().unwrap_or_else(|error| panic!("{command:?}: {error}")))
    }

    /// Kills the node of a host.
    fn kill_node(&self) {
        let host = self.0.id().to_string();
        assert!(Command::new("pkill").args(["-KILL", "--parent", &host]).status().unwrap().success());
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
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
    loop {
        let reply = request(client, kind, fields.clone()).await;
        if reply["type"] != "error" {
            return reply;
        }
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

#[tokio::test]
async fn lin_kv_is_linearizable_as_a_service_while_nodes_are_killed() {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let repository = package.parent().unwrap();
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("lin-kv");
    let _ = fs::remove_dir_all(&directory);
    fs::create_dir_all(&directory).unwrap();
    let build = Command::new("cargo")
        .args(["build", "--profile", "quick", "--locked", "-p", "examples", "-p", "maelstrom-cli"])
        .args(["--bin", "lin-kv", "--bin", "maelstrom-workbench"])
        .current_dir(repository)
        .env("CARGO_TARGET_DIR", "target")
        .status();
    assert!(build.unwrap().success());
    let programs = repository.join("target/quick");

    let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    let url = format!("nats://127.0.0.1:{port}");
    let _server = Program::start(
        Command::new("nats-server")
            .args(["--addr", "127.0.0.1", "--port", &port.to_string(), "--config"])
            .arg(package.join("nats.conf"))
            .env("NODE_PASSWORD", "of-nodes")
            .env("CLIENT_PASSWORD", "of-clients"),
    );
    let hosts = ["n1", "n2", "n3"].map(|id| {
        Program::start(
            Command::new(env!("CARGO_BIN_EXE_nats-host"))
                .args([id, "n1,n2,n3"])
                .args([directory.join(id), programs.join("lin-kv")])
                .env("NATS_URL", &url)
                .env("NATS_PASSWORD", "of-nodes"),
        )
    });
    let (events, mut reported) = mpsc::unbounded_channel();
    let client = ConnectOptions::with_user_and_password("client".to_owned(), "of-clients".to_owned())
        .retry_on_initial_connect()
        .event_callback(move |event| {
            let _ = events.send(event.to_string());
            async {}
        })
        .connect(&url)
        .await
        .unwrap();

    request_until_ok(&client, "write", json!({"key": "x", "value": 7})).await;
    // Clients can't send what only nodes may send.
    client.publish("node.n1", "{}".into()).await.unwrap();
    while !reported.recv().await.unwrap().contains("Permissions Violation for Publish to \"node.n1\"") {}

    hosts[0].kill_node();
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
        killed.iter().for_each(Program::kill_node);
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
    let file = directory.join("history.jsonl");
    fs::write(&file, lines).unwrap();
    let checked = Command::new(programs.join("maelstrom-workbench"))
        .args(["check", "--workload", "lin-kv"])
        .arg(&file)
        .status();
    assert!(checked.unwrap().success(), "{} is not linearizable", file.display());
}

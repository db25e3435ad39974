//! Echo nodes that talk to others while they start: `--starting BEHAVIOUR`.

use std::{
    io::{self, BufRead},
    sync::OnceLock,
    thread,
    time::Duration,
};

use serde_json::{Value, json};
use test_support::node_output::{reply, send, write_line};

static NAME: OnceLock<String> = OnceLock::new();
static IS_ANSWERED: OnceLock<()> = OnceLock::new();

/// Handles each message on a thread of its own, as Maelstrom's libraries do.
pub(crate) fn run(behaviour: &str) {
    thread::scope(|threads| {
        for line in io::stdin().lock().lines() {
            let message = serde_json::from_str(&line.unwrap()).unwrap();
            threads.spawn(move || handle(&message, behaviour));
        }
    });
}

fn handle(message: &Value, behaviour: &str) {
    let body = &message["body"];

    match (body["type"].as_str().unwrap(), NAME.get()) {
        ("init", _) => init(message, behaviour),
        (_, None) => write_line("a message came before I had a name"),
        ("echo", Some(name)) => reply(name, message, json!({"type": "echo_ok", "echo": body["echo"]})),
        ("ping", Some(name)) => reply(name, message, json!({"type": "pong"})),
        _ => _ = IS_ANSWERED.set(()),
    }
}

fn init(message: &Value, behaviour: &str) {
    let name = message["body"]["node_id"].as_str().unwrap();
    let other = if name == "n0" { "n1" } else { "n0" };
    let ping = json!({"type": "ping", "msg_id": 1});

    // Both nodes exist by then.
    if behaviour != "uses a service" {
        thread::sleep(Duration::from_millis(if name == "n0" { 1_500 } else { 100 }));
    }
    if behaviour == "calls a starved node" && name == "n0" {
        super::careless::starve(13);
        // A message that was not held would be handled by now.
        thread::sleep(Duration::from_millis(200));
    }
    NAME.set(name.to_owned()).unwrap();

    match behaviour {
        "uses a service" => {
            send(name, "seq-kv", &json!({"type": "write", "key": name, "value": 0, "msg_id": 1}));
            IS_ANSWERED.wait();
        }
        "calls a starved node" if name == "n0" => {}
        "calls the other" | "calls a starved node" => {
            send(name, other, &ping);
            IS_ANSWERED.wait();
        }
        "waits for a greeting" if name == "n0" => *IS_ANSWERED.wait(),
        "waits for a greeting" => send(name, other, &json!({"type": "hello"})),
        _ => send(name, other, &ping),
    }

    reply(name, message, json!({"type": "init_ok"}));
}

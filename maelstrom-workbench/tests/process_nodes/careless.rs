//! A node for `echo` and `broadcast` that gets the protocol slightly wrong: `--careless MISTAKE TYPE`. It makes the mistake
//! in its replies to requests of that type.

use std::{
    io::{self, BufRead, Write},
    process, thread,
    time::{Duration, Instant},
};

use rustix::process::{Signal, kill_current_process_group};
use serde_json::{Value, json};
use test_support::node_output::{send, write_line};

const FOR_EVER: Duration = Duration::from_secs(3600);

pub(crate) fn run(mistake: &str, kind: &str) {
    let requests: Box<dyn Iterator<Item = io::Result<String>>> = match mistake {
        "never reads" => return thread::sleep(FOR_EVER),
        "reads all input first" => Box::new(io::stdin().lock().lines().collect::<Vec<_>>().into_iter()),
        _ => Box::new(io::stdin().lock().lines()),
    };
    let mut unflushed = String::new();

    for line in requests {
        let request: Value = serde_json::from_str(&line.unwrap()).unwrap();
        let is_request = request["body"].get("in_reply_to").is_none() && request["body"]["type"] != "ping_ok";

        if request["body"]["type"] == "ping" {
            answer_ping(&request, mistake);
        } else if is_request {
            let mistake = if request["body"]["type"] == kind { mistake } else { "" };
            answer(&request, mistake, &mut unflushed);
        }
    }

    print!("{unflushed}");
}

fn answer(request: &Value, mistake: &str, unflushed: &mut String) {
    let name = request["dest"].as_str().unwrap();
    let reply = reply_to(request, mistake);

    match mistake {
        "writes no newline" => write_bytes(reply.to_string().as_bytes()),
        "writes a backslash and n" => write_bytes(format!("{reply}\\n").as_bytes()),
        "does not flush" => unflushed.extend([&reply.to_string(), "\n"]),
        "writes to stderr" => eprintln!("{reply}"),
        "indents" => write_line(&format!("{reply:#}")),
        "prints a map" => write_line(&reply.to_string().replace('"', "'")),
        "prints bytes" => write_line(&format!("b'{reply}'")),
        "encodes twice" => write_line(&json!(reply.to_string()).to_string()),
        "writes a list" => write_line(&json!([reply]).to_string()),
        "writes a byte-order mark" => write_line(&format!("\u{feff}{reply}")),
        "writes Latin-1" => write_bytes(b"{\"src\":\"\xe9\"}\n"),
        "writes NaN" => write_line(r#"{"body":{"echo":NaN}}"#),
        "mixes two lines" => write_line(&format!("{{\"src\":\"n{reply}")),
        "writes two messages in a line" => write_line(&format!("{reply}{reply}")),
        "replies twice" => write_line(&format!("{reply}\n{reply}")),
        // As Maelstrom's Raft in Python does. There is no leader to answer.
        "forwards under the client's name" if request["body"]["hops"].is_null() => {
            let body = json!({"type": "echo", "msg_id": request["body"]["msg_id"], "hops": 1});
            send(request["src"].as_str().unwrap(), name, &body);
        }
        "has no handler" | "forwards under the client's name" => {}
        "floods" => {
            let message = json!({"src": name, "dest": name, "body": {"type": "ack", "in_reply_to": 1}});
            write_line(&format!("{}{reply}", format!("{message}\n").repeat(50_001)));
        }
        "exits" => process::exit(0),
        "fails in a thread" => {
            eprintln!("Traceback (most recent call last):\n  File \"n.py\", line 3\nKeyError: 'value'");
        }
        "crashes with a long trace" => {
            eprintln!("fatal error: concurrent map writes\n{}", "\tmain.go:7\n".repeat(100));
            process::exit(2);
        }
        "misses a file" => {
            eprintln!("python3: can't open file 'node.py': No such file or directory");
            process::exit(2);
        }
        "deadlocks after a call" => send(name, "lin-kv", &json!({"type": "read", "key": 0, "msg_id": 1})),
        "waits in its loop" => {
            send(name, "lin-kv", &json!({"type": "read", "key": 0, "msg_id": 1}));
            thread::sleep(FOR_EVER);
        }
        "is starved" => {
            starve(if request["body"]["type"] == "init" { 13 } else { 8 });
            write_line(&reply.to_string());
        }
        "computes" => {
            let start = Instant::now();
            while start.elapsed() < Duration::from_secs(12) {
                thread::yield_now();
            }
            write_line(&reply.to_string());
        }
        // This is what the system does then.
        "reads the terminal" => kill_current_process_group(Signal::TTIN).unwrap(),
        "omits the id, and is starved" => {
            answer(request, "omits the id", unflushed);
            starve(3);
        }
        "misspells a service" => send(name, "lin_kv", &json!({"type": "read", "key": 0, "msg_id": 1})),
        _ => write_line(&reply.to_string()),
    }

    match mistake {
        "misspells an option of cas" => {
            send(
                name,
                "lin-kv",
                &json!({"type": "cas", "key": 0, "from": 1, "to": 2, "createIfNotExists": true}),
            );
        }
        "invents a request to a service" => {
            send(name, "lin-kv", &json!({"type": "get", "key": 0, "msg_id": 1}));
        }
        "answers a peer" | "answers a peer without the id" | "answers itself" if name == "n0" => {
            send(name, "n1", &json!({"type": "ping", "msg_id": 1}));
        }
        "omits the type for a peer" if name == "n0" => send(name, "n1", &json!({"in_reply_to": 1})),
        "nests the type for a peer" if name == "n0" => {
            send(name, "n1", &json!({"in_reply_to": 1, "value": {"type": "share"}}));
        }
        "omits the type for a service" => send(name, "lin-kv", &json!({"key": 0, "msg_id": 1})),
        "reads without an id" => send(name, "lin-kv", &json!({"type": "read", "key": 0})),
        "misnames a field of cas" => {
            send(name, "seq-kv", &json!({"type": "cas", "key": 0, "old": 1, "to": 2}));
        }
        _ => {}
    }
}

/// Stops this process for `seconds`, to imitate a process that gets no CPU time on a busy machine.
pub(super) fn starve(seconds: u32) {
    let script = format!("kill -STOP $PPID; sleep {seconds}; kill -CONT $PPID");
    assert!(process::Command::new("/bin/sh").args(["-c", &script]).status().unwrap().success());
}

fn answer_ping(request: &Value, mistake: &str) {
    match mistake {
        "answers a peer without the id" => send("n1", "n0", &json!({"type": "ping_ok"})),
        "answers itself" => send("n1", "n1", &json!({"type": "ping_ok", "in_reply_to": 1})),
        _ => send("n1", "n0", &json!({"type": "ping_ok", "in_reply_to": request["body"]["msg_id"]})),
    }
}

fn reply_to(request: &Value, mistake: &str) -> Value {
    let (kind, id) = (request["body"]["type"].as_str().unwrap(), &request["body"]["msg_id"]);
    let (mut src, mut dest) = (request["dest"].clone(), request["src"].clone());
    let mut body = json!({"type": format!("{kind}_ok")});
    if kind == "echo" {
        body["echo"] = request["body"]["echo"].clone();
    }

    match mistake {
        "omits the id" | "puts the id beside the body" => {}
        "misspells the id" => body["inReplyTo"] = id.clone(),
        "quotes the id" => body["in_reply_to"] = json!(id.to_string()),
        "has a float as the id" => body["in_reply_to"] = json!(id.as_f64()),
        "copies the id of the envelope" => body["in_reply_to"] = request["id"].clone(),
        "always replies to 1" => body["in_reply_to"] = json!(1),
        _ => body["in_reply_to"] = id.clone(),
    }

    match mistake {
        "has a null msg_id" => body["msg_id"] = Value::Null,
        "keeps the type" => body["type"] = json!(kind),
        "keeps the topology" => body["topology"] = request["body"]["topology"].clone(),
        "nests too deeply" => body["echo"] = (0..200).fold(json!(0), |inner, _| json!([inner])),
        "has no error code" => body["type"] = json!("error"),
        "encodes the body" => body = json!(body.to_string()),
        "does not swap" => (src, dest) = (dest, src),
        "has no name yet" => src = Value::Null,
        "has an empty name" => src = json!(""),
        "replies to the first client" => dest = json!("c0"),
        _ => {}
    }

    match mistake {
        "has no envelope" => body,
        "misspells dest" => json!({"src": src, "dst": dest, "body": body}),
        "puts the id beside the body" => json!({"src": src, "dest": dest, "body": body, "in_reply_to": id}),
        _ => json!({"src": src, "dest": dest, "body": body}),
    }
}

fn write_bytes(bytes: &[u8]) {
    let mut stdout = io::stdout().lock();
    stdout.write_all(bytes).and_then(|()| stdout.flush()).unwrap();
}

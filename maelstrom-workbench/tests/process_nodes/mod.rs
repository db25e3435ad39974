//! Nodes with various behaviours. This test program runs itself as them: `--node BEHAVIOUR`.

pub(crate) mod careless;
pub(crate) mod starting;

use std::{
    io::{self, BufRead},
    process, thread,
    time::Duration,
};

use maelstrom::Context;
use serde_json::{Value, json};
use test_support::node_output::{reply, send, write_line};

struct Node {
    name: String,
    others: Vec<String>,
}

/// An echo node that stores all texts on disk.
struct Stored {
    /// The number of texts that were stored before this start.
    found: u64,
}

#[maelstrom::node]
impl Stored {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        Stored { found: ctx.storage().log_len() }
    }

    /// Stores the text and logs how many there were at the start.
    #[rpc(reply(echo))]
    fn echo(&mut self, ctx: &Context<Self>, echo: String) -> maelstrom::Result<String> {
        ctx.storage().append(&echo)?;
        maelstrom::log!(ctx, "found {}", self.found);
        Ok(echo)
    }
}

/// Runs as a node until the end of input.
pub(crate) fn run(behaviour: &str) {
    eprintln!("process {}", process::id());
    if behaviour == "persists its log" {
        return maelstrom::run::<Stored>().unwrap();
    }
    let mut node = Node { name: String::new(), others: Vec::new() };
    for line in io::stdin().lock().lines() {
        let message: Value = serde_json::from_str(&line.unwrap()).unwrap();
        match message["body"]["type"].as_str().unwrap_or_default() {
            "init" => node.init(&message, behaviour),
            "echo" => node.echo(&message, behaviour),
            _ => {}
        }
    }
}

impl Node {
    fn init(&mut self, message: &Value, behaviour: &str) {
        let names = message["body"]["node_ids"].as_array().unwrap();
        self.name = message["body"]["node_id"].as_str().unwrap().into();
        self.others = names.iter().map(|name| name.as_str().unwrap().to_owned()).collect();
        self.others.retain(|other| *other != self.name);
        match behaviour {
            "refuses init" => {
                self.reply(message, json!({"type": "error", "code": 11, "text": "not today"}));
            }
            "answers init with another type" => self.reply(message, json!({"type": "init_ko"})),
            "exits on init" => {
                eprintln!("no configuration");
                process::exit(2);
            }
            "does not read its input" if self.name == "n0" => {
                self.reply(message, json!({"type": "init_ok"}));
                thread::sleep(Duration::from_secs(3600));
            }
            "uses services" => {
                self.reply(message, json!({"type": "init_ok"}));
                self.send("lin-kv", json!({"type": "write", "key": "k", "value": [1], "msg_id": 1}));
                self.send("lin-kv", json!({"type": "read", "key": "k", "msg_id": 2}));
                self.send("lin-kv", json!({"type": "conquer", "msg_id": 3}));
                self.send("lin-tso", json!({"type": "ts"}));
            }
            _ => self.reply(message, json!({"type": "init_ok"})),
        }
    }

    fn echo(&self, message: &Value, behaviour: &str) {
        let mut reply = json!({"type": "echo_ok", "echo": message["body"]["echo"]});
        match behaviour {
            "prints to stdout" => {
                write_line("got an echo");
                write_line("");
                write_line(&format!(r#"{{"src":"{}","dest":"c0"}} "#, self.name).replace("src", "from"));
            }
            "sends to an unknown node" => self.send("n99", json!({})),
            "spoofs another node" => {
                let of_other = self.others.first().unwrap();
                reply["in_reply_to"] = message["body"]["msg_id"].clone();
                write_line(&json!({"src": of_other, "dest": message["src"], "body": reply}).to_string());
                return;
            }
            "spoofs an unknown node" => {
                write_line(&json!({"src": "n99", "dest": "n0", "body": {}}).to_string());
            }
            "replies late" => thread::sleep(Duration::from_millis(150)),
            "exits with status 3" => {
                for k in 0..40 {
                    self.send("n0", json!({"last": k}));
                }
                eprintln!("alas");
                process::exit(3);
            }
            "exits with status 0" => process::exit(0),
            "aborts" => process::abort(),
            "crashes on n0" if self.name == "n0" => process::exit(1),
            "floods n1" if self.name == "n0" => loop {
                for k in 0..1000 {
                    self.send("n1", json!({"k": k}));
                    eprintln!("flood {k}");
                }
            },
            "does not read its input" if message["body"]["msg_id"] == 1 => {
                let large = "x".repeat(1 << 16);
                for _ in 0..8 {
                    self.send("n0", json!({"large": large}));
                }
            }
            "sends gossip" => {
                for other in &self.others {
                    self.send(other, json!({"type": "gossip"}));
                }
            }
            _ => {}
        }
        self.reply(message, reply);
    }

    fn reply(&self, message: &Value, body: Value) {
        reply(&self.name, message, body);
    }

    fn send(&self, dest: &str, body: Value) {
        send(&self.name, dest, &body);
    }
}

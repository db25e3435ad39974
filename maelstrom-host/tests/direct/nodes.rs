//! The nodes of the tests.

use std::{io::stdin, thread, time::Duration};

use maelstrom::{Durable, DurableMap, Result, driver_api::wrapper::REPLICATED};
use maelstrom_replicated::Replicated;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    awkward_keys::Library,
    copies::tills::{Broken, Cents, Euros},
    tables::{Archive, Hotel},
    unknown_fields::{Account, Bank, FaxedAccount, Shop},
};

pub(crate) const VARIABLE: &str = "TEST_NODE";
/// More than fits into the buffers of two sockets.
pub(crate) const LONG_BYTES: usize = 24 << 20;

#[derive(Default)]
pub(crate) struct Counter {
    total: Durable<u64>,
}

#[maelstrom::node(not_atomic, durable(total))]
impl Counter {
    #[rpc(reply(total))]
    fn add(&mut self, delta: u64) -> u64 {
        *self.total += delta;
        *self.total
    }
}

/// A value that takes long to decode.
#[derive(PartialEq, Serialize, Deserialize)]
#[serde(from = "u8")]
struct Row(u8);

impl From<u8> for Row {
    fn from(number: u8) -> Self {
        if std::path::Path::new("slow").exists() {
            thread::sleep(Duration::from_micros(500));
        }
        Self(number)
    }
}

#[derive(Default)]
struct SlowLoader {
    rows: DurableMap<u64, Row>,
}

#[maelstrom::node(not_atomic, durable(rows))]
impl SlowLoader {
    #[rpc(reply(total))]
    fn add(&mut self, delta: u64) -> usize {
        self.rows.extend((0..delta).map(|number| (number, Row(0))));
        self.rows.len()
    }
}

#[derive(Default)]
struct Rows {
    rows: DurableMap<u64, u64>,
}

#[maelstrom::node(not_atomic, durable(rows))]
impl Rows {
    /// Changes this many rows.
    #[rpc(reply(total))]
    fn add(&mut self, delta: u64) -> usize {
        for number in 0..delta {
            *self.rows.entry(number).or_default() += 1;
        }
        self.rows.len()
    }
}

/// The fields of the example `replicated-kv`, whose backups each release has left.
#[derive(Default)]
struct Values {
    values: DurableMap<u64, Value>,
}

#[maelstrom::node(not_atomic, durable(values))]
impl Values {
    #[rpc(reply(value))]
    fn read(&self, key: u64) -> Option<&Value> {
        self.values.get(&key)
    }
}

pub(crate) fn run(name: &str) -> Result<()> {
    match name {
        "replicated" => maelstrom::run::<Replicated<Counter>>(),
        "slow-loader" => maelstrom::run::<Replicated<SlowLoader>>(),
        "rows" => maelstrom::run::<Rows>(),
        "replicated-rows" => maelstrom::run::<Replicated<Rows>>(),
        "values" => maelstrom::run::<Values>(),
        "replicated-archive" => maelstrom::run::<Replicated<Archive>>(),
        "replicated-hotel" => maelstrom::run::<Replicated<Hotel>>(),
        "library" => maelstrom::run::<Library>(),
        "replicated-library" => maelstrom::run::<Replicated<Library>>(),
        "euros" => maelstrom::run::<Euros>(),
        "cents" => maelstrom::run::<Cents>(),
        "replicated-euros" => maelstrom::run::<Replicated<Euros>>(),
        "replicated-cents" => maelstrom::run::<Replicated<Cents>>(),
        "replicated-broken" => maelstrom::run::<Replicated<Broken>>(),
        "replicated-bank" => maelstrom::run::<Replicated<Bank<Account>>>(),
        "replicated-faxed-bank" => maelstrom::run::<Replicated<Bank<FaxedAccount>>>(),
        "bank" => maelstrom::run::<Bank<Account>>(),
        "faxed-bank" => maelstrom::run::<Bank<FaxedAccount>>(),
        "shop" => maelstrom::run::<Shop>(),
        "durable" => maelstrom::run::<Counter>(),
        _ => run_by_hand(name == "talker"),
    }
}

/// Runs a handwritten node that has no guard of its own, and logs the `note` of each message. As `talker` the node claims to
/// be replicated, and as `witness` it does not.
fn run_by_hand(is_replicated: bool) -> Result<()> {
    let mut gathered = Vec::new();

    for line in stdin().lines() {
        let message: Value = line?.parse().unwrap_or_default();
        let (sender, body) = (&message["src"], &message["body"]);

        let send_to = |sender: &Value, body: &str| {
            println!(r#"{{"src":{},"dest":{sender},"body":{body}}}"#, message["dest"]);
        };
        let send = |body: String| send_to(sender, &body);
        let text = |bytes| format!(r#"{{"type":"text_ok","in_reply_to":1,"text":"{}"}}"#, "x".repeat(bytes));

        if let Some(note) = body["note"].as_str() {
            eprintln!("noted {note}");
        }
        match body["type"].as_str() {
            Some("init") => {
                send(json!({"type": "init_ok", "in_reply_to": 1, REPLICATED: is_replicated}).to_string());
            }
            Some("text") => send(text(serde_json::from_value(body["bytes"].clone())?)),
            // The node collects `count` of these requests, and then answers them all at once.
            Some("gather") => {
                gathered.push(sender.clone());

                if body["count"] == gathered.len() {
                    let reply = text(serde_json::from_value(body["bytes"].clone())?);
                    gathered.drain(..).for_each(|sender| send_to(&sender, &reply));
                }
            }
            Some("talk") => {
                send(text(LONG_BYTES));
                send(text(1));
                println!("{}", json!({"src": "n1", "dest": "n3", "body": {"type": "any"}}));
            }
            _ => {}
        }
    }
    Ok(())
}

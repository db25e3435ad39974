//! The node that wrote `data/4a5c8abb/durable`: a `Durable`, two `DurableMap`s, a renamed field, and idempotency keys.

use std::fs;

use maelstrom::{Durable, DurableMap, Error, Result};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::hosts::{Hosts, copy_of, data};

struct Till {
    total: Durable<u64>,
    items: DurableMap<(String, u8), Vec<i64>>,
    /// It was emptied, and must not get its first values again.
    samples: DurableMap<u8, u8>,
}

impl Default for Till {
    fn default() -> Self {
        Self { total: 0.into(), items: DurableMap::new(), samples: [(1, 1)].into() }
    }
}

#[maelstrom::node(durable(total, items(rename = "stock"), samples))]
impl Till {
    #[rpc]
    fn put(&mut self, item: String, values: Vec<i64>) {
        self.items.insert((item, 1), values);
    }

    #[rpc]
    fn remove(&mut self, item: String) -> Result<()> {
        self.items.remove(&(item, 1)).ok_or_else(|| Error::key_does_not_exist("no such item"))?;
        self.samples.clear();
        Ok(())
    }

    #[rpc(reply(total))]
    fn add(&mut self, delta: u64) -> u64 {
        *self.total += delta;
        *self.total
    }

    #[rpc(reply(state))]
    fn read(&self) -> serde_json::Value {
        serde_json::json!([*self.total, self.items.iter().collect::<Vec<_>>(), self.samples.len()])
    }
}

#[test]
fn fields_are_read_whole_and_keyed_requests_do_not_run_again() {
    let requests = fs::read_to_string(data("durable/requests.jsonl")).unwrap();
    let expected = fs::read_to_string(data("durable/expected.txt")).unwrap();
    let folder = copy_of("durable/storage");

    // The second start finds whatever the first has rewritten.
    for _ in 0..2 {
        let mut hosts = start(&folder);

        // The host has sent `init`.
        for (request, member) in requests.lines().skip(1).zip(expected.lines()) {
            let reply = hosts.call("n0", request.parse::<Value>().unwrap()["body"].take());

            let (name, value) = member.split_once(':').unwrap();
            assert_eq!(reply[name.trim_matches('"')].to_string(), value, "{reply}");
        }
    }
}

#[test]
fn a_stored_key_refuses_another_request() {
    let folder = copy_of("durable/storage");

    assert_eq!(start(&folder).call("n0", add_one("order-17"))["code"], 12);
}

#[test]
fn new_writes_add_to_the_stored_ones() {
    let expected = json!([43, [[["new", 1], [5]], [["té", 1], [-1, 9_007_199_254_740_993_i64]]], 0]);
    let folder = copy_of("durable/storage");

    start(&folder).call("n0", json!({"type": "put", "item": "new", "values": [5]}));
    for _ in 0..2 {
        assert_eq!(start(&folder).call("n0", add_one("order-19"))["total"], 43);
    }

    assert_eq!(start(&folder).call("n0", json!({"type": "read"}))["state"], expected);
}

fn add_one(key: &str) -> Value {
    json!({"type": "$once", "key": key, "request": {"type": "add", "delta": 1}})
}

fn start(storage: &TempDir) -> Hosts<Till> {
    Hosts::start(&["n0"], [("n0", storage.path().to_owned())])
}

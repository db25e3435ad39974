//! The node that wrote a release's `data/COMMIT/gossip`: durable gossip of each type, a typed map, and a reliable message that still waits
//! for `n1`.
//!
//! Each release with such data includes this file as a module.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
};

use maelstrom::{
    Context, Gossip, Result,
    gossip::{AwMap, Counter, Max, Merge, OrMap, OrSet, Register},
};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::files::{copy_of, data};
use crate::r4a5c8abb::hosts::Hosts;

#[derive(Debug, Default, Merge)]
struct Shared {
    seen: BTreeSet<u64>,
    names: BTreeMap<String, Register<String>>,
    items: OrMap<String, Counter>,
    tags: OrSet<String>,
    peak: Max<u64>,
    stock: AwMap<String, Counter>,
    notes: AwMap<String, Register<String>>,
}

#[derive(Debug, Default)]
struct Keeper {
    shared: Gossip<Shared>,
}

#[maelstrom::node(gossip(shared(durable)))]
impl Keeper {
    #[rpc]
    fn fill(&mut self, ctx: &Context<Self>) -> Result<()> {
        self.shared.edit().seen().insert(7);
        self.shared.edit().names().entry("a".to_owned()).set("first".to_owned());
        self.shared.edit().peak().record(9);
        for key in ["kept", "removed"] {
            self.shared.edit().items().entry(key.to_owned()).add(3);
            self.shared.edit().tags().insert(key.to_owned());
            self.shared.edit().stock().entry(key.to_owned()).add(4);
            self.shared.edit().stock().entry(key.to_owned()).add(1);
            self.shared.edit().notes().entry(key.to_owned()).set("old".to_owned());
            self.shared.edit().notes().entry(key.to_owned()).set("new".to_owned());
        }
        self.shared.edit().items().remove("removed");
        self.shared.edit().tags().remove("removed");
        self.shared.edit().stock().remove("removed");
        self.shared.edit().notes().remove("removed");
        ctx.storage().map::<(u8, u8), u64>("cells").put(&(1, 2), &42)?;
        ctx.peer("n1").credit(5)
    }

    #[rpc(reply(state))]
    fn read(&self, ctx: &Context<Self>) -> Result<serde_json::Value> {
        let cell = ctx.storage().map::<(u8, u8), u64>("cells").get(&(1, 2))?;
        let Shared { seen, names, items, tags, peak, stock, notes } = &*self.shared;
        Ok(serde_json::json!([seen, names, items, tags, peak, stock, notes, cell]))
    }

    #[message(reliable)]
    fn credit(&self, amount: u64) {
        let _ = amount;
    }
}

#[test]
fn gossip_and_a_typed_map_are_read_whole() {
    let member = fs::read_to_string(data("gossip/expected.txt")).unwrap();
    let expected: Value = format!("{{{member}}}").parse().unwrap();
    let folder = copy_of("gossip/storage");

    // The second start finds whatever the first has rewritten.
    for _ in 0..2 {
        assert_eq!(start(&folder).call("n0", json!({"type": "read"}))["state"], expected["state"]);
    }
}

#[test]
fn new_writes_add_to_the_stored_ones() {
    let expected = json!([[7], {"a": "first"}, {"kept": 6}, ["kept"], 9, {"kept": 10}, {"kept": "new"}, 42]);
    let folder = copy_of("gossip/storage");

    start(&folder).call("n0", json!({"type": "fill"}));

    assert_eq!(start(&folder).call("n0", json!({"type": "read"}))["state"], expected);
}

#[test]
fn a_waiting_reliable_message_is_sent_under_its_number() {
    let folder = copy_of("gossip/storage");
    let mut hosts = start(&folder);

    // A request shows the node that its cluster is up.
    hosts.call("n0", json!({"type": "read"}));

    let batch = hosts.deliver_until(|message| message["body"]["type"] == "$reliable");
    assert_eq!(batch["messages"], json!([{"type": "credit", "amount": 5}]));
    assert_eq!(batch["stream"], super::RELIABLE_STREAM);
    assert_eq!(batch["first"], 0);
}

fn start(storage: &TempDir) -> Hosts<Keeper> {
    Hosts::start(&["n0", "n1"], [("n0", storage.path().to_owned())])
}

//! The node that wrote the samples `gossip` with the key `author`: durable gossip of each type, a typed map, and a reliable message that still waits
//! for `n1`.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{
    Context, Gossip, Result,
    gossip::{AwMap, Counter, Max, Merge, OrMap, OrSet, Register},
};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::{hosts::Hosts, samples};

/// Each release, with the stream of the reliable message that waits in its sample. The second has a stream for each start.
const SAMPLES: [(&str, u64); 2] = [("a4f57fb6", 129_961_608_632_642), ("4a5c8abb", 239_556_312_688_433)];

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
    for (release, _) in SAMPLES {
        let member = samples::read(release, "gossip/expected.txt");
        let expected: Value = format!("{{{member}}}").parse().unwrap();
        let folder = samples::copy(release, "gossip/storage");

        // The second start finds whatever the first has rewritten.
        for _ in 0..2 {
            assert_eq!(state(&mut start(&folder)), expected["state"], "{release}");
        }
    }
}

#[test]
fn new_writes_add_to_the_stored_ones() {
    let expected = json!([[7], {"a": "first"}, {"kept": 6}, ["kept"], 9, {"kept": 10}, {"kept": "new"}, 42]);

    for (release, _) in SAMPLES {
        let folder = samples::copy(release, "gossip/storage");

        let mut hosts = start(&folder);
        hosts.call("n0", json!({"type": "fill"}));
        assert_eq!(state(&mut hosts), expected, "{release}");
        drop(hosts);

        assert_eq!(state(&mut start(&folder)), expected, "{release}");
    }
}

#[test]
fn what_was_removed_from_an_aw_map_stays_removed_when_a_peer_still_has_it() {
    let author = json!(["n0", 1_077_235_116_481_u64]);
    let note = json!([[1_798_592_737_180_549_u64, author], "new"]);
    let deltas = json!([
        {"stock": [[], ["removed", [author, 2], [author, 1, 1], [2, 5]], null]},
        {"notes": [[], ["removed", [author, 4], note, null], null]},
        {"seen": 8},
    ]);
    let gossip =
        json!({"type": "shared.gossip", "link": [1, null, 3, 0, "0"], "batch": [1, deltas], "group": [0, 3]});
    let folder = samples::copy("a4f57fb6", "gossip/storage");
    let mut hosts = start(&folder);

    hosts.send("n1", "n0", &gossip);

    let expected =
        json!([[7, 8], {"a": "first"}, {"kept": 3}, ["kept"], 9, {"kept": 5}, {"kept": "new"}, 42]);
    assert_eq!(state(&mut hosts), expected);
}

#[test]
fn a_waiting_reliable_message_is_sent_under_its_number() {
    for (release, stream) in SAMPLES {
        let folder = samples::copy(release, "gossip/storage");
        let mut hosts = start(&folder);

        // A request shows the node that its cluster is up.
        state(&mut hosts);

        let batch = hosts.deliver_until(|message| message["body"]["type"] == "$reliable");
        assert_eq!(batch["messages"], json!([{"type": "credit", "amount": 5}]));
        assert_eq!(batch["stream"], stream);
        assert_eq!(batch["first"], 0);
    }
}

fn state(hosts: &mut Hosts<Keeper>) -> Value {
    hosts.call("n0", json!({"type": "read"}))["state"].take()
}

fn start(storage: &TempDir) -> Hosts<Keeper> {
    Hosts::start(&["n0", "n1"], [("n0", storage.path().to_owned())])
}

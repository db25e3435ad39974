//! Tests of how a node handles deltas from other versions, and its own deltas across stops and restarts.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use maelstrom::{
    Gossip,
    gossip::{Counter, Merge, Register},
    testing::{TestNode, Value, json},
};
use serde::{Deserialize, Serialize};
use test_support::time::ms;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Address {
    host: u64,
    port: Option<u16>,
}

#[derive(Debug, Default, Merge)]
struct Data {
    addresses: BTreeSet<Address>,
    counts: BTreeMap<u8, Counter>,
    tags: Register<HashSet<u64>>,
    level: Register<Option<f64>>,
}

#[derive(Debug, Default)]
struct Node {
    data: Gossip<Data>,
}

#[maelstrom::node(gossip(data(durable, buffer_bytes = 10_000)))]
impl Node {
    #[rpc]
    fn divide(&mut self, by: f64) {
        self.data.edit().level().set(Some(1.0 / by));
    }
}

fn node() -> TestNode<Node> {
    TestNode::new("n0", ["n0", "n1", "n2"])
}

fn give(node: &mut TestNode<Node>, deltas: &[Value]) {
    node.send(
        "n1",
        json!({"type": "data.gossip", "link": [7, null, 1, 0, "0"], "batch": [1, deltas], "group": [0, 1]}),
    );
}

/// Returns what the node sends to an empty peer that acknowledges each batch.
fn taken(node: &mut TestNode<Node>) -> BTreeSet<String> {
    let mut deltas = BTreeSet::new();

    for _ in 0..10 {
        node.advance(ms(200));

        for message in node.sent().into_iter().filter(|message| message.dest == "n2") {
            let body = message.body.payload;
            let Some(batch) = body["batch"][1].as_array() else { continue };
            deltas.extend(batch.iter().map(Value::to_string));

            let link = json!([8, body["link"][0], 0, 0, "0"]);
            let merged = body["group"][1].as_u64().unwrap_or(0);
            node.send(
                "n2",
                json!({"type": "data.gossip", "link": link, "acks": [body["batch"][0]], "merged": merged}),
            );
        }
    }
    deltas
}

fn count(node: &mut TestNode<Node>) {
    node.state_mut().data.edit().counts().entry(0).add(1);
}

#[test]
fn deltas_of_other_versions_are_relayed_stored_and_compacted_as_written() {
    let written = [
        json!({"addresses": {"host": 1}}),
        json!({"addresses": {"host": 2, "port": 80, "zone": "a"}}),
        json!({"addresses": {"host": 2, "port": 80, "zone": "b"}}),
        json!({"addresses": {"host": 2, "port": 80}}),
        json!({"addresses": {"host": 3, "port": 80, "zone": "a"}}),
        json!({"owners": "eve"}),
    ];
    let expected: BTreeSet<String> = written.iter().map(Value::to_string).collect();

    let mut node = node();
    give(&mut node, &written);
    assert_eq!(taken(&mut node), expected);
    assert_eq!(node.state().data.addresses.len(), 3);

    for _ in 0..1_000 {
        count(&mut node);
    }
    node.advance(ms(1));
    node.sent();
    node.restart();
    assert!(node.storage().part("data").first_index() > 0);

    let mut restored = taken(&mut node);
    restored.retain(|delta| !delta.contains("counts"));
    assert_eq!(restored, expected);
}

#[test]
fn values_without_a_fixed_order_are_superseded() {
    let mut node = node();
    for first in 0..500 {
        node.state_mut().data.edit().tags().set((first..first + 20).collect());
    }

    assert_eq!(taken(&mut node).len(), 1);
}

#[test]
fn a_value_that_json_would_change_is_refused() {
    let mut node = node().allow_failures();

    node.request(json!({"type": "divide", "by": 0.0})).unwrap_err();
    assert_eq!(node.state().data.level.get(), None);
}

#[test]
fn a_durable_counter_gets_a_share_for_each_start_that_changes_it() {
    let mut node = node();
    for start in 0..10 {
        if start % 2 == 0 {
            count(&mut node);
            count(&mut node);
        }
        node.advance(ms(1));
        node.restart();
    }

    assert_eq!(node.state().data.counts.deltas().count(), 5);
    assert_eq!(node.state().data.counts[&0].value(), 10);
}

#[test]
fn a_clean_stop_sends_all_that_is_not_acknowledged() {
    // The larger number does not fit into the log, so a repair begins at the next interval.
    for (hosts, pause) in [(2, 0), (2, 200), (2_000, 0), (2_000, 200)] {
        let mut stopping = node();
        taken(&mut stopping);

        stopping
            .state_mut()
            .data
            .edit()
            .addresses()
            .extend((1..hosts).map(|host| Address { host, port: None }));
        if pause > 0 {
            stopping.advance(ms(pause));
        }
        stopping.sent();

        stopping.state_mut().data.edit().addresses().insert(Address { host: 0, port: None });
        stopping.shutdown().unwrap();

        let mut staying = TestNode::<Node>::new("n2", ["n0", "n1", "n2"]);
        for message in stopping.sent().into_iter().filter(|message| message.dest == "n2") {
            staying.send("n0", message.body.payload);
        }
        assert_eq!(staying.state().data.addresses.len() as u64, hosts);
    }
}

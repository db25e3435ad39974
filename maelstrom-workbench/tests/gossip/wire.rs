//! Tests of a single gossiping node: its messages, its storage, and misuse of the API.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{
    Gossip,
    gossip::{Counter, Peers, Register},
    testing::{TestNode, Value, json},
};

#[derive(Debug, Default)]
struct Node {
    seen: Gossip<BTreeSet<u64>>,
    total: Gossip<Counter>,
    level: Gossip<Register<f64>>,
    undeclared: Gossip<Counter>,
}

#[maelstrom::node(gossip(seen, total(durable), level))]
impl Node {
    #[rpc]
    fn add(&mut self, times: u64) {
        for _ in 0..times {
            self.total.add(1);
        }
    }

    #[rpc]
    fn divide(&mut self, by: f64) {
        self.level.set(1.0 / by);
    }

    #[rpc]
    fn forget(&mut self) {
        self.undeclared.add(1);
    }

    #[rpc]
    fn choose(&mut self) {
        self.seen.set_peers(["n0"]);
    }
}

fn node() -> TestNode<Node> {
    TestNode::new("n1", ["n0", "n1"]).allow_failures()
}

fn sent(node: &mut TestNode<Node>, kind: &str) -> Vec<Value> {
    let payloads = node.sent().into_iter().map(|message| message.body.payload);
    payloads.filter(|payload| payload["type"] == kind).collect()
}

#[test]
fn a_malformed_delta_is_logged_and_changes_nothing() {
    let mut node = node();
    node.send(
        "n0",
        json!({"type": "seen.gossip", "link": [7, null, 4, 0, "0"], "batch": [9, [1, "two", [], 4]], "group": [0, 4]}),
    );

    assert_eq!(*node.state().seen, BTreeSet::from([1, 4]));
    assert!(
        node.logs()
            .concat()
            .contains("a delta can't be read, and is kept for other versions: invalid type: string \"two\"")
    );

    // Sending it again would not help.
    node.advance(Duration::from_millis(500));
    assert_eq!(sent(&mut node, "seen.gossip")[0]["acks"], json!([9]));
}

#[test]
fn a_peer_that_is_too_old_is_refused_with_advice() {
    for packet in [
        json!({"type": "seen.gossip", "link": [7, null, 1, 0, "a"], "batch": [9, []]}),
        json!({"type": "seen.gossip", "link": [7, null, 1, 0, "0"], "batch": [9, [1]]}),
        json!({"type": "seen.gossip", "link": [7, null, 1, 0, "0"], "batch": [9, []], "acks": [1]}),
    ] {
        let mut node = node();
        node.send("n0", &packet);
        node.advance(Duration::from_millis(500));

        let log = node.logs().concat();
        assert!(
            log.contains(
                "upgrade all nodes to the release that the changelog names first, or stop the whole service"
            ),
            "{packet}: {log}"
        );

        assert!(node.state().seen.is_empty(), "{packet}");
        assert!(sent(&mut node, "seen.gossip").iter().all(|sent| sent["acks"].is_null()), "{packet}");
    }
}

#[test]
fn no_header_makes_a_node_fail() {
    let numbers = [0, 1, u64::MAX];
    let mut node = node();
    node.request(json!({"type": "add", "times": 100})).unwrap();
    node.advance(Duration::ZERO);
    let life = sent(&mut node, "total.gossip")[0]["link"][0].clone();

    for (index, flags) in (0..27 * 4).zip(["0", "b1+", "d2", "g0"].into_iter().cycle()) {
        let [a, b, c] = [1, 3, 9].map(|digit| numbers[index / 4 / digit % 3]);
        let reports = json!([["n1", [a, b, ["n0", "n1"], ["n9"]]], ["n0", [b, c, ["n1"], ["n0", "n1"]]]]);
        let sketch = "A/z9".repeat([0, 1, 192][index % 3]);
        let acks: Vec<u64> = (0..=index as u64).chain([b]).collect();

        node.send("n0", json!({
            "type": "total.gossip", "link": [a, life, b, c, flags], "acks": acks, "batch": [c, []],
            "question": [a, b, c], "answer": [c, sketch], "roster": a, "merged": b, "group": [a, c], "reports": reports,
        }));
        node.advance(Duration::from_millis(200));
    }

    assert_eq!(node.failures().len(), 0);
    assert_eq!(node.state().total.value(), 100);
}

#[test]
fn only_the_last_step_of_a_counter_is_sent() {
    let mut node = node();
    node.request(json!({"type": "add", "times": 100})).unwrap();
    node.advance(Duration::ZERO);

    assert_eq!(sent(&mut node, "total.gossip")[0]["batch"][1].as_array().unwrap().len(), 1);
}

#[test]
fn a_durable_state_is_compacted_and_loaded() {
    let mut node = node();
    for _ in 0..10 {
        node.request(json!({"type": "add", "times": 1_000})).unwrap();
    }
    node.restart();

    let storage = node.storage().part("total");
    assert!(storage.log_len() - storage.first_index() < 1_000);
    assert_eq!(node.state().total.value(), 10_000);
}

#[test]
fn mistakes_are_named_and_change_nothing() {
    for (request, cause) in [
        (json!({"type": "divide", "by": 0.0}), "cannot be serialized to JSON and read back"),
        (json!({"type": "forget"}), "declare it with `#[maelstrom::node(gossip(field))]`"),
        (json!({"type": "choose"}), "needs the gossip option `peers = Peers::Topology`"),
    ] {
        let mut node = node();
        node.request(request).unwrap_err();

        assert!(format!("{:?}", node.failures()).contains(cause), "{cause}");
        assert_eq!((node.state().level.get(), node.state().undeclared.value()), (None, 0));
    }
}

#[derive(Default)]
struct Hashed {
    seen: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(gossip(seen))]
impl Hashed {}

/// The random numbers of a saved trace follow from it.
#[test]
fn the_hash_of_the_protocol_is_that_of_steps_of_version_2() {
    let mut node = TestNode::<Hashed>::new("n1", ["n0", "n1"]);
    node.advance(Duration::from_secs(1));

    assert_eq!(format!("{:-?}", node.state().seen), "({}, 14827210715196537231)");
}

#[derive(Default)]
struct Lonely {
    seen: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(gossip(seen(peers = Peers::tree(0))))]
impl Lonely {}

#[test]
#[should_panic = "`peers` has the number 0"]
fn a_graph_without_links_is_refused() {
    TestNode::<Lonely>::new("n1", ["n0", "n1"]);
}

#[test]
fn the_number_of_peers_has_a_limit() {
    let mut node = node();
    for stranger in 0..5_000 {
        node.send(format!("x{stranger}"), json!({"type": "seen.gossip", "link": [7, null, 0, 0, "0"]}));
    }

    assert!(node.logs().concat().contains("gossip has 4098 peers, and takes no more"));
}

#[derive(Default)]
struct Choosing {
    seen: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(gossip(seen(peers = Peers::Topology)))]
impl Choosing {}

#[test]
fn a_link_ends_only_when_neither_end_wants_it() {
    let mut node = TestNode::<Choosing>::new("n1", ["n0", "n1"]);
    let hear = |flags| json!({"type": "seen.gossip", "link": [7, null, 0, 0, flags]});
    let still_probes = |node: &mut TestNode<Choosing>| {
        node.advance(Duration::from_secs(30));
        node.sent();
        node.advance(Duration::from_secs(30));
        !node.sent().is_empty()
    };

    node.send("n0", hear("0"));
    node.state_mut().seen.set_peers([""; 0]);
    assert!(still_probes(&mut node));

    node.send("n0", hear("g0"));
    assert!(!still_probes(&mut node));
}

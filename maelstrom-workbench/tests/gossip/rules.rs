// Checks of single rules, with messages that are carried by hand. `checks.rs` includes this file.

use std::{collections::BTreeSet, ops::Range, time::Duration};

use maelstrom::{
    Handle, Message, Result,
    testing::{TestNode, Value, json},
};
use runtime::gossip::{AwMap, Gossip, Max, Peers, Register};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::gossip::network::{Network, exchange, start};

checks![
    an_overwritten_key_outlives_any_lost_message,
    changes_arrive_in_order,
    a_restarted_node_ignores_changes_that_build_on_its_earlier_state,
    pieces_that_a_peer_has_dropped_are_sent_again,
    a_wait_ends_when_the_replicas_have_the_change,
    waits_leave_no_mesh_behind,
    the_only_founder_waits_to_be_found,
    empty_nodes_catch_up_with_the_farthest_member,
    sides_that_forgot_each_other_find_back_together,
    an_empty_hub_gets_one_copy,
    an_old_version_keeps_what_it_can_not_read,
    an_old_version_removes_what_it_can_not_read,
    no_write_loses_against_a_removed_value,
    an_old_version_shows_the_last_value_that_it_could_read,
];

struct Table {
    peers: Peers,
    rows: Gossip<AwMap<u64, Register<Value>>>,
}

#[maelstrom::node(crate = runtime, gossip(rows(peers = self.peers, message_bytes = 1_000)))]
impl Table {
    #[init]
    fn new(peers: Peers) -> Self {
        Self { peers, rows: Gossip::default() }
    }

    #[rpc]
    async fn put(node: &Handle<Self>, key: u64, replicas: usize) -> Result<()> {
        node.with(|table| table.rows.entry(key).set(json!(0)));
        node.with(|table| table.rows.wait_for_replicas(replicas)).await
    }
}

/// Returns a cluster that is at rest.
fn tables(size: usize, peers: Peers) -> Network<Table> {
    let mut network = Network::new((0..size).map(|node| start::<Table>(peers, node, size, node as u64)));

    if peers == Peers::Topology {
        for (index, node) in network.nodes.iter_mut().enumerate() {
            node.state_mut().rows.set_peers([index + 1, index + size - 1].map(|peer| format!("n{}", peer % size)));
        }
    }

    network.run(10_000);
    network
}

fn write(network: &mut Network<Table>, node: usize, keys: Range<u64>) {
    for key in keys {
        network.nodes[node].state_mut().rows.entry(key).set(json!(key));
    }
}

/// Writes at `n1`, and returns the messages with that change.
fn write_and_hold(network: &mut Network<Table>, keys: Range<u64>) -> Vec<Message<Value>> {
    write(network, 1, keys);
    network.sent_by(1, 200)
}

fn lengths(network: &Network<Table>) -> Vec<usize> {
    network.nodes.iter().map(|node| node.state().rows.len()).collect()
}

fn an_overwritten_key_outlives_any_lost_message() {
    for (lost, stops_cleanly) in [0, 1, 2].into_iter().flat_map(|lost| [(lost, false), (lost, true)]) {
        let mut network = tables(2, Peers::Hub);
        write(&mut network, 1, 0..30);
        network.run(5_000);

        let mut messages = write_and_hold(&mut network, 0..30);
        if stops_cleanly {
            network.nodes[1].shutdown().expect("nothing fails");
            messages = network.nodes[1].sent();
        }

        messages.remove(lost);
        for message in messages.iter().rev() {
            network.deliver(message);
            require_eq!(Loss, lengths(&network)[0], 30);
        }

        network.nodes[1].restart_with(Peers::Hub);
        network.run(5_000);
        require_eq!(Loss, lengths(&network), [30, 30]);
    }
}

fn changes_arrive_in_order() {
    let mut network = tables(2, Peers::Hub);
    let first = write_and_hold(&mut network, 0..1);
    let second = write_and_hold(&mut network, 1..2);

    network.deliver(&second[0]);
    let in_between = lengths(&network);
    network.deliver(&first[0]);

    require_eq!(Loss, lengths(&network), [2, 2]);
    assert_eq!(in_between, [0, 2]);
}

fn a_restarted_node_ignores_changes_that_build_on_its_earlier_state() {
    let mut network = tables(2, Peers::Hub);
    write(&mut network, 1, 0..1);
    network.run(5_000);

    network.nodes[0].restart_with(Peers::Hub);
    write(&mut network, 1, 1..2);
    network.run(5_000);

    require_eq!(Loss, lengths(&network), [2, 2]);
}

fn pieces_that_a_peer_has_dropped_are_sent_again() {
    let mut network = tables(2, Peers::Hub);
    let late = write_and_hold(&mut network, 0..1);
    network.nodes[1].restart_with(Peers::Hub);
    network.run(5_000);

    let pieces = write_and_hold(&mut network, 0..30);
    network.deliver(&pieces[0]);

    // A message of the earlier life makes the receiver begin again.
    network.deliver(&late[0]);
    network.run(10_000);

    require_eq!(Divergence, lengths(&network), [30, 30]);
}

/// Returns the number of hops until the reply.
fn put(network: &mut Network<Table>, node: usize, key: u64, replicas: usize) -> usize {
    let request = network.nodes[node].start_request("c1", json!({"type": "put", "key": key, "replicas": replicas}));

    for hops in 0..100 {
        // Timers without a delay have run before the first hop.
        network.nodes[node].advance(Duration::ZERO);

        if let Some(reply) = network.nodes[node].reply(request) {
            reply.expect("there are enough members");

            let copies = network.nodes.iter().filter(|node| node.state().rows.contains_key(&key)).count();
            require!(FalseClaim, copies >= replicas, "{copies} of {replicas} replicas have the key");
            return hops;
        }
        network.tick();
    }
    panic!("the wait does not end");
}

fn a_wait_ends_when_the_replicas_have_the_change() {
    for replicas in 2..=5 {
        let mut network = tables(5, Peers::Hub);

        // The first wait opens the links.
        put(&mut network, 1, 0, replicas);
        network.run(3_000);

        for key in 1..10 {
            assert_eq!(put(&mut network, 1, key, replicas), 2);
        }
    }
}

fn waits_leave_no_mesh_behind() {
    let mut network = tables(9, Peers::Hub);
    for node in 0..9 {
        put(&mut network, node, node as u64, 5);
    }
    network.run(10_000);

    let to_hub = write_and_hold(&mut network, 10..11);
    assert_eq!(to_hub.len(), 1);

    // The links that stand by serve as detours.
    network.split = 1;
    network.run(4_000);
    assert_eq!(lengths(&network)[1..], [10; 8]);
}

/// Runs until all nodes have caught up, each of which then has this many keys.
fn catch_up(network: &mut Network<Table>, keys: usize) {
    for _ in 0..3_000 {
        let ready: Vec<_> = network.nodes.iter().map(|node| &node.state().rows).filter(|rows| rows.is_caught_up()).collect();

        for rows in &ready {
            require_eq!(FalseClaim, rows.len(), keys);
        }
        if ready.len() == network.nodes.len() {
            return;
        }
        network.tick();
    }
    panic!("not all nodes catch up");
}

fn the_only_founder_waits_to_be_found() {
    let mut network = Network::new((0..3).map(|node| start(Peers::Hub, node, node + 1, 0)));
    write(&mut network, 1, 0..1);
    network.run(10_000);

    for node in 0..3 {
        network.nodes[node] = start(Peers::Hub, node, node + 1, 1);
        catch_up(&mut network, 1);
    }
}

fn empty_nodes_catch_up_with_the_farthest_member() {
    for peers in [Peers::tree(1), Peers::tree(2), Peers::random(2), Peers::Topology, Peers::All] {
        let mut network = tables(9, peers);
        write(&mut network, 8, 0..300);

        for node in &mut network.nodes[..8] {
            node.restart_with(peers);
        }
        catch_up(&mut network, 300);
    }
}

fn sides_that_forgot_each_other_find_back_together() {
    for peers in [Peers::Hub, Peers::tree(1), Peers::Topology, Peers::All] {
        for (split, writer) in [(1, 0), (1, 2), (3, 1), (3, 5)] {
            let mut network = tables(6, peers);
            network.split = split;

            for (side, others) in [(0, split..6), (5, 0..split)] {
                for other in others {
                    network.nodes[side].state_mut().rows.forget_peer(format!("n{other}"));
                }
                write(&mut network, side, side as u64..side as u64 + 1);
            }
            network.run(30_000);

            network.split = 0;
            write(&mut network, writer, 9..10);
            network.run(15_000);
            require_eq!(Divergence, lengths(&network), [3; 6]);
        }
    }
}

fn an_empty_hub_gets_one_copy() {
    const BYTES: usize = 200_000;

    let mut network = tables(12, Peers::Hub);
    for key in 0..10 {
        network.nodes[1].state_mut().rows.entry(key).set(json!("x".repeat(BYTES / 10)));
    }
    network.run(5_000);

    network.bytes = 0;
    network.nodes[0].restart_with(Peers::Hub);
    network.run(10_000);

    assert_eq!(lengths(&network), [10; 12]);
    require_eq!(Cost, network.bytes / BYTES, 1);
}

/// What the old version reads of a row. The new version has any JSON.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Row {
    size: u64,
}

trait Cell: Clone + PartialEq + Serialize + DeserializeOwned + 'static {
    type Tag: Ord + Clone + Serialize + DeserializeOwned;
}

impl Cell for Row {
    type Tag = u8;
}

impl Cell for Value {
    type Tag = u64;
}

struct Version<C: Cell> {
    rows: Gossip<AwMap<u64, Register<C>>>,
    tags: Gossip<BTreeSet<C::Tag>>,
    peaks: Gossip<AwMap<u64, Max<C::Tag>>>,
}

#[maelstrom::node(crate = runtime, gossip(rows(durable), tags(durable), peaks))]
impl<C: Cell> Version<C> {
    #[init]
    fn new() -> Self {
        Self { rows: Gossip::default(), tags: Gossip::default(), peaks: Gossip::default() }
    }
}

/// Returns two nodes with a row that the old one reads in part, and a row and a tag that it can't read.
fn versions() -> (TestNode<Version<Row>>, TestNode<Version<Value>>) {
    let mut old = start((), 0, 2, 0);
    let mut new = start::<Version<Value>>((), 1, 2, 1);

    new.state_mut().rows.entry(1).set(json!({"size": 5, "unit": "m"}));
    new.state_mut().rows.entry(2).set(json!("huge"));
    new.state_mut().tags.insert(1_000);

    exchange(&mut old, &mut new);
    (old, new)
}

fn an_old_version_keeps_what_it_can_not_read() {
    let (mut old, _) = versions();
    old.restart();

    let mut empty = start::<Version<Value>>((), 1, 2, 2);
    exchange(&mut old, &mut empty);

    let Version { rows, tags, .. } = empty.state();
    require_eq!(Loss, json!([**rows, **tags]), json!([{"1": {"size": 5, "unit": "m"}, "2": "huge"}, [1_000]]));
}

fn an_old_version_removes_what_it_can_not_read() {
    let (mut old, mut new) = versions();

    for key in [1, 2] {
        old.state_mut().rows.remove(&key);
    }
    exchange(&mut old, &mut new);

    require_eq!(Leftover, new.state().rows.len(), 0);
}

fn an_old_version_shows_the_last_value_that_it_could_read() {
    let (mut old, mut new) = versions();

    for _ in 0..5 {
        new.state_mut().rows.entry(1).set(json!("x".repeat(3_000)));
        exchange(&mut old, &mut new);

        old.restart();
        require_eq!(Loss, json!(*old.state().rows), json!({"1": {"size": 5}}));
    }
    assert!(old.storage().part("rows").first_index() > 0, "the disk was compacted");

    new.state_mut().rows.remove(&1);
    exchange(&mut old, &mut new);
    require_eq!(Leftover, old.state().rows.len(), 0);
}

fn no_write_loses_against_a_removed_value() {
    let (mut old, mut new) = versions();
    old.state_mut().peaks.entry(1).record(9);
    exchange(&mut old, &mut new);

    new.state_mut().peaks.remove(&1);
    new.state_mut().peaks.entry(1).record(1_000);
    exchange(&mut old, &mut new);

    new.state_mut().peaks.remove(&1);
    old.state_mut().peaks.entry(1).record(3);
    exchange(&mut old, &mut new);

    require_eq!(Loss, json!(*new.state().peaks), json!({"1": 3}));
}

//! Tests of the wrapper around `raft`, in cases that random runs seldom or never reach.

use libraries::raft_kv::{RaftKv, Reads};
use maelstrom::ErrorCode;
use serde_json::{Value, json};

use crate::network::Network;

fn led_by_n0() -> Network<RaftKv> {
    let mut network = Network::new(Reads::Log);
    network.elect(0, |_| true);
    network
}

/// Makes two requests to the follower n1, and then gives the leader a copy of the first.
fn repeat_the_first(network: &mut Network<RaftKv>, first: Value, second: Value) {
    let request = network.nodes[1].start_request("c1", first);
    let copy = network.find("n1", "MsgPropose");
    network.deliver(|_| true);
    network.nodes[1].reply(request).unwrap().unwrap();

    network.request(1, second, |_| true);
    network.hand_over(copy);
    network.deliver(|_| true);
}

#[test]
fn a_late_copy_of_a_write_has_no_effect() {
    let write = |value: u64| json!({"type": "write", "key": "x", "value": value});
    let mut network = led_by_n0();

    repeat_the_first(&mut network, write(1), write(2));
    assert_eq!(network.request(0, json!({"type": "read", "key": "x"}), |_| true)["value"], 2);
}

#[test]
fn a_late_copy_of_a_change_of_members_has_no_effect() {
    let change = |kind: &str| json!({"type": kind, "node": "n2"});
    let mut network = led_by_n0();

    repeat_the_first(&mut network, change("add_node"), change("remove_node"));
    assert_eq!(network.nodes[0].state().voters(), ["n0", "n1"]);
}

#[test]
fn a_leader_that_has_removed_itself_resigns() {
    let mut network = led_by_n0();
    network.request(0, json!({"type": "remove_node", "node": "n0"}), |_| true);

    assert_eq!(network.nodes[0].state().leads_in(), None);
}

#[test]
fn a_cluster_restarts_from_snapshots_and_the_entries_after_them() {
    let mut network = led_by_n0();
    for key in 0..30 {
        network.request(0, json!({"type": "write", "key": key, "value": key}), |_| true);
    }

    for node in &mut network.nodes {
        assert!(node.storage().first_index() > 20 && node.storage().log_len() > node.storage().first_index());
        node.restart_with(Reads::Log);
    }

    network.elect(1, |_| true);
    for key in 0..30 {
        assert_eq!(network.request(2, json!({"type": "read", "key": key}), |_| true)["value"], key);
    }
}

#[test]
fn a_name_without_a_number_of_its_own_is_refused() {
    let mut network = led_by_n0();

    for name in ["store1", "n", "n01", "n65536"] {
        let refusal = network.nodes[0].request(json!({"type": "add_node", "node": name})).unwrap_err();
        assert_eq!(refusal.code(), ErrorCode::MalformedRequest, "{name}");
    }
}

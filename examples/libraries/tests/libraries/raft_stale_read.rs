//! A bug of `raft` 0.7.0, message by message: with `ReadIndex`, a deposed leader serves a stale read.
//!
//! A leader takes a heartbeat response as confirmation of the read that it names, and of all reads that are queued
//! before that one. A late copy of an old read is queued behind a new read, so an old response confirms both.

use libraries::raft_kv::{RaftKv, Reads};
use serde_json::{Value, json};

use crate::network::{Network, Packet, avoids};

#[test]
fn a_late_copy_of_an_old_read_lets_a_deposed_leader_serve_a_stale_one() {
    let reply = read_at_a_deposed_leader(|copy, response| vec![copy, response]);
    assert_eq!(reply, Some(json!({"type": "read_ok", "value": "old"})));
}

#[test]
fn neither_late_message_does_so_alone() {
    assert_eq!(read_at_a_deposed_leader(|copy, _| vec![copy]), None);
    assert_eq!(read_at_a_deposed_leader(|_, response| vec![response]), None);
}

/// `late` chooses what reaches the leader after the read, of a copy of an earlier read and a response for that.
fn read_at_a_deposed_leader(late: impl Fn(Packet, Packet) -> Vec<Packet>) -> Option<Value> {
    let mut network = Network::<RaftKv>::new(Reads::ReadIndex);
    network.elect(0, |_| true);
    network.request(0, json!({"type": "write", "key": "x", "value": "old"}), |_| true);

    // n1 forwards a read to the leader n0, and its own response confirms it. That of n2 is delayed.
    let first_read = network.nodes[1].start_request("c1", json!({"type": "read", "key": "x"}));
    let copy = network.find("n1", "MsgReadIndex");
    network.deliver(|packet| packet.src != "n2");
    let response = network.find("n2", "MsgHeartbeatResponse");
    assert!(network.nodes[1].reply(first_read).unwrap().is_ok());

    // n0 is cut off. The others elect n1, and complete a write.
    network.elect(1, avoids("n0"));
    network.request(1, json!({"type": "write", "key": "x", "value": "new"}), avoids("n0"));

    let second_read = network.nodes[0].start_request("c1", json!({"type": "read", "key": "x"}));
    for packet in late(copy, response) {
        network.hand_over(packet);
    }
    network.nodes[0].reply(second_read).map(Result::unwrap)
}

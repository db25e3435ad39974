//! Why `omnipaxos` 0.2.4 needs links like those of TCP, message by message.
//!
//! The leader answers each `Promise` with an `AcceptSync`, which replaces the end of the follower's log. A follower that
//! waits for one takes any of the same ballot, even if it answers an earlier `Promise`. With bare links, the wrapper only
//! carries messages.

use std::cell::Cell;

use libraries::omnipaxos_kv::{Links, OmniPaxosKv};
use maelstrom::ErrorCode;
use serde_json::{Value, json};

use crate::network::{Network, Packet, avoids};

/// The follower does not know yet that the write is decided, so the library's assertion holds.
#[test]
fn an_overtaken_sync_loses_an_acknowledged_write() {
    let mut network = follower_waits_for_a_sync(&["first"]);
    network.deliver(is_first_sync);

    assert_eq!(read_without_the_leader(&mut network), None);
}

#[test]
#[cfg_attr(debug_assertions, should_panic = "log sync from 0 would overwrite decided entries up to 1")]
fn an_overtaken_sync_trips_the_assertion_or_else_loses_a_decided_write() {
    let mut network = follower_waits_for_a_sync(&["first", "second"]);
    network.deliver(is_first_sync);

    assert_eq!(read_without_the_leader(&mut network), None);
}

#[test]
fn the_write_is_kept_if_the_overtaken_sync_is_dropped() {
    let mut network = follower_waits_for_a_sync(&["first"]);

    assert_eq!(read_without_the_leader(&mut network), Some(json!("first")));
}

/// Each link keeps its order, but messages outlast the restarts of their receiver, as no connection would.
#[test]
#[cfg_attr(debug_assertions, should_panic = "log sync from 0 would overwrite decided entries up to 1")]
fn a_sync_from_before_a_restart_trips_the_assertion_but_loses_nothing() {
    let mut network = Network::<OmniPaxosKv>::new(Links::Bare);
    network.step_until(2, avoids("n0"), OmniPaxosKv::leads);
    network.request(2, write("first"), avoids("n0"));
    wait_for_resending(&mut network, 2, avoids("n0"));

    // n0 answers the `Prepare` and its repetition. In between it restarts, and asks for a third.
    deliver_to_n0_through(&mut network, "Prepare");
    network.nodes[0].restart_with(Links::Bare);
    deliver_to_n0_through(&mut network, "Prepare");
    network.deliver(|packet| packet.src == "n0");

    // The leader has sent a sync, the third `Prepare`, and another sync.
    deliver_to_n0_through(&mut network, "AcceptSync");
    network.nodes[0].restart_with(Links::Bare);
    deliver_to_n0_through(&mut network, "AcceptSync");

    // Without any help, n0 rebuilds the store from its own log.
    network.restart(0, Links::Bare);
    network.step_until(0, |_| false, |n0| n0.applied() > 0);
    assert_eq!(network.nodes[0].state().store(), network.nodes[2].state().store());
}

/// Returns a cluster in which the leader n2 has acknowledged these writes, which only n0 has besides. n0 waits for an
/// `AcceptSync`, and one from before all writes is still in flight. No node has crashed, and no message was copied.
fn follower_waits_for_a_sync(values: &[&str]) -> Network<OmniPaxosKv> {
    let mut network = Network::<OmniPaxosKv>::new(Links::Bare);
    let passes = |packet: &Packet| avoids("n1")(packet) && !is_first_sync(packet);

    // The first sync is late, so n0 repeats its `Promise`, and gets a second.
    network.step_until(2, passes, OmniPaxosKv::leads);
    wait_for_resending(&mut network, 0, passes);

    for value in values {
        // This is the `Decide` of the previous write. That of the last one is late, too.
        network.deliver(passes);
        network.request(2, write(value), |packet| passes(packet) && !is(packet, "Decide"));
    }

    // The next entry shows n0 the gap. It asks for a `Prepare`, and promises again.
    network.nodes[2].start_request("c1", write("never acknowledged"));
    network.deliver(|packet| passes(packet) && !is(packet, "Decide") && !is(packet, "Promise"));
    network
}

/// Cuts n2 off, lets the others elect a leader, and returns the value that it reads, if the key exists.
fn read_without_the_leader(network: &mut Network<OmniPaxosKv>) -> Option<Value> {
    for node in [0, 1].repeat(40) {
        network.step(node, avoids("n2"));
    }

    let read = network.nodes[1].start_request("c1", json!({"type": "read", "key": "x"}));
    network.deliver(avoids("n2"));

    match network.nodes[1].reply(read).unwrap() {
        Ok(reply) => Some(reply["value"].clone()),
        Err(error) if error.code() == ErrorCode::KeyDoesNotExist => None,
        Err(error) => panic!("{error}"),
    }
}

/// Lets 250 ms pass at a node. The library repeats unanswered messages every third tick.
fn wait_for_resending(network: &mut Network<OmniPaxosKv>, node: usize, passes: impl Fn(&Packet) -> bool) {
    for _ in 0..10 {
        network.step(node, &passes);
    }
}

/// Delivers the messages from n2 to n0 in their order, up to and including the next of this kind.
fn deliver_to_n0_through(network: &mut Network<OmniPaxosKv>, kind: &str) {
    let is_delivered = Cell::new(false);

    network.deliver(|packet| {
        let is_next = packet.src == "n2" && packet.dest == "n0" && !is_delivered.get();
        if is_next {
            is_delivered.set(is(packet, kind));
        }
        is_next
    });
    assert!(is_delivered.get(), "no `{kind}` is in flight");
}

fn write(value: &str) -> Value {
    json!({"type": "write", "key": "x", "value": value})
}

fn is(packet: &Packet, kind: &str) -> bool {
    content(packet, kind).is_object()
}

/// The leader counts the syncs for each follower in `session`.
fn is_first_sync(packet: &Packet) -> bool {
    packet.dest == "n0" && content(packet, "AcceptSync")["seq_num"]["session"] == 1
}

fn content<'p>(packet: &'p Packet, kind: &str) -> &'p Value {
    &packet.body.payload["message"]["SequencePaxos"]["msg"][kind]
}

//! A bug of `omnipaxos` 0.2.4, step by step: after a crash, a node can stay out of a healthy cluster.
//!
//! It has promised its own ballot, which nobody has seen, and the others have elected a lower one. It ignores their
//! `Prepare`. Its heartbeats show a ballot of 0 after the restart, and it does not campaign while they are content.

use libraries::omnipaxos_kv::{Links, OmniPaxosKv};
use serde_json::json;

use crate::network::{Network, Packet, avoids};

/// With bare links, the wrapper only carries messages.
#[test]
fn a_candidate_that_crashes_unseen_stays_out() {
    let mut network = Network::<OmniPaxosKv>::new(Links::Bare);
    run(&mut network, &[0, 1, 2], 40, |_| true);
    assert!(network.nodes[2].state().leads());

    // The leader n2 is cut off. n1 is the second to notice, so it campaigns, and crashes before anybody hears of that.
    let old_ballot = network.nodes[2].state().promise();
    let before_the_campaign =
        |packet: &Packet| avoids("n2")(packet) && packet.body.payload["message"]["BLE"].is_object();
    run(&mut network, &[0], 20, avoids("n2"));
    network.step_until(1, before_the_campaign, |n1| n1.promise() > old_ballot);
    network.restart(1, Links::Bare);

    // n2 restarts, and elects n0. That ballot has the same number, and the lower id.
    network.restart(2, Links::Bare);
    run(&mut network, &[2], 20, |_| false);
    network.step_until(0, avoids("n1"), OmniPaxosKv::leads);
    assert!(network.nodes[0].state().promise() < network.nodes[1].state().promise());

    // For a minute, all messages arrive.
    let write = json!({"type": "write", "key": "x", "value": 1});
    network.request(0, write.clone(), |_| true);
    let request = network.nodes[1].start_request("c1", write);
    run(&mut network, &[0, 1, 2], 2_400, |_| true);

    assert_eq!(network.nodes.each_ref().map(|node| node.state().applied()), [1, 0, 1]);
    assert!(network.nodes[1].reply(request).is_none());
}

fn run(network: &mut Network<OmniPaxosKv>, nodes: &[usize], steps: usize, passes: impl Fn(&Packet) -> bool) {
    for _ in 0..steps {
        for node in nodes {
            network.step(*node, &passes);
        }
    }
}

//! Tests that [`Cluster::route`] gives the same run as [`Cluster::advance`]. The tests act as the nodes.

use std::time::Duration;

use serde_json::{Value, json};
use test_support::time::{ms, secs};

use super::{BackendAction, Cluster, Delivery};
use crate::{
    harness::{
        nemesis::Nemesis,
        network::{Distribution, Latency, SIMULATED_HOP},
        workload::Echo,
    },
    timed::config::ClusterOptions,
};

const NODES: [&str; 3] = ["n0", "n1", "n2"];

/// Returns the receiver and the body of what a node sends for a message. An `echo` visits all nodes before it is answered.
fn handle(node: usize, message: &Value) -> (String, Value) {
    let (src, body) = (&message["src"], &message["body"]);
    let reply = |client: &Value, body| (client.as_str().unwrap().to_owned(), body);
    let pass_on = |request: &Value, hops: u64| {
        (
            NODES[(node + 1) % NODES.len()].to_owned(),
            json!({"type": "relay", "request": request, "hops": hops}),
        )
    };

    match (body["type"].as_str().unwrap(), body["hops"].as_u64()) {
        ("init", _) => reply(src, json!({"type": "init_ok", "in_reply_to": body["msg_id"]})),
        ("echo", _) => pass_on(message, 2),
        (_, Some(hops @ 1..)) => pass_on(&body["request"], hops - 1),
        _ => {
            let (client, request) = (&body["request"]["src"], &body["request"]["body"]);
            reply(
                client,
                json!({"type": "echo_ok", "echo": request["echo"], "in_reply_to": request["msg_id"]}),
            )
        }
    }
}

/// Runs a cluster to its end. Returns the whole run as text, and the number of turns that only routed messages.
fn run(options: ClusterOptions, may_route: bool) -> (String, usize) {
    let mut cluster = Cluster::new(options, &Echo);
    cluster.start();
    let (mut now, mut routing_end) = (Duration::ZERO, Duration::ZERO);
    let (mut actions, mut routed) = (Vec::new(), 0);

    while let Some(deadline) = cluster.deadline() {
        now = now.max(deadline);
        let is_end_stale = if may_route && now < routing_end {
            assert_eq!(cluster.network().deadline(), Some(deadline), "only a message can be due");
            routed += 1;
            cluster.route(now, &mut actions)
        } else {
            cluster.advance(now, &mut actions);
            true
        };

        for action in actions.drain(..) {
            let BackendAction::Deliver(Delivery { node, line, .. }) = action else { continue };
            let (dest, body) = handle(node, &serde_json::from_str(&line).unwrap());
            let line = format!(r#"{{"src":"{}","dest":"{dest}","body":{body}}}"#, NODES[node]);
            cluster.sent(now, node, &dest, &line, None);
        }
        if is_end_stale {
            routing_end = cluster.routing_only_until();
        }
    }
    (format!("{:?}", cluster.run()), routed)
}

#[test]
fn routing_between_the_steps_of_a_phase_changes_no_run() {
    let faults = [Nemesis::partitions(), Nemesis::holds(), Nemesis::duplication(), Nemesis::loss()];

    for seed in 0..24_u8 {
        let options = ClusterOptions {
            seed: seed.into(),
            // At the higher rates, operations find no free worker.
            rate: [20.0, 100.0, 500.0][usize::from(seed % 3)],
            time_limit: secs(2),
            latency: Latency { mean: ms(10), distribution: Distribution::Exponential, hop: SIMULATED_HOP },
            client_timeout: Some(ms(80)),
            nemeses: faults.iter().take(usize::from(seed % 5)).map(|fault| fault.interval(ms(300))).collect(),
            recovers: seed % 2 == 0,
            journal: true,
            ..ClusterOptions::new(NODES)
        };

        let (expected, _) = run(options.clone(), false);
        let (actual, routed) = run(options, true);
        assert!(actual == expected, "the runs with seed {seed} differ");
        assert!(routed > 50, "seed {seed} has routed in only {routed} turns");
    }
}

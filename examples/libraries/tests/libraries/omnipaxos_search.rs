//! Tests that a search finds the stuck node of `omnipaxos_stuck_node.rs` without a script.

#[path = "../../examples/stuck-node/cluster.rs"]
mod cluster;

use libraries::omnipaxos_kv::OmniPaxosKv;

const PROMISES: &str = "no node stays behind with a higher promise than the leader's";

/// The second property only tells the cause. It does not fail without the first.
#[test]
fn a_node_stays_behind_with_a_higher_promise_than_the_leaders() {
    let follow_the_leader = |nodes: &[&OmniPaxosKv]| {
        let mut leaders = nodes.iter().filter(|node| node.leads());

        leaders.all(|leader| {
            nodes.iter().all(|node| node.applied() == leader.applied() || node.promise() <= leader.promise())
        })
    };
    let report = cluster::cluster().eventually(PROMISES, follow_the_leader).find(20_000);

    let problems = &report.first_failure().expect("the search finds a failure").problems;
    let texts: Vec<&str> = problems.iter().map(|problem| &*problem.text).collect();
    for property in ["the replicas converge", PROMISES] {
        let beginning = format!("the liveness property {property:?} does not hold");
        assert!(texts.iter().any(|text| text.starts_with(&beginning)), "{texts:?}");
    }
}

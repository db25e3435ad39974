//! The crate `omnipaxos` under random faults.

use std::time::Duration;

use libraries::omnipaxos_kv::{Links, OmniPaxosKv};
use maelstrom_workbench::{Bounds, Simulation};

use crate::support::{
    agree, assert_same_journal_in_another_process, assert_valid_and_busy, cluster, datagrams, outages,
};

fn omnipaxos() -> Simulation<OmniPaxosKv> {
    cluster::<OmniPaxosKv>()
        .config(|_| Links::Sessions)
        .nemeses(outages())
        .always("the same entries lead to the same state", |nodes| {
            agree(nodes.iter().map(|node| (node.applied(), node.store())))
        })
        .sometimes("a deposed leader still believes that it leads", |nodes| {
            nodes.iter().filter(|node| node.leads()).count() > 1
        })
}

#[test]
fn it_is_linearizable_over_ordered_links() {
    let simulation = omnipaxos()
        .ordered_links()
        // `omnipaxos_stuck_node.rs` shows why not all nodes do.
        .eventually("nodes with no higher promise than the leader's have caught up", |nodes| {
            let Some(leader) = nodes.iter().find(|node| node.leads()) else { return false };
            let mut followers = nodes.iter().filter(|node| node.promise() <= leader.promise());
            followers.all(|follower| follower.applied() == leader.applied())
        });

    assert_valid_and_busy(&simulation.run());
}

/// Messages overtake each other even after the faults, so sessions break and a run may end amid an election.
#[test]
fn sessions_keep_it_linearizable_over_any_network() {
    assert_valid_and_busy(&omnipaxos().nemeses(datagrams()).run());
}

/// `omnipaxos_late_sync.rs` shows how.
#[test]
#[cfg_attr(not(debug_assertions), ignore = "it needs the library's `debug_assert!`")]
fn without_sessions_reordering_trips_an_assertion() {
    let simulation = cluster::<OmniPaxosKv>().config(|_| Links::Bare).latency(Duration::from_millis(10));

    let mut problems = (0..50).flat_map(|seed| simulation.run_seed(seed).problems);
    assert!(problems.any(|problem| problem.text.contains("would overwrite decided entries")));
}

#[test]
fn a_read_sees_a_write_in_every_order_after_an_election() {
    let result = Simulation::<OmniPaxosKv>::without_model()
        .config(|_| Links::Sessions)
        .nodes(3)
        .ordered_links()
        .scenario(async |cluster| {
            cluster.client("n0").write("x".into(), 1.into()).await?;
            assert_eq!(cluster.client("n1").read("x".into()).await?, 1);
            Ok(())
        })
        .every_order(Bounds::default().after(Duration::from_millis(500)));

    println!("{result}");
    result.assert_valid();
}

#[test]
fn a_seed_has_the_same_journal_in_another_process() {
    assert_same_journal_in_another_process(omnipaxos().ordered_links());
}

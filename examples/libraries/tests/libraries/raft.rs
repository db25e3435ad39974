//! The crate `raft` under random faults.

use std::time::Duration;

use libraries::raft_kv::{RaftKv, RaftKvClient, Reads};
use maelstrom::{Call, NodeId, reply::Empty};
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{Simulation, TestCluster};

use crate::support::{
    agree, assert_same_journal_in_another_process, assert_valid_and_busy, cluster, datagrams, outages,
};

fn raft(reads: Reads) -> Simulation<RaftKv> {
    cluster::<RaftKv>()
        .config(move |_| reads)
        .intercept(ClocksAndEntropy)
        .nemeses(outages())
        .nemeses(datagrams())
        .always("a term has one leader", |nodes| {
            agree(nodes.iter().filter_map(|node| Some((node.leads_in()?, node.name()))))
        })
        .always("the same entries lead to the same state", |nodes| {
            agree(nodes.iter().map(|node| (node.applied(), node.store())))
        })
        .eventually("a leader's voters have caught up", |nodes| {
            let Some(leader) = nodes.iter().find(|node| node.leads_in().is_some()) else { return false };
            let mut voters = nodes.iter().filter(|node| leader.voters().contains(&node.name()));
            voters.all(|voter| voter.applied() == leader.applied())
        })
        .sometimes("a deposed leader still believes that it leads", |nodes| {
            nodes.iter().filter_map(|node| node.leads_in()).count() > 1
        })
        .sometimes("a node catches up by a snapshot", |nodes| {
            nodes.iter().any(|node| node.installed_snapshots() > 0)
        })
}

#[test]
fn reads_through_the_log_are_linearizable() {
    assert_valid_and_busy(&raft(Reads::Log).run());
}

/// Plain seeds do not find the bug that `raft_stale_read.rs` shows.
#[test]
fn reads_by_read_index_are_linearizable_in_random_runs() {
    assert_valid_and_busy(&raft(Reads::ReadIndex).run());
}

/// The spare node n3 replaces the founder n0, amid all faults.
fn replacement() -> Simulation<RaftKv> {
    raft(Reads::Log)
        .spare_nodes("n", 1)
        .scenario(async |cluster| {
            cluster.sleep(Duration::from_secs(2)).await;
            cluster.join("n3").await;

            if insist(&cluster, |member| member.add_node("n3".into())).await
                && insist(&cluster, |member| member.remove_node("n0".into())).await
            {
                cluster.leave("n0").await;
            }
            Ok(())
        })
        .sometimes("n3 has joined by a snapshot", |nodes| {
            nodes.iter().any(|node| node.name() == "n3" && node.installed_snapshots() > 0)
        })
        .sometimes("n3 leads without n0", |nodes| {
            let leads = |node: &RaftKv| node.leads_in().is_some() && node.voters() == ["n1", "n2", "n3"];
            nodes.iter().any(|node| node.name() == "n3" && leads(node))
        })
}

/// Asks the founders in turn until one agrees. Returns `false` if faults have prevented that for most of the run.
async fn insist(
    cluster: &TestCluster<RaftKv>,
    ask: impl Fn(RaftKvClient<'_, NodeId>) -> Call<(), Empty>,
) -> bool {
    for founder in ["n0", "n1", "n2"].into_iter().cycle() {
        if ask(cluster.client(founder)).timeout(Duration::from_millis(200)).await.is_ok() {
            return true;
        }
        if cluster.now() > Duration::from_secs(9) {
            break;
        }
        cluster.sleep(Duration::from_millis(50)).await;
    }
    false
}

#[test]
fn a_spare_node_replaces_a_founder() {
    assert_valid_and_busy(&replacement().run());
}

#[test]
fn a_seed_has_the_same_journal_in_another_process() {
    assert_same_journal_in_another_process(raft(Reads::ReadIndex));
}

//! Raft with single-server membership changes: D. Ongaro, "Consensus: Bridging Theory and Practice", 2014, chapter 4.
//!
//! **The bug:** a new leader may append a configuration before it has committed an entry of its own term. The configurations of two
//! rival leaders can then have disjoint majorities. See D. Ongaro on the list raft-dev, July 2015.
//!
//! **The fix:** the leader waits for that commit.

mod server;

use std::collections::BTreeMap;

use maelstrom_workbench::{ClusterView, Simulation, nemesis::Nemesis};

use self::server::{Index, Members, Raft, Term};
use super::Variant;

/// Returns the test: clients write, and add or remove any of five servers.
pub(crate) fn cluster(variant: Variant) -> Simulation<Raft> {
    Simulation::<Raft>::without_model()
        .config(move |_| variant)
        .always_in_cluster("a term has one leader", has_one_leader_per_term)
        .always_in_cluster("a later leader has each committed entry", has_complete_leaders)
        .load(|raft, random| match random.below(4) {
            0 => raft.toggle(format!("n{}", random.below(5)).into()).into(),
            _ => raft.write(random.below(100)).into(),
        })
        .eventually("a leader has committed its log", |servers| {
            servers.iter().any(|server| server.commit > 0 && server.commit == server.last_index())
        })
        .nemesis(Nemesis::partitions())
        .survives([Nemesis::kills(), Nemesis::loss(), Nemesis::duplication(), Nemesis::reordering()])
}

/// Returns the test with three situations that it should reach.
pub(crate) fn guided(variant: Variant) -> Simulation<Raft> {
    cluster(variant)
        .sometimes("the latest leader has committed nothing in its term", |servers| {
            latest_leader(servers).is_some_and(|leader| !leader.has_committed_in_term())
        })
        .sometimes("two configurations have disjoint majorities", |servers| {
            let mut configs: Vec<_> =
                servers.iter().filter_map(|server| Some(server.latest_config()?.1)).collect();
            configs.dedup();
            configs.iter().any(|one| configs.iter().any(|other| have_disjoint_majorities(one, other)))
        })
        .sometimes("a deposed leader is changing the membership", |servers| {
            let term = latest_leader(servers).map_or(0, |leader| *leader.term);
            servers
                .iter()
                .any(|server| server.is_leader() && *server.term < term && server.has_pending_config())
        })
}

fn have_disjoint_majorities(one: &Members, other: &Members) -> bool {
    one.len() / 2 + other.len() / 2 + 2 <= one.union(other).count()
}

fn latest_leader<'s>(servers: &[&'s Raft]) -> Option<&'s Raft> {
    servers.iter().copied().filter(|server| server.is_leader()).max_by_key(|leader| *leader.term)
}

/// Raft's Election Safety.
fn has_one_leader_per_term(cluster: ClusterView<'_>) -> bool {
    let mut first_leaders = cluster.memory::<BTreeMap<Term, String>>();

    leaders(cluster).all(|(name, leader)| first_leaders.entry(*leader.term).or_insert(name.into()) == name)
}

/// Raft's Leader Completeness.
fn has_complete_leaders(cluster: ClusterView<'_>) -> bool {
    // The last entry of its own term that each leader has committed. By Log Matching, it stands for all entries before it.
    let mut committed = cluster.memory::<BTreeMap<Term, Index>>();
    for (_, leader) in leaders(cluster).filter(|(_, leader)| leader.has_committed_in_term()) {
        committed.insert(*leader.term, leader.commit);
    }

    leaders(cluster).all(|(_, leader)| {
        let mut of_earlier_terms = committed.range(..*leader.term);
        of_earlier_terms.all(|(term, index)| leader.term_at(*index) == *term)
    })
}

fn leaders(cluster: ClusterView<'_>) -> impl Iterator<Item = (&str, &Raft)> {
    cluster.states::<Raft>().filter(|(_, server)| server.is_leader())
}

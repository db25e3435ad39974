//! Rules of Raft with one bug each, and the properties that they violate. Tests and benchmarks share them.

use examples::{
    lin_kv::{Command, KvNode},
    models::KeyValue,
    raft::{Rules, Status, Term},
};
use maelstrom::testing::json;
use maelstrom_workbench::{Simulation, TestCluster};

/// Answers reads without confirming its leadership.
pub struct ReadsUnasked;

impl Rules for ReadsUnasked {
    fn confirms_reads() -> bool {
        false
    }
}

/// Restores only its log after a restart, but not its term and vote.
pub struct ForgetsVote;

impl Rules for ForgetsVote {
    fn remembers_vote() -> bool {
        false
    }
}

/// Counts votes of earlier terms.
pub struct CountsOldVotes;

impl Rules for CountsOldVotes {
    fn counts_vote(_: Term, _: Term) -> bool {
        true
    }
}

/// Commits an entry once a majority has it, whatever its term, and so begins no term with an entry of its own.
pub struct CountsReplicas;

impl Rules for CountsReplicas {
    fn commits(_: Term, _: Term) -> bool {
        true
    }
}

/// Cuts its log off after the entries of each `AppendEntries`, also of a late one.
pub struct AlwaysTruncates;

impl Rules for AlwaysTruncates {
    fn keeps_later_entries() -> bool {
        false
    }
}

/// Returns three nodes with a client at each of the first two.
pub fn small_cluster<R: Rules>() -> Simulation<KvNode<R>> {
    let client = |node: &'static str| {
        async move |cluster: TestCluster<KvNode<R>>| {
            Ok(cluster.client(node).write(json!("x"), json!(node)).await?)
        }
    };
    with_properties(Simulation::without_model().nodes(3).scenario(client("n0")).scenario(client("n1")))
}

/// Returns five nodes, as in figure 8 of the paper.
pub fn cluster_of_figure_8<R: Rules>() -> Simulation<KvNode<R>> {
    with_properties(Simulation::model::<KeyValue>().nodes(5))
}

/// Adds what the paper says of every state.
pub fn with_properties<R: Rules>(simulation: Simulation<KvNode<R>>) -> Simulation<KvNode<R>> {
    simulation
        .always("there is one leader in a term (§5.2)", |nodes| {
            let leaders = nodes.iter().map(|node| node.raft.borrow().status()).filter(|status| status.leads);
            let mut terms: Vec<Term> = leaders.map(|leader| leader.term).collect();
            terms.sort_unstable();
            terms.windows(2).all(|pair| pair[0] != pair[1])
        })
        .always("a leader has all entries that were committed before (§5.4)", |nodes| {
            let all: Vec<_> = nodes.iter().map(|node| node.raft.borrow().status()).collect();
            let has_all = |leader: &Status<Command>| {
                let earlier = all.iter().filter(|other| other.term <= leader.term);
                earlier.into_iter().all(|other| leader.log.starts_with(&other.log[..other.committed]))
            };
            all.iter().filter(|status| status.leads).all(has_all)
        })
}

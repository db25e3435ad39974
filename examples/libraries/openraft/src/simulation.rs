//! The test of the node: a cluster, the faults that Raft tolerates, and what it promises.

use std::{collections::BTreeMap, time::Duration};

use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{
    ClusterView, Simulation,
    nemesis::{Nemesis, Targets},
    network::Distribution,
    workload::LinKv,
};
use openraft::{Config, SnapshotPolicy};

use crate::{
    OpenraftKv,
    types::{Entry, LogId, with_metrics},
};

/// The name of the property [`committed_is_on_a_quorum`].
pub const ON_A_QUORUM: &str = "a committed entry is on a quorum of disks";

/// The name of the property [`voters_have_caught_up`].
pub const CAUGHT_UP: &str = "the leader's voters have caught up";

/// Nodes without faults, for two seconds. Latencies vary, so messages overtake each other.
///
/// The library gives a round trip 50 ms, and makes no progress on slower links. So a search must not add latency.
pub fn cluster(nodes: usize) -> Simulation<OpenraftKv> {
    Simulation::new(LinKv)
        .config(|_| snapshots_every(10))
        .intercept(ClocksAndEntropy)
        .nodes(nodes)
        .clients_per_node(4)
        .latency(Duration::from_millis(5))
        .distribution(Distribution::Exponential)
        .max_delay(Duration::from_secs(2))
        .rate(20.0)
        .time_limit(Duration::from_secs(2))
        .recovery_time(Duration::from_secs(2))
}

/// The library's defaults, but with snapshots that a short test reaches. Each replaces all of its entries.
pub fn snapshots_every(entries: u64) -> Config {
    Config {
        snapshot_policy: SnapshotPolicy::LogsSinceLast(entries),
        max_in_snapshot_log_to_keep: 0,
        ..Config::default()
    }
}

/// Partitions that outlast an election.
pub fn partitions() -> Nemesis {
    Nemesis::partitions().interval(Duration::from_secs(1))
}

/// All other faults but a lost disk. Each is short, so that a majority can often work.
pub fn faults() -> [Nemesis; 6] {
    let ms = Duration::from_millis;
    [
        Nemesis::holds().interval(ms(500)),
        Nemesis::pauses().interval(ms(300)),
        Nemesis::kills().targets(Targets::Majority).interval(ms(200)).recovery(ms(1_500)),
        Nemesis::loss().probability(0.05).interval(ms(1_000)),
        Nemesis::duplication().interval(ms(1_000)),
        Nemesis::reordering().interval(ms(1_000)),
    ]
}

/// Whether a majority of all nodes had stored each entry when the first node applied it.
pub fn committed_is_on_a_quorum(cluster: ClusterView<'_>) -> bool {
    let mut checked = cluster.memory::<Option<u64>>();
    let applied = cluster.states::<OpenraftKv>().filter_map(|(_, node)| node.applied()).max();
    let Some(id) = applied.filter(|id| Some(id.index) > *checked) else { return true };

    let copies = cluster.nodes().filter(|node| {
        let is_in_snapshot = node.stored::<LogId>("purged") >= Some(id);
        is_in_snapshot || node.stored_log::<Entry>().iter().any(|entry| entry.log_id == id)
    });
    let holds = 2 * copies.count() > cluster.nodes().len();

    if holds {
        *checked = Some(id.index);
    }
    holds
}

/// Whether nodes never apply different entries at one index, also before and after a restart.
pub fn applied_entries_agree(cluster: ClusterView<'_>) -> bool {
    let mut leaders = cluster.memory::<BTreeMap<u64, (u64, u64)>>();

    cluster.states::<OpenraftKv>().filter_map(|(_, node)| node.applied()).all(|id| {
        let leader = (id.leader_id.term, id.leader_id.node_id);
        *leaders.entry(id.index).or_insert(leader) == leader
    })
}

/// Whether there is a leader, whose voters have all applied its whole log.
pub fn voters_have_caught_up(nodes: &[&OpenraftKv]) -> bool {
    nodes.iter().filter(|node| node.is_leader()).any(|leader| {
        let last = with_metrics(&leader.raft, |now| now.last_log_index);
        let mut voters = nodes.iter().filter(|node| leader.voters().contains(&node.number()));
        voters.all(|voter| voter.applied().map(|id| id.index) == last)
    })
}

/// What tests look at.
impl OpenraftKv {
    /// Whether it believes that it leads.
    pub fn is_leader(&self) -> bool {
        with_metrics(&self.raft, |now| now.state.is_leader())
    }

    /// Whether a leader's snapshot has moved it forward since its start.
    pub fn has_installed_snapshot(&self) -> bool {
        self.has_installed_snapshot
    }

    fn applied(&self) -> Option<LogId> {
        self.replica.lock().applied
    }
}

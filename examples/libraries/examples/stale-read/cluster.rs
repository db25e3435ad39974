//! The test in which a search finds the stale read. The example, a benchmark and tests share it.

use std::time::Duration;

use libraries::raft_kv::{RaftKv, Reads};
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{Simulation, nemesis::Nemesis, workload::LinKv};

/// Three nodes, and what Raft promises to survive.
pub(crate) fn cluster(reads: Reads) -> Simulation<RaftKv> {
    Simulation::<RaftKv>::new(LinKv)
        .config(move |_| reads)
        .intercept(ClocksAndEntropy)
        .nodes(3)
        .clients_per_node(4)
        .latency(Duration::from_millis(5))
        .rate(30.0)
        .time_limit(Duration::from_secs(10))
        .nemesis(Nemesis::partitions())
        .survives([Nemesis::kills(), Nemesis::loss(), Nemesis::duplication(), Nemesis::reordering()])
}

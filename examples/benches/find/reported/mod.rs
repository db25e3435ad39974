//! Bugs from public reports of real systems. The nodes model the mistake of a report, and not its system.

mod in_sync;
mod raft;
pub(crate) mod store;
mod zab;

use std::time::Duration;

use maelstrom::Node;
use maelstrom_workbench::{Simulation, nemesis::Nemesis, workload::LinKv};

use crate::bug::{Bug, bug};

pub(crate) fn bugs() -> Vec<Bug> {
    vec![
        of_raft("Zeebe: clears its vote", raft::Mistake::ClearsVote),
        of_raft("Copycat: commits unchecked entries", raft::Mistake::CommitsUnchecked),
        of_raft("Redis-Raft: begins without a no-op", raft::Mistake::SkipsNoOp),
        of_raft("Redis-Raft: denies open writes", raft::Mistake::DeniesOpenWrites),
        of_in_sync("Kafka: truncates to the watermark", in_sync::Mistake::TruncatesToWatermark),
        of_in_sync("Elasticsearch: promotes a stale copy", in_sync::Mistake::PromotesStale),
        of_in_sync("Elasticsearch: reads dirty", in_sync::Mistake::ReadsDirty),
        bug("ZooKeeper: stores the epoch first", &faults(), &harmless(), test::<zab::Zab>),
    ]
}

fn of_raft(name: &'static str, mistake: raft::Mistake) -> Bug {
    // Only this node recognises a forwarded request that arrives twice.
    let survives = [harmless(), vec![Nemesis::duplication()]].concat();

    bug(name, &faults(), &survives, |wrong| test::<raft::Raft>(wrong.then_some(mistake)))
}

fn of_in_sync(name: &'static str, mistake: in_sync::Mistake) -> Bug {
    bug(name, &faults(), &harmless(), |wrong| test::<in_sync::InSync>(wrong.then_some(mistake)))
}

/// Three nodes, and forty operations per second for ten seconds.
pub(crate) fn test<N: Node<Config: Copy + Send + Sync>>(config: N::Config) -> Simulation<N> {
    Simulation::new(LinKv)
        .config(move |_| config)
        .nodes(3)
        .clients_per_node(4)
        .latency(Duration::from_millis(10))
        .rate(40.0)
        .time_limit(Duration::from_secs(10))
}

pub(crate) fn faults() -> [Nemesis; 2] {
    [Nemesis::partitions(), Nemesis::kills()]
}

/// The other faults that all the right nodes tolerate.
pub(crate) fn harmless() -> Vec<Nemesis> {
    vec![
        Nemesis::one_way_partitions(),
        Nemesis::holds(),
        Nemesis::pauses(),
        Nemesis::loss(),
        Nemesis::reordering(),
        Nemesis::slow_links(),
        Nemesis::wrong_clocks(),
    ]
}

//! The replication of one Kafka partition: a controller, three brokers, the in-sync replicas (ISR), and truncation by leader
//! epoch (KIP-101).
//!
//! **The bug:** asked for the end of an epoch that it never saw, a leader answers with the start of the next one. So after two quick
//! changes of leader, a follower keeps a diverged record. See KIP-279 and KAFKA-6361.
//!
//! **The fix:** the leader also names the epoch that it has found. The follower truncates to the end of that epoch in both logs,
//! and asks again until it is its own last epoch.
//!
//! Both variants fence requests by epoch (KIP-320), and a leader counts a replica as in sync while that is being decided.

mod broker;
mod controller;

use std::{collections::BTreeSet, time::Duration};

use maelstrom::NodeId;
use maelstrom_workbench::{ClusterView, Simulation, nemesis::Nemesis};
use serde::{Deserialize, Serialize};

use self::{broker::Broker, controller::Controller};
use super::Variant;

/// The time after which a silent broker counts as dead, and a lagging follower as out of sync.
const SESSION_TIMEOUT: Duration = Duration::from_secs(1);

/// The state of the partition, which the controller decides.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Partition {
    /// Rises with each change.
    version: u64,
    /// Rises with each change of leader.
    epoch: u64,
    leader: Option<NodeId>,
    isr: BTreeSet<NodeId>,
}

/// Returns the test: clients produce records, and the controller is never killed.
pub(crate) fn cluster(variant: Variant) -> Simulation<Broker> {
    Simulation::<Broker>::without_model()
        .nodes(3)
        .config(move |_| variant)
        .role::<Controller>("controller", 1)
        .load(|broker, random| broker.produce(random.below(1000)).into())
        .always("logs agree below their watermarks", do_all_logs_agree)
        .eventually_in_cluster("each broker has each acknowledged record", has_each_acknowledged_record)
        .nemesis(Nemesis::partitions())
        .nemesis(Nemesis::kills().role("n"))
        .survives([Nemesis::pauses(), Nemesis::loss(), Nemesis::reordering()])
}

fn do_all_logs_agree(brokers: &[&Broker]) -> bool {
    let agree = |one: &Broker, other: &Broker| {
        let committed = one.watermark.min(other.watermark);
        let mut pairs = one.log.values().zip(other.log.values()).take(committed);
        pairs.all(|(record, other_record)| record == other_record)
    };

    brokers.iter().enumerate().all(|(place, one)| brokers[..place].iter().all(|other| agree(one, other)))
}

fn has_each_acknowledged_record(cluster: ClusterView<'_>) -> bool {
    cluster.acknowledged("produce").all(|produced| {
        let offset: usize = produced.reply_field("offset");
        let value: u64 = produced.request_field("value");

        let mut copies = cluster.states::<Broker>().map(|(_, broker)| broker.log.get(&offset));
        copies.all(|copy| copy.is_some_and(|record| record.value == value))
    })
}

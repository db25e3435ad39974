//! The test in which a search finds the stuck node. The example and a test share it.

use std::time::Duration;

use libraries::omnipaxos_kv::{Links, OmniPaxosKv};
use maelstrom_workbench::{
    Simulation,
    nemesis::{Nemesis, Targets},
    workload::LinKv,
};

/// Three nodes that crash often, and keep their disks.
pub(crate) fn cluster() -> Simulation<OmniPaxosKv> {
    let kills = Nemesis::kills().targets(Targets::Majority).interval(Duration::from_millis(200));

    Simulation::<OmniPaxosKv>::new(LinKv)
        .config(|_| Links::Sessions)
        .nodes(3)
        .ordered_links()
        .latency(Duration::from_millis(5))
        .rate(30.0)
        .time_limit(Duration::from_secs(3))
        .nemesis(Nemesis::partitions().interval(Duration::from_millis(300)))
        .nemesis(kills.recovery(Duration::from_millis(200)))
        .converges(OmniPaxosKv::applied)
}

//! The test in which a refused candidate leads. The example and a test share it.

use std::time::Duration;

use maelstrom_workbench::{Simulation, nemesis::Nemesis};
use openraft_0_9_14::{OpenraftKv, simulation};

/// Three nodes under partitions. The library's default takes no snapshot in so short a run, which keeps other bugs out.
pub(crate) fn cluster() -> Simulation<OpenraftKv> {
    simulation::cluster(3)
        .config(|_| openraft::Config::default())
        .time_limit(Duration::from_secs(1))
        .nemesis(Nemesis::partitions().interval(Duration::from_millis(300)))
}

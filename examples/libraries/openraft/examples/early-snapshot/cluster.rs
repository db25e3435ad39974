//! The test in which a follower gets a snapshot that ends inside its log. The example and a test share it.

use std::time::Duration;

use maelstrom_workbench::{Simulation, nemesis::Nemesis};
use openraft_kv::{
    OpenraftKv,
    simulation::{self, snapshots_every},
};

/// Five nodes with frequent snapshots, on a network that holds messages back and loses them.
pub(crate) fn cluster() -> Simulation<OpenraftKv> {
    simulation::cluster(5)
        .config(|_| snapshots_every(4))
        .rate(40.0)
        .nemesis(Nemesis::holds().interval(Duration::from_millis(150)))
        .nemesis(Nemesis::loss().probability(0.2))
}

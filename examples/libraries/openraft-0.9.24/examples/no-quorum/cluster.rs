//! The test in which a minority commits an entry. The example and a test share it.

use std::time::Duration;

use maelstrom_workbench::Simulation;
use openraft_0_9_24::{
    OpenraftKv,
    simulation::{self, ON_A_QUORUM, committed_is_on_a_quorum},
};

/// Seven busy nodes, without any fault.
pub(crate) fn cluster() -> Simulation<OpenraftKv> {
    simulation::cluster(7)
        .rate(200.0)
        .time_limit(Duration::from_secs(1))
        .max_delay(Duration::ZERO)
        .always_in_cluster(ON_A_QUORUM, committed_is_on_a_quorum)
}

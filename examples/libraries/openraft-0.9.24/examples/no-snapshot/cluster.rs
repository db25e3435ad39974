//! The test in which a follower never gets its snapshot. The example and a test share it.

use std::time::Duration;

use maelstrom_workbench::{Simulation, nemesis::Nemesis};
use openraft_0_9_24::{
    OpenraftKv,
    simulation::{self, CAUGHT_UP, snapshots_every, voters_have_caught_up},
};

/// Three nodes with few writes, which keep no entry once it is applied. They pause for long, and restart quickly.
pub(crate) fn cluster() -> Simulation<OpenraftKv> {
    let moment = Duration::from_millis(100);

    simulation::cluster(3)
        .config(|_| snapshots_every(1))
        .rate(3.0)
        .recovery_time(Duration::from_secs(5))
        .max_delay(Duration::ZERO)
        .nemesis(Nemesis::pauses().interval(Duration::from_secs(2)))
        .nemesis(Nemesis::kills().interval(moment).recovery(moment))
        .eventually(CAUGHT_UP, voters_have_caught_up)
}

//! Guided tours of the solutions. `MAELSTROM_STEP=1` opens one in the step debugger.

use maelstrom_workbench::{Simulation, workload};

use crate::multi_node_broadcast::Broadcast;

#[test]
fn lost_broadcast() {
    let order = include_str!("../../tours/lost_broadcast.txt");
    let result = Simulation::<Broadcast>::new(workload::Broadcast).nodes(3).in_order(order);

    assert!(result.failure.is_some());
}

//! Tests that computation on a node's own threads counts as work of its host.

use std::time::Duration;

use maelstrom::driver_api::own_time::{WorkTime, thread_cpu_time};
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{Simulation, workload::Echo};

pub(super) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![the_cpu_time_of_a_node_counts_for_the_budgets_of_its_host]
}

const WORK: Duration = Duration::from_millis(300);

#[derive(Default)]
struct Computes;

#[maelstrom::node]
impl Computes {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        while thread_cpu_time() < WORK {}
        echo
    }
}

fn the_cpu_time_of_a_node_counts_for_the_budgets_of_its_host() {
    let simulation = Simulation::<Computes>::new(Echo).nodes(1).time_limit(Duration::from_secs(1));

    let end = WorkTime::now() + WORK;
    simulation.intercept(ClocksAndEntropy).run_seed(0);
    assert!(end.remaining().is_zero());
}

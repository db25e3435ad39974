//! Code that uses the libraries as a user's crate does. `.ci/windows` type-checks it for Windows.

use maelstrom::testing::TestNode;
use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis, workload};

#[derive(Debug, Default)]
struct Echo;

#[maelstrom::node]
impl Echo {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }

    #[rpc]
    fn ping(&self) {}
}

/// The `main` of its program.
const _: fn() -> maelstrom::Result<()> = maelstrom::run::<Echo>;

#[test]
fn a_node_answers_alone() {
    assert!(TestNode::<Echo>::new("n1", ["n1"]).run(async |node| node.ping().await).is_ok());
}

#[test]
fn a_cluster_is_simulated_and_model_checked() {
    let cluster = || Simulation::<Echo>::new(workload::Echo).nodes(3);

    cluster().nemesis(Nemesis::partitions()).seeds(0..3).run().assert_valid();
    cluster().every_order(Bounds::default().operations(1)).assert_valid();
}

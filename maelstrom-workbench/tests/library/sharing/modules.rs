//! A load and a scenario call handlers that are in a module, without naming that module.

use maelstrom_workbench::{Bounds, ScenarioError, Simulation, TestCluster, checker::Verdict};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Register(u64);

#[maelstrom::node(handlers(access))]
impl Register {}

mod access {
    #[maelstrom::handlers]
    impl super::Register {
        #[rpc(reply(value))]
        fn read(&self) -> u64 {
            self.0
        }

        #[rpc]
        fn write(&mut self, value: u64) {
            self.0 = value;
        }
    }
}

/// The nodes share nothing, so only a single node is a register.
fn registers(nodes: usize) -> Simulation<Register> {
    Simulation::<Register>::model::<Register>().nodes(nodes)
}

async fn write_and_read(cluster: TestCluster<Register>) -> Result<(), ScenarioError> {
    cluster.client("n0").write(7).await?;
    cluster.client("n1").read().await?;
    Ok(())
}

#[test]
fn a_load_reaches_the_module() {
    let loaded = |nodes| {
        registers(nodes).load(|node, random| match random.below(2) {
            0 => node.write(random.below(5)).into(),
            _ => node.read().into(),
        })
    };

    assert_eq!(loaded(1).run_seed(0).verdict(), Verdict::Valid);
    assert_eq!(loaded(2).run_seed(0).verdict(), Verdict::Invalid);
}

#[test]
fn a_scenario_reaches_the_module() {
    let exploration = registers(2).scenario(write_and_read).every_order(Bounds::default());
    assert_eq!(exploration.verdict(), Verdict::Invalid);
}

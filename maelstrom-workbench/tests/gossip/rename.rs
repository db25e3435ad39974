//! The option `rename`, in a rolling upgrade and its rollback.

use maelstrom::{Gossip, gossip::Counter};
use maelstrom_workbench::Simulation;
use test_support::time::secs;

#[derive(Default)]
struct Old {
    r#in: Gossip<Counter>,
    total: Gossip<Counter>,
}

#[maelstrom::node(gossip(r#in(durable), total(durable)))]
impl Old {
    #[rpc(reply(sums))]
    fn add(&mut self) -> [i64; 2] {
        self.r#in.add(1);
        self.total.add(100);
        [self.r#in.value(), self.total.value()]
    }
}

/// One field has taken the name of the other.
#[derive(Default)]
struct New {
    total: Gossip<Counter>,
    cents: Gossip<Counter>,
}

#[maelstrom::node(gossip(total(durable, rename = "in"), cents(durable, rename = "total")))]
impl New {
    #[rpc(reply(sums))]
    fn add(&mut self) -> [i64; 2] {
        self.total.add(1);
        self.cents.add(100);
        [self.total.value(), self.cents.value()]
    }
}

fn upgrade_and_roll_back(nodes: usize) {
    let simulation = Simulation::<Old>::without_model().nodes(nodes).upgrade::<Old, New>();

    let simulation = simulation.time_limit(secs(600)).scenario(async move |cluster| {
        let mut count = 0;

        for (step, changed) in cluster.nodes().iter().cycle().take(3 * nodes).enumerate() {
            if step / nodes == 1 {
                cluster.downgrade(changed).await;
            } else {
                cluster.upgrade(changed).await;
            }

            for node in cluster.nodes() {
                cluster.sleep(secs(5)).await;
                count += 1;
                assert_eq!(cluster.client(node).add().await?, [count, 100 * count], "at {node}");
            }
        }
        Ok(())
    });
    simulation.run().assert_valid();
}

#[test]
fn a_renamed_field_keeps_its_storage() {
    upgrade_and_roll_back(1);
}

#[test]
fn a_renamed_field_gossips_with_the_other_version() {
    upgrade_and_roll_back(3);
}

use std::{collections::BTreeSet, time::Duration};

use examples::protocols::upgrade::{SetV1, SetV2};
use maelstrom::{Context, Node, Result};
use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis, workload::GSet};
use serde::{Deserialize, Serialize};

/// Three nodes under load, which are upgraded to `New` one by one, and rolled back at times.
fn rolling_upgrade<New: Node>() -> Simulation<SetV1> {
    Simulation::<SetV1>::new(GSet)
        .nodes(3)
        .upgrade::<SetV1, New>()
        .nemesis(Nemesis::upgrades().interval(Duration::from_secs(2)))
        .nemesis(Nemesis::downgrades().interval(Duration::from_secs(5)))
        .time_limit(Duration::from_secs(20))
}

#[test]
fn no_element_is_lost_in_upgrades_and_rollbacks() {
    rolling_upgrade::<SetV2>()
        .nemesis(Nemesis::partitions())
        .sometimes_in_cluster("both versions run", |cluster| cluster.states::<SetV1>().count() == 1)
        .sometimes_in_cluster("all nodes are upgraded", |cluster| cluster.states::<SetV2>().count() == 3)
        .seeds(0..10)
        .run()
        .assert_valid();
}

#[test]
fn a_node_keeps_its_elements_through_an_upgrade_and_a_rollback() {
    let simulation =
        Simulation::<SetV1>::without_model().upgrade::<SetV1, SetV2>().scenario(async |cluster| {
            cluster.client("n0").add(1).await?;
            cluster.upgrade("n0").await;
            cluster.client_as::<SetV2>("n0").add(2).await?;
            cluster.downgrade("n0").await;

            assert_eq!(cluster.client("n0").read().await?, BTreeSet::from([1, 2]));
            Ok(())
        });
    simulation.nodes(1).run().assert_valid();
}

/// The incompatible twin of `SetV2`: it lacks the defaults.
#[derive(Default, Serialize, Deserialize)]
struct Twin {
    elements: BTreeSet<u64>,
    starts: u64,
}

#[maelstrom::node]
impl Twin {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        Ok(ctx.storage().get("set")?.unwrap_or_default())
    }

    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, element: u64) -> Result<()> {
        self.elements.insert(element);
        ctx.storage().put("set", self)
    }

    #[rpc(reply(value))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.elements
    }

    #[message]
    fn gossip(&mut self, ctx: &Context<Self>, elements: &BTreeSet<u64>, asks: bool) {
        self.elements.extend(elements);
        if asks {
            ctx.peer(ctx.sender()).gossip(&self.elements, false);
        }
    }

    #[every(500ms)]
    fn spread(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).gossip(&self.elements, false);
    }
}

#[test]
fn a_stored_value_that_the_twin_cannot_read_is_named_with_its_field() {
    let explanations = rolling_upgrade::<Twin>().run_seed(0).explanations();

    assert!(
        ["Twin", "set", "`starts`"].iter().all(|part| explanations[0].contains(part)),
        "{explanations:?}"
    );
}

#[test]
fn a_message_that_the_twin_cannot_read_is_named_with_its_field() {
    // With nothing stored, it gets past its start.
    let simulation =
        Simulation::<SetV1>::without_model().upgrade::<SetV1, Twin>().scenario(async |cluster| {
            cluster.upgrade("n0").await;
            cluster.sleep(Duration::from_secs(2)).await;
            Ok(())
        });
    let explanations = simulation.nodes(2).run_seed(0).explanations();

    let parts = ["Twin", "SetV1", "`gossip`", "`asks`"];
    assert!(parts.iter().all(|part| explanations[0].contains(part)), "{explanations:?}");
}

#[test]
#[should_panic(expected = "report.html")]
fn the_model_checker_catches_the_twin_before_any_operation_and_reports_it() {
    let test = Simulation::<SetV1>::new(GSet).nodes(2).upgrade::<SetV1, Twin>();
    test.every_order(Bounds::default().operations(1)).assert_valid();
}

use std::time::Duration;

use examples::protocols::cart::{Cart, Shop};
use maelstrom::gossip::Counter;
use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis};

fn shop() -> Simulation<Shop> {
    Simulation::<Shop>::without_model().nodes(3).converges(|node| node.carts.clone())
}

fn teas(cart: &Cart) -> i64 {
    cart.get("tea").map_or(0, Counter::value)
}

#[test]
fn a_checkout_at_an_isolated_node_leaves_later_additions() {
    let simulation = shop().scenario(async |cluster| {
        let [connected, isolated] = ["n0", "n2"].map(|node| cluster.client(node));
        connected.add(7, "tea".into()).await?;
        cluster.sleep(Duration::from_secs(2)).await;

        cluster.partition([&["n0", "n1"], &["n2"]]).await;
        assert_eq!(teas(&isolated.checkout(7).await?), 1);
        for _ in 0..20 {
            connected.add(7, "tea".into()).await?;
        }

        cluster.heal().await;
        cluster.sleep(Duration::from_secs(10)).await;
        assert_eq!(teas(&isolated.read(7).await?), 20);
        Ok(())
    });
    simulation.seeds(0..5).run().assert_valid();
}

#[test]
fn a_search_finds_no_faults_that_keep_carts_apart() {
    shop()
        .load(|shop, random| match random.below(4) {
            0 => shop.checkout(random.below(2)).into(),
            _ => shop.add(random.below(2), "tea".into()).into(),
        })
        .always("counts are positive", |nodes| {
            nodes.iter().flat_map(|node| node.carts.iter()).all(|(_, cart)| teas(cart) > 0)
        })
        .time_limit(Duration::from_secs(5))
        .survives([Nemesis::partitions(), Nemesis::kills(), Nemesis::loss()])
        .find(10)
        .assert_valid();
}

#[test]
fn an_addition_after_a_checkout_stays_in_every_order() {
    shop()
        .nodes(2)
        .scenario(async |cluster| {
            cluster.client("n0").add(7, "tea".into()).await?;
            let bought = cluster.client("n1").checkout(7).await?;
            if teas(&bought) == 1 {
                cluster.client("n0").add(7, "tea".into()).await?;
            }
            Ok(())
        })
        .eventually("one tea is left", |nodes| {
            nodes.iter().all(|node| node.carts.get(&7).map(teas) == Some(1))
        })
        .every_order(Bounds::default().timers(1))
        .assert_valid();
}

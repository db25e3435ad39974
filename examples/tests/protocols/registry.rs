use std::time::Duration;

use examples::protocols::registry::{LEASE, Registry};
use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis};

#[test]
fn an_idle_node_that_is_cut_off_erases_no_live_address() {
    let simulation = Simulation::<Registry>::without_model().scenario(async |cluster| {
        let [busy, idle] = ["n0", "n2"].map(|node| cluster.client(node));
        let stay_alive = async |seconds| {
            for _ in 0..seconds {
                busy.heartbeat("live".into(), "a:1".into()).await.unwrap();
                cluster.sleep(Duration::from_secs(1)).await;
                assert_eq!(busy.look_up("live").await.unwrap().as_deref(), Some("a:1"));
            }
        };

        busy.heartbeat("dead".into(), "b:1".into()).await?;
        stay_alive(2).await;
        assert!(idle.look_up("live").await?.is_some());

        cluster.partition([&["n0", "n1"], &["n2"]]).await;
        stay_alive(15).await;
        assert_eq!(idle.look_up("live").await?, None);

        cluster.heal().await;
        stay_alive(10).await;
        assert_eq!(idle.look_up("live").await?.as_deref(), Some("a:1"));
        assert_eq!(idle.look_up("dead").await?, None);
        Ok(())
    });
    simulation.nodes(3).time_limit(Duration::from_secs(40)).seeds(0..5).run().assert_valid();
}

fn random_load() -> Simulation<Registry> {
    Simulation::<Registry>::without_model()
        .load(|registry, random| registry.heartbeat(format!("s{}", random.below(2)), "a:1".into()).into())
        .converges(|node| node.services.clone())
        .eventually("silent services expire", |nodes| nodes.iter().all(|node| node.services.is_empty()))
}

#[test]
fn a_search_finds_no_faults_that_keep_a_silent_service() {
    random_load()
        .nodes(3)
        .time_limit(LEASE)
        .survives([Nemesis::partitions(), Nemesis::kills(), Nemesis::loss()])
        .find(10)
        .assert_valid();
}

#[test]
fn silent_services_expire_in_every_order() {
    random_load().nodes(2).every_order(Bounds::default().operations(1).losses(1)).assert_valid();
}

use std::{collections::BTreeMap, time::Duration};

use examples::protocols::shards::{Controller, Group, SHARDS};
use maelstrom::ErrorCode;
use maelstrom_workbench::{Bounds, ClusterView, Simulation, nemesis::Nemesis};

const GROUPS: [&str; 2] = ["east0", "west0"];

/// One map, which knows nothing of shards and groups.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Model(BTreeMap<u64, u64>);

#[maelstrom::node]
impl Model {
    #[rpc(reply(value))]
    fn read(&self, key: u64) -> Option<u64> {
        self.0.get(&key).copied()
    }

    #[rpc]
    fn write(&mut self, key: u64, value: u64) {
        self.0.insert(key, value);
    }
}

fn groups_serving(cluster: ClusterView<'_>, shard: u64) -> usize {
    let copies = cluster.states::<Group>().filter_map(|(_, group)| group.shards.get(&shard));
    copies.filter(|copy| !copy.is_frozen).count()
}

fn cluster() -> Simulation<Controller> {
    Simulation::<Controller>::model::<Model>()
        .nodes(1)
        .role::<Group>("east", 1)
        .role::<Group>("west", 1)
        .setup(async |cluster| {
            cluster.client("n0").join(vec!["east0".into(), "west0".into()]).await?;
            Ok(())
        })
        .outside_model(["join", "move_shard"])
        .independent_by("key")
        .always_in_cluster("at most one group serves a shard", |cluster| {
            (0..SHARDS).all(|shard| groups_serving(cluster, shard) <= 1)
        })
}

fn load_with_faults() -> Simulation<Controller> {
    let faults = [Nemesis::kills().role("east"), Nemesis::kills().role("west"), Nemesis::partitions()];

    cluster()
        .load(|store, random| match random.below(5) {
            0 => store.move_shard(random.below(SHARDS), GROUPS[random.index(2)].into()).into(),
            1 | 2 => store.write(random.below(4), random.below(100)).into(),
            _ => store.read(random.below(4)).into(),
        })
        .nemeses(faults.map(|fault| fault.interval(Duration::from_secs(1))))
        .rate(20.0)
        .eventually_in_cluster("every shard is served", |cluster| {
            (0..SHARDS).all(|shard| groups_serving(cluster, shard) == 1)
        })
}

#[test]
fn the_store_is_linearizable_while_shards_move() {
    load_with_faults().time_limit(Duration::from_secs(20)).seeds(0..10).run().assert_valid();
}

#[test]
fn no_search_finds_a_bug() {
    load_with_faults()
        .time_limit(Duration::from_secs(5))
        .survives([Nemesis::kills().role("n"), Nemesis::loss()])
        .explore(50)
        .assert_valid();
}

#[test]
fn a_write_survives_a_move_in_every_order() {
    cluster()
        .scenario(async |cluster| Ok(cluster.client("n0").move_shard(0, "west0".into()).await?))
        .scenario(async |cluster| {
            cluster.client("n0").write(0, 7).await?;
            cluster.client("n0").read(0).await?;
            Ok(())
        })
        .every_order(Bounds::default().timers(0).kills(1))
        .assert_valid();
}

#[test]
fn a_restarted_controller_completes_an_interrupted_move() {
    let simulation = cluster().scenario(async |cluster| {
        let store = cluster.client("n0");
        store.write(0, 7).await?;

        cluster.kill("west0").await;
        store.move_shard(0, "west0".into()).await.unwrap_err();
        assert_eq!(store.read(0).await.unwrap_err().code(), ErrorCode::TemporarilyUnavailable);

        cluster.kill("n0").await;
        cluster.restart().await;
        cluster.sleep(Duration::from_secs(1)).await;

        cluster.kill("east0").await;
        assert_eq!(store.read(0).await?, Some(7));
        Ok(())
    });
    simulation.seeds(0..5).run().assert_valid();
}

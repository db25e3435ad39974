use std::collections::BTreeMap;

use examples::protocols::locks::{LEASE, Locks};
use maelstrom::{Error, ErrorCode, Result};
use maelstrom_workbench::{Bounds, Simulation, TestCluster, nemesis::Nemesis};
use test_support::soak::Soak;

/// The newest token of each lock. When a lease ends is up to the service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Model(BTreeMap<u64, u64>);

#[maelstrom::node]
impl Model {
    #[rpc(reply(token))]
    fn acquire(&mut self, lock: u64) -> u64 {
        let newest = self.0.entry(lock).or_default();
        *newest += 1;
        *newest
    }

    #[rpc]
    fn release(&self, lock: u64, token: u64) -> Result<()> {
        let is_newest = self.0.get(&lock).copied().unwrap_or_default() == token;
        if is_newest { Ok(()) } else { Err(Error::precondition_failed("")) }
    }
}

#[test]
fn a_lock_is_free_when_it_is_released_or_its_lease_ends_and_not_after_a_crash() {
    let simulation = Simulation::<Locks>::model::<Model>().scenario(async |cluster| {
        let [one, other] = ["n1", "n2"].map(|node| cluster.client(node));
        let token = one.acquire(7).await?;
        assert_eq!(other.acquire(7).await.unwrap_err().code(), ErrorCode::TemporarilyUnavailable);
        one.release(7, token).await?;
        other.acquire(7).await?;
        cluster.kill("n0").await;
        cluster.restart().await;
        assert_eq!(one.acquire(7).await.unwrap_err().code(), ErrorCode::TemporarilyUnavailable);
        cluster.sleep(LEASE).await;
        one.acquire(7).await?;
        Ok(())
    });
    simulation.nodes(3).seeds(0..20).run().assert_valid();
}

fn random_load() -> Simulation<Locks> {
    Simulation::<Locks>::model::<Model>().independent_by("lock").load(|locks, random| match random.below(2) {
        0 => locks.acquire(random.below(3)).into(),
        _ => locks.release(random.below(3), random.below(20)).into(),
    })
}

#[test]
fn tokens_increase_with_partitions_and_kills() {
    random_load()
        .nodes(3)
        .nemeses([Nemesis::partitions(), Nemesis::kills()])
        .seeds(0..20)
        .run()
        .assert_valid();
}

#[test]
fn no_short_random_run_is_invalid() {
    Soak::new(random_load()).without([Nemesis::duplication()]).assert_never_invalid();
}

#[test]
fn tokens_increase_in_every_order() {
    let client = |node: &'static str| {
        async move |cluster: TestCluster<Locks>| {
            let token = cluster.client(node).acquire(7).await?;
            cluster.client(node).release(7, token).await?;
            cluster.client("n0").acquire(7).await?;
            Ok(())
        }
    };
    let simulation = Simulation::<Locks>::model::<Model>().nodes(2).scenario(client("n0"));
    simulation.scenario(client("n1")).every_order(Bounds::default().kills(1).losses(1)).assert_valid();
}

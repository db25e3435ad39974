use std::{collections::BTreeMap, time::Duration};

use examples::protocols::two_phase_commit::{Coordinator, OPENING_BALANCE, SHARD, Shard};
use maelstrom::{Error, ErrorCode, Result};
use maelstrom_workbench::{Bounds, ClusterView, Simulation, nemesis::Nemesis};
use test_support::soak::Soak;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Bank(BTreeMap<u64, i64>);

#[maelstrom::node]
impl Bank {
    #[rpc]
    fn transfer(&mut self, from: u64, to: u64, amount: u32) -> Result<()> {
        let amount = i64::from(amount);
        if from == to || self.balance(from) < amount {
            return Err(Error::precondition_failed(""));
        }

        self.0.insert(from, self.balance(from) - amount);
        self.0.insert(to, self.balance(to) + amount);
        Ok(())
    }

    #[rpc(reply(amount))]
    fn balance(&self, account: u64) -> i64 {
        self.0.get(&account).copied().unwrap_or(OPENING_BALANCE)
    }
}

fn only_committed_transfers_are_applied(cluster: ClusterView<'_>) -> bool {
    let applied = cluster.states::<Shard>().flat_map(|(_, shard)| shard.applied.keys());

    cluster.states::<Coordinator>().all(|(name, coordinator)| {
        let mut own = applied.clone().filter(|id| id.coordinator == name);
        own.all(|id| coordinator.committed.contains_key(&id.number))
    })
}

fn cluster() -> Simulation<Coordinator> {
    Simulation::<Coordinator>::model::<Bank>()
        .named("coordinator")
        .nodes(2)
        .role::<Shard>(SHARD, 2)
        .always_in_cluster("only committed transfers are applied", only_committed_transfers_are_applied)
        .eventually_in_cluster("no account stays locked", |cluster| {
            cluster.states::<Shard>().all(|(_, shard)| shard.prepared.is_empty())
        })
}

fn random_load() -> Simulation<Coordinator> {
    cluster().load(|bank, random| match random.below(2) {
        0 => bank.transfer(random.below(4), random.below(4), [10, 60][random.index(2)]).into(),
        _ => bank.balance(random.below(4)).into(),
    })
}

fn under_load(faults: impl IntoIterator<Item = Nemesis>) -> Simulation<Coordinator> {
    let faults = faults.into_iter().map(|fault| fault.interval(Duration::from_secs(1)));
    random_load()
        .latency(Duration::from_millis(10))
        .rate(20.0)
        .time_limit(Duration::from_secs(10))
        .nemeses(faults)
}

#[test]
fn an_account_is_blocked_while_the_coordinator_of_its_transfer_is_down() {
    let simulation = cluster().latency(Duration::from_millis(10)).scenario(async |cluster| {
        let transfer = cluster.client("coordinator0").transfer(0, 1, 30).timeout(Duration::from_millis(15));
        transfer.await.unwrap_err();
        cluster.kill("coordinator0").await;
        cluster.sleep(Duration::from_secs(3)).await;

        let bank = cluster.client("coordinator1");
        assert_eq!(bank.balance(0).await.unwrap_err().code(), ErrorCode::TemporarilyUnavailable);

        cluster.restart().await;
        cluster.sleep(Duration::from_secs(1)).await;
        assert_eq!((bank.balance(0).await?, bank.balance(1).await?), (100, 100));
        Ok(())
    });
    simulation.seeds(0..5).run().assert_valid();
}

#[test]
fn transfers_are_atomic_whichever_role_crashes() {
    let kills = [Nemesis::kills().role("coordinator"), Nemesis::kills().role(SHARD)];

    under_load(kills.into_iter().chain([Nemesis::partitions(), Nemesis::duplication()]))
        .sometimes_in_cluster("a transfer outlives a coordinator", |cluster| {
            cluster.states::<Coordinator>().count() < 2
                && cluster.states::<Shard>().any(|(_, shard)| !shard.prepared.is_empty())
        })
        .seeds(0..10)
        .run()
        .assert_valid();
}

#[test]
fn a_transfer_is_atomic_in_every_order_with_a_crash() {
    cluster()
        .nodes(1)
        .scenario(async |cluster| {
            let bank = cluster.client("coordinator0");
            let _ = bank.transfer(0, 1, 30).await;
            bank.balance(0).await?;
            bank.balance(1).await?;
            Ok(())
        })
        .every_order(Bounds::default().kills(1))
        .assert_valid();
}

#[test]
fn a_coordinator_needs_its_disk() {
    let report = under_load([Nemesis::disk_losses().role("coordinator")]).run();
    let explanations = report.first_failure().unwrap().explanations();

    assert!(explanations[0].contains("only committed transfers are applied"), "{explanations:?}");
    assert!(explanations.iter().any(|text| text.contains("lost its disk at")), "{explanations:?}");
}

#[test]
fn no_short_random_run_is_invalid() {
    Soak::new(random_load()).assert_never_invalid();
}

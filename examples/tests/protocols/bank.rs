use std::collections::BTreeMap;

use examples::protocols::bank::Bank;
use maelstrom::{Error, Result};
use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis};
use test_support::soak::Soak;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Model(BTreeMap<u64, u64>);

#[maelstrom::node]
impl Model {
    #[rpc]
    fn open(&mut self, account: u64, amount: u64) -> Result<()> {
        if self.0.contains_key(&account) {
            return Err(Error::key_already_exists(""));
        }
        self.0.insert(account, amount);
        Ok(())
    }

    #[rpc]
    fn transfer(&mut self, from: u64, to: u64, amount: u64) -> Result<()> {
        let (source, _) = (self.balance(from)?, self.balance(to)?);
        let left = source.checked_sub(amount).ok_or_else(|| Error::precondition_failed(""))?;
        self.0.insert(from, left);
        *self.0.entry(to).or_default() += amount;
        Ok(())
    }

    #[rpc(reply(amount))]
    fn balance(&self, account: u64) -> Result<u64> {
        self.0.get(&account).copied().ok_or_else(|| Error::key_does_not_exist(""))
    }
}

#[test]
fn balances_survive_a_crash() {
    let simulation = Simulation::<Bank>::model::<Model>().scenario(async |cluster| {
        let bank = cluster.client("n1");
        bank.open(1, 100).await?;
        bank.open(2, 0).await?;
        bank.transfer(1, 2, 30).await?;
        cluster.kill("n0").await;
        cluster.restart().await;
        assert_eq!((bank.balance(1).await?, bank.balance(2).await?), (70, 30));
        Ok(())
    });
    simulation.nodes(3).seeds(0..20).run().assert_valid();
}

fn random_load() -> Simulation<Bank> {
    Simulation::<Bank>::model::<Model>().load(|bank, random| match random.below(8) {
        0 => bank.open(random.below(4), 100).into(),
        1..5 => bank.transfer(random.below(4), random.below(4), random.below(50)).into(),
        _ => bank.balance(random.below(4)).into(),
    })
}

#[test]
fn transfers_are_linearizable_with_partitions_and_kills() {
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
fn no_amount_is_spent_twice_in_any_order() {
    Simulation::<Bank>::model::<Model>()
        .nodes(2)
        .scenario(async |cluster| {
            let bank = cluster.client("n1");
            bank.open(1, 100).await?;
            let _ = bank.transfer(1, 1, 60).await;
            bank.balance(1).await?;
            Ok(())
        })
        .scenario(async |cluster| {
            let bank = cluster.client("n0");
            bank.open(2, 0).await?;
            // The other account may not be open yet, or have too little.
            let _ = bank.transfer(1, 2, 60).await;
            bank.balance(2).await?;
            Ok(())
        })
        .every_order(Bounds::default().kills(1))
        .assert_valid();
}

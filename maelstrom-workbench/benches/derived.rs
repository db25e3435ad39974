//! Measures the CPU time of an operation of a derived load, relative to one of a written load on the same service.
//!
//! `cargo bench -p maelstrom-workbench --bench derived`

use std::time::Duration;

use maelstrom::{Call, Durable, DurableMap, Error, Result};
use maelstrom_workbench::{Simulation, checker::Verdict};
use test_support::measure::{full_or_tiny, median, own_cpu};

#[derive(Default)]
struct Bank {
    balances: DurableMap<String, u64>,
    holds: DurableMap<u64, (String, u32)>,
    last_hold: Durable<u64>,
}

#[maelstrom::node(atomic, durable(balances, holds, last_hold))]
impl Bank {
    #[rpc]
    fn deposit(&mut self, account: String, cents: u32) {
        *self.balances.entry(account).or_default() += u64::from(cents);
    }

    #[rpc(reply(hold))]
    fn authorize(&mut self, account: String, cents: u32) -> Result<u64> {
        let balance = self.balances.entry(account.clone()).or_default();
        *balance = balance.checked_sub(cents.into()).ok_or_else(|| Error::precondition_failed("declined"))?;

        *self.last_hold += 1;
        self.holds.insert(*self.last_hold, (account, cents));
        Ok(*self.last_hold)
    }

    #[rpc]
    fn release(&mut self, hold: u64) -> Result<()> {
        let (account, cents) =
            self.holds.remove(&hold).ok_or_else(|| Error::key_does_not_exist("no such hold"))?;
        self.deposit(account, cents);
        Ok(())
    }

    #[invariant]
    fn each_hold_has_a_number(&self) -> bool {
        self.holds.len() as u64 <= *self.last_hold
    }
}

fn main() {
    let test = || {
        Simulation::<Bank>::without_model()
            .nodes(1)
            .concurrency(6)
            .rate(30.0)
            .time_limit(Duration::from_secs(4))
    };
    let tests = [test().derived_load(), written(test(), true), written(test(), false)];

    let rounds: Vec<_> =
        (0..full_or_tiny(9, 1)).map(|_| tests.each_ref().map(microseconds_per_operation)).collect();

    println!("| load | µs per operation | derived, relative to it |");
    println!("| --- | ---: | ---: |");
    for (index, name) in ["derived", "written, with keys and retries", "written, without"].iter().enumerate()
    {
        let time = median(rounds.iter().map(|round| round[index]));
        let ratio = median(rounds.iter().map(|round| round[0] / round[index]));
        println!("| {name} | {time:.1} | {ratio:.2} |");
    }
}

fn written(test: Simulation<Bank>, has_keys: bool) -> Simulation<Bank> {
    test.load(move |bank, random| {
        let account = format!("account {}", random.below(3));

        match random.below(3) {
            0 => with_options(bank.deposit(account, 3), has_keys).into(),
            1 => with_options(bank.authorize(account, 2), has_keys).into(),
            _ => with_options(bank.release(random.below(20)), has_keys).into(),
        }
    })
}

fn with_options<T, S>(call: Call<T, S>, has_key: bool) -> Call<T, S> {
    if has_key { call.at_most_once().retries(2) } else { call }
}

#[expect(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
fn microseconds_per_operation(test: &Simulation<Bank>) -> f64 {
    let run = |seed| {
        let run = test.run_seed(seed);
        assert_eq!(run.verdict(), Verdict::Valid);
        run.schedule.steps.len()
    };

    let (time, operations) = own_cpu(|| (0..full_or_tiny(100, 1)).map(run).sum::<usize>());
    time.as_secs_f64() * 1e6 / operations as f64
}

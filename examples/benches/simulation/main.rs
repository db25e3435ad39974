//! Speed of simulations, relative to the wall clock, and whether a scenario has the same trace when it is repeated.
//!
//! `cargo bench -p examples --bench simulation`

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use examples::protocols::bank::Bank;
use maelstrom::future::join_all;
use maelstrom_workbench::{Report, Simulation, nemesis::Nemesis, workload};

/// The example. Its `main` is unused here.
#[allow(dead_code, unused_imports, reason = "its `main` and its tests are not called")]
#[path = "../../src/hardened/broadcast.rs"]
mod broadcast;

use broadcast::Broadcast;
use test_support::measure::full_or_tiny;

/// Number of measurements, of which the fastest counts, because other load on the machine only slows them down.
const ROUNDS: usize = 3;

fn simulation(nodes: usize, rate: f64) -> Simulation<Broadcast> {
    Simulation::new(workload::Broadcast)
        .nodes(nodes)
        .latency(Duration::from_millis(100))
        .rate(rate)
        .time_limit(Duration::from_secs(20))
}

/// Registers, which are their own model.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Registers {
    values: BTreeMap<u64, u64>,
}

#[maelstrom::node]
impl Registers {
    #[rpc]
    fn write(&mut self, key: u64, value: u64) {
        self.values.insert(key, value);
    }

    #[rpc(reply(value))]
    fn read(&self, key: u64) -> Option<u64> {
        self.values.get(&key).copied()
    }
}

/// A scenario of transfers that overlap, with partitions.
fn transfers() -> Simulation<Bank> {
    Simulation::<Bank>::without_model()
        .scenario(async |cluster| {
            cluster.client("n0").open(1, 1_000).await?;
            let nodes = ["n0", "n1", "n2"].into_iter().cycle();
            let transfers = nodes.zip(0..100).map(async |(node, number)| {
                cluster.sleep(Duration::from_millis(200 * number)).await;
                // With partitions, some of them fail.
                drop(cluster.client(node).transfer(1, 1, number).await);
            });
            join_all(transfers).await;
            Ok(())
        })
        .nodes(3)
        .latency(Duration::from_millis(100))
        .nemesis(Nemesis::partitions())
}

/// A random load on a model of 1,000 independent registers.
fn writes() -> Simulation<Registers> {
    Simulation::<Registers>::model::<Registers>()
        .load(|registers, random| match random.below(2) {
            0 => registers.write(random.below(1_000), random.below(100)).into(),
            _ => registers.read(random.below(1_000)).into(),
        })
        .independent_by("key")
        .nodes(1)
        .clients_per_node(100)
        .latency(Duration::from_millis(10))
        .rate(full_or_tiny(5_000.0, 50.0))
        .time_limit(Duration::from_secs(20))
}

fn main() {
    println!(
        "| latency 100 ms, 20 s and recovery | runs | virtual time | real time | times faster | messages/s |"
    );
    println!("| --- | --- | --- | --- | --- | --- |");
    row("broadcast, 25 nodes, rate 100, one core", || simulation(25, 100.0).run());
    row("broadcast, 5 nodes, rate 50, partitions, all cores", || {
        simulation(5, 50.0).nemesis(Nemesis::partitions()).seeds(0..full_or_tiny(1_000, 2)).run()
    });
    row("bank, a scenario with partitions, each run twice, all cores", || {
        transfers().check_determinism().seeds(0..full_or_tiny(1_000, 2)).run()
    });
    row("registers, a random load held to a model, one core", || writes().run());
}

fn row(what: &str, run: impl Fn() -> Report) {
    let measured = (0..full_or_tiny(ROUNDS, 1)).map(|_| {
        let start = Instant::now();
        let report = run();
        let time = start.elapsed();
        report.assert_valid();
        (time, report)
    });
    let (time, report) = measured.min_by_key(|(time, _)| *time).expect("there are rounds");
    let virtual_time: Duration = report.runs().iter().map(|run| run.duration).sum();
    let messages: u64 = report.runs().iter().map(|run| run.clients.received + run.servers.received).sum();
    #[expect(clippy::cast_precision_loss, reason = "messages are far below 2^52")]
    let per_s = messages as f64 / time.as_secs_f64();
    println!(
        "| {what} | {} | {:.0} s | {:.2} s | {:.0} | {per_s:.0} |",
        report.runs().len(),
        virtual_time.as_secs_f64(),
        time.as_secs_f64(),
        virtual_time.as_secs_f64() / time.as_secs_f64(),
    );
}

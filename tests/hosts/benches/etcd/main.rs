//! A replicated key-value store beside etcd, both with three members on loopback and with synced disks: `cargo bench -p host-tests --bench etcd`.
//! `cargo bench -p host-tests --bench etcd endurance` keeps each under full load for five minutes instead.
//!
//! It needs Linux, and `nats-server` and `etcd` in the `PATH`. As a test, it only shows that it runs.

#![allow(clippy::unwrap_used)]

mod direct;
mod endurance;
mod etcd;
mod hosts;
mod json_api;
mod nats;
mod store;
#[allow(dead_code, reason = "the tests use the rest")]
#[path = "../../tests/hosts/support.rs"]
mod support;

use std::{
    cell::RefCell,
    env, fs,
    process::{ExitCode, Termination},
    time::{Duration, Instant},
};

use futures_util::future::join_all;

use crate::json_api::{JsonApi, ServesJson};

const KEYS: usize = 1_000;
/// All values have this many bytes.
const VALUE_BYTES: usize = 64;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Operation {
    Write,
    Read,
}

/// A running cluster.
trait System {
    fn name(&self) -> String;

    /// Returns the ids of the processes of all its servers.
    fn processes(&self) -> Vec<String>;

    /// Panics unless it succeeds.
    async fn call(&self, operation: Operation, key: String, value: String);
}

#[derive(Clone, Copy)]
struct Figures {
    per_second: f64,
    p99_millis: f64,
    longest: Duration,
    cpu_micros: f64,
}

fn main() -> ExitCode {
    if env::var_os(store::NODE_VARIABLE).is_some() {
        return store::run_node().report();
    }

    // Cargo passes `--bench` for a measurement.
    let is_tiny = !env::args().any(|argument| argument == "--bench");
    let (rounds, time) = if is_tiny { (1, Duration::from_millis(100)) } else { (9, Duration::from_secs(2)) };

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let is_long = env::args().any(|argument| argument == "endurance");

    if !is_long {
        runtime.block_on(compare(rounds, time));
    }
    if is_long || is_tiny {
        runtime.block_on(endurance::compare(if is_tiny { time } else { Duration::from_secs(60) }));
    }
    ExitCode::SUCCESS
}

/// The systems take turns, and only one runs at a time. The machine's speed drifts, so each ratio is taken within a round.
async fn compare(rounds: usize, time: Duration) {
    let mut all: Vec<Vec<(String, Vec<Figures>)>> = Vec::new();

    for _ in 0..rounds {
        let mut round = Vec::new();

        round.extend(measure_both_apis(etcd::Cluster::start().await, time).await);
        round.extend(measure_both_apis(direct::Cluster::start().await, time).await);
        round.push(measure_all(&nats::Cluster::start().await, time).await);
        all.push(round);
    }

    for (number, (operation, clients)) in loads().enumerate() {
        println!("{operation:?}, {clients} clients (medians of {rounds} rounds)");

        for (system, (name, _)) in all[0].iter().enumerate() {
            let quartiles = |figure: fn(Figures, Figures) -> f64| {
                let mut values: Vec<f64> =
                    all.iter().map(|round| figure(round[system].1[number], round[0].1[number])).collect();

                values.sort_by(f64::total_cmp);
                [1, 2, 3].map(|quarter| values[rounds * quarter / 4])
            };

            let [low, ratio, high] = quartiles(|own, etcd| own.per_second / etcd.per_second);
            let [_, rate, _] = quartiles(|own, _| own.per_second);
            let [_, p99, _] = quartiles(|own, _| own.p99_millis);
            let [_, cpu, _] = quartiles(|own, _| own.cpu_micros);

            println!(
                "  {name:30} {rate:6.0} per s, {ratio:4.2} times etcd ({low:4.2} to {high:4.2}); p99 {p99:5.1} ms; CPU {cpu:4.0} µs each"
            );
        }
    }
}

fn loads() -> impl Iterator<Item = (Operation, usize)> {
    [Operation::Write, Operation::Read].into_iter().flat_map(|operation| [(operation, 1), (operation, 64)])
}

async fn fill(system: &impl System) {
    for first in (0..KEYS).step_by(50) {
        join_all((first..first + 50).map(|number| system.call(Operation::Write, key(number), value(number))))
            .await;
    }
}

async fn measure_both_apis(cluster: impl ServesJson, time: Duration) -> [(String, Vec<Figures>); 2] {
    [measure_all(&cluster, time).await, measure_all(&JsonApi::of(cluster), time).await]
}

async fn measure_all(system: &impl System, time: Duration) -> (String, Vec<Figures>) {
    fill(system).await;

    let mut figures = Vec::new();
    for (operation, clients) in loads() {
        figures.push(measure(system, operation, clients, time).await);
    }
    (system.name(), figures)
}

/// Each client sends its next request when it has the last reply.
#[expect(clippy::cast_precision_loss, reason = "the counts are small")]
async fn measure(system: &impl System, operation: Operation, clients: usize, time: Duration) -> Figures {
    let processes = system.processes();
    let (began, cpu_before) = (Instant::now(), cpu_seconds(&processes));
    let latencies = RefCell::new(Vec::new());

    let work = async |client: usize| {
        for number in (client..).step_by(clients).take_while(|_| began.elapsed() < time) {
            let sent = Instant::now();

            system.call(operation, key(number), value(number)).await;
            latencies.borrow_mut().push(sent.elapsed());
        }
    };
    join_all((0..clients).map(work)).await;

    let mut latencies = latencies.into_inner();
    latencies.sort_unstable();
    Figures {
        per_second: latencies.len() as f64 / began.elapsed().as_secs_f64(),
        p99_millis: latencies[latencies.len() * 99 / 100].as_secs_f64() * 1e3,
        longest: latencies[latencies.len() - 1],
        cpu_micros: (cpu_seconds(&processes) - cpu_before) * 1e6 / latencies.len() as f64,
    }
}

fn key(number: usize) -> String {
    format!("key-{:04}", number % KEYS)
}

/// Never the same for long, since our storage skips a write that changes nothing.
fn value(number: usize) -> String {
    let nanos = std::time::UNIX_EPOCH.elapsed().unwrap().subsec_nanos();
    format!("{:>VALUE_BYTES$}", format!("{number}-{nanos}"))
}

/// Returns the user and system time of all threads of some processes.
fn cpu_seconds(processes: &[String]) -> f64 {
    const TICKS_PER_SECOND: f64 = 100.0;

    let ticks = |id: &String| -> f64 {
        let stat = fs::read_to_string(format!("/proc/{id}/stat")).unwrap();
        stat.rsplit_once(") ")
            .unwrap()
            .1
            .split(' ')
            .skip(11)
            .take(2)
            .map(|ticks| ticks.parse::<f64>().unwrap())
            .sum()
    };
    processes.iter().map(ticks).sum::<f64>() / TICKS_PER_SECOND
}

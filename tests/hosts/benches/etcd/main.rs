//! A replicated key-value store beside etcd and beside a baseline commit, each with three members on loopback and with synced disks:
//! `cargo bench -p host-tests --bench etcd`. With the argument `endurance`, ours and etcd are under full load for five minutes instead.
//!
//! `DIRECTORY` is where the clusters keep their data, in a folder `maelstrom-benchmark`. If it is on a block device, the figures for
//! a single writer include that device's flushes and written bytes, so nothing else should write to it. `BASELINE` is the hash of
//! another commit to compare with.
//!
//! It needs Linux, a C compiler, and `nats-server` in the `PATH`. `.ci/etcd` fetches etcd. As a test, it only shows that it runs.

#![allow(clippy::unwrap_used)]

mod direct;
mod disk;
mod endurance;
mod etcd;
mod hosts;
mod json_api;
mod load;
mod nats;
mod programs;
mod store;
#[allow(dead_code, reason = "the tests use the rest")]
#[path = "../../tests/hosts/support.rs"]
mod support;

use std::{collections::BTreeMap, env, fs, time::Duration};

use futures_util::future::LocalBoxFuture;

use crate::{
    disk::Counters,
    load::{Access, Figures, Load, Operation},
    programs::{Programs, Syncs, baseline_commit},
};

const CALLERS: usize = 64;
const WRITE_ALL_KEYS: Load =
    Load { operation: Operation::Write, access: Access::SharedClient, callers: CALLERS, time: None };

/// A running cluster.
trait System {
    /// Returns the ids of the processes of all its servers.
    fn processes(&self) -> Vec<String>;

    /// Returns `None` for a load that is not measured on this system.
    fn measure(&self, load: Load) -> LocalBoxFuture<'_, Option<Figures>>;
}

struct Turn {
    figures: Figures,
    /// Of the servers, for one call.
    cpu_micros: f64,
    /// For all calls. Only a single writer's turn has them.
    device: Option<Counters>,
}

/// A turn for each system, by its position in `names`.
type Round = BTreeMap<usize, Turn>;

fn main() {
    // Cargo passes `--bench` for a measurement.
    let is_tiny = !env::args().any(|argument| argument == "--bench");
    let is_long = env::args().any(|argument| argument == "endurance");
    let (repeats, time) =
        if is_tiny { (1, Duration::from_millis(100)) } else { (3, Duration::from_millis(500)) };

    println!("data in {}", disk::directory().display());

    let programs = Programs::build(if is_tiny { "dev" } else { "release" });
    println!("{}", programs.etcd_version());

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    if !is_long {
        runtime.block_on(compare(&programs, Syncs::Plain, repeats, time));
        runtime.block_on(compare(&programs, Syncs::Slow, repeats, time));
    }
    if is_long || is_tiny {
        runtime.block_on(endurance::compare(&programs, if is_tiny { time } else { Duration::from_secs(60) }));
    }
}

/// The machine's speed drifts, so the systems take short turns, and each ratio is taken within a round.
/// The clusters are started `repeats` times, for as many rounds each.
async fn compare(programs: &Programs, syncs: Syncs, repeats: usize, time: Duration) {
    let mut results: Vec<(Load, Vec<Round>)> = loads(syncs, time).map(|load| (load, Vec::new())).collect();

    for _ in 0..repeats {
        let systems = start_all(programs, syncs).await;

        for _ in 0..repeats {
            for (load, rounds) in &mut results {
                rounds.push(take_turns(&systems, *load).await);
            }
        }
    }

    for (load, rounds) in results {
        let Load { operation, access, callers, .. } = load;
        println!(
            "{operation:?}, {access:?}, {callers} callers, {syncs:?} syncs (medians of {} rounds)",
            rounds.len()
        );

        print_rates(&rounds);
        if is_single_writer(load) {
            print_single_writes(&rounds);
        }
    }
}

fn loads(syncs: Syncs, time: Duration) -> impl Iterator<Item = Load> {
    use Access::*;
    use Operation::*;

    let kinds =
        [(SharedClient, CALLERS), (SeparateClients, CALLERS), (Http, CALLERS), (SharedClient, 1), (Http, 1)];
    let all = kinds.into_iter().flat_map(move |(access, callers)| {
        [Write, Read].map(|operation| Load { operation, access, callers, time: Some(time) })
    });

    all.filter(move |load| syncs == Syncs::Plain || (load.operation, load.access) == (Write, SharedClient))
}

fn is_single_writer(load: Load) -> bool {
    load.operation == Operation::Write && load.callers == 1
}

/// Returns the rows of a table, in the order in which `start_all` returns the systems.
fn names() -> [String; 4] {
    ["etcd", &baseline_commit(), "maelstrom-host", "maelstrom-nats"].map(str::to_owned)
}

async fn start_all(programs: &Programs, syncs: Syncs) -> Vec<Box<dyn System>> {
    let mut systems: Vec<Box<dyn System>> = vec![
        Box::new(etcd::Cluster::start(&programs.etcd, syncs).await),
        Box::new(direct::Cluster::start(&programs.baseline, syncs).await),
        Box::new(direct::Cluster::start(&programs.current, syncs).await),
    ];
    if syncs == Syncs::Plain {
        systems.push(Box::new(nats::Cluster::start(&programs.current).await));
    }

    for system in &systems {
        system.measure(WRITE_ALL_KEYS).await.unwrap();
    }
    systems
}

async fn take_turns(systems: &[Box<dyn System>], load: Load) -> Round {
    // A system may still be busy just after its turn, so no other always follows it.
    let mut order: Vec<_> = systems.iter().enumerate().collect();
    fastrand::shuffle(&mut order);

    let mut round = Round::new();
    for (position, system) in order {
        if let Some(turn) = take_turn(system.as_ref(), load).await {
            round.insert(position, turn);
        }
    }
    round
}

async fn take_turn(system: &dyn System, load: Load) -> Option<Turn> {
    let processes = system.processes();
    let device_before = if is_single_writer(load) { Counters::read().await } else { None };
    let cpu_before = cpu_seconds(&processes);

    let figures = system.measure(load).await?;

    let cpu_micros = (cpu_seconds(&processes) - cpu_before) * 1e6 / f64::from(figures.calls);
    let device = match device_before {
        Some(before) => Counters::read().await.map(|after| after.since(before)),
        None => None,
    };
    Some(Turn { figures, cpu_micros, device })
}

fn print_rates(rounds: &[Round]) {
    for system in rounds[0].keys() {
        let [_, rate, _] = quartiles(rounds, |round| round[system].figures.per_second);
        let [_, p99, _] = quartiles(rounds, |round| round[system].figures.p99.as_secs_f64() * 1e3);
        let [_, cpu, _] = quartiles(rounds, |round| round[system].cpu_micros);

        let name = &names()[*system];
        let ratios = ratios(rounds, *system, |figures| figures.per_second);
        println!("  {name:14} {rate:6.0} per s, {ratios}; p99 {p99:4.1} ms; CPU {cpu:4.0} µs each");
    }
}

fn print_single_writes(rounds: &[Round]) {
    let millis = |figures: &Figures| figures.median.as_secs_f64() * 1e3;
    println!("  for one write:");

    for system in rounds[0].keys() {
        let [_, median, _] = quartiles(rounds, |round| millis(&round[system].figures));

        let name = &names()[*system];
        let ratios = ratios(rounds, *system, millis);
        let device = device_per_write(rounds, *system).map_or_default(|Counters { flushes, kilobytes }| {
            format!("; {flushes:.2} flushes, {kilobytes:.1} kB")
        });
        println!("  {name:14} {median:6.2} ms, {ratios}{device}");
    }
}

/// Returns the mean of all rounds, since a median would leave out rare work, such as growing a file.
fn device_per_write(rounds: &[Round], system: usize) -> Option<Counters> {
    let mut writes = 0.0;
    let mut flushes = 0.0;
    let mut kilobytes = 0.0;

    for round in rounds {
        let turn = &round[&system];
        let device = turn.device?;

        // The client's first call is not timed, but it writes too.
        writes += f64::from(turn.figures.calls + 1);
        flushes += device.flushes;
        kilobytes += device.kilobytes;
    }
    Some(Counters { flushes: flushes / writes, kilobytes: kilobytes / writes })
}

/// Compares a system's figure with etcd's and with the baseline's.
fn ratios(rounds: &[Round], system: usize, figure: impl Fn(&Figures) -> f64) -> String {
    let ratio_to = |other: usize| {
        let [low, ratio, high] =
            quartiles(rounds, |round| figure(&round[&system].figures) / figure(&round[&other].figures));

        format!("{ratio:.2} times {} ({low:.2} to {high:.2})", names()[other])
    };
    [0, 1].map(ratio_to).join(", ")
}

fn quartiles(rounds: &[Round], figure: impl Fn(&Round) -> f64) -> [f64; 3] {
    let mut values: Vec<f64> = rounds.iter().map(figure).collect();

    values.sort_by(f64::total_cmp);
    [1, 2, 3].map(|quarter| values[rounds.len() * quarter / 4])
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

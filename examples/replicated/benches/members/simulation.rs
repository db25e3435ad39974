//! What a replicated node costs in a test. The CPU time is that of whole runs, with their network, clients and checker.

use std::{fs, time::Duration};

use examples::lin_kv::KvNode;
use maelstrom::Node;
use maelstrom_replicated::Replicated;
use maelstrom_workbench::{Simulation, checker::Verdict, workload::LinKv};

use crate::{Store, full_or_tiny};

const NODES: usize = 3;
const CLIENTS_PER_NODE: usize = 2;
const LATENCY: Duration = Duration::from_millis(1);
const TIME_LIMIT: Duration = Duration::from_secs(20);
/// In operations per second. At the low rate, heartbeats are much of the cost.
const RATES: [f64; 2] = [30.0, 300.0];

/// The kernel counts CPU time in ticks, so a measurement repeats its runs until it has enough of them.
const MIN_TICKS: u32 = 200;
const MICROS_PER_TICK: f64 = 10_000.0;

pub(crate) fn compare_cpu() {
    println!(
        "simulated `lin-kv`: {NODES} nodes, {CLIENTS_PER_NODE} clients each, latency {LATENCY:?}, runs of {TIME_LIMIT:?}, no faults"
    );

    for rate in RATES {
        for _ in 0..3 {
            let ours = micros_per_operation::<Replicated<Store>>(rate);
            let example = micros_per_operation::<KvNode>(rate);

            println!(
                "CPU time per operation at {rate} per second: {ours:.0} µs, {:.2} times the example `lin-kv` ({example:.0} µs)",
                ours / example
            );
        }
    }
}

fn micros_per_operation<N: Node<Config = ()>>(rate: f64) -> f64 {
    let simulation = Simulation::<N>::new(LinKv)
        .nodes(NODES)
        .clients_per_node(CLIENTS_PER_NODE)
        .latency(LATENCY)
        .rate(rate)
        .time_limit(TIME_LIMIT);

    let began = cpu_ticks();
    let mut operations = 0;

    for seed in (0..).take_while(|_| cpu_ticks() - began < full_or_tiny(MIN_TICKS, 5)) {
        let run = simulation.run_seed(seed);

        assert_eq!(run.verdict(), Verdict::Valid);
        operations += u32::try_from(run.history.client_operations().count()).unwrap();
    }

    f64::from(cpu_ticks() - began) * MICROS_PER_TICK / f64::from(operations)
}

/// Returns the user and system time of all threads of this process.
fn cpu_ticks() -> u32 {
    let stat = fs::read_to_string("/proc/self/stat").unwrap();

    // They are the fields 14 and 15. The second is the program's name, which may have blanks.
    let fields = stat.rsplit_once(')').unwrap().1.split_whitespace();
    fields.skip(11).take(2).map(|ticks| ticks.parse::<u32>().unwrap()).sum()
}

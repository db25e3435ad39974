//! Measures the cost of a replicated node in a simulation. The CPU time is that of whole runs, with their network, clients
//! and checker.

use std::time::Duration;

use examples::lin_kv::KvNode;
use maelstrom::Node;
use maelstrom_replicated::Replicated;
use maelstrom_workbench::{Simulation, checker::Verdict, workload::LinKv};
use test_support::measure::{cpu_time, full_or_tiny};

use crate::Store;

const NODES: usize = 3;
const CLIENTS_PER_NODE: usize = 2;
const LATENCY: Duration = Duration::from_millis(1);
const TIME_LIMIT: Duration = Duration::from_secs(20);
/// In operations per second. At the low rate, heartbeats are much of the cost.
const RATES: [f64; 2] = [30.0, 300.0];

/// A measurement repeats its runs until they have taken this long.
const MIN_CPU: Duration = Duration::from_secs(2);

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

    let min_cpu = full_or_tiny(MIN_CPU, Duration::from_millis(50));
    let began = cpu_time();
    let spent = || cpu_time().saturating_sub(began);
    let mut operations = 0;

    for seed in (0..).take_while(|_| spent() < min_cpu) {
        let run = simulation.run_seed(seed);

        assert_eq!(run.verdict(), Verdict::Valid);
        operations += u32::try_from(run.history.client_operations().count()).unwrap();
    }

    spent().as_secs_f64() * 1e6 / f64::from(operations)
}

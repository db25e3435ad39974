//! Measures what interception costs: the time of a simulated run with it, relative to the same run without.
//!
//! `cargo bench -p maelstrom-deterministic`

use std::time::{Duration, Instant};

use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{Simulation, workload::Echo};
use test_support::measure::full_or_tiny;

/// A node that does almost no work, so the measured ratio is the worst case.
#[derive(Default)]
struct EchoNode;

#[maelstrom::node]
impl EchoNode {
    #[rpc(reply(echo))]
    fn echo<'m>(&self, echo: &'m str) -> &'m str {
        echo
    }
}

fn main() {
    let simulation = Simulation::<EchoNode>::new(Echo).rate(full_or_tiny(1_000.0, 10.0));

    let plain = time_per_step(&simulation);
    let intercepted = time_per_step(&simulation.intercept(ClocksAndEntropy));

    println!("a step without interception: {plain:.1?}");
    println!("with it: {intercepted:.1?}, {:.1} times as long", intercepted.div_duration_f64(plain));
}

fn time_per_step(simulation: &Simulation<EchoNode>) -> Duration {
    let start = Instant::now();
    let run = simulation.run_seed(0);
    let elapsed = start.elapsed();

    assert!(run.problems.is_empty(), "{:?}", run.problems);
    elapsed / u32::try_from(run.steps).expect("the run is short")
}

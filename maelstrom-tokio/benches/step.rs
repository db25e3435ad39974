//! Measures what tokio costs: the time of a simulated step with it, relative to that of a step that is only intercepted.
//!
//! `cargo bench`, in the folder of this crate

use std::time::{Duration, Instant};

use maelstrom::{Error, Node, Result};
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{Simulation, workload::Echo};
use test_support::measure::full_or_tiny;

const ROUNDS: u64 = 15;

#[derive(Default)]
struct Plain;

#[maelstrom::node]
impl Plain {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }
}

#[derive(Default)]
struct InHandler;

#[maelstrom::node(tokio)]
impl InHandler {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }
}

#[derive(Default)]
struct InTask;

#[maelstrom::node(tokio)]
impl InTask {
    #[rpc(reply(echo))]
    async fn echo(&self, echo: String) -> Result<String> {
        tokio::spawn(async { echo }).await.map_err(Error::crash)
    }
}

fn main() {
    // The nodes take turns, so that a change of the machine's load affects all.
    let round = |seed| {
        [time_per_step::<Plain>(seed), time_per_step::<InHandler>(seed), time_per_step::<InTask>(seed)]
    };
    let rounds: Vec<_> = (0..ROUNDS).map(round).collect();

    for (index, name) in [(1, "in a handler"), (2, "through `tokio::spawn`")] {
        let mut ratios: Vec<f64> =
            rounds.iter().map(|times| times[index].div_duration_f64(times[0])).collect();
        ratios.sort_by(f64::total_cmp);

        println!(
            "an echo {name} takes {:.2} times as long as without tokio (median)",
            ratios[ratios.len() / 2]
        );
    }
}

fn time_per_step<N: Node>(seed: u64) -> Duration {
    let simulation = Simulation::<N>::new(Echo).intercept(ClocksAndEntropy).rate(full_or_tiny(1_000.0, 1.0));

    let start = Instant::now();
    let run = simulation.run_seed(seed);
    let elapsed = start.elapsed();

    assert!(run.problems.is_empty(), "{:?}", run.problems);
    elapsed / u32::try_from(run.steps).expect("the run is short")
}

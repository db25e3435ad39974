//! Benchmarks the search for the stale read in `raft` 0.7.0, and how far the failing run shrinks.

#![allow(clippy::unwrap_used)]

#[path = "../examples/stale-read/cluster.rs"]
mod cluster;

use cluster::cluster;
use libraries::raft_kv::Reads;
use maelstrom_workbench::nemesis::MessageEvent;
use test_support::measure::{self, own_cpu};

fn main() {
    let (tries, right_runs) = if measure::is_smoke_run() {
        (0, 6)
    } else {
        (measure::option("--tries", 10), measure::option("--right-runs", 600))
    };

    println!("| first seed | CPU time of the search | of shrinking | operations left | late messages |");
    println!("| ---: | ---: | ---: | ---: | --- |");
    for seed in (0..tries as u64).map(|number| number * 1_000_000) {
        let (search, report) = own_cpu(|| cluster(Reads::ReadIndex).seeds(seed..seed + 1).find(10_000));
        let (shrinking, shrunk) = own_cpu(|| report.shrink().expect("the search finds a failure"));

        let events = MessageEvent::of(&shrunk.run.history);
        let late: Vec<&str> = events.iter().map(|event| &*event.fault.kind).collect();
        println!(
            "| {seed} | {search:.2?} | {shrinking:.1?} | {} | {} |",
            shrunk.reduction.left.operations,
            late.join(", ")
        );
    }

    println!("\nWith reads through the log:");
    cluster(Reads::Log).find(right_runs as u64).assert_valid();
}

//! Benchmarks how soon `explore` finds the bugs of six published designs. It prints the figures of `docs/case-studies.md`.
//!
//! `cargo bench -p examples --bench published [-- [DESIGN…] [--seeds 10] [--seconds 60]]`
//!
//! Each design is searched from several first seeds, each time for at most `--seconds` by the wall clock.

mod designs;

use std::{env, process::ExitCode, time::Duration};

use designs::{Variant, bookkeeper, chord, epaxos, kafka, raft, viewstamped};
use maelstrom::Node;
use maelstrom_workbench::{Report, Simulation, checker::Verdict};
use test_support::measure;

/// The distance between first seeds. No search makes as many runs, so no two share a seed.
const SEED_DISTANCE: u64 = 1_000_000;

struct Design {
    /// Selects it on the command line.
    name: &'static str,
    protocol: &'static str,
    /// Searches the flawed variant from a first seed, for at most this time.
    explore: Box<dyn Fn(u64, Duration) -> Report>,
}

impl Design {
    fn new<N: Node>(
        name: &'static str,
        protocol: &'static str,
        cluster: fn(Variant) -> Simulation<N>,
    ) -> Self {
        let runs = measure::full_or_tiny(SEED_DISTANCE, 2);
        let explore = move |seed, limit| {
            cluster(Variant::Flawed).seeds(seed..seed + 1).search_time(limit).explore(runs)
        };

        Self { name, protocol, explore: Box::new(explore) }
    }

    /// Returns the CPU seconds until the failure, or `None` if the search misses the bug.
    fn search(&self, seed: u64, limit: Duration) -> Option<f64> {
        let (time, report) = measure::own_cpu(|| (self.explore)(seed, limit));
        let seconds = time.as_secs_f64();
        let is_found = report.verdict() == Verdict::Invalid;

        let outcome = if is_found { report.violated_property().unwrap_or("invalid") } else { "missed" };
        eprintln!("{}, seed {seed}, {seconds:.1} s: {outcome}", self.name);
        is_found.then_some(seconds)
    }

    /// Searches from each first seed, and returns the design's row of the table.
    fn row(&self, seeds: u64, limit: Duration) -> String {
        let times: Vec<_> = (0..seeds).map(|number| self.search(number * SEED_DISTANCE, limit)).collect();
        let finds = times.iter().flatten().count();

        // A miss counts as slower than every find. Leaving it out would flatter a search that seldom succeeds.
        let median = measure::median(times.iter().map(|time| time.unwrap_or(f64::INFINITY)));
        let median = if median.is_finite() { format!("{median:.1} s") } else { "over the limit".to_owned() };

        format!("| {} | {finds} of {seeds} | {median} |", self.protocol)
    }
}

fn main() -> ExitCode {
    let seeds = measure::option("--seeds", measure::full_or_tiny(10, 1)).max(1) as u64;
    let limit = Duration::from_secs(measure::option("--seconds", 60) as u64);
    let designs = match selected_designs() {
        Ok(designs) => designs,
        Err(message) => {
            eprintln!("{message}");
            return ExitCode::FAILURE;
        }
    };

    // The table comes last, so that the lines of the searches do not interrupt it.
    let rows: Vec<String> = designs.iter().map(|design| design.row(seeds, limit)).collect();
    println!("\n| Protocol | Found within {} s | Median CPU time |", limit.as_secs());
    println!("| --- | ---: | ---: |");
    println!("{}", rows.join("\n"));
    ExitCode::SUCCESS
}

/// Returns the designs that the command line names, or all if it names none.
fn selected_designs() -> Result<Vec<Design>, String> {
    let mut designs = vec![
        Design::new("chord", "Chord", chord::cluster),
        Design::new("kafka", "Kafka", kafka::cluster),
        Design::new("bookkeeper", "BookKeeper", bookkeeper::cluster),
        Design::new("raft", "Raft", raft::cluster),
        Design::new("epaxos", "EPaxos", epaxos::cluster),
        Design::new("viewstamped", "Viewstamped Replication", viewstamped::cluster),
        Design::new("raft-guided", "Raft, with `sometimes`", raft::guided),
        Design::new("epaxos-guided", "EPaxos, with `sometimes`", epaxos::guided),
        Design::new("viewstamped-guided", "Viewstamped Replication, with `sometimes`", viewstamped::guided),
    ];
    let known: Vec<&str> = designs.iter().map(|design| design.name).collect();

    let names = names_on_command_line();
    if let Some(unknown) = names.iter().find(|name| !known.contains(&name.as_str())) {
        return Err(format!("There is no design `{unknown}`. The designs are: {}", known.join(", ")));
    }

    designs.retain(|design| names.is_empty() || names.iter().any(|name| name == design.name));
    Ok(designs)
}

/// Returns the arguments that are neither an option nor its value, in lower case.
fn names_on_command_line() -> Vec<String> {
    let mut arguments = env::args().skip(1);
    let mut names = Vec::new();

    while let Some(argument) = arguments.next() {
        if argument == "--seeds" || argument == "--seconds" {
            arguments.next();
        } else if !argument.starts_with('-') {
            names.push(argument.to_lowercase());
        }
    }
    names
}

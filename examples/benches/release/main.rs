//! The cost of simulations relative to release 34b5fda, with both sides built alike and measured in turns.
//!
//! `cargo bench -p examples --bench release [-- --only NAME] [--rounds 3] [--baseline DIRECTORY]`
//!
//! The release is unpacked from git and built below `target/`, once; `--baseline` names a tree that is unpacked already.
//! `--only` selects the cases whose names contain NAME. The longest case needs 2 GB of memory and of disk.
//! With `--searches` it compares [model checks](searches) instead.
//! As a test, it builds nothing, and only makes one run and one search in process.

mod cost;
mod raft_runs;
mod searches;
mod side;
mod textbook;

use std::{env, ffi::OsString, io, path::PathBuf, process::ExitCode};

use test_support::measure;

use crate::{
    cost::Cost,
    measure::{median, text_option},
    side::{RELEASE, Side},
};

/// Something that both sides do.
struct Case {
    name: &'static str,
    work: Work,
    quantities: &'static [Quantity],
    max_rounds: usize,
}

enum Work {
    /// This many runs of `raft_runs.rs`.
    InProcess { runs: u64 },
    /// `maelstrom-workbench test --simulate` with an example, and with these options joined.
    LockStep { example: &'static str, options: [&'static str; 2] },
}

/// A row for each case that has it.
struct Quantity {
    name: &'static str,
    unit: &'static str,
    decimals: usize,
    of: fn(&Cost) -> f64,
}

const CPU: Quantity = Quantity { name: "CPU", unit: "s", decimals: 2, of: |cost| cost.cpu_s };
const MEMORY: Quantity = Quantity { name: "peak memory", unit: "MB", decimals: 0, of: |cost| cost.memory_mb };
const DISK: Quantity = Quantity { name: "size on disk", unit: "MB", decimals: 0, of: |cost| cost.disk_mb };

const RAFT: &str =
    "-w lin-kv --node-count 3 --rate 30 --latency 10 --nemesis partition,kill --nemesis-interval 4";
const BROADCAST: &str = "-w broadcast --node-count 25 --rate 100 --latency 100 --seed 1";
const SMALL_BROADCAST: &str = "-w broadcast --node-count 3 --rate 10";

const CASES: [Case; 7] = [
    Case::new("raft-in-process", Work::InProcess { runs: 100 }),
    Case::in_lock_step("lock-step-raft", "lin-kv", [RAFT, "--time-limit 120 --seed 3"]),
    Case::in_lock_step("lock-step-raft-sweep", "lin-kv", [RAFT, "--time-limit 20 --seeds 0..20"]),
    Case::in_lock_step("lock-step-broadcast", "3b-multi-node-broadcast", [BROADCAST, "--time-limit 20"]),
    Case::in_lock_step(
        "lock-step-short-runs",
        "3b-multi-node-broadcast",
        [SMALL_BROADCAST, "--time-limit 5 --seeds 0..200"],
    ),
    Case {
        quantities: &[CPU, MEMORY, DISK],
        ..Case::in_lock_step("3e-for-20-s", "3e-batched-broadcast", [BROADCAST, "--time-limit 20"])
    },
    Case {
        quantities: &[CPU, MEMORY, DISK],
        max_rounds: 1,
        ..Case::in_lock_step("3e-for-200-s", "3e-batched-broadcast", [BROADCAST, "--time-limit 200"])
    },
];

fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

fn run() -> io::Result<()> {
    if env::args_os().nth(1).is_some_and(|argument| argument == cost::MEASURE) {
        return cost::measure_and_print(&env::args_os().skip(2).collect::<Vec<_>>());
    }
    if measure::is_smoke_run() {
        raft_runs::main();
        textbook::main();
        return Ok(());
    }
    if env::args().any(|argument| argument == "--searches") {
        return searches::compare(text_option("--baseline").map(PathBuf::from));
    }

    let rounds = measure::option("--rounds", 3).max(1);
    let cases = selected_cases()?;
    let sides = [Side::release(RELEASE, text_option("--baseline").map(PathBuf::from))?, Side::checkout()];

    eprintln!("building both sides, which takes minutes the first time");
    let mut commands = Vec::new();
    for case in &cases {
        commands.push([case.work.build(&sides[0])?, case.work.build(&sides[1])?]);
    }

    println!("medians of {rounds} rounds; CPU is user and system time of all processes\n");
    print_row(["case", RELEASE, "checkout", "ratio (range)"]);
    print_row(["---", "---:", "---:", "---:"]);

    for (case, [release, checkout]) in cases.iter().zip(&commands) {
        let mut pairs = Vec::new();
        for _ in 0..rounds.min(case.max_rounds) {
            pairs.push([cost::of(release)?, cost::of(checkout)?]);
        }

        for quantity in case.quantities {
            quantity.print(case.name, &pairs);
        }
    }
    Ok(())
}

fn selected_cases() -> io::Result<Vec<&'static Case>> {
    let only = text_option("--only").unwrap_or_default();
    let cases: Vec<_> = CASES.iter().filter(|case| case.name.contains(&only)).collect();

    if cases.is_empty() {
        let names = CASES.map(|case| case.name).join(", ");
        return Err(io::Error::other(format!("no case has `{only}` in its name; there are {names}")));
    }
    Ok(cases)
}

impl Case {
    const fn new(name: &'static str, work: Work) -> Self {
        Self { name, work, quantities: &[CPU], max_rounds: usize::MAX }
    }

    const fn in_lock_step(name: &'static str, example: &'static str, options: [&'static str; 2]) -> Self {
        Self::new(name, Work::LockStep { example, options })
    }
}

impl Work {
    /// Builds its programs on one side, and returns its command.
    fn build(&self, side: &Side) -> io::Result<Vec<OsString>> {
        match self {
            Self::InProcess { runs } => Ok(vec![side.build_raft_runs()?.into(), runs.to_string().into()]),
            Self::LockStep { example, options } => {
                let [workbench, node] = side.build_programs(example)?;

                let mut command =
                    vec![workbench.into(), "test".into(), "--simulate".into(), "--bin".into(), node.into()];
                command.extend(options.iter().flat_map(|options| options.split(' ')).map(OsString::from));
                Ok(command)
            }
        }
    }
}

impl Quantity {
    /// Prints its row. `pairs` has the costs of the release and of the checkout in each round.
    fn print(&self, case: &str, pairs: &[[Cost; 2]]) {
        let Self { name, unit, decimals, of } = *self;
        let show =
            |side: usize| format!("{:.decimals$} {unit}", median(pairs.iter().map(|pair| of(&pair[side]))));

        let ratios = pairs.iter().map(|[release, checkout]| of(checkout) / of(release));
        let least = ratios.clone().fold(f64::INFINITY, f64::min);
        let most = ratios.clone().fold(0.0, f64::max);
        let ratio = format!("{:.2} ({least:.2}–{most:.2})", median(ratios));

        print_row([&format!("{case}, {name}"), &show(0), &show(1), &ratio]);
    }
}

fn print_row([case, release, checkout, ratio]: [&str; 4]) {
    println!("| {case:28} | {release:>9} | {checkout:>9} | {ratio:>16} |");
}

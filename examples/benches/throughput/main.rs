//! The cost per message of nodes with `#[maelstrom::node]`, relative to the frozen loops in `../yardstick`, to each other,
//! or to another commit.
//!
//! `cargo bench -p examples --bench throughput [-- --instructions --baseline COMMIT --messages 1000000 --rounds 5]`
//!
//! | Option | Effect |
//! | --- | --- |
//! | `--instructions` | counts instructions with callgrind, without those of the start, instead of measuring CPU time |
//! | `--baseline COMMIT` | adds a table that compares each node with the same node on the runtime of that commit |
//! | `--messages` | the number of short requests in a run; workloads with long messages send fewer |
//! | `--rounds` | the number of times that each CPU time is measured |
//!
//! A node and its reference run alternately, each in its own process, and the result is the ratio of each pair, because a
//! busy or throttled machine slows both. The benchmark fails if their replies differ, and never because one is slow.

mod baseline;
mod contender;
mod nodes;
#[cfg(target_os = "linux")]
mod one_cpu;
mod pipes;
mod table;
mod workloads;
#[path = "../yardstick/mod.rs"]
mod yardstick;

use std::{
    collections::BTreeSet,
    env, io,
    process::{Command, ExitCode},
};

use contender::Contender;
use table::{Costs, Unit};
use test_support::measure;
use workloads::{BROADCAST, ECHO, LIST_REPLY, LIST_REQUEST, PAGE_CALL, PAGE_REPLY, Workload};

/// A workload, the names of a node and of its reference, and the targets for their ratio.
type Row = (&'static Workload, [&'static str; 2], Targets);

const ROWS: [Row; 12] = [
    (&ECHO, ["echo", "tuned-echo"], Targets { instructions: Some(0.6), cpu: Some(0.8) }),
    (&BROADCAST, ["broadcast", "tuned-broadcast"], Targets { instructions: Some(0.6), cpu: Some(1.1) }),
    (&LIST_REPLY, ["list", "tuned-list"], Targets { instructions: Some(1.0), cpu: None }),
    (&LIST_REQUEST, ["list", "tuned-list"], Targets { instructions: Some(1.0), cpu: None }),
    (&ECHO, ["raw-echo", "tuned-echo"], Targets::NONE),
    (&ECHO, ["echo", "typical-loop"], Targets::NONE),
    (&BROADCAST, ["broadcast", "typical-loop"], Targets::NONE),
    (&LIST_REPLY, ["list", "typical-loop"], Targets::NONE),
    (&LIST_REQUEST, ["list", "typical-loop"], Targets::NONE),
    (&ECHO, ["async-echo", "owned-echo"], Targets { instructions: None, cpu: Some(1.25) }),
    (&PAGE_REPLY, ["returned-struct", "named-field"], Targets { instructions: Some(1.5), cpu: None }),
    (&PAGE_CALL, ["returned-struct", "named-field"], Targets { instructions: Some(1.15), cpu: None }),
];

/// The maximum number of short requests whose replies are compared before a measurement.
const MAX_COMPARED_MESSAGES: usize = 20_000;

/// The highest ratios that a row should have.
#[derive(Clone, Copy)]
struct Targets {
    instructions: Option<f64>,
    cpu: Option<f64>,
}

impl Targets {
    const NONE: Self = Self { instructions: None, cpu: None };
}

struct Options {
    counts_instructions: bool,
    messages: usize,
    rounds: usize,
}

impl Options {
    fn parse() -> Self {
        let counts_instructions = env::args().any(|argument| argument == "--instructions");
        let messages = if counts_instructions { 20_000 } else { 1_000_000 };

        Self {
            counts_instructions,
            messages: measure::option("--messages", measure::full_or_tiny(messages, 1_000)).max(1),
            rounds: measure::option("--rounds", measure::full_or_tiny(5, 1)).max(1),
        }
    }

    /// Repeats a measurement for each round.
    fn repeat(&self, measure: impl Fn() -> io::Result<Costs>) -> io::Result<Vec<Costs>> {
        (0..self.rounds).map(|_| measure()).collect()
    }
}

fn main() -> ExitCode {
    let name = env::args().nth(1).unwrap_or_default();
    let result = match name.as_str() {
        "tuned-echo" => yardstick::echo::run(),
        "tuned-broadcast" => yardstick::broadcast::run(),
        "tuned-list" => yardstick::list::run(),
        "typical-loop" => yardstick::typical::run(),
        name => match nodes::find(name) {
            Some(node) => node().map_err(io::Error::other),
            None => benchmark(&Options::parse()),
        },
    };

    result.inspect_err(|error| eprintln!("error: {error}")).map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}

fn benchmark(options: &Options) -> io::Result<()> {
    if options.counts_instructions {
        require_valgrind()?;
        println!("{} messages; instructions per request, by callgrind", options.messages);
    } else {
        let Options { messages, rounds, .. } = options;
        println!("{messages} messages, {rounds} rounds; CPU is user and system time of the process");
    }
    if measure::is_smoke_run() {
        println!("This is a test run: the replies are checked, the costs mean nothing.");
    }

    let program = &env::current_exe()?;
    let contenders = |names: [&'static str; 2]| names.map(|name| Contender { program, name });

    table::print_header();
    for (workload, names, targets) in ROWS {
        compare(workload, contenders(names), names[1], targets, options)?;
    }
    if !options.counts_instructions {
        pipes::compare(contenders(["echo", "tuned-echo"]), options)?;
    }

    measure::text_option("--baseline").map_or(Ok(()), |commit| compare_with_commit(&commit, options))
}

/// Compares each node of the table with the same node on the runtime of a commit.
fn compare_with_commit(commit: &str, options: &Options) -> io::Result<()> {
    println!("\nBuilding the nodes with the working tree and with {commit}, which takes minutes.");
    let scratch = tempfile::tempdir()?;
    let programs = baseline::build_both(commit, scratch.path())?;

    table::print_header();
    let mut compared = BTreeSet::new();
    for (workload, names, _) in ROWS {
        for name in names {
            if nodes::find(name).is_some() && compared.insert((workload.name, name)) {
                let contenders = programs.each_ref().map(|program| Contender { program, name });
                compare(workload, contenders, commit, Targets::NONE, options)?;
            }
        }
    }
    Ok(())
}

/// Checks that a node and its reference send the same replies, and prints their costs. The table calls the reference `label`.
fn compare(
    workload: &Workload,
    [node, reference]: [Contender<'_>; 2],
    label: &str,
    targets: Targets,
    options: &Options,
) -> io::Result<()> {
    assert_same_replies(workload, [node, reference], options.messages.min(MAX_COMPARED_MESSAGES))?;

    let count = workload.count(options.messages);
    let input = workload.input(count)?;
    let names = [node.name, label];

    if options.counts_instructions {
        let start = workload.input(0)?;
        let net = |it: Contender<'_>| io::Result::Ok(it.instructions(&input)? - it.instructions(&start)?);

        let costs = table::each([net(node)?, net(reference)?], count);
        table::print(workload.name, names, Unit::Instructions, &[costs], targets.instructions);
    } else {
        let costs =
            options.repeat(|| Ok(table::micros_each([node.cpu(&input)?, reference.cpu(&input)?], count)))?;
        table::print(workload.name, names, Unit::Cpu, &costs, targets.cpu);
    }
    Ok(())
}

/// Asserts that both contenders answer each request with the same reply, and that no reply is an error.
fn assert_same_replies(
    workload: &Workload,
    [node, reference]: [Contender<'_>; 2],
    messages: usize,
) -> io::Result<()> {
    let count = workload.count(messages);
    let input = workload.input(count)?;
    let (replies, expected) = (node.replies(&input)?, reference.replies(&input)?);

    let row = format!("{}, with `{}`", workload.name, node.name);
    let requests = workload.handshake().lines().count() + count;
    assert_eq!([replies.len(), expected.len()], [requests; 2], "{row}: each request needs one reply");

    for (reply, expected) in replies.iter().zip(&expected) {
        assert_eq!(reply, expected, "{row}: the node and its reference must send the same replies");
        assert_ne!(reply["body"]["type"], "error", "{row}: {reply}");
    }
    Ok(())
}

fn require_valgrind() -> io::Result<()> {
    Command::new("valgrind").arg("--version").output().map(drop).map_err(|error| {
        io::Error::other(format!(
            "`--instructions` needs valgrind, which can't be started ({error}); install it, or omit the option to measure CPU time"
        ))
    })
}

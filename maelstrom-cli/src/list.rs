//! `list`: workloads, faults, topologies and checkers; or the messages of a workload.

use clap::Args;
use maelstrom_workbench::{
    COMMON_CHECKERS,
    checker::Verdict,
    nemesis::{FaultKind, Nemesis},
    network::Distribution,
    topology::Topology,
    workload::{self, WORKLOADS, WorkloadEntry},
};

use crate::{Failure, Status, challenge, new::template};

/// Arguments of `list`.
#[derive(Debug, Args)]
pub(super) struct List {
    /// Print the messages of this workload
    #[arg(value_name = "WORKLOAD")]
    workload: Option<String>,
}

pub(super) fn run(list: &List) -> Result<Status, Failure> {
    match &list.workload {
        None => print_all(),
        Some(name) => match OF_FILES.iter().find(|workload| workload.name == name) {
            Some(workload) => print_operations(workload),
            None => print_messages(workload::find(name).map_err(Failure::bad_argument)?),
        },
    }
    Ok(Status::Judged(Verdict::Valid))
}

/// A workload that only recorded histories have.
struct FileWorkload {
    name: &'static str,
    about: &'static str,
    operations: &'static [&'static str],
    advice: &'static str,
}

const OF_FILES: [FileWorkload; 2] = [
    FileWorkload {
        name: "bank",
        about: "transfers between accounts keep the total",
        operations: &["transfer {:from 0, :to 1, :amount 5}", "read nil → {0 95, 1 5}, or [95 5]"],
        advice: "Give its setup with --total, --accounts and --negative-balances.",
    },
    FileWorkload {
        name: "queue",
        about: "what is enqueued comes out, and nothing else",
        operations: &["enqueue element", "dequeue nil → element, or nil", "drain nil → [element …]"],
        advice: "End the test with a drain, since only that can show a loss.",
    },
];

fn print_operations(FileWorkload { name, about, operations, advice }: &FileWorkload) {
    println!("{name}: {about}\n\n    {}\n", operations.join("\n    "));
    println!(
        "These are the operations of a history for `check -w {name} FILE`; `test` does not run them.\n{advice}"
    );
}

/// The fields that the messages of all workloads have.
const ENVELOPE: &str = r#"These are the bodies of messages. Each request also has a `msg_id`, which its reply repeats:

    {"src": "c1", "dest": "n1", "body": {"type": …, "msg_id": 1}}
    {"src": "n1", "dest": "c1", "body": {"type": …, "in_reply_to": 1}}

A request that fails is answered with an error:

    {"src": "n1", "dest": "c1", "body": {"type": "error", "code": 11, "text": …, "in_reply_to": 1}}"#;

fn print_messages(workload: &WorkloadEntry) {
    let wire_format = template::wire_format(workload.node_template);
    println!("{}: {}\n\n{wire_format}\n\n{ENVELOPE}", workload.name, workload.about);
    let challenges: Vec<_> = challenge::of_workload(workload.name).collect();
    if !challenges.is_empty() {
        println!("\nfly.io's challenges with this workload: {}", challenges.join(", "));
    }
}

fn print_all() {
    println!("Workloads (-w)");
    for entry in &WORKLOADS {
        println!("  {:<16} {}", entry.name, entry.about);
    }
    for entry in &OF_FILES {
        println!("  {:<16} {} (`check` only)", entry.name, entry.about);
    }
    println!("\nFaults (--nemesis)");
    // The time of a program can't jump.
    for kind in FaultKind::all().filter(|kind| *kind != Nemesis::time_jumps().kind()) {
        println!("  {:<16} {}", kind.name(), kind.about());
    }
    println!("\nTopologies (--topology), for broadcast: {}", Topology::NAMES.map(|(name, _)| name).join(" "));
    println!(
        "Latency distributions (--latency-dist): {}",
        Distribution::NAMES.map(|(name, _)| name).join(" ")
    );
    println!("Further checkers (check -w): {}", COMMON_CHECKERS.map(|(name, _)| name).join(" "));
}

//! Tours, traces, journals and storage that releases have stored, with today's nodes.

use std::{
    fs,
    io::{BufRead, BufReader, Write},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    sync::Arc,
    time::Duration,
};

use examples::{
    lin_kv::KvNode,
    models::KeyValue,
    raft::{Paper, Rules},
};
use maelstrom_workbench::{
    Exploration, Program, Simulation,
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    journal::Cause,
    lockstep,
    nemesis::Nemesis,
    network::SIMULATED_HOP,
    run_report::{ReportData, RunInfo},
    workload::{self, Broadcast, TxnOptions},
};
use test_support::{
    raft_bugs::{CountsReplicas, with_properties},
    releases,
    sandbox::{self, Sandbox},
};

use crate::running::Running;

const BROADCAST: &str = env!("CARGO_BIN_EXE_3b-multi-node-broadcast");
const COUNTER: &str = env!("CARGO_BIN_EXE_durable-counter");
const LIN_KV: &str = env!("CARGO_BIN_EXE_lin-kv");

const INIT: &str =
    r#"{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}"#;
const READ: &str = r#"{"src":"c0","dest":"n0","body":{"type":"read","msg_id":2}}"#;

fn data(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/compatibility/data").join(path)
}

fn read(path: &str) -> String {
    fs::read_to_string(data(path)).unwrap()
}

fn replay_raft<R: Rules>(trace: &str) -> Exploration {
    with_properties(Simulation::<KvNode<R>>::model::<KeyValue>().nodes(5)).in_order(trace)
}

fn replay_broadcast(trace: &str) -> Exploration {
    let options = ClusterOptions::new(["n0", "n1", "n2"]);
    let program =
        Program::new(BROADCAST.into(), Vec::new(), options, Arc::new(Broadcast), Options::default());
    program.unwrap().in_order(trace)
}

#[test]
fn tours_and_traces_are_replayed_to_their_end() {
    let assert_replayed = |replay: fn(&str) -> Exploration, file: &str, verdict: Verdict| {
        let trace = read(file);
        let steps = trace.lines().filter(|line| !line.starts_with('#') && !line.starts_with("the "));

        let result = replay(&trace);
        assert_eq!(result.verdict(), verdict, "{result}");
        assert_eq!(result.depth, steps.count(), "{result}");
    };

    for release in releases::with("tours") {
        let tour = |name| format!("{release}/tours/{name}.txt");

        assert_replayed(replay_raft::<Paper>, &tour("commit_rule"), Verdict::Valid);
        assert_replayed(replay_broadcast, &tour("lost_broadcast"), Verdict::Invalid);

        // A replay stops at the step that violates an invariant, though this tour goes on.
        let failure = replay_raft::<CountsReplicas>(&read(&tour("figure_8"))).failure.unwrap();
        assert_eq!(failure.steps.len(), 45);
        assert!(failure.reason.contains("a leader has all entries"), "{}", failure.reason);
    }

    for (release, run) in releases::runs("broadcast") {
        let trace = format!("{release}/{run}/steps.txt");
        assert_replayed(replay_broadcast, &trace, Verdict::Invalid);
    }
}

#[test]
fn a_tour_is_read_with_any_line_breaks() {
    for line_break in ["\r", "\r\n"] {
        let tour = read("34b5fda/tours/lost_broadcast.txt").replace('\n', line_break);
        assert_eq!(replay_broadcast(&format!("\u{feff}{tour}")).depth, 5);
    }
}

#[test]
fn a_newer_trace_is_not_replayed() {
    for replay in [replay_raft::<Paper>, replay_broadcast] {
        let result = replay("# format-version: 3\n");

        assert_eq!(result.verdict(), Verdict::Unknown);
        assert!(result.to_string().contains("version 3 of the steps format is newer"), "{result}");
    }
}

/// The oldest run folders lack the operation of a request. Kafka's operations have none, one or several.
#[test]
fn operations_are_inferred_as_they_would_have_been_recorded() {
    for (name, program) in [("broadcast", BROADCAST), ("kafka", env!("CARGO_BIN_EXE_5b-multi-node-log"))] {
        let workload = workload::find(name).unwrap().create(TxnOptions::default());
        let mut options = ClusterOptions {
            concurrency: 6,
            rate: 30.0,
            time_limit: Duration::from_secs(8),
            nemeses: vec![Nemesis::kills().interval(Duration::from_secs(1))],
            journal: true,
            ..ClusterOptions::new(["n0", "n1"])
        };
        options.latency.hop = SIMULATED_HOP;
        let mut run =
            lockstep::simulate(program.as_ref(), &[], Stdio::null, options, &*workload, &Options::default())
                .unwrap();
        let recorded = ReportData::new(&run, RunInfo::new(name)).messages;
        assert!(recorded.operation.iter().any(|index| *index > 50));

        for event in &mut run.journal {
            event.cause.take_if(|cause| matches!(cause, Cause::Operation(_)));
        }

        let inferred = ReportData::new(&run, RunInfo::new(name)).messages;
        assert_eq!(inferred.operation, recorded.operation, "{name}");
    }
}

#[test]
fn maelstrom_data_names_the_storage_of_any_release() {
    for release in releases::with("storage") {
        let folder = Sandbox::new(COUNTER);
        fs::copy(data(release).join("storage/storage.wal"), folder.path().join("storage.wal")).unwrap();

        let input = format!("{INIT}\n{READ}\n");
        let outcome = sandbox::run(folder.command([]).env("MAELSTROM_DATA", folder.path()), &input);
        assert!(outcome.stdout.contains(r#""value":42"#), "{}{}", outcome.stdout, outcome.stderr);
    }
}

#[test]
fn the_unused_space_of_a_killed_node_is_no_incomplete_write() {
    let folder = Sandbox::new(COUNTER);
    let mut tar = Command::new("tar");
    tar.arg("-xzf").arg(data("4d3c36ea/killed/data.tar.gz")).arg("-C").arg(folder.path());
    assert!(tar.status().unwrap().success());

    // The second start finds whatever the first has rewritten.
    for _ in 0..2 {
        let mut node = folder.command([]);
        node.env("MAELSTROM_DATA", folder.path().join("killed"));

        let outcome = sandbox::run(&mut node, &format!("{INIT}\n{READ}\n"));
        let value = outcome.stdout.split(r#""value":"#).nth(1).and_then(|rest| rest.split([',', '}']).next());

        assert_eq!(value, Some("42"), "{}{}", outcome.stdout, outcome.stderr);
        assert!(!outcome.stderr.contains("incomplete write"), "{}", outcome.stderr);
    }
}

#[test]
fn raft_keeps_what_it_stored_as_a_whole_node() {
    for (name, program, read, expected) in [
        ("lin-kv", LIN_KV, r#""read","key":1"#, r#""value":3"#),
        ("txn-list-append", env!("CARGO_BIN_EXE_txn-list-append"), r#""txn","txn":[["r",1,null]]"#, "[2,3]"),
    ] {
        let folder = Sandbox::new(program);
        fs::copy(data(&format!("bb78a97/{name}.wal")), folder.path().join("storage.wal")).unwrap();

        // The second start finds the migrated data.
        for _ in 0..2 {
            let mut command = folder.command([]);
            command.env("MAELSTROM_DATA", folder.path()).stdin(Stdio::piped()).stdout(Stdio::piped());
            let mut node = Running(command.spawn().unwrap());
            writeln!(node.0.stdin.as_ref().unwrap(), "{INIT}\n{}", READ.replace(r#""read""#, read)).unwrap();

            let reply = BufReader::new(node.0.stdout.take().unwrap()).lines().nth(1).unwrap().unwrap();
            assert!(reply.contains(expected), "{name}: {reply}");
        }
    }
}

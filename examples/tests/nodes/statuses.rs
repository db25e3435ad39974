//! Tests that a program in lock step reports its node's status, but only on request.

use std::{
    process::{Command, Stdio},
    time::Duration,
};

use maelstrom_workbench::{
    checker::Options, cluster::ClusterOptions, lockstep::simulate, network::SIMULATED_HOP, workload::LinKv,
};
use test_support::sandbox;

const RAFT: &str = env!("CARGO_BIN_EXE_lin-kv");

fn log_of_one_node(journal: bool) -> Vec<String> {
    let mut options = ClusterOptions::new(["n0"]);
    options.time_limit = Duration::from_secs(2);
    options.latency.hop = SIMULATED_HOP;
    options.journal = journal;

    let run = simulate(RAFT.as_ref(), &[], Stdio::null, options, &LinKv, &Options::default()).unwrap();
    run.logs.into_iter().map(|line| line.text).filter(|text| text.starts_with("#[status]")).collect()
}

#[test]
fn a_run_for_a_report_has_the_statuses_of_a_program() {
    assert_eq!(log_of_one_node(true), ["#[status] follower, term 0", "#[status] leader, term 1"]);
    assert_eq!(log_of_one_node(false), [""; 0]);
}

/// A simulation rejects an answer that it does not know.
#[test]
fn a_program_answers_with_its_status_only_when_it_is_asked_to() {
    let init =
        r#"{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}"#;
    let answers = |when| {
        let mut program = Command::new(RAFT);
        program.env("MAELSTROM_LOCKSTEP", "1").env("MAELSTROM_LOCKSTEP_STATUS", when);

        let outcome = sandbox::run(&mut program, &format!("start 1 0\nreceive 1 {init}\nstate\nstate\n"));
        assert_eq!(outcome.status, 0, "{}", outcome.stderr);
        outcome.stdout.matches("status \"follower, term 0\"\n").count()
    };

    assert_eq!(["", "changes", "with-state"].map(answers), [0, 1, 2]);
}

//! The nodes as programs.

use std::{path::Path, process::Stdio, time::Duration};

use maelstrom_workbench::{
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    lockstep,
    workload::LinKv,
};

fn assert_serves_lin_kv(program: &str, arguments: &[String]) {
    let options = ClusterOptions {
        concurrency: 6,
        rate: 50.0,
        time_limit: Duration::from_secs(5),
        ..ClusterOptions::new(["n0", "n1", "n2"])
    };

    let run = lockstep::simulate(
        Path::new(program),
        arguments,
        Stdio::inherit,
        options,
        &LinKv,
        &Options::default(),
    );
    let run = run.unwrap();
    assert_eq!(run.verdict(), Verdict::Valid, "{:?}", run.problems);
}

#[test]
fn raft_kv_serves_lin_kv() {
    assert_serves_lin_kv(env!("CARGO_BIN_EXE_raft-kv"), &[]);
    assert_serves_lin_kv(env!("CARGO_BIN_EXE_raft-kv"), &["--read-index".to_owned()]);
}

#[test]
fn omnipaxos_kv_serves_lin_kv() {
    assert_serves_lin_kv(env!("CARGO_BIN_EXE_omnipaxos-kv"), &[]);
}

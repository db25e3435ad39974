//! The crate `openraft` under random faults.

#[path = "../examples/early-snapshot/cluster.rs"]
mod early_snapshot;
#[path = "../../tests/libraries/successes.rs"]
mod successes;

use std::{
    env,
    path::Path,
    process::{Command, Stdio},
    time::Duration,
};

use maelstrom::NodeId;
use maelstrom_workbench::{
    Report, Simulation, TestCluster,
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    lockstep,
    workload::LinKv,
};
use openraft::Config;
use openraft_kv::{
    OpenraftKv,
    simulation::{
        CAUGHT_UP, ON_A_QUORUM, applied_entries_agree, cluster, committed_is_on_a_quorum, faults, partitions,
        snapshots_every, voters_have_caught_up,
    },
};

/// What Raft promises, also while its members change.
fn checked(nodes: usize) -> Simulation<OpenraftKv> {
    cluster(nodes)
        .always_in_cluster("nodes apply the same entries", applied_entries_agree)
        .eventually(CAUGHT_UP, voters_have_caught_up)
        .sometimes("a deposed leader still believes that it leads", |nodes| {
            nodes.iter().filter(|node| node.is_leader()).count() > 1
        })
}

/// Returns the simulation of `checked`, and also requires that a node catches up by a snapshot in some run.
fn checked_with_snapshots(nodes: usize) -> Simulation<OpenraftKv> {
    checked(nodes).sometimes("a node catches up by a snapshot", |nodes| {
        nodes.iter().any(|node| node.has_installed_snapshot())
    })
}

/// All faults at once. A run is long, so that operations of each kind succeed.
fn under_all_faults(nodes: usize) -> Simulation<OpenraftKv> {
    checked_with_snapshots(nodes)
        .nemesis(partitions())
        .nemeses(faults())
        .time_limit(Duration::from_secs(10))
        .seeds(0..count("SEEDS", 4))
}

fn search(cluster: Simulation<OpenraftKv>) {
    let simulation = cluster.always_in_cluster(ON_A_QUORUM, committed_is_on_a_quorum);

    simulation.nemesis(partitions()).survives(faults()).find(count("RUNS", 20)).assert_valid();
}

#[test]
fn three_nodes_are_linearizable() {
    assert_valid_and_busy(
        &under_all_faults(3).always_in_cluster(ON_A_QUORUM, committed_is_on_a_quorum).run(),
    );
}

#[test]
fn three_nodes_pass_a_search() {
    search(checked_with_snapshots(3));
}

/// A leader that keeps its log sends no snapshot, so the search can't end at the bug of the next test.
#[test]
fn five_nodes_that_keep_their_logs_pass_a_search() {
    search(checked(5).config(|_| Config { max_in_snapshot_log_to_keep: u64::MAX, ..snapshots_every(10) }));
}

#[test]
fn a_snapshot_that_ends_inside_the_log_trips_an_assertion() {
    let report = early_snapshot::cluster().find(1_000);

    let problem = &report.first_failure().expect("the search finds a failure").problems[0].text;
    assert!(problem.contains("a task of tokio: expect submitted:"), "{problem}");
}

#[test]
fn spare_nodes_replace_two_founders() {
    let simulation = under_all_faults(3)
        .spare_nodes("n", 2)
        .scenario(async |cluster| {
            cluster.sleep(Duration::from_secs(2)).await;
            cluster.join("n3").await;
            cluster.join("n4").await;

            if insist_on_voters(&cluster, ["n2", "n3", "n4"]).await {
                cluster.leave("n0").await;
                cluster.leave("n1").await;
            }
            Ok(())
        })
        .sometimes("a spare node leads the new voters", |nodes| {
            nodes.iter().any(|node| node.is_leader() && node.number() > 3 && node.voters() == [3, 4, 5])
        });

    assert_valid_and_busy(&simulation.run());
}

/// Asks all nodes in turn until one agrees. Returns `false` if faults have prevented that for most of the run.
async fn insist_on_voters(cluster: &TestCluster<OpenraftKv>, voters: [&str; 3]) -> bool {
    for node in ["n0", "n1", "n2", "n3", "n4"].into_iter().cycle() {
        let request = cluster.client(node).set_voters(voters.map(NodeId::from).into());
        if request.timeout(Duration::from_millis(300)).await.is_ok() {
            return true;
        }

        if cluster.now() > Duration::from_secs(9) {
            break;
        }
        cluster.sleep(Duration::from_millis(20)).await;
    }
    false
}

#[test]
fn a_seed_has_the_same_journal_in_another_process() {
    const IS_CHILD: &str = "PRINT_JOURNAL";

    let simulation = under_all_faults(3).journal();
    let journal = |seed| format!("{:?}", simulation.run_seed(seed).journal);
    if env::var_os(IS_CHILD).is_some() {
        return println!("{}", journal(1));
    }

    let mut child = Command::new(env::current_exe().unwrap());
    child.args(["--nocapture", "same_journal"]).env(IS_CHILD, "1");
    let theirs = String::from_utf8(child.output().unwrap().stdout).unwrap();

    // This also gives the process a past that the other one lacks.
    assert!(!theirs.contains(&journal(0)), "the seed has no effect");
    assert!(theirs.contains(&journal(1)), "the journals differ");
}

#[test]
fn the_program_serves_lin_kv() {
    let program = Path::new(env!("CARGO_BIN_EXE_openraft-kv"));
    let options = ClusterOptions {
        concurrency: 6,
        rate: 50.0,
        time_limit: Duration::from_secs(3),
        ..ClusterOptions::new(["n0", "n1", "n2"])
    };

    let run = lockstep::simulate(program, &[], Stdio::inherit, options, &LinKv, &Options::default()).unwrap();
    assert_eq!(run.verdict(), Verdict::Valid, "{:?}", run.problems);
}

fn count(variable: &str, default: u64) -> u64 {
    env::var(variable).map_or(default, |count| count.parse().expect("the variable is a number"))
}

/// Asserts that no run is invalid, and that this says something: a tenth of all operations succeeded.
#[track_caller]
fn assert_valid_and_busy(report: &Report) {
    // Faults keep a rare run from serving any client. Its properties have held.
    report.assert_valid_or_unknown(1 + report.runs().len() / 50);
    successes::assert_busy(report, 10);
}

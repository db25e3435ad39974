//! Tests that a program in lock step reports to a search which of its handlers have not run.

use std::{
    process::{Command, Stdio},
    time::Duration,
};

use maelstrom_workbench::{
    __private::{Search, Transcriber, find, lockstep::simulate_transcribed},
    checker::Options,
    cluster::ClusterOptions,
    network::SIMULATED_HOP,
    process::{NodeProgram, Programs},
    workload::Broadcast,
};
use test_support::sandbox;

const BROADCAST: &str = env!("CARGO_BIN_EXE_3b-multi-node-broadcast");

fn unrun_handlers(nodes: &[&str]) -> Vec<String> {
    let programs = Programs::new("n", NodeProgram::new(BROADCAST).named("3b"));
    let mut options = ClusterOptions::new(nodes.iter().copied());
    options.time_limit = Duration::from_secs(2);
    options.latency.hop = SIMULATED_HOP;
    options.layout = programs.layout();

    let search = Search { runs: 2, ..Search::default() };
    let outcome = find(&search, &options, &|options| {
        let (checks, mut transcriber) = (Options::default(), Transcriber::for_search());
        let run =
            simulate_transcribed(&programs, Stdio::null, options, &Broadcast, &checks, &mut transcriber)?;
        let (transcript, _) = run.transcribe_end(transcriber);
        Ok((run, transcript))
    });
    outcome.unwrap().coverage.unrun_handlers()
}

#[test]
fn a_single_node_never_gets_gossip() {
    assert_eq!(unrun_handlers(&["n0"]), ["3b::gossip"]);
    assert!(unrun_handlers(&["n0", "n1"]).is_empty());
}

/// A simulation rejects an answer that they do not know.
#[test]
fn a_program_tells_them_only_if_asked_and_only_if_they_have_changed() {
    let answers = |variable| {
        let mut program = Command::new(BROADCAST);
        program.env("MAELSTROM_LOCKSTEP", "1").env(variable, "1");

        let outcome = sandbox::run(&mut program, "start 1 0\nadvance 1\n");
        assert_eq!(outcome.status, 0, "{}", outcome.stderr);
        outcome.stdout.matches("unrun ").count()
    };

    assert_eq!(answers("MAELSTROM_LOCKSTEP"), 0);
    assert_eq!(answers("MAELSTROM_LOCKSTEP_HANDLERS"), 1);
}

//! Upgrades and lost disks of processes, and what is refused before a run.

use std::{env, fs};

use maelstrom_workbench::{
    cluster::ClusterOptions,
    nemesis::{Nemesis, NodeEvent},
    process::{NodeProgram, Processes, Programs},
    workload::Echo,
};
use test_support::processes::assert_gone;

use crate::{
    Logs, ShortEcho, assert_valid, found_at_starts, has_recovered, long_enough, ms, options, script,
};

/// A node that locks its data, as the child of a script.
fn wrapped_node() -> NodeProgram {
    let program = env::current_exe().unwrap();
    NodeProgram::new(script("wrapper.sh")).arguments([program]).arguments(["--node", "persists its log"])
}

pub(crate) fn an_upgraded_node_behind_a_wrapper_gets_the_lock_of_its_data() {
    let attempt = |stretch: u32| {
        let (logs, data) = (Logs::new(), tempfile::tempdir().unwrap());
        let programs = Programs::new("n", wrapped_node().named("1")).upgrade("n", wrapped_node().named("2"));
        let nemeses = [Nemesis::upgrades(), Nemesis::downgrades()]
            .map(|it| it.interval(ms(20) * stretch).recovery(ms(30) * stretch));
        let options =
            ClusterOptions { nemeses: nemeses.to_vec(), time_limit: ms(2_000) * stretch, ..options(1) };

        let workload = ShortEcho { timeout: ms(100) * stretch, panics: false };
        let processes =
            Processes::of(programs, options, &workload).node_logs(logs.0.path()).data(data.path());
        (processes.run().unwrap(), logs, data)
    };
    let (outcome, logs, _data) = long_enough(attempt, has_recovered);

    assert_valid(&outcome);
    assert!(NodeEvent::of(&outcome.run.history).len() > 1);
    assert_gone(&logs.processes());

    let log = logs.of("n0");
    let found = found_at_starts(&log);
    assert!(found.is_sorted() && found.last() > Some(&0), "{log}");
}

pub(crate) fn a_disk_loss_deletes_nothing_from_before_the_run() {
    let data = tempfile::tempdir().unwrap();
    let file = data.path().join("n0/precious");
    fs::create_dir(data.path().join("n0")).unwrap();
    fs::write(&file, "").unwrap();

    for node in ["n0", "..", "", "a/b"] {
        let options = ClusterOptions { nemeses: vec![Nemesis::disk_losses()], ..ClusterOptions::new([node]) };
        let root = if node == "n0" { data.path().to_owned() } else { data.path().join("new/root") };

        let error =
            Processes::of(Programs::new("n", wrapped_node()), options, &Echo).data(root).run().unwrap_err();
        assert!(error.to_string().starts_with("`disk-loss` would delete "), "{error}");
    }
    assert!(file.exists());
}

pub(crate) fn programs_that_do_not_fit_the_run_are_an_error() {
    let one = || Programs::new("n", wrapped_node());

    for (programs, expected) in [
        (one(), "the fault `upgrade` needs a second version"),
        (one().upgrade("n", NodeProgram::new("/missing")), "looking for the program /missing"),
        (one().role("store", wrapped_node()), "no node has the role `store`"),
        (one().spare_nodes(["n1"]), "the spare node n1 is not among the nodes"),
    ] {
        let options = ClusterOptions { nemeses: vec![Nemesis::upgrades()], ..options(1) };
        let error = Processes::of(programs, options, &Echo).run().unwrap_err();
        assert!(error.to_string().starts_with(expected), "{error}");
    }
}

//! Helpers that the tests of both libraries share.

use std::{env, fs, ops::Range, process::Command, thread, time::Duration};

use maelstrom::Node;
use maelstrom_workbench::{
    Report, Simulation,
    nemesis::{Nemesis, Targets},
    network::Distribution,
    workload::LinKv,
};

use crate::successes::assert_busy;

pub(crate) fn seeds() -> Range<u64> {
    0..env::var("SEEDS").map_or(8, |count| count.parse().expect("SEEDS is a number"))
}

/// Three nodes, for ten seconds. Latencies vary, so messages overtake each other unless links are ordered.
pub(crate) fn cluster<N: Node>() -> Simulation<N> {
    Simulation::new(LinKv)
        .nodes(3)
        .clients_per_node(4)
        .latency(Duration::from_millis(5))
        .distribution(Distribution::Exponential)
        .rate(30.0)
        .time_limit(Duration::from_secs(10))
        .seeds(seeds())
}

/// The faults of any real network, also over TCP, and crashes that keep the disk.
///
/// Each is short. A run in which faults never let a majority work would be unknown.
pub(crate) fn outages() -> [Nemesis; 4] {
    [
        Nemesis::partitions().interval(Duration::from_secs(1)),
        Nemesis::holds().interval(Duration::from_millis(500)),
        Nemesis::pauses().interval(Duration::from_millis(300)),
        Nemesis::kills()
            .targets(Targets::Majority)
            .interval(Duration::from_millis(200))
            .recovery(Duration::from_secs(2)),
    ]
}

/// Loss, duplication and reordering of single messages.
pub(crate) fn datagrams() -> [Nemesis; 3] {
    [Nemesis::loss().probability(0.05), Nemesis::duplication(), Nemesis::reordering()]
        .map(|fault| fault.interval(Duration::from_secs(1)))
}

/// Whether no two of the values have the same key and differ otherwise.
pub(crate) fn agree<K: PartialEq, V: PartialEq>(pairs: impl Iterator<Item = (K, V)> + Clone) -> bool {
    pairs.clone().all(|(key, value)| pairs.clone().all(|other| other.0 != key || other.1 == value))
}

/// Asserts that nearly all runs are valid and none is invalid, and that this says something: a fifth of all
/// operations succeeded.
///
/// Without faults it would be 70 %, since most `cas` operations find another value.
#[track_caller]
pub(crate) fn assert_valid_and_busy(report: &Report) {
    // Faults keep a rare run from serving any client. Its properties have held.
    report.assert_valid_or_unknown(report.runs().len() / 200);
    assert_busy(report, 5);
}

/// Asserts that a seed has the same journal in this process and in another, which runs the calling test again.
pub(crate) fn assert_same_journal_in_another_process<N: Node>(simulation: Simulation<N>) {
    const FILE: &str = "JOURNAL_FILE";

    let simulation = simulation.journal();
    let journal = |seed| -> String {
        let events = simulation.run_seed(seed).journal;
        assert!(events.len() > 1_000, "the run has only {} events", events.len());
        events.iter().map(|event| format!("{event:?}")).collect::<Vec<_>>().join("\n")
    };

    if let Some(file) = env::var_os(FILE) {
        return fs::write(file, journal(1)).unwrap();
    }

    let file = tempfile::NamedTempFile::new().unwrap();
    let test = thread::current().name().unwrap().to_owned();
    let child =
        Command::new(env::current_exe().unwrap()).args(["--exact", &test]).env(FILE, file.path()).output();
    assert!(child.as_ref().unwrap().status.success(), "{child:?}");
    let theirs = fs::read_to_string(&file).unwrap();

    // This also gives the process a past that the other one lacks.
    assert!(journal(0) != theirs, "the seed has no effect");
    assert!(journal(1) == theirs, "the journals differ");
}

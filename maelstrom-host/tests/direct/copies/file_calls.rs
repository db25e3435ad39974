//! Tests of a migration and its copy of the old data, when a file system call fails or kills the process.

use std::{collections::BTreeSet, fs, path::Path};

use futures_util::{StreamExt, stream};

use super::{
    DRAFT, FIRST, names_of_copies,
    programs::{Programs, Tracing, numbered_calls, traced_calls},
    records_in,
};
use crate::support::{Shell, assert_says};

trials![
    the_copy_is_durable_before_the_conversion_is_written,
    a_node_survives_a_kill_at_every_file_call,
    a_node_without_room_for_the_copy_converts_nothing,
    three_members_survive_a_kill_at_every_file_call_that_changes_something,
    the_only_member_that_can_make_a_copy_gets_to_convert,
];

const ONE: &[&str] = &["n1"];
const THREE: &[&str] = &["n1", "n2", "n3"];

const ALL_PATHS: &[&str] =
    &["", "storage.wal", DRAFT, "before-conversion.new/storage.wal", "before-conversion.new/cluster.json"];
const PATHS_OF_DRAFT: &[&str] = ALL_PATHS.split_at(2).1;

/// What the names of the calls that may change a disk begin with.
const CHANGING: [&str; 8] = ["mkdir", "open", "write", "pwrite", "ftruncate", "fdatasync", "fsync", "rename"];

/// The directories of nodes of the old version, whose total is 7.
struct Original {
    shell: Shell,
    ids: &'static [&'static str],
}

impl Original {
    async fn new(node: &'static str, ids: &'static [&'static str]) -> Self {
        let shell = Shell::new();
        let mut programs = Programs::start(shell.path(), node, ids, None).await;

        assert_eq!(programs.add(7).await, (7, 0));
        programs.kill().await;
        Self { shell, ids }
    }

    fn duplicate(&self) -> Shell {
        let shell = Shell::new();

        for id in self.ids {
            let file = Path::new(id).join("storage.wal");

            fs::create_dir(shell.path().join(id)).unwrap();
            fs::copy(self.shell.path().join(&file), shell.path().join(&file)).unwrap();
        }
        shell
    }

    /// Converts a duplicate, and returns that and the number of nodes that have ended on the way.
    async fn convert(&self, node: &'static str, tracing: &Tracing) -> (Shell, usize) {
        let shell = self.duplicate();
        let mut programs = Programs::start(shell.path(), node, self.ids, Some(tracing)).await;

        let (total, ends) = programs.add(0).await;
        assert_eq!(total, 700, "{tracing:?}");

        programs.kill().await;
        (shell, ends)
    }

    /// Returns the calls that any node makes on these paths during a migration.
    async fn calls(&self, node: &'static str, paths: &'static [&'static str]) -> BTreeSet<(String, u32)> {
        let (shell, _) = self.convert(node, &Tracing { paths, injection: None }).await;

        self.ids.iter().flat_map(|id| numbered_calls(&shell.path().join(id))).collect()
    }
}

fn injecting(paths: &'static [&'static str], (name, number): &(String, u32), fault: &str) -> Tracing {
    Tracing { paths, injection: Some(format!("{name}:when={number}:{fault}")) }
}

fn is_changing(name: &str) -> bool {
    CHANGING.iter().any(|beginning| name.starts_with(beginning))
}

async fn add_at_one(root: &Path, node: &'static str, delta: u64) -> u64 {
    let mut programs = Programs::start(root, node, ONE, None).await;
    let total = programs.try_add(delta).await.unwrap_or_else(|| panic!("{}", programs.log()));

    programs.kill().await;
    total
}

/// A kill loses nothing that is in the system's cache, so only this order shows what a loss of power would leave.
async fn the_copy_is_durable_before_the_conversion_is_written() {
    let original = Original::new("euros", ONE).await;
    let (shell, _) = original.convert("cents", &Tracing { paths: ALL_PATHS, injection: None }).await;

    let describe = |[_, name, arguments]: [String; 3]| {
        let kind = CHANGING.iter().find(|kind| **kind != "open" && name.starts_with(**kind))?;
        let path = arguments.split_once("/n1")?.1.split(['"', '>']).next()?;

        Some(format!("{kind} n1{path}"))
    };
    let calls = traced_calls(&shell.path().join("n1")).into_iter().filter_map(describe);
    let mut calls: Vec<String> = calls.skip_while(|call| !call.starts_with("mkdir")).collect();
    calls.dedup();

    let expected = [
        "mkdir n1/before-conversion.new",
        "write n1/before-conversion.new/storage.wal",
        "fdatasync n1/before-conversion.new/storage.wal",
        "fsync n1/before-conversion.new",
        "rename n1/before-conversion.new",
        "fsync n1",
        "pwrite n1/storage.wal",
    ];
    assert_eq!(calls[..expected.len()], expected);
}

async fn a_node_survives_a_kill_at_every_file_call() {
    let original = Original::new("euros", ONE).await;
    let before = records_in(&original.shell.path().join("n1"));
    let mut outcomes = BTreeSet::new();

    for call in original.calls("cents", ALL_PATHS).await {
        let tracing = injecting(ALL_PATHS, &call, "signal=KILL");

        let (shell, ends) = original.convert("cents", &tracing).await;
        let data = shell.path().join("n1");
        assert_eq!((ends, names_of_copies(&data)), (1, vec![FIRST.to_owned()]), "{call:?}");
        assert_eq!(records_in(&data.join(FIRST)), before, "{call:?}");

        // Repeat the kill, and then let the old program continue if it can.
        let shell = original.duplicate();
        let data = shell.path().join("n1");
        assert_eq!(Programs::start(shell.path(), "cents", ONE, Some(&tracing)).await.try_add(0).await, None);

        let is_converted = records_in(&data) != before;
        outcomes.insert((names_of_copies(&data).len(), is_converted));
        if is_converted {
            continue;
        }

        assert_eq!(add_at_one(shell.path(), "euros", 1).await, 8);
        assert!(!data.join(DRAFT).exists(), "{call:?}");

        let later = records_in(&data);
        assert_eq!(add_at_one(shell.path(), "cents", 0).await, 800);
        assert_eq!(records_in(&data.join(names_of_copies(&data).pop().unwrap())), later, "{call:?}");
    }

    assert_eq!(outcomes, BTreeSet::from([(0, false), (1, false), (1, true)]));
}

async fn a_node_without_room_for_the_copy_converts_nothing() {
    let original = Original::new("euros", ONE).await;
    let before = records_in(&original.shell.path().join("n1"));

    let calls = original.calls("cents", PATHS_OF_DRAFT).await;
    let of_draft = calls.iter().filter(|(name, _)| is_changing(name));
    let mut failures: Vec<_> = of_draft.map(|call| injecting(PATHS_OF_DRAFT, call, "error=ENOSPC")).collect();

    // The second sync of the directory follows the rename.
    failures.push(injecting(&[""], &("fsync".to_owned(), 2), "error=ENOSPC"));
    assert_eq!(failures.len(), 10);

    for tracing in failures {
        let shell = original.duplicate();
        let data = shell.path().join("n1");

        let mut programs = Programs::start(shell.path(), "cents", ONE, Some(&tracing)).await;
        assert_eq!(programs.try_add(0).await, None, "{tracing:?}");
        assert_says(&programs.log(), "the data is unchanged, since its conversion needs a copy");

        assert_eq!(records_in(&data), before);
        assert_eq!(fs::read_dir(&data).unwrap().count(), 1, "{tracing:?}");
    }
}

/// All members are killed at the same call, so each new leader is killed there too.
async fn three_members_survive_a_kill_at_every_file_call_that_changes_something() {
    const NODE: &str = "replicated-cents";

    let original = Original::new("replicated-euros", THREE).await;
    let mut kills = Vec::new();

    // A copy has a thread, whose calls would otherwise come after those with the same number in the main thread.
    for paths in [PATHS_OF_DRAFT, ALL_PATHS] {
        let calls = original.calls(NODE, paths).await;
        let changing = calls.iter().filter(|(name, _)| is_changing(name));

        kills.extend(changing.map(|call| injecting(paths, call, "signal=KILL")));
    }

    let check = async |tracing: &Tracing| {
        let (shell, ends) = original.convert(NODE, tracing).await;
        assert!(ends > 0 || tracing.paths == ALL_PATHS, "{tracing:?} has killed nobody");

        let mut copies = Vec::new();
        for data in THREE.iter().map(|id| shell.path().join(id)) {
            let names = names_of_copies(&data);

            assert!(names.len() <= 1, "{tracing:?}: {names:?}");
            copies.extend(names.iter().map(|name| records_in(&data.join(name))));
        }

        copies.dedup();
        assert_eq!(copies.len(), 1, "{tracing:?}: {copies:?}");
        assert_says(&copies[0], r#"["put","euros",7]"#);
    };
    stream::iter(&kills).for_each_concurrent(4, check).await;
}

async fn the_only_member_that_can_make_a_copy_gets_to_convert() {
    let original = Original::new("replicated-euros", THREE).await;

    for able in THREE {
        let shell = original.duplicate();

        // No directory can be made where this file is.
        for id in THREE.iter().filter(|id| *id != able) {
            fs::write(shell.path().join(id).join(DRAFT), "").unwrap();
        }

        let mut programs = Programs::start(shell.path(), "replicated-cents", THREE, None).await;
        assert_eq!(programs.add(0).await, (700, 0));
        programs.kill().await;

        let has_copy = |id: &&&str| names_of_copies(&shell.path().join(id)) == [FIRST];
        assert_eq!(THREE.iter().filter(has_copy).collect::<Vec<_>>(), [able]);
    }
}

//! Tests of files that are rewritten because their format version is old, or because a prefix of the log was
//! dropped.

use super::{FILE, FakeDirectory, Stored, UNSYNCED, WriteAheadLog, sample};

const SNAPSHOT: &str = r#"[["put","snapshot",99],["drop_prefix",99]]"#;

/// Returns a batch that appends 1 kB to the log.
fn append() -> String {
    format!(r#"[["append","{}"]]"#, "x".repeat(1000))
}

/// Asserts that a power loss at any step of storing a batch leaves the data of before it, or of after it.
fn assert_atomic(file: &[u8], batch: &str) {
    for steps in 0.. {
        let directory = FakeDirectory::with_file(FILE, file.to_vec());
        let mut stored = Stored::open(&directory).unwrap();
        let before = stored.snapshot.clone();
        directory.fail_after(steps);
        let is_stored = stored.store(batch).is_ok();

        for new_names in [false, true] {
            for unsynced in UNSYNCED {
                let found = Stored::open(&directory.after_power_loss(new_names, unsynced)).unwrap().snapshot;
                assert!(found == stored.snapshot || (!is_stored && found == before), "after step {steps}");
            }
        }
        if is_stored && stored.log.compaction_error().is_none() {
            assert!(directory.take_operations().contains(&"rename"));
            return;
        }
    }
}

#[test]
fn a_power_loss_while_a_file_of_version_1_is_replaced_loses_nothing() {
    let (bytes, starts) = sample();
    let old = [b"maelstrom storage 1\n", &bytes[starts[1]..]].concat();
    assert_atomic(&old, &append());
}

#[test]
fn a_power_loss_keeps_a_snapshot_and_its_dropped_prefix_together() {
    let directory = FakeDirectory::default();
    let mut stored = Stored::open(&directory).unwrap();
    for _ in 0..100 {
        stored.store(&append()).unwrap();
    }
    assert_atomic(&directory.bytes(FILE).unwrap(), SNAPSHOT);
}

#[test]
fn dropping_most_of_a_log_frees_its_space_at_once() {
    for (open, close) in [("[[", "]]"), (r#"[["part","raft",["#, "]]]")] {
        let directory = FakeDirectory::default();
        let mut stored = Stored::open(&directory).unwrap();
        for _ in 0..100 {
            stored.store(&format!(r#"{open}"append","{}"{close}"#, "x".repeat(1000))).unwrap();
        }

        stored.store(&format!(r#"{open}"drop_prefix",99{close}"#)).unwrap();
        assert!(directory.bytes(FILE).unwrap().len() < 1200);
        assert_eq!(Stored::open(&directory).unwrap().snapshot, stored.snapshot);
    }
}

#[test]
fn a_sliding_window_has_a_bounded_file_that_is_seldom_rewritten() {
    let directory = FakeDirectory::default();
    let mut stored = Stored::open(&directory).unwrap();
    for length in 1..=1000_u64 {
        stored.store(&append()).unwrap();
        stored.store(&format!(r#"[["drop_prefix",{}]]"#, length.saturating_sub(100))).unwrap();
        assert!(directory.bytes(FILE).unwrap().len() < 410_000);
    }

    let rewrites = directory.take_operations().iter().filter(|what| **what == "rename").count();
    assert!(rewrites <= 5, "{rewrites}");
}

#[test]
fn any_name_of_a_node_is_recorded() {
    for node in ["", "n1", "a \"b\"\nc", "узел"] {
        let directory = FakeDirectory::default();
        let mut stored = Stored::open(&directory).unwrap();
        stored.log.store(node, &SNAPSHOT.parse().unwrap(), &stored.snapshot).unwrap();

        let (_, recovered) = WriteAheadLog::open(directory).unwrap();
        assert_eq!(recovered.owner.unwrap().node, node);
    }
}

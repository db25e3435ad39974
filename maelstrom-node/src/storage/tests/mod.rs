//! Tests of the write-ahead log on a directory that fails and loses data.

mod compactions;
mod costs;
pub(crate) mod fake_directory;
mod fault_sequences;
mod full_disks;
mod modelled_disk;
mod rewrites;
mod unused_space;

use proptest::prelude::*;

use self::fake_directory::{FakeDirectory, Unsynced};
use super::{
    Batch, Json, Record, Snapshot, WriteAheadLog, unused_space::Growth, wal_format, write_ahead_log::Limits,
};
use crate::base::error::Result;

const FILE: &str = "storage.wal";
const NEW_FILE: &str = "storage.wal.new";

/// Limits without preallocation, for the tests that look at a file's lines or its length.
const APPENDING: Limits = Limits { growth: Growth { step_bytes: 0, max_batch_bytes: 0 }, ..Limits::USUAL };
/// The preallocated space holds about three of the tests' batches, and the longest batches are appended.
const TINY_GROWTH: Growth = Growth { step_bytes: 200, max_batch_bytes: 70 };

/// A log with the data that is stored in it.
struct Stored {
    log: WriteAheadLog<FakeDirectory>,
    snapshot: Snapshot,
    notice: Option<String>,
}

impl Stored {
    fn open(directory: &FakeDirectory) -> Result<Self> {
        Self::open_with(directory, APPENDING)
    }

    fn open_with(directory: &FakeDirectory, limits: Limits) -> Result<Self> {
        let (log, recovered) = WriteAheadLog::open_with(directory.clone(), limits)?;
        Ok(Self { log, snapshot: recovered.snapshot, notice: recovered.notice })
    }

    fn store(&mut self, batch: &str) -> Result<()> {
        self.store_batch(&batch.parse().unwrap())
    }

    fn store_batch(&mut self, batch: &Batch) -> Result<()> {
        self.snapshot.apply(batch);
        self.log.store("n1", batch, &self.snapshot).map(drop)
    }
}

const BATCHES: [&str; 4] = [
    r#"[["put","term",1],["append","first"]]"#,
    r#"[["put","text","a line\nbreak and \"quotes\""]]"#,
    r#"[["append",{"term":1}],["truncate",1],["append","ключ"]]"#,
    r#"[["put","term",2]]"#,
];

/// Returns a file with a snapshot and three more batches, and the start of each line.
fn sample() -> (Vec<u8>, Vec<usize>) {
    let header = wal_format::header("n1");
    let directory = FakeDirectory::with_file(FILE, file_of(&header, &[BATCHES[0], "[]"]));
    let mut stored = Stored::open(&directory).unwrap();
    for batch in &BATCHES[1..] {
        stored.store(batch).unwrap();
    }
    let bytes = directory.bytes(FILE).unwrap();
    let starts: Vec<usize> = (0..bytes.len()).filter(|at| *at == 0 || bytes[at - 1] == b'\n').collect();
    assert_eq!(starts.len(), 6, "the first line, a snapshot, the seal, and three batches");
    (bytes, starts)
}

fn file_of(header: &str, batches: &[&str]) -> Vec<u8> {
    let mut bytes = header.as_bytes().to_vec();
    for (number, batch) in (0..).zip(batches) {
        wal_format::write_line(&mut bytes, number, batch);
    }
    bytes
}

/// Returns what the first `count` batches store.
fn snapshot_of(count: usize) -> Snapshot {
    let mut snapshot = Snapshot::default();
    for batch in &BATCHES[..count] {
        snapshot.apply(&batch.parse().unwrap());
    }
    snapshot
}

fn open(bytes: Vec<u8>) -> Result<Stored> {
    Stored::open(&FakeDirectory::with_file(FILE, bytes))
}

#[test]
fn stored_data_is_recovered() {
    let (bytes, _) = sample();
    let stored = open(bytes).unwrap();
    assert_eq!(stored.snapshot, snapshot_of(4));
    assert_eq!(stored.notice, None);
}

#[test]
fn the_file_is_as_documented() {
    let (bytes, starts) = sample();
    let text = String::from_utf8(bytes).unwrap();
    let lines: Vec<&str> = text.lines().collect();
    assert_eq!(lines[0], r#"maelstrom storage 2 "n1" 227dc7cf"#);
    assert_eq!(&lines[1][8..], r#" 0 37 [["put","term",1],["append","first"]]"#);
    assert_eq!(&lines[2][8..], " 1 2 []");
    assert_eq!(&lines[5][8..], r#" 4 18 [["put","term",2]]"#);
    let checksum = format!("{:08x}", crc32fast::hash(&text.as_bytes()[starts[5] + 9..text.len() - 1]));
    assert_eq!(lines[5][..8], checksum);
}

#[test]
fn the_file_in_the_manual_can_be_read() {
    let stored = open(include_str!("sample.wal").into()).unwrap();
    let batch = r#"[["put","vote",[2,"n3"]],["append",{"term":1,"command":"a"}]]"#;
    assert_eq!(stored.snapshot.to_batch().to_string(), batch);
    assert_eq!(stored.notice, None);
}

#[test]
fn a_log_without_batches_creates_no_file() {
    let directory = FakeDirectory::default();
    let mut stored = Stored::open(&directory).unwrap();
    stored.store_batch(&Batch::default()).unwrap();
    assert!(directory.take_operations().is_empty());
}

#[test]
fn a_batch_is_one_write_and_one_sync() {
    let directory = FakeDirectory::default();
    let mut stored = Stored::open(&directory).unwrap();
    stored.store(BATCHES[0]).unwrap();
    assert_eq!(
        directory.take_operations(),
        ["sync ancestors", "create", "write", "write", "sync", "rename", "sync names", "write", "sync"]
    );
    for batch in &BATCHES[1..] {
        stored.store(batch).unwrap();
        assert_eq!(directory.take_operations(), ["write", "sync"]);
    }
}

// Incomplete lines.

#[test]
fn an_incomplete_last_line_is_removed_and_reported() {
    let (bytes, starts) = sample();
    let last = starts[5];
    for end in last + 1..bytes.len() {
        let directory = FakeDirectory::with_file(FILE, bytes[..end].to_vec());
        let mut stored = Stored::open(&directory).unwrap();
        assert_eq!(stored.snapshot, snapshot_of(3), "cut at {end}");
        assert_eq!(
            stored.notice.take().unwrap(),
            format!(
                "/data/n1/storage.wal ended with an incomplete write: removed {} bytes at byte {last}",
                end - last
            )
        );
        stored.store(BATCHES[3]).unwrap();
        let again = Stored::open(&directory).unwrap();
        assert_eq!(again.snapshot, snapshot_of(4));
        assert_eq!(again.notice, None, "it is reported once");
    }
}

#[test]
fn a_file_that_ends_with_a_complete_line_is_valid() {
    let (bytes, starts) = sample();
    let stored = open(bytes[..starts[5]].to_vec()).unwrap();
    assert_eq!(stored.snapshot, snapshot_of(3));
    assert_eq!(stored.notice, None);
}

#[test]
fn a_last_line_that_ends_in_zeros_is_removed() {
    let (bytes, starts) = sample();
    for from in starts[5]..bytes.len() {
        let mut incomplete = bytes.clone();
        incomplete[from..].fill(0);
        let stored = open(incomplete).unwrap();
        assert_eq!(stored.snapshot, snapshot_of(3), "zeros from {from}");
        assert!(stored.notice.is_some());
    }
}

/// Returns other values of a byte: with one bit flipped, with all bits flipped, and bytes of the format.
fn wrong(byte: u8) -> impl Iterator<Item = u8> {
    let bits = (0..8).map(move |bit| byte ^ (1 << bit));
    bits.chain([!byte, b'\n', b' ', b'0', b'[', 0]).filter(move |other| *other != byte)
}

#[test]
fn a_last_line_with_a_wrong_byte_is_never_accepted() {
    let (bytes, starts) = sample();
    for at in starts[5]..bytes.len() {
        for byte in wrong(bytes[at]) {
            let mut bytes = bytes.clone();
            bytes[at] = byte;
            match open(bytes) {
                Ok(stored) => {
                    assert_eq!(stored.snapshot, snapshot_of(3), "byte {at} as {byte}");
                    assert!(stored.notice.is_some());
                }
                Err(error) => assert!(error.text().contains(&format!("at byte {}", starts[5])), "{error}"),
            }
        }
    }
}

// Damage.

#[test]
fn a_wrong_byte_before_the_last_line_is_an_error_that_names_file_and_offset() {
    let (bytes, starts) = sample();
    for at in 0..starts[5] {
        let line = starts.iter().rev().find(|start| **start <= at).unwrap();
        for byte in wrong(bytes[at]) {
            let mut bytes = bytes.clone();
            bytes[at] = byte;
            let error = open(bytes).err().unwrap_or_else(|| panic!("byte {at} as {byte} was accepted"));
            let text = error.text();
            if at == "maelstrom storage ".len() && (b'3'..=b'9').contains(&byte) {
                assert!(text.contains("newer format"), "{text}");
                continue;
            }
            assert!(
                text.starts_with(&format!("/data/n1/storage.wal is damaged at byte {line}: ")),
                "byte {at} as {byte}: {text}"
            );
        }
    }
}

#[test]
fn a_cut_at_the_damage_opens_the_file_unless_the_error_says_that_only_a_backup_helps() {
    let (bytes, starts) = sample();

    for at in 0..starts[5] {
        for byte in wrong(bytes[at]) {
            let mut bytes = bytes.clone();
            bytes[at] = byte;

            let error = open(bytes.clone()).err().unwrap();
            let line = starts.iter().rposition(|start| *start <= at).unwrap();
            let after_cut = open(bytes[..starts[line]].to_vec()).ok().map(|stored| stored.snapshot);

            // The third line is the seal.
            assert_eq!(after_cut, (line >= 3).then(|| snapshot_of(line - 2)), "byte {at} as {byte}");
            assert_eq!(
                error.text().contains("only a backup helps"),
                line < 3,
                "byte {at} as {byte}: {error}"
            );
        }
    }
}

#[test]
fn a_wrong_byte_before_an_incomplete_line_is_an_error() {
    let (bytes, starts) = sample();
    for at in starts[4]..starts[5] - 1 {
        let mut bytes = bytes[..starts[5] + 12].to_vec();
        bytes[at] ^= 1;
        // A wrong length looks like an incomplete line.
        if (starts[4] + 9..starts[4] + 14).contains(&at) {
            continue;
        }
        assert!(open(bytes).is_err(), "byte {at}");
    }
}

#[test]
fn missing_or_additional_bytes_before_the_last_line_are_an_error() {
    let (bytes, starts) = sample();
    for at in 0..starts[5] {
        let mut shorter = bytes.clone();
        shorter.remove(at);
        assert!(open(shorter).is_err(), "without byte {at}");
        let mut longer = bytes.clone();
        longer.insert(at, b'7');
        assert!(open(longer).is_err(), "one more at {at}");
    }
}

#[test]
fn missing_duplicate_or_reordered_lines_are_an_error() {
    let (bytes, starts) = sample();
    let line = |i: usize| &bytes[starts[i]..starts.get(i + 1).copied().unwrap_or(bytes.len())];
    for order in
        [&[0, 1, 2, 4, 5][..], &[0, 1, 2, 3, 5], &[0, 1, 2, 3, 3, 4, 5], &[0, 1, 2, 4, 3, 5], &[0, 2, 3, 4]]
    {
        let bytes = order.iter().flat_map(|i| line(*i)).copied().collect();
        let error = open(bytes).err().unwrap_or_else(|| panic!("{order:?} was accepted"));
        assert!(error.text().contains("expected batch "), "{error}");
    }
}

#[test]
fn a_file_that_ends_before_its_seal_is_damaged() {
    let (bytes, starts) = sample();
    for end in 0..starts[3] {
        let error = open(bytes[..end].to_vec()).err().unwrap_or_else(|| panic!("{end} bytes were accepted"));
        assert!(error.text().starts_with("/data/n1/storage.wal is damaged at byte "), "{error}");
    }
}

// Rewritten files.

/// Returns a batch that stores about 8 KiB under one key.
fn fat(round: usize) -> Batch {
    let value = Json::of(&format!("{round} {}", "x".repeat(8 << 10))).unwrap();
    Batch(vec![Record::Put { key: "fat".into(), value }])
}

#[test]
fn an_outdated_file_is_rewritten_from_time_to_time() {
    let directory = FakeDirectory::default();
    let mut stored = Stored::open(&directory).unwrap();
    let mut longest = 0;
    for round in 0..100 {
        stored.store_batch(&fat(round)).unwrap();
        longest = longest.max(directory.bytes(FILE).unwrap().len());
    }
    assert!(longest < 80 << 10, "{longest} bytes for 8 KiB of content");
    let times = directory.take_operations().iter().filter(|what| **what == "rename").count();
    assert!((5..=15).contains(&times), "rewritten {times} times");
    assert_eq!(Stored::open(&directory).unwrap().snapshot, stored.snapshot);
}

#[test]
fn a_file_without_outdated_content_is_not_rewritten() {
    let directory = FakeDirectory::default();
    let mut stored = Stored::open(&directory).unwrap();
    for round in 0..1000 {
        stored.store(&format!(r#"[["append","{round} {}"]]"#, "x".repeat(1000))).unwrap();
    }
    assert_eq!(directory.take_operations().iter().filter(|what| **what == "rename").count(), 1);
}

#[test]
fn an_outdated_file_is_rewritten_by_the_first_write_after_it_was_opened() {
    let directory = FakeDirectory::default();
    let mut stored = Stored::open(&directory).unwrap();
    // Eight are just too few for a rewrite while the log is open.
    for round in 0..8 {
        stored.store_batch(&fat(round)).unwrap();
    }
    let before = directory.bytes(FILE).unwrap().len();
    let mut opened = Stored::open(&directory).unwrap();
    assert_eq!(opened.snapshot, stored.snapshot);
    opened.store(BATCHES[0]).unwrap();
    let after = directory.bytes(FILE).unwrap().len();
    assert!(after < before / 4, "{before} bytes before, {after} after");
}

#[test]
fn a_large_snapshot_is_written_in_several_lines_and_recovered() {
    let directory = FakeDirectory::default();
    let mut stored = Stored::open(&directory).unwrap();
    let entry = Json::of(&"x".repeat(100 << 10)).unwrap();
    stored.store_batch(&Batch(vec![Record::Append { entry }; 250])).unwrap();
    stored.store(r#"[["drop_prefix",200]]"#).unwrap();
    while stored.log.is_compacting() {
        stored.log.continue_compaction().unwrap();
    }
    let lines = String::from_utf8(directory.bytes(FILE).unwrap()).unwrap().lines().count();
    assert!(lines > 5, "{lines} lines");
    assert_eq!(Stored::open(&directory).unwrap().snapshot, stored.snapshot);
}

// Failures and crashes.

#[test]
fn an_error_of_a_write_or_a_sync_names_the_file() {
    for (steps, doing) in [(0, "writing"), (1, "syncing")] {
        let directory = FakeDirectory::default();
        let mut stored = Stored::open(&directory).unwrap();
        stored.store(BATCHES[0]).unwrap();
        directory.fail_after(steps);
        let error = stored.store(BATCHES[1]).unwrap_err();
        assert_eq!(
            error.to_string(),
            format!("crash (13): {doing} /data/n1/storage.wal: I/O error: the fake disk is full")
        );
    }
}

#[test]
fn no_batch_is_accepted_after_a_failed_one() {
    let directory = FakeDirectory::default();
    let mut stored = Stored::open(&directory).unwrap();
    stored.store(BATCHES[0]).unwrap();
    directory.set_full(true);
    stored.store(BATCHES[1]).unwrap_err();

    directory.set_full(false);
    let error = stored.store(BATCHES[2]).unwrap_err();
    assert_eq!(error.text(), "/data/n1/storage.wal is closed, since a write has failed");
}

#[test]
fn a_log_that_has_filled_its_disk_can_be_reopened() {
    for rounds in 0..20 {
        let directory = FakeDirectory::default();
        let mut stored = Stored::open(&directory).unwrap();
        for round in 0..rounds {
            stored.store_batch(&fat(round)).unwrap();
        }
        let durable = stored.snapshot.clone();
        directory.set_full(true);
        let error = stored.store(BATCHES[0]).unwrap_err();
        assert!(error.text().ends_with("the fake disk is full"), "{error}");

        let opened =
            Stored::open(&directory).unwrap_or_else(|error| panic!("after {rounds} rounds: {error}"));
        assert_eq!(opened.snapshot, durable);
        directory.set_full(false);
        let mut opened = Stored::open(&directory).unwrap();
        assert_eq!(opened.notice, None, "the line was removed before");
        opened.store(BATCHES[0]).unwrap();
        assert_eq!(Stored::open(&directory).unwrap().snapshot, opened.snapshot);
    }
}

/// Stores batches until one fails. Returns the data that was certainly stored, and that which may have been.
fn store_batches(directory: &FakeDirectory) -> (Snapshot, Option<Snapshot>) {
    let Ok(mut stored) = Stored::open(directory) else { return (Snapshot::default(), None) };
    let mut certain = Snapshot::default();
    for round in 0..20 {
        let batch = fat(round);
        if stored.store_batch(&batch).is_err() {
            return (certain, Some(stored.snapshot));
        }
        certain = stored.snapshot.clone();
    }
    (certain, None)
}

const UNSYNCED: [Unsynced; 8] = [
    Unsynced::Nothing,
    Unsynced::All,
    Unsynced::Part(1),
    Unsynced::Part(500),
    Unsynced::Part(999),
    Unsynced::Zeros(0),
    Unsynced::Zeros(500),
    Unsynced::Zeros(999),
];

#[test]
fn a_power_loss_at_any_step_loses_no_stored_batch_and_leaves_no_partial_one() {
    let mut steps = 0;
    loop {
        let directory = FakeDirectory::default();
        directory.fail_after(steps);
        let (certain, perhaps) = store_batches(&directory);
        for new_names in [false, true] {
            for unsynced in UNSYNCED {
                let after = directory.after_power_loss(new_names, unsynced);
                let mut stored = Stored::open(&after)
                    .unwrap_or_else(|error| panic!("after step {steps}, {new_names}, {unsynced:?}: {error}"));
                assert!(
                    stored.snapshot == certain || Some(&stored.snapshot) == perhaps.as_ref(),
                    "after step {steps}, {new_names}, {unsynced:?}"
                );
                stored.store(BATCHES[0]).unwrap();
                let again = Stored::open(&after.after_power_loss(false, Unsynced::Nothing)).unwrap();
                assert_eq!(again.snapshot, stored.snapshot);
            }
        }
        if perhaps.is_none() {
            break;
        }
        steps += 1;
    }
    assert!(steps > 45, "{steps} steps");
}

#[test]
fn data_recovered_after_a_crash_at_any_step_is_durable() {
    let mut steps = 0;
    loop {
        let directory = FakeDirectory::default();
        directory.fail_after(steps);
        let (certain, perhaps) = store_batches(&directory);
        // First the process crashes, and later the power is lost.
        directory.fail_after(usize::MAX);
        let found = Stored::open(&directory).unwrap().snapshot;
        assert!(found == certain || Some(&found) == perhaps.as_ref(), "after step {steps}");
        let later = Stored::open(&directory.after_power_loss(false, Unsynced::Nothing)).unwrap().snapshot;
        assert_eq!(later, found, "after step {steps}: recovered data was lost later");
        if perhaps.is_none() {
            break;
        }
        steps += 1;
    }
}

fn record() -> impl Strategy<Value = Record> {
    let json = || {
        prop_oneof![any::<i64>().prop_map(|n| Json::of(&n)), ".{0,40}".prop_map(|text| Json::of(&text))]
            .prop_map(Result::unwrap)
    };
    let key = || prop_oneof![Just(String::new()), "[a-c]", ".{0,8}"];
    let of_node = prop_oneof![
        (key(), json()).prop_map(|(key, value)| Record::Put { key: key.into(), value }),
        key().prop_map(|key| Record::Remove { key: key.into() }),
        json().prop_map(|entry| Record::Append { entry }),
        (0..6_u64).prop_map(|len| Record::Truncate { len }),
        (0..6_u64).prop_map(|first_index| Record::DropPrefix { first_index }),
    ];
    (of_node, prop::option::of("[a-b]")).prop_map(|(record, part)| match part {
        None => record,
        Some(part) => Record::Part { name: part.into(), record: Box::new(record) },
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn an_edited_file_is_an_error_or_an_incomplete_line_is_reported(
        edits in prop::collection::vec(
            (any::<prop::sample::Index>(), 0..40_usize, prop::collection::vec(any::<u8>(), 0..40)),
            1..4,
        ),
    ) {
        let (original, _) = sample();
        let mut bytes = original.clone();
        for (at, length, new) in edits {
            let at = at.index(bytes.len());
            bytes.splice(at..(at + length).min(bytes.len()), new);
            prop_assume!(!bytes.is_empty() && bytes != original);
        }
        // If it ends with a complete line, it is a valid earlier file.
        let earlier = original.starts_with(&bytes);
        if let Ok(stored) = open(bytes) {
            let lives: Vec<Snapshot> = (1..=3).map(snapshot_of).collect();
            prop_assert!(lives.contains(&stored.snapshot));
            prop_assert!(earlier || stored.notice.is_some());
        }
    }

    #[test]
    fn any_batches_are_recovered_after_any_number_of_crashes(
        lives in prop::collection::vec(
            (prop::collection::vec(prop::collection::vec(record(), 1..5), 0..5), any::<prop::sample::Index>()),
            1..8,
        ),
    ) {
        let mut directory = FakeDirectory::default();
        let mut snapshot = Snapshot::default();
        for (batches, incomplete) in lives {
            let mut stored = Stored::open(&directory).unwrap();
            prop_assert_eq!(&stored.snapshot, &snapshot);
            for batch in batches {
                stored.store_batch(&Batch(batch)).unwrap();
            }
            snapshot = stored.snapshot.clone();
            // One more batch, of which only a part is written.
            let before = directory.bytes(FILE).unwrap_or_default().len();
            stored.store(BATCHES[2]).unwrap();
            let mut bytes = directory.bytes(FILE).unwrap();
            if before > 0 {
                bytes.truncate(before + incomplete.index(bytes.len() - before));
                directory = FakeDirectory::with_file(FILE, bytes);
            } else {
                snapshot = stored.snapshot;
            }
        }
    }
}

//! Tests of files with preallocated space: after any subset of their unsynced sectors has reached the disk,
//! after corruption, and when they can't grow.

use std::{
    cell::RefCell,
    io::{self, Cursor},
    rc::Rc,
};

use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng, seq::IndexedRandom};

use super::{
    BATCHES, FILE, FakeDirectory, Limits, Snapshot, Stored, TINY_GROWTH, file_of, open, sample, snapshot_of,
    wal_format,
};
use crate::storage::{
    directory::DataFile,
    log_file::LogFile,
    unused_space::{FILLER, find_start},
    wal_format::{CHECKSUM_LEN, Remedy, Unreadable},
};

const LIMITS: Limits = Limits { growth: TINY_GROWTH, ..Limits::USUAL };

/// A file that notes each content which a kill or a power loss could leave.
struct Crashing {
    sector_bytes: usize,
    synced: Vec<u8>,
    cached: Vec<u8>,
    /// The maximum length of the file. A write beyond it stores what fits, and fails.
    capacity: usize,
    crashes: Rc<RefCell<Crashes>>,
}

#[derive(Default)]
struct Crashes {
    kills: Vec<Vec<u8>>,
    power_losses: Vec<Vec<u8>>,
    /// The synced and the cached content before the last sync.
    unsynced: [Vec<u8>; 2],
    sector_bytes: usize,
}

impl Crashing {
    /// Returns the content for each subset of the changed sectors, and for each length that the file may have had.
    fn after_power_losses(&self) -> Vec<Vec<u8>> {
        let longest = self.cached.len().max(self.synced.len());
        let [old, new] =
            [&self.synced, &self.cached].map(|bytes| [bytes, &vec![0; longest - bytes.len()][..]].concat());

        let sector = |start: usize| start..longest.min(start + self.sector_bytes);
        let changed: Vec<_> = (0..longest)
            .step_by(self.sector_bytes)
            .map(sector)
            .filter(|it| old[it.clone()] != new[it.clone()])
            .collect();

        let shortest = self.cached.len().min(self.synced.len());
        let lengths = (shortest..=longest)
            .filter(|it| [shortest, longest].contains(it) || it.is_multiple_of(self.sector_bytes));

        let mut contents = Vec::new();
        for subset in 0..1_u32 << changed.len() {
            let mut bytes = old.clone();
            for (_, sector) in changed.iter().enumerate().filter(|(index, _)| subset & (1 << index) != 0) {
                bytes[sector.clone()].copy_from_slice(&new[sector.clone()]);
            }
            contents.extend(lengths.clone().map(|length| bytes[..length].to_vec()));
        }
        contents
    }
}

impl DataFile for Crashing {
    fn write_at(&mut self, position: u64, bytes: &[u8]) -> io::Result<()> {
        for (position, byte) in (usize::try_from(position).unwrap()..).zip(bytes) {
            if position.is_multiple_of(self.sector_bytes) {
                self.crashes.borrow_mut().kills.push(self.cached.clone());
            }
            if position >= self.capacity {
                return Err(io::ErrorKind::StorageFull.into());
            }

            self.cached.resize(self.cached.len().max(position + 1), 0);
            self.cached[position] = *byte;
        }

        self.crashes.borrow_mut().kills.push(self.cached.clone());
        Ok(())
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        self.crashes.borrow_mut().power_losses.extend(self.after_power_losses());
        self.cached.truncate(usize::try_from(length).unwrap());
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        self.crashes.borrow_mut().power_losses.extend(self.after_power_losses());
        self.crashes.borrow_mut().unsynced = [self.synced.clone(), self.cached.clone()];
        self.crashes.borrow_mut().sector_bytes = self.sector_bytes;
        self.synced.clone_from(&self.cached);
        Ok(())
    }
}

/// Writes generated batches, and passes on the crashes of each, with the data before and after it.
fn for_each_write(seed: u64, mut check: impl FnMut(Crashes, [&Snapshot; 2])) {
    let random = &mut ChaCha8Rng::seed_from_u64(seed);
    let bytes = file_of(&wal_format::header("n1"), &[wal_format::SEAL]);
    let (length, crashes) = (bytes.len() as u64, Rc::default());

    let file = Crashing {
        sector_bytes: random.random_range(28..48),
        synced: bytes.clone(),
        cached: bytes,
        capacity: usize::MAX,
        crashes: Rc::clone(&crashes),
    };
    let (mut log, mut data) = (LogFile::new(file, length, 1), Snapshot::default());

    for number in 0..16 {
        // Digits and blanks could pass for the beginning of a line.
        let value: String =
            (0..random.random_range(0..100)).map(|_| ['1', ' ', 'x'][random.random_range(0..3)]).collect();
        let batch = format!(r#"[["put","{number}","{value}"]]"#);

        let is_nearly_full = random.random_bool(0.2);
        log.file.capacity = if is_nearly_full { log.file.cached.len() + 150 } else { usize::MAX };

        log.preallocate(&batch, TINY_GROWTH).unwrap();
        log.append(&batch).unwrap();
        log.sync().unwrap();

        let before = data.clone();
        data.apply(&batch.parse().unwrap());
        check(crashes.take(), [&before, &data]);
    }

    log.trim().unwrap();
    check(crashes.take(), [&data, &data]);
}

fn read(bytes: &[u8]) -> Result<wal_format::Contents, Unreadable> {
    wal_format::read(Cursor::new(bytes), |_, _, _| {})
}

#[test]
fn no_subset_of_unsynced_sectors_loses_a_write_or_passes_for_damage() {
    let (mut incomplete, mut with_zeros) = (0, 0);

    for seed in 0..12 {
        for_each_write(seed, |crashes, allowed| {
            for bytes in crashes.power_losses.iter().chain(&crashes.kills) {
                let text = String::from_utf8_lossy(bytes);
                let contents = read(bytes).unwrap_or_else(|error| panic!("seed {seed}: {error}: {text:?}"));
                let rest = &bytes[usize::try_from(contents.end).unwrap()..];

                assert!(allowed.contains(&&contents.snapshot), "seed {seed}: {text:?}");
                assert_eq!(
                    contents.incomplete == 0,
                    rest.iter().all(|byte| *byte == FILLER),
                    "seed {seed}: {text:?}"
                );

                incomplete += usize::from(contents.incomplete > 0);
                with_zeros += usize::from(rest.contains(&0));
            }
        });
    }
    assert!(incomplete > 5_000 && with_zeros > 5_000, "{incomplete} {with_zeros}");
}

/// Runs `recover` on files that a kill or a power loss has left, and checks each disk image that a second crash during that
/// recovery can leave. Returns the number of these images, and the number that are refused as damaged, which only a start that
/// truncates first can open.
fn check_starts(recover: impl Fn(Crashing, &wal_format::Contents, &[u8])) -> (usize, usize) {
    let (mut checked, mut refused) = (0, 0);

    for seed in 0..2 {
        for_each_write(seed, |crashes, allowed| {
            let random = &mut ChaCha8Rng::seed_from_u64(seed + checked as u64);
            let [last_synced, _] = &crashes.unsynced;

            // The hardest loss has kept the beginning of the line.
            let is_torn = |bytes: &&Vec<u8>| {
                let contents = read(bytes).unwrap();
                contents.incomplete > 20 && bytes[usize::try_from(contents.end).unwrap()].is_ascii_hexdigit()
            };
            let losses = crashes.power_losses.iter().rfind(is_torn).into_iter();
            let losses = losses.chain(crashes.power_losses.choose(random));

            // The last kills are within the line, and after it.
            let kills = crashes.kills.iter().rev().step_by(2).take(2).map(|bytes| [last_synced, bytes]);

            for [synced, cached] in
                losses.map(|bytes| [bytes, bytes]).chain(kills).chain([crashes.unsynced.each_ref()])
            {
                let contents = read(cached).unwrap();
                let [start, end] = [contents.last_batch.unwrap_or(contents.end), contents.end]
                    .map(|it| usize::try_from(it).unwrap());

                let later = Rc::<RefCell<Crashes>>::default();
                let file = Crashing {
                    sector_bytes: crashes.sector_bytes,
                    synced: synced.clone(),
                    cached: cached.clone(),
                    capacity: usize::MAX,
                    crashes: Rc::clone(&later),
                };
                recover(file, &contents, &cached[start..end]);

                let later = later.take();
                for bytes in later.power_losses.iter().chain(&later.kills) {
                    let text = String::from_utf8_lossy(bytes);
                    let contents = match read(bytes) {
                        Ok(contents) => contents,
                        // A start that truncates first cuts the file at this offset.
                        Err(Unreadable::Damaged { offset, remedy: Remedy::CutOrRepeatStart, .. }) => {
                            refused += 1;
                            read(&bytes[..usize::try_from(offset).unwrap()]).unwrap()
                        }
                        Err(error) => panic!("seed {seed}: {error}: {text:?}"),
                    };

                    assert!(allowed.contains(&&contents.snapshot), "seed {seed}: {text:?}");
                    checked += 1;
                }
            }
        });
    }
    (checked, refused)
}

#[test]
fn a_second_crash_during_the_start_leaves_no_damage() {
    let (checked, refused) = check_starts(|file, contents, last_line| {
        LogFile::recover(file, contents, Some(last_line)).unwrap();
    });

    assert!(checked > 10_000, "{checked}");
    assert_eq!(refused, 0);
}

/// Simulates a start that erases only the number of an incomplete line, and only if unused space follows that line.
#[test]
fn a_second_crash_during_a_start_that_truncates_first_opens_or_names_a_remedy_that_loses_nothing() {
    let (checked, refused) = check_starts(|mut file, contents, last_line| {
        let start = contents.end - last_line.len() as u64;

        if contents.has_unused_space {
            file.write_at(start, last_line).unwrap();
            if contents.incomplete > CHECKSUM_LEN as u64 {
                file.write_at(contents.end + CHECKSUM_LEN as u64, &[FILLER]).unwrap();
            }
            file.sync().unwrap();
        }

        file.truncate(contents.end).unwrap();
        file.write_at(start, last_line).unwrap();
        file.sync().unwrap();
    });

    assert!(checked > 10_000 && (1..checked / 10).contains(&refused), "{refused} of {checked}");
}

/// Simulates a reader that does not know unused space. It treats the filler like any other byte that can't occur in a line.
#[test]
fn the_rule_of_files_without_unused_space_accepts_what_a_kill_leaves() {
    let mut within_space = 0;

    for seed in 0..12 {
        for_each_write(seed, |crashes, allowed| {
            for bytes in crashes.kills {
                let unknown: Vec<u8> =
                    bytes.iter().map(|byte| if *byte == FILLER { 1 } else { *byte }).collect();
                let contents = read(&unknown).unwrap_or_else(|error| panic!("seed {seed}: {error}"));

                assert!(allowed.contains(&&contents.snapshot), "seed {seed}");
                within_space +=
                    usize::from(bytes.ends_with(&[FILLER]) && read(&bytes).unwrap().incomplete > 0);
            }
        });
    }
    assert!(within_space > 100, "{within_space}");
}

/// Returns the sample with unused space, where its lines start, and where the last one ends.
fn sample_with_space() -> (Vec<u8>, Vec<usize>, usize) {
    let (bytes, starts) = sample();
    ([&bytes, &[FILLER; 40][..]].concat(), starts, bytes.len())
}

#[test]
fn zeros_pass_for_a_crash_only_from_the_beginning_of_a_line_into_the_last_line() {
    let (bytes, starts, end) = sample_with_space();
    let last_line = bytes[..end - 1].iter().rposition(|byte| *byte == b'\n').unwrap() + 1;

    for from in starts[3]..end {
        for to in from + 1..end + 20 {
            let mut damaged = bytes.clone();
            damaged[from..to].fill(0);

            let is_like_crash = bytes[from - 1] == b'\n' && to >= last_line;
            assert_eq!(read(&damaged).is_ok(), is_like_crash, "zeros in {from}..{to}");
        }
    }
}

#[test]
fn each_wrong_bit_before_unused_space_is_damage() {
    let (bytes, starts, end) = sample_with_space();

    for position in starts[3]..end {
        for bit in 0..8 {
            let mut damaged = bytes.clone();
            damaged[position] ^= 1 << bit;

            // A byte that has become filler looks unwritten.
            assert!(read(&damaged).is_err() || damaged[position] == FILLER, "bit {bit} at {position}");
        }
    }
}

#[test]
fn noise_before_unused_space_is_damage() {
    let (bytes, starts, end) = sample_with_space();
    let random = &mut ChaCha8Rng::seed_from_u64(0);

    for from in starts[3]..end {
        let noise: Vec<u8> = (0..4_096).map(|_| random.random()).collect();
        assert!(read(&[&bytes[..from], &noise, &bytes[end..]].concat()).is_err(), "noise from {from}");
    }
}

#[test]
fn zeros_from_an_acknowledged_batch_into_the_unused_space_are_damage() {
    let (bytes, starts) = sample();

    // From the batch of a line on, and so after its stated length.
    for from in starts[3] + 15..starts[4] {
        let mut damaged = [&bytes, &[FILLER; 40][..]].concat();
        damaged[from..bytes.len() + 20].fill(0);

        let error = open(damaged).err().unwrap_or_else(|| panic!("zeros from {from} were accepted"));
        assert!(error.text().contains(&format!("is damaged at byte {}", starts[3])), "{error}");
    }
}

#[test]
fn a_restart_removes_the_unused_space_without_a_notice() {
    let directory = FakeDirectory::default();
    let mut stored = Stored::open_with(&directory, Limits::USUAL).unwrap();
    for batch in BATCHES {
        stored.store(batch).unwrap();
    }
    assert!(directory.bytes(FILE).unwrap().len() > 64 << 10);

    let restarted = Stored::open(&directory).unwrap();
    assert_eq!((restarted.snapshot, restarted.notice), (snapshot_of(4), None));
    assert!(directory.bytes(FILE).unwrap().ends_with(b"]\n"));
}

#[test]
fn a_log_that_is_closed_has_only_its_lines() {
    let directory = FakeDirectory::default();
    let mut stored = Stored::open_with(&directory, LIMITS).unwrap();
    stored.store(BATCHES[0]).unwrap();
    stored.log.close();

    assert_eq!(directory.bytes(FILE), Some(file_of(&wal_format::header("n1"), &["[]", BATCHES[0]])));
}

#[test]
fn few_syncs_of_small_batches_change_the_length() {
    let directory = FakeDirectory::default();
    let mut stored = Stored::open_with(&directory, Limits::USUAL).unwrap();
    stored.store(BATCHES[0]).unwrap();
    directory.take_operations();

    for number in 0..2_000 {
        stored.store(&format!(r#"[["append","{number:060}"]]"#)).unwrap();
    }

    let operations = directory.take_operations();
    let count = |name| operations.iter().filter(|operation| **operation == name).count();
    assert_eq!((count("write"), count("sync")), (2, 2_002));
}

#[test]
fn a_nearly_full_disk_takes_appends_until_it_is_full() {
    let directory = FakeDirectory::default();
    directory.set_capacity(10_000);
    let mut stored = Stored::open_with(&directory, Limits::USUAL).unwrap();

    let acknowledged =
        (0..10_000).find(|number| stored.store(&format!(r#"[["append",{number}]]"#)).is_err()).unwrap();
    let attempts = directory.take_operations().iter().filter(|operation| **operation == "truncate").count();
    assert_eq!((directory.bytes(FILE).unwrap().len(), attempts), (10_000, 1));

    let restarted = Stored::open_with(&directory, Limits::USUAL).unwrap();
    assert!(acknowledged > 300 && restarted.snapshot.log_len() == acknowledged);
}

#[test]
fn the_start_of_the_space_is_found_across_blocks() {
    for (used, unused) in [(0, 0), (0, 9_000), (5, 0), (1, 8_192), (8_192, 8_191), (9_000, 20_000)] {
        let bytes = [vec![b'x'; used], vec![FILLER; unused]].concat();
        assert_eq!(find_start(&mut Cursor::new(bytes)).unwrap(), used as u64);
    }
}

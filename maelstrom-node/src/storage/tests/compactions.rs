//! Tests that run compactions in tiny steps, between generated writes.

use std::collections::HashSet;

use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng};

use super::{
    APPENDING, Batch, FILE, FakeDirectory, Limits, NEW_FILE, Snapshot, Stored, TINY_GROWTH, WriteAheadLog,
    file_of,
    modelled_disk::{Disk, Fault, Operation, Process, Survivors},
    wal_format,
};

const SMALL_STEPS: Limits = Limits { step_bytes: 50, ..APPENDING };

/// Returns a random batch. The batch includes a log append, which reveals whether it was lost, repeated or
/// reordered.
fn random_batch(random: &mut ChaCha8Rng, number: u64, keys: u32) -> Batch {
    let key = random.random_range(0..keys);
    let write = match random.random_range(0..8) {
        0 => format!(r#"["remove","{key}"]"#),
        1 | 2 => format!(r#"["part","p",["put","{key}",{number}]]"#),
        _ => format!(r#"["put","{key}","{}"]"#, "x".repeat(random.random_range(0..40))),
    };
    format!(r#"[{write},["append",{number}],["drop_prefix",{}]]"#, number.saturating_sub(4)).parse().unwrap()
}

/// Writes random batches until the first error. Returns the two snapshots that a restart may find, and the number of writes that
/// were made during a compaction.
fn write(process: &Process, seed: u64) -> ([Snapshot; 2], usize) {
    let random = &mut ChaCha8Rng::seed_from_u64(seed);
    let [mut acknowledged, mut attempted] = [Snapshot::default(), Snapshot::default()];
    let mut overlaps = 0;

    let limits = Limits {
        min_file_bytes: 0,
        step_bytes: random.random_range(1..30),
        growth: TINY_GROWTH,
        ..APPENDING
    };
    let Ok((mut log, _)) = WriteAheadLog::open_with(process.clone(), limits) else {
        return ([acknowledged, attempted], 0);
    };

    for number in 0..40 {
        let batch = random_batch(random, number, 8);
        attempted.apply(&batch);
        overlaps += usize::from(log.is_compacting());

        let outcome = if random.random_bool(0.2) {
            log.append("n1", &batch)
        } else {
            log.store("n1", &batch, &attempted)
        };
        if outcome.is_ok() {
            acknowledged.clone_from(&attempted);
        }

        if outcome.is_err() || random.random() && log.continue_compaction().is_err() {
            assert!(!log.is_compacting() && log.store("n1", &batch, &attempted).is_err());
            break;
        }
    }
    ([acknowledged, attempted], overlaps)
}

fn check_restarts(seed: u64, fault: (usize, Fault)) {
    let process = Process::new(Disk::default(), Some(fault));
    let (allowed, _) = write(&process, seed);

    let disk = process.disk();
    let disks: HashSet<Disk> =
        Survivors::each().map(|left| disk.after_power_loss(left)).chain([disk.clone()]).collect();

    for disk in disks {
        let (_, found) = WriteAheadLog::open(Process::new(disk, None)).unwrap();
        assert!(allowed.contains(&found.snapshot), "seed {seed}, {fault:?}: {:?}", found.snapshot);
    }
}

/// The faults include torn writes, which is what a full disk leaves behind.
#[test]
fn no_kill_error_or_power_loss_at_any_step_loses_a_write() {
    for seed in 0..6 {
        let process = Process::new(Disk::default(), None);
        assert!(write(&process, seed).1 >= 2, "seed {seed}");

        for (number, operation) in process.operations().into_iter().enumerate() {
            for fault in operation.faults() {
                check_restarts(seed, (number, fault));
            }
        }
    }
}

/// Opens the log and stores up to two batches. Returns the snapshots that the next run may find, and whether this run has resumed
/// a compaction.
fn run_briefly(process: &Process, allowed: &[Snapshot], seed: u64) -> (Vec<Snapshot>, bool) {
    let random = &mut ChaCha8Rng::seed_from_u64(seed);
    let limits = Limits { min_file_bytes: 0, step_bytes: 20, growth: TINY_GROWTH, ..APPENDING };
    let Ok((mut log, found)) = WriteAheadLog::open_with(process.clone(), limits) else {
        return (allowed.to_vec(), false);
    };
    assert!(allowed.contains(&found.snapshot), "{:?} is none of {allowed:?}", found.snapshot);

    let has_resumed = log.is_compacting();
    let mut data = found.snapshot;

    for _ in 0..random.random_range(0..3) {
        let (before, batch) = (data.clone(), random_batch(random, data.log_len(), 20));
        data.apply(&batch);

        if log.store("n1", &batch, &data).is_err() {
            return (vec![before, data], has_resumed);
        }
        if random.random_bool(0.3) && log.continue_compaction().is_err() {
            break;
        }
    }
    (vec![data], has_resumed)
}

#[test]
fn no_faults_in_short_runs_lose_a_write_of_a_resumed_compaction() {
    let power_losses: Vec<Survivors> = Survivors::each().collect();
    let mut resumptions = 0;

    for seed in 0..12 {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let (mut disk, mut allowed) = (Disk::default(), vec![Snapshot::default()]);

        for _ in 0..300 {
            // A run without a fault shows which faults it could have.
            let trial = Process::new(disk.clone(), None);
            let seed_of_run = random.random();
            run_briefly(&trial, &allowed, seed_of_run);

            let operations = trial.operations();
            let number = random.random_range(0..operations.len());
            let faults = operations[number].faults();
            let fault =
                random.random_bool(0.6).then(|| (number, faults[random.random_range(0..faults.len())]));

            let process = Process::new(disk, fault);
            let has_resumed;
            (allowed, has_resumed) = run_briefly(&process, &allowed, seed_of_run);
            resumptions += usize::from(has_resumed);

            disk = process.disk();
            let after_loss = disk.after_power_loss(power_losses[random.random_range(0..power_losses.len())]);
            let (_, found) = WriteAheadLog::open(Process::new(after_loss.clone(), None)).unwrap();
            assert!(allowed.contains(&found.snapshot), "seed {seed}");

            if random.random_bool(0.1) {
                disk = after_loss;
            }
        }
    }
    assert!(resumptions > 100, "{resumptions}");
}

/// Returns whether all writes have succeeded, and the log's warning.
fn store_batches(process: &Process, writes: u64) -> (bool, Option<String>) {
    let random = &mut ChaCha8Rng::seed_from_u64(0);
    let limits = Limits { min_file_bytes: 0, step_bytes: 20, ..APPENDING };
    let (mut log, _) = WriteAheadLog::open_with(process.clone(), limits).unwrap();
    let mut data = Snapshot::default();

    let has_succeeded = (0..writes).all(|number| {
        let batch = random_batch(random, number, 20);
        data.apply(&batch);
        log.store("n1", &batch, &data).is_ok()
    });
    (has_succeeded, log.take_warning())
}

#[test]
fn no_error_of_a_compaction_up_to_its_rename_fails_a_write() {
    let operations_of = |writes| {
        let process = Process::new(Disk::default(), None);
        store_batches(&process, writes);
        process.operations()
    };
    let is_rename = |operation: &Operation| matches!(operation, Operation::Rename);

    // The first rename creates the file.
    let writes =
        (1..1_000).find(|writes| operations_of(*writes).into_iter().filter(is_rename).count() == 2).unwrap();
    let last = operations_of(writes).iter().rposition(is_rename).unwrap();
    let mut survived = 0;

    for write in 1..writes {
        // A write begins with the append and the sync of its batch, and the rest is the compaction's.
        let (start, operations) = (operations_of(write).len() + 2, operations_of(write + 1));

        for number in start..operations.len().min(last + 1) {
            let process = Process::new(Disk::default(), Some((number, Fault::Error)));
            let (has_succeeded, warning) = store_batches(&process, writes);

            assert!(has_succeeded && warning.unwrap().ends_with("an injected fault"), "operation {number}");
            survived += 1;
        }
    }
    assert!(survived > 15, "{survived}");
}

/// Returns a log whose compaction has just begun.
fn compacting(directory: &FakeDirectory, random: &mut ChaCha8Rng) -> Stored {
    let mut stored = Stored::open_with(directory, SMALL_STEPS).unwrap();

    while !stored.log.is_compacting() {
        stored.store_batch(&random_batch(random, stored.snapshot.log_len(), 200)).unwrap();
    }
    stored
}

#[test]
fn steps_are_short_and_overtake_any_writes() {
    for seed in 0..10 {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let directory = FakeDirectory::default();
        let mut stored = compacting(&directory, random);

        let new_length = || directory.bytes(NEW_FILE).or_else(|| directory.bytes(FILE)).unwrap().len();
        let data_bytes = stored.snapshot.size();
        let mut written_bytes = 0;

        while stored.log.is_compacting() {
            let before = new_length();
            let batch = random_batch(random, stored.snapshot.log_len(), 200);

            // With the first seed, the node is idle.
            if seed == 0 {
                stored.log.continue_compaction().unwrap();
            } else {
                stored.store_batch(&batch).unwrap();
                written_bytes += batch.to_string().len();
            }

            assert!((0..800).contains(&(new_length() - before)), "seed {seed}");
            assert!(written_bytes <= data_bytes / 2, "seed {seed}");
        }

        assert_eq!(directory.bytes(NEW_FILE), None);
        assert_eq!(Stored::open(&directory).unwrap().snapshot, stored.snapshot);
    }
}

#[test]
fn a_restart_after_a_compaction_copies_nothing() {
    let directory = FakeDirectory::default();
    let mut stored = compacting(&directory, &mut ChaCha8Rng::seed_from_u64(0));
    while stored.log.is_compacting() {
        stored.log.continue_compaction().unwrap();
    }

    let mut restarted = Stored::open(&directory).unwrap();
    directory.take_operations();
    restarted.store(r#"[["put","key",1]]"#).unwrap();

    assert_eq!(directory.take_operations(), ["write", "sync"]);
}

#[test]
fn only_a_copy_that_matches_the_file_is_resumed() {
    let files_of = |seed| {
        let directory = FakeDirectory::default();
        compacting(&directory, &mut ChaCha8Rng::seed_from_u64(seed));
        [FILE, NEW_FILE].map(|name| directory.bytes(name).unwrap())
    };
    let [file, copy] = files_of(0);

    let is_resumed = |copy: Vec<u8>| {
        let directory = FakeDirectory::with_file(FILE, file.clone());
        directory.set_bytes(NEW_FILE, copy);

        let is_compacting = Stored::open_with(&directory, SMALL_STEPS).unwrap().log.is_compacting();
        assert_eq!(directory.bytes(NEW_FILE).is_some(), is_compacting);
        is_compacting
    };
    assert!(is_resumed(copy.clone()));
    assert!(is_resumed([&copy, &b"a torn line"[..]].concat()));

    let text = String::from_utf8(copy.clone()).unwrap();
    let batches: Vec<&str> = text.lines().skip(1).map(|line| line.splitn(4, ' ').last().unwrap()).collect();
    let header = wal_format::header("n1");

    let other_data = [&[r#"[["put","0","other"]]"#], &batches[1..]].concat();
    let sealed = [&batches[..], &["[]"]].concat();
    assert!(is_resumed(file_of(&header, &batches)));
    assert!(!is_resumed(file_of(&header, &other_data)));
    assert!(!is_resumed(file_of(&header, &sealed)));
    assert!(!is_resumed(file_of(&wal_format::header("n2"), &batches)));
    assert!(!is_resumed(files_of(1)[1].clone()));

    for position in (0..copy.len()).step_by(17) {
        let mut damaged = copy.clone();
        damaged[position] ^= 1;
        assert!(!is_resumed(damaged), "byte {position}");
    }
}

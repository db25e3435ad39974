//! Compactions in tiny steps, between generated writes.

use std::collections::HashSet;

use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng};

use super::{
    Batch, FILE, FakeDirectory, Snapshot, Stored, WriteAheadLog,
    modelled_disk::{Disk, Fault, Process, Survivors},
};

const NEW_FILE: &str = "storage.wal.new";

/// Its append shows if it is lost, repeated or out of order.
fn random_batch(random: &mut ChaCha8Rng, number: u64, keys: u32) -> Batch {
    let key = random.random_range(0..keys);
    let write = match random.random_range(0..8) {
        0 => format!(r#"["remove","{key}"]"#),
        1 | 2 => format!(r#"["part","p",["put","{key}",{number}]]"#),
        _ => format!(r#"["put","{key}","{}"]"#, "x".repeat(random.random_range(0..40))),
    };
    format!(r#"[{write},["append",{number}],["drop_prefix",{}]]"#, number.saturating_sub(4)).parse().unwrap()
}

/// Writes until the first error. Returns the data that a restart may find, and the number of writes that a compaction has met.
fn write(process: &Process, seed: u64) -> ([Snapshot; 2], usize) {
    let random = &mut ChaCha8Rng::seed_from_u64(seed);
    let [mut acknowledged, mut attempted] = [Snapshot::default(), Snapshot::default()];
    let mut overlaps = 0;

    let Ok((mut log, _)) = WriteAheadLog::open(process.clone()) else {
        return ([acknowledged, attempted], 0);
    };
    log.rewrite_small_files();
    log.compact_in_steps_of(random.random_range(1..30));

    for number in 0..30 {
        let batch = random_batch(random, number, 5);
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

        if outcome.is_err() || random.random() && log.continue_compaction("n1").is_err() {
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

/// A torn write is what a full disk leaves.
#[test]
fn no_kill_error_or_power_loss_at_any_step_loses_a_write() {
    for seed in 0..10 {
        let process = Process::new(Disk::default(), None);
        assert!(write(&process, seed).1 >= 2, "seed {seed}");

        for (number, operation) in process.operations().into_iter().enumerate() {
            for fault in operation.faults() {
                check_restarts(seed, (number, fault));
            }
        }
    }
}

/// Returns a log whose compaction has just begun.
fn compacting(directory: &FakeDirectory, random: &mut ChaCha8Rng) -> Stored {
    let mut stored = Stored::open(directory).unwrap();
    stored.log.compact_in_steps_of(50);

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
                stored.log.continue_compaction("n1").unwrap();
            } else {
                stored.store_batch(&batch).unwrap();
                written_bytes += batch.to_string().len();
            }

            assert!((1..400).contains(&(new_length() - before)), "seed {seed}");
            assert!(written_bytes <= data_bytes, "seed {seed}");
        }

        assert_eq!(directory.bytes(NEW_FILE), None);
        assert_eq!(Stored::open(&directory).unwrap().snapshot, stored.snapshot);
    }
}

#[test]
fn after_a_full_disk_a_restart_frees_the_new_file() {
    let directory = FakeDirectory::default();
    let mut stored = compacting(&directory, &mut ChaCha8Rng::seed_from_u64(0));

    directory.set_full(true);
    assert!(stored.log.continue_compaction("n1").unwrap_err().text().contains("is full"));

    assert_eq!(Stored::open(&directory).unwrap().snapshot, stored.snapshot);
    assert_eq!(directory.bytes(NEW_FILE), None);
}

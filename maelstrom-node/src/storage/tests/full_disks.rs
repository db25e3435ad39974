//! Tests generated writes on disks that fill up, in runs of any length.

use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng};

use super::{Batch, FILE, FakeDirectory, Limits, NEW_FILE, Stored, TINY_GROWTH};

const LIMITS: Limits =
    Limits { min_file_bytes: 0, allowance_bytes: 0, step_bytes: 1_000, growth: TINY_GROWTH };
const KEYS: u32 = 200;
const WRITES: usize = 600;

/// A node that overwrites its entries, and is restarted at random.
struct Node {
    random: ChaCha8Rng,
    directory: FakeDirectory,
    stored: Stored,
    /// The longest value. With 1, a file is mostly syntax.
    value_bytes: usize,
    /// The probability of a restart before each write. `idle_steps` is the probability of a compaction step without a write.
    restarts: f64,
    idle_steps: f64,
    largest_data: usize,
}

impl Node {
    fn new(seed: usize) -> Self {
        let directory = FakeDirectory::default();
        let mut node = Self {
            random: ChaCha8Rng::seed_from_u64(seed as u64),
            stored: Stored::open_with(&directory, LIMITS).unwrap(),
            directory,
            value_bytes: [1, 30][seed % 2],
            restarts: [0.0, 0.2, 1.0][seed % 3],
            idle_steps: [0.0, 0.5][seed / 6 % 2],
            largest_data: 0,
        };

        for key in 0..KEYS {
            let batch = node.put(key);
            node.stored.store_batch(&batch).unwrap();
        }

        // Lines of single entries are much longer than their data, so the first compaction may be overdue.
        while node.stored.log.is_compacting() {
            node.stored.log.continue_compaction().unwrap();
        }

        node.directory.take_operations();
        node
    }

    fn put(&mut self, key: u32) -> Batch {
        let value = "1".repeat(self.random.random_range(1..=self.value_bytes));
        format!(r#"[["part","p",["put","{key}",{value}]]]"#).parse().unwrap()
    }

    /// Returns the next batch, after any restart and any step without a write.
    fn prepare_write(&mut self) -> Batch {
        if self.random.random_bool(self.idle_steps) {
            self.stored.log.continue_compaction().unwrap();
        }
        if self.random.random_bool(self.restarts) {
            let restarted = Stored::open_with(&self.directory, LIMITS).unwrap();

            assert_eq!(restarted.snapshot, self.stored.snapshot);
            self.stored = restarted;
        }

        let key = self.random.random_range(0..KEYS);
        let batch = self.put(key);

        self.largest_data = self.largest_data.max(self.stored.snapshot.size());
        batch
    }

    fn write(&mut self) {
        let batch = self.prepare_write();
        self.stored.store_batch(&batch).unwrap();
    }

    fn length(&self, file: &str) -> usize {
        self.directory.bytes(file).map_or(0, |bytes| bytes.len())
    }

    fn renames(&self) -> usize {
        self.directory.take_operations().iter().filter(|operation| **operation == "rename").count()
    }
}

#[test]
fn however_short_the_runs_are_the_file_is_bounded_and_no_write_copies_it() {
    for seed in 0..12 {
        let mut node = Node::new(seed);

        for _ in 0..WRITES {
            let at_first = node.directory.written_bytes();
            let batch = node.prepare_write();
            let before_write = node.directory.written_bytes();
            node.stored.store_batch(&batch).unwrap();

            assert!(before_write - at_first < 2_000, "seed {seed}");
            assert!(node.directory.written_bytes() - before_write < 2_000, "seed {seed}");
            assert!(node.length(FILE) <= node.largest_data * 26 / 10 + TINY_GROWTH.step_bytes, "seed {seed}");
        }
        assert!(node.largest_data > 5_000 && node.renames() >= 2, "seed {seed}");
    }
}

#[test]
fn a_disk_that_gets_no_warning_has_room_for_each_compaction() {
    for seed in 0..12 {
        let mut node = Node::new(seed);
        node.directory.set_capacity(node.stored.snapshot.size() * 9 / 2);

        for _ in 0..WRITES {
            node.write();
            assert!(node.stored.log.compaction_error().is_none(), "seed {seed}");
        }
        assert!(node.renames() >= 2, "seed {seed}");
    }
}

#[test]
fn a_write_fails_only_if_the_file_alone_fills_the_disk() {
    for seed in 0..18 {
        let mut node = Node::new(seed);
        let data = node.stored.snapshot.size();
        let capacity = node.random.random_range(data * 23 / 10..data * 3);
        node.directory.set_capacity(capacity);

        let mut has_warned = false;
        let acknowledged = (0..WRITES).find_map(|_| {
            let batch = node.prepare_write();
            let before = node.stored.snapshot.clone();

            has_warned |= node.stored.log.take_warning().is_some_and(|warning| warning.contains("is full"));
            node.stored.store_batch(&batch).is_err().then_some(before)
        });
        assert_eq!((node.length(FILE), node.length(NEW_FILE)), (capacity, 0), "seed {seed}");
        assert!(has_warned || node.restarts > 0.0, "seed {seed}");

        node.stored = Stored::open_with(&node.directory, LIMITS).unwrap();
        assert_eq!(Some(&node.stored.snapshot), acknowledged.as_ref(), "seed {seed}");
    }
}

#[test]
fn a_write_takes_the_space_of_the_copy_and_the_compaction_succeeds_later() {
    for seed in [0, 3, 6, 9] {
        let mut node = Node::new(seed);
        while node.length(NEW_FILE) < 500 {
            node.write();
        }

        // A start removes the unused space, in which the write would fit.
        node.stored = Stored::open_with(&node.directory, LIMITS).unwrap();
        node.directory.set_capacity(node.length(FILE) + node.length(NEW_FILE) + 3);
        let batch = node.put(0);
        node.stored.store_batch(&batch).unwrap();

        assert_eq!(node.directory.bytes(NEW_FILE), None);
        assert_eq!(Stored::open_with(&node.directory, LIMITS).unwrap().snapshot, node.stored.snapshot);
        assert!(node.stored.log.compaction_error().unwrap().text().ends_with("the fake disk is full"));

        node.directory.set_capacity(usize::MAX);
        node.directory.take_operations();
        for _ in 0..WRITES {
            node.write();
        }
        assert!(node.renames() >= 2 && node.stored.log.compaction_error().is_none(), "seed {seed}");
    }
}

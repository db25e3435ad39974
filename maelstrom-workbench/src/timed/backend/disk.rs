//! The disk of a simulated node. Its contents survive kills, except for writes that were not synced.

use std::{io, time::Duration};

use maelstrom::storage::{Batch, Record, Snapshot};

use crate::{
    base::random::{Stream, Streams},
    harness::record::Limit,
};

/// The mean time of a sync, about that of a good disk.
const MEAN_SYNC_TIME: Duration = Duration::from_millis(1);
/// The maximum size of a disk's contents, in bytes.
const CAPACITY: usize = 128 << 20;

/// The memory that a record takes besides its text, in bytes.
const RECORD_OVERHEAD: usize = 32;

#[derive(Debug)]
pub(super) struct SimulatedDisk {
    durable: Snapshot,
    /// Writes that a crash can lose, beginning with the last one.
    unsynced: Vec<Batch>,
    /// The size of all writes since the contents were last measured.
    unmeasured: usize,
    pub(super) random: Stream,
}

impl SimulatedDisk {
    pub(super) fn new(node: &str, streams: Streams) -> Self {
        let random = streams.stream(&format!("disk.{node}"));
        Self { durable: Snapshot::default(), unsynced: Vec::new(), unmeasured: 0, random }
    }

    /// The synced contents, which a node finds when it starts.
    pub(super) fn stored(&self) -> &Snapshot {
        &self.durable
    }

    /// Fails if the disk is full.
    pub(super) fn write(&mut self, batch: Batch) -> io::Result<()> {
        self.unmeasured += size_of_batch(&batch);
        self.unsynced.push(batch);

        // Writes also replace and remove, so only the contents tell. They take long to measure.
        if self.unmeasured > CAPACITY / 8 {
            self.unmeasured = 0;

            let unsynced: usize = self.unsynced.iter().map(size_of_batch).sum();
            if size_of_batch(&self.durable.to_batch()) + unsynced > CAPACITY {
                let text = format!("its storage exceeds {} MiB, {}", CAPACITY >> 20, Limit::DISK);
                return Err(io::Error::new(io::ErrorKind::StorageFull, text));
            }
        }
        Ok(())
    }

    pub(super) fn is_synced(&self) -> bool {
        self.unsynced.is_empty()
    }

    pub(super) fn sync_time(&mut self) -> Duration {
        self.random.exponential(MEAN_SYNC_TIME)
    }

    pub(super) fn sync(&mut self) {
        for batch in self.unsynced.drain(..) {
            self.durable.apply(&batch);
        }
    }

    /// Loses everything.
    pub(super) fn erase(&mut self) {
        self.durable = Snapshot::default();
        self.unsynced.clear();
    }

    /// Loses unsynced writes when the node is killed. Some of the first ones may have reached the disk. Returns
    /// whether any was lost.
    pub(super) fn crash(&mut self) -> bool {
        let written = self.unsynced.len();
        if written == 0 {
            return false;
        }

        let kept = self.random.index(written + 1);
        self.unsynced.truncate(kept);
        self.sync();
        kept < written
    }
}

fn size_of_batch(batch: &Batch) -> usize {
    batch.records().iter().map(|record| RECORD_OVERHEAD + size_of_text(record)).sum()
}

fn size_of_text(record: &Record) -> usize {
    match record {
        Record::Put { key, value } => key.len() + value.as_str().len(),
        Record::Remove { key } => key.len(),
        Record::Append { entry } => entry.as_str().len(),
        Record::Part { name, record } => name.len() + size_of_text(record),
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use maelstrom::storage::Json;

    use super::*;

    fn batch(text: &str) -> Batch {
        text.parse().unwrap()
    }

    #[test]
    fn only_what_a_disk_still_holds_fills_it() {
        let writes_until_full = |record: &str| {
            let batch = batch(&format!(r#"[[{record}, "{}"]]"#, "x".repeat(1 << 20)));
            let mut disk = SimulatedDisk::new("n1", Streams::new(0));
            (1..400).find(|_| {
                disk.sync();
                disk.write(batch.clone()).is_err()
            })
        };

        assert_eq!(writes_until_full(r#""append""#), Some(128));
        assert_eq!(writes_until_full(r#""put", "key""#), None);
    }

    #[test]
    fn a_crash_keeps_synced_writes_and_some_of_the_first_unsynced_ones() {
        let mut kept = [0; 4];
        for seed in 0..400 {
            let mut disk = SimulatedDisk::new("n1", Streams::new(seed));
            disk.write(batch(r#"[["append", 0]]"#)).unwrap();
            disk.sync();
            for k in 1..=3 {
                disk.write(batch(&format!(r#"[["append", {k}]]"#))).unwrap();
            }
            let has_lost = disk.crash();
            assert!(disk.is_synced());
            let log: Vec<&str> = disk.stored().log().iter().map(Json::as_str).collect();
            assert_eq!(log, ["0", "1", "2", "3"][..log.len()]);
            assert_eq!(has_lost, log.len() < 4);
            kept[log.len() - 1] += 1;
        }
        assert!(kept.iter().all(|count| *count > 50), "{kept:?}");
    }
}

//! Writes the output of an engine: first to its storage, then to the receivers.

use std::time::{Duration, Instant};

use super::{
    compaction_pace::CompactionPace, copier::Copier, slow_disk::SlowDisk, storage_state::StorageState,
    sync_times::SyncTimes,
};
use crate::{
    base::error::Result,
    engine::Output,
    shared_state::Runtime,
    storage::{Directory, WriteAheadLog},
};

/// Sends the messages of an output whose writes are durable.
pub(super) type SendMessages = Box<dyn FnMut(&Output)>;

pub(super) struct OutputWriter<D: Directory> {
    output: Output,
    /// Writes the backup copies before a migration. It is declared before `storage` so that it is dropped first, while the data
    /// directory is still locked.
    copier: Option<Copier>,
    /// The node's write-ahead log on disk. If `None`, stored data is lost when the process ends.
    storage: Option<WriteAheadLog<D>>,
    has_warned: bool,
    pace: CompactionPace,
    state: StorageState,
    slow_disk: SlowDisk,
    sync_times: SyncTimes,
    send: SendMessages,
}

impl<D: Directory> OutputWriter<D> {
    pub(super) fn new(storage: Option<WriteAheadLog<D>>, copier: Option<Copier>, send: SendMessages) -> Self {
        Self {
            output: Output::default(),
            copier,
            storage,
            has_warned: false,
            pace: CompactionPace::default(),
            state: StorageState::default(),
            slow_disk: SlowDisk::default(),
            sync_times: SyncTimes::default(),
            send,
        }
    }

    /// Stores what the engine has written, with one sync, and then writes its messages. Blocks until that is done. If
    /// storing fails, no message is written.
    pub(super) fn flush(&mut self, runtime: &Runtime) -> Result<()> {
        runtime.take_output(&mut self.output);

        if let Some(copier) = &mut self.copier {
            copier.before_storing(runtime, &self.output.writes)?;
            copier.serve_wrapper(runtime);
        }

        if !self.output.writes.is_empty() {
            match &mut self.storage {
                Some(storage) => {
                    let node = &runtime.identity().id;
                    let times = if runtime.store.has_discarded() {
                        storage.append(node, &self.output.writes)?
                    } else {
                        storage.store(node, &self.output.writes, &runtime.storage().snapshot())?
                    };

                    self.pace.note_step(Instant::now(), times.compaction);
                    self.sync_times.add(runtime, times.sync);
                    self.slow_disk.warnings(runtime.now(), times).for_each(|warning| runtime.log(warning));
                }
                None if !self.has_warned => {
                    self.has_warned = true;
                    runtime.log(
                        "storage is volatile: set MAELSTROM_DATA to a directory to keep the node's data after it ends",
                    );
                }
                None => {}
            }
        }
        (self.send)(&self.output);

        if let Some(report) = self.sync_times.report(runtime) {
            (self.send)(&report);
        }

        let is_step_due = self.time_until_step() == Some(Duration::ZERO);
        let Some(storage) = &mut self.storage else { return Ok(()) };

        if is_step_due {
            let times = storage.continue_compaction()?;

            self.pace.note_step(Instant::now(), times.compaction);
            self.slow_disk.warnings(runtime.now(), times).for_each(|warning| runtime.log(warning));
        }

        if let Some(warning) = storage.take_warning() {
            runtime.log(warning);
        }
        self.state.report(runtime, storage.compaction_error());
        Ok(())
    }

    pub(super) fn close(self) {
        drop(self.copier);

        if let Some(storage) = self.storage {
            storage.close();
        }
    }

    /// Returns when another [`flush`](Self::flush) has a compaction to continue, even without new output.
    pub(super) fn time_until_step(&self) -> Option<Duration> {
        let is_compacting = self.storage.as_ref().is_some_and(WriteAheadLog::is_compacting);

        is_compacting.then(|| self.pace.time_until_step(Instant::now()))
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Read as _, Write as _};

    use super::*;
    use crate::{
        Context,
        engine::{Engine, EngineOptions},
        storage::tests::fake_directory::FakeDirectory,
    };

    #[derive(Default)]
    struct Counter;

    #[maelstrom::node]
    impl Counter {
        #[rpc]
        fn add(&mut self, ctx: &Context<Self>, delta: u64) -> Result<()> {
            let total = ctx.storage().get::<u64>("total")?.unwrap_or_default();
            ctx.storage().put("total", &(total + delta))
        }

        #[rpc]
        fn ping(&self) {}
    }

    /// A node with a fake disk, whose messages go to a pipe.
    struct Driver {
        engine: Engine<Counter>,
        writer: OutputWriter<FakeDirectory>,
        directory: FakeDirectory,
        stdout: std::io::PipeReader,
    }

    impl Driver {
        /// Returns a node that has handled `init` and one `add`, so that its storage file exists.
        fn ready() -> Self {
            let directory = FakeDirectory::default();
            let (storage, _) = WriteAheadLog::open(directory.clone()).unwrap();
            let (stdout, mut pipe) = std::io::pipe().unwrap();
            let send = Box::new(move |output: &Output| pipe.write_all(&output.bytes).unwrap());
            let engine = Engine::new((), EngineOptions::new(0));
            let mut driver =
                Self { engine, writer: OutputWriter::new(Some(storage), None, send), directory, stdout };
            driver.receive(r#"{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}"#);
            driver.receive(r#"{"type":"add","delta":1,"msg_id":2}"#);
            driver.writer.flush(driver.engine.any.runtime()).unwrap();
            driver.directory.take_operations();
            driver
        }

        fn receive(&mut self, body: &str) {
            let line = format!(r#"{{"src":"c1","dest":"n1","body":{body}}}"#);
            self.engine.receive(Duration::ZERO, line.as_bytes());
        }

        /// Returns all messages that were written.
        fn written(mut self) -> Vec<String> {
            drop(self.writer);
            let mut text = String::new();
            self.stdout.read_to_string(&mut text).unwrap();
            text.lines().map(str::to_owned).collect()
        }
    }

    #[test]
    fn the_writes_of_a_batch_are_synced_once() {
        let mut driver = Driver::ready();
        for _ in 0..100 {
            driver.receive(r#"{"type":"add","delta":1,"msg_id":2}"#);
        }
        driver.writer.flush(driver.engine.any.runtime()).unwrap();
        assert_eq!(driver.directory.take_operations(), ["overwrite", "overwrite", "sync"]);
        assert_eq!(driver.written().len(), 102);
    }

    #[test]
    fn a_batch_without_writes_is_not_synced() {
        let mut driver = Driver::ready();
        driver.receive(r#"{"type":"ping","msg_id":2}"#);
        driver.writer.flush(driver.engine.any.runtime()).unwrap();
        assert!(driver.directory.take_operations().is_empty());
        assert_eq!(driver.written().len(), 3);
    }

    #[test]
    fn no_message_is_written_if_the_storage_fails() {
        for steps in [0, 1] {
            let mut driver = Driver::ready();
            driver.directory.fail_after(steps);
            driver.receive(r#"{"type":"ping","msg_id":3}"#);
            driver.receive(r#"{"type":"add","delta":1,"msg_id":4}"#);
            driver.writer.flush(driver.engine.any.runtime()).unwrap_err();
            assert_eq!(driver.written().len(), 2, "only those of earlier batches");
        }
    }
}

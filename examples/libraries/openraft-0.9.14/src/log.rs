//! The library's log and vote, in the node's storage.

use std::ops::RangeBounds;

use maelstrom::{Result, storage::Storage};
use maelstrom_tokio::Remote;
use openraft::storage::{LogFlushed, LogState, RaftLogReader, RaftLogStorage};

use crate::{
    OpenraftKv,
    types::{Entry, LogId, Stored, Types, Vote, storage_error},
};

#[derive(Clone)]
pub(crate) struct Log(pub(crate) Remote<OpenraftKv>);

impl Log {
    fn with<T>(&self, access: impl FnOnce(Storage<'_>) -> Result<T>) -> Stored<T> {
        self.0.with(|ctx| access(ctx.storage())).map_err(storage_error)
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> Stored<Vec<Entry>> {
        self.with(|storage| storage.entries(range))
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        self.with(|storage| {
            let purged = storage.get("purged")?;
            let last: Option<Entry> = storage.entry(storage.log_len().saturating_sub(1))?;

            Ok(LogState {
                last_purged_log_id: purged,
                last_log_id: last.map(|entry| entry.log_id).or(purged),
            })
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Stored<()> {
        self.with(|storage| storage.put("vote", vote))
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote>> {
        self.with(|storage| storage.get("vote"))
    }

    /// Without this optional method, a leader that restarts would serve reads from its last snapshot.
    async fn save_committed(&mut self, committed: Option<LogId>) -> Stored<()> {
        self.with(|storage| storage.put("committed", &committed))
    }

    async fn read_committed(&mut self) -> Stored<Option<LogId>> {
        self.with(|storage| Ok(storage.get("committed")?.flatten()))
    }

    async fn append<I: IntoIterator<Item = Entry>>(
        &mut self,
        entries: I,
        flushed: LogFlushed<Types>,
    ) -> Stored<()> {
        for entry in entries {
            let index = self.with(|storage| storage.append(&entry))?;
            assert_eq!(index, entry.log_id.index, "the log has no holes");
        }

        // No message leaves the node before the entries are durable.
        flushed.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, first: LogId) -> Stored<()> {
        self.0.with(|ctx| ctx.storage().truncate(first.index));
        Ok(())
    }

    async fn purge(&mut self, last: LogId) -> Stored<()> {
        self.with(|storage| {
            storage.drop_prefix(last.index + 1);
            storage.put("purged", &last)
        })
    }
}

//! The library's `Storage`, implemented on the node's storage. An entry has the same index in both logs.

use maelstrom::{Context, Error, Result};
use raft::{
    GetEntriesContext, RaftState, Storage, StorageError,
    eraftpb::{Entry, HardState, Snapshot},
    util::limit_size,
};

use super::{RaftKv, encoding::Encoded};
use crate::{names::numbers_of, store::Store};

pub(super) struct Disk {
    ctx: Context<RaftKv>,
    /// A copy of the stored value.
    hard_state: HardState,
    /// A copy of the stored snapshot. Its voters are the current ones, since a snapshot follows each change of voters.
    snapshot: Snapshot,
}

impl Disk {
    pub(super) fn open(ctx: &Context<RaftKv>) -> Result<Self> {
        let storage = ctx.storage();
        let mut disk =
            Self { ctx: ctx.detached(), hard_state: HardState::default(), snapshot: Snapshot::default() };

        if let Some(Encoded(hard_state)) = storage.get("hard state")? {
            disk.hard_state = hard_state;
        }
        match storage.get("snapshot")? {
            Some(Encoded(snapshot)) => disk.snapshot = snapshot,
            None => disk.initialize()?,
        }
        Ok(disk)
    }

    /// Founders begin with the same snapshot, at index 1. A node that joins begins before that, so a leader can only
    /// send it a snapshot, which tells it the members.
    fn initialize(&mut self) -> Result<()> {
        if !self.ctx.is_founder() {
            return self.set_snapshot(new_snapshot(0, 0, Vec::new(), &Store::default())?);
        }

        let voters = numbers_of(self.ctx.node_ids())?;
        self.set_snapshot(new_snapshot(1, 1, voters, &Store::default())?)?;
        self.set_hard_state(HardState { term: 1, commit: 1, ..HardState::default() })
    }

    pub(super) fn snapshot_index(&self) -> u64 {
        self.snapshot.get_metadata().index
    }

    /// Returns the voters in the snapshot, sorted.
    pub(super) fn voters(&self) -> &[u64] {
        &self.snapshot.get_metadata().get_conf_state().voters
    }

    /// Returns the state in the snapshot.
    pub(super) fn store(&self) -> Result<Store> {
        Ok(serde_json::from_slice(&self.snapshot.data)?)
    }

    pub(super) fn set_hard_state(&mut self, hard_state: HardState) -> Result<()> {
        self.ctx.storage().put("hard state", &Encoded(hard_state.clone()))?;
        self.hard_state = hard_state;
        Ok(())
    }

    pub(super) fn set_commit(&mut self, commit: u64) -> Result<()> {
        self.set_hard_state(HardState { commit, ..self.hard_state.clone() })
    }

    /// Replaces the log from the first of these entries on.
    pub(super) fn append(&mut self, entries: Vec<Entry>) -> Result<()> {
        let storage = self.ctx.storage();
        if let Some(first) = entries.first() {
            storage.truncate(first.index);
        }

        for entry in entries {
            storage.append(&Encoded(entry))?;
        }
        Ok(())
    }

    /// Replaces the entries up to `index` by the state that they have led to.
    pub(super) fn compact(&mut self, index: u64, voters: Vec<u64>, store: &Store) -> Result<()> {
        let term = self.term(index).map_err(Error::crash)?;
        self.set_snapshot(new_snapshot(index, term, voters, store)?)
    }

    /// Replaces the whole log by a leader's snapshot.
    pub(super) fn install(&mut self, snapshot: Snapshot) -> Result<()> {
        self.ctx.storage().truncate(snapshot.get_metadata().index);
        self.set_snapshot(snapshot)
    }

    fn set_snapshot(&mut self, snapshot: Snapshot) -> Result<()> {
        self.ctx.storage().put("snapshot", &Encoded(snapshot.clone()))?;
        self.ctx.storage().drop_prefix(snapshot.get_metadata().index + 1);
        self.snapshot = snapshot;
        Ok(())
    }

    fn entry(&self, index: u64) -> raft::Result<Entry> {
        match self.ctx.storage().entry(index) {
            Ok(Some(Encoded(entry))) => Ok(entry),
            Ok(None) if index <= self.snapshot_index() => Err(StorageError::Compacted.into()),
            Ok(None) => Err(StorageError::Unavailable.into()),
            Err(error) => Err(StorageError::Other(error.into()).into()),
        }
    }
}

impl Storage for Disk {
    fn initial_state(&self) -> raft::Result<RaftState> {
        let members = self.snapshot.get_metadata().get_conf_state();
        Ok(RaftState::new(self.hard_state.clone(), members.clone()))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        let mut entries = (low..high).map(|index| self.entry(index)).collect::<raft::Result<_>>()?;
        limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        if index == self.snapshot_index() {
            return Ok(self.snapshot.get_metadata().term);
        }
        Ok(self.entry(index)?.term)
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.snapshot_index() + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.ctx.storage().log_len() - 1)
    }

    fn snapshot(&self, request_index: u64, _to: u64) -> raft::Result<Snapshot> {
        if self.snapshot_index() < request_index {
            return Err(StorageError::SnapshotTemporarilyUnavailable.into());
        }
        Ok(self.snapshot.clone())
    }
}

fn new_snapshot(index: u64, term: u64, mut voters: Vec<u64>, store: &Store) -> Result<Snapshot> {
    voters.sort_unstable();

    let mut snapshot = Snapshot { data: serde_json::to_vec(store)?.into(), ..Snapshot::default() };
    let metadata = snapshot.mut_metadata();
    metadata.index = index;
    metadata.term = term;
    metadata.mut_conf_state().voters = voters;
    Ok(snapshot)
}

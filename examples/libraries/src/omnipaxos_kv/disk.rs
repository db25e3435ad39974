//! The library's `Storage`, implemented on the node's storage. An entry has the same index in both logs.

use maelstrom::Context;
use omnipaxos::{
    ballot_leader_election::Ballot,
    storage::{Entry, NoSnapshot, StopSign, Storage, StorageOp, StorageResult},
};

use super::OmniPaxosKv;
use crate::store::Command;

impl Entry for Command {
    type Snapshot = NoSnapshot;
}

pub(super) struct Disk {
    ctx: Context<OmniPaxosKv>,
}

impl Disk {
    pub(super) fn new(ctx: &Context<OmniPaxosKv>) -> Self {
        Self { ctx: ctx.detached() }
    }
}

impl Storage<Command> for Disk {
    /// All writes of a handler are atomic. None of these needs a rollback, since their values can all be serialized.
    fn write_atomically(&mut self, operations: Vec<StorageOp<Command>>) -> StorageResult<()> {
        operations.into_iter().try_for_each(|operation| match operation {
            StorageOp::AppendEntry(entry) => self.append_entry(entry),
            StorageOp::AppendEntries(entries) => self.append_entries(entries),
            StorageOp::AppendOnPrefix(index, entries) => self.append_on_prefix(index, entries),
            StorageOp::SetPromise(ballot) => self.set_promise(ballot),
            StorageOp::SetDecidedIndex(index) => self.set_decided_idx(index),
            StorageOp::SetAcceptedRound(ballot) => self.set_accepted_round(ballot),
            StorageOp::SetCompactedIdx(index) => self.set_compacted_idx(index),
            StorageOp::Trim(index) => self.trim(index),
            StorageOp::SetStopsign(stop_sign) => self.set_stopsign(stop_sign),
            StorageOp::SetSnapshot(snapshot) => self.set_snapshot(snapshot),
        })
    }

    fn append_entry(&mut self, entry: Command) -> StorageResult<()> {
        self.ctx.storage().append(&entry)?;
        Ok(())
    }

    fn append_entries(&mut self, entries: Vec<Command>) -> StorageResult<()> {
        entries.into_iter().try_for_each(|entry| self.append_entry(entry))
    }

    fn append_on_prefix(&mut self, index: usize, entries: Vec<Command>) -> StorageResult<()> {
        self.ctx.storage().truncate(index as u64);
        self.append_entries(entries)
    }

    /// The library wants all of them, or none.
    fn get_entries(&self, from: usize, to: usize) -> StorageResult<Vec<Command>> {
        let entries = self.ctx.storage().entries(from as u64..to as u64)?;
        Ok(if from + entries.len() == to { entries } else { Vec::new() })
    }

    fn get_suffix(&self, from: usize) -> StorageResult<Vec<Command>> {
        self.get_entries(from, self.ctx.storage().log_len().try_into()?)
    }

    fn get_log_len(&self) -> StorageResult<usize> {
        let storage = self.ctx.storage();
        Ok((storage.log_len() - storage.first_index()).try_into()?)
    }

    fn trim(&mut self, index: usize) -> StorageResult<()> {
        self.ctx.storage().drop_prefix(index as u64);
        Ok(())
    }

    fn set_promise(&mut self, ballot: Ballot) -> StorageResult<()> {
        Ok(self.ctx.storage().put("promise", &ballot)?)
    }

    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.ctx.storage().get("promise")?)
    }

    fn set_accepted_round(&mut self, ballot: Ballot) -> StorageResult<()> {
        Ok(self.ctx.storage().put("accepted round", &ballot)?)
    }

    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.ctx.storage().get("accepted round")?)
    }

    fn set_decided_idx(&mut self, index: usize) -> StorageResult<()> {
        Ok(self.ctx.storage().put("decided", &index)?)
    }

    fn get_decided_idx(&self) -> StorageResult<usize> {
        Ok(self.ctx.storage().get("decided")?.unwrap_or(0))
    }

    fn set_compacted_idx(&mut self, index: usize) -> StorageResult<()> {
        Ok(self.ctx.storage().put("compacted", &index)?)
    }

    fn get_compacted_idx(&self) -> StorageResult<usize> {
        Ok(self.ctx.storage().get("compacted")?.unwrap_or(0))
    }

    fn set_stopsign(&mut self, stop_sign: Option<StopSign>) -> StorageResult<()> {
        Ok(self.ctx.storage().put("stop sign", &stop_sign)?)
    }

    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        Ok(self.ctx.storage().get("stop sign")?.flatten())
    }

    /// [`NoSnapshot`] has no content.
    fn set_snapshot(&mut self, _: Option<NoSnapshot>) -> StorageResult<()> {
        Ok(())
    }

    fn get_snapshot(&self) -> StorageResult<Option<NoSnapshot>> {
        Ok(None)
    }
}

//! The work that the library hands out, in the order of its documentation: "Processing the `Ready` State".
//!
//! That order is meant to make writes durable before certain messages leave. Here it could be any: the writes of a
//! handler are atomic, and durable before any of its messages leaves.

use std::time::Duration;

use maelstrom::{Bytes, Context, Error, Result};
use protobuf::Message as _;
use raft::{
    INVALID_ID, StateRole,
    eraftpb::{ConfChange, Entry, EntryType, Message, MessageType},
};
use serde_json::Value;

use super::{RaftKv, RaftKvEvent};
use crate::{names::name_of, store::Command};

/// The number of applied entries that a snapshot replaces. It is small, so that short tests take many.
const SNAPSHOT_INTERVAL: u64 = 25;

/// How long a follower may take to acknowledge a snapshot.
const SNAPSHOT_TIMEOUT: Duration = Duration::from_millis(200);

impl RaftKv {
    /// Does all that has become due by an input to the library.
    pub(super) fn work(&mut self, ctx: &Context<Self>) -> Result<()> {
        if !self.raw.has_ready() {
            return Ok(());
        }
        while self.raw.has_ready() {
            self.handle_ready(ctx)?;
        }

        self.answer_reads()?;
        self.compact()?;
        self.resign_if_removed();
        Ok(())
    }

    fn handle_ready(&mut self, ctx: &Context<Self>) -> Result<()> {
        let mut ready = self.raw.ready();
        send(ctx, ready.take_messages())?;

        if !ready.snapshot().is_empty() {
            self.raw.mut_store().install(ready.snapshot().clone())?;
            self.store = self.raw.store().store()?;
            self.installed_snapshots += 1;
        }
        self.apply(ready.take_committed_entries())?;
        self.confirmed_reads.extend(ready.take_read_states());

        self.raw.mut_store().append(ready.take_entries())?;
        if let Some(hard_state) = ready.hs() {
            self.raw.mut_store().set_hard_state(hard_state.clone())?;
        }
        send(ctx, ready.take_persisted_messages())?;

        let mut rest = self.raw.advance(ready);
        if let Some(commit) = rest.commit_index() {
            self.raw.mut_store().set_commit(commit)?;
        }
        send(ctx, rest.take_messages())?;
        self.apply(rest.take_committed_entries())?;

        self.raw.advance_apply();
        Ok(())
    }

    fn apply(&mut self, entries: Vec<Entry>) -> Result<()> {
        for entry in entries {
            match entry.entry_type {
                // A new leader's first entry, or what is left of a change of members that came too early.
                EntryType::EntryNormal if entry.data.is_empty() => {}
                EntryType::EntryNormal => {
                    let command: Command = serde_json::from_slice(&entry.data)?;
                    self.clients.answer(command.id, self.store.apply(command));
                }
                EntryType::EntryConfChange => {
                    let id = serde_json::from_slice(&entry.context)?;
                    let change = ConfChange::parse_from_bytes(&entry.data).map_err(Error::crash)?;

                    // A late copy of an addition must not undo a removal.
                    let result = self.store.admit(id).and_then(|()| self.apply_change(&change));
                    self.clients.answer(id, result);
                }
                EntryType::EntryConfChangeV2 => unreachable!("no node proposes joint changes"),
            }
        }
        Ok(())
    }

    /// Fails if no voter would be left.
    fn apply_change(&mut self, change: &ConfChange) -> Result<Value> {
        self.raw.apply_conf_change(change).map_err(Error::precondition_failed)?;
        Ok(Value::Null)
    }

    fn answer_reads(&mut self) -> Result<()> {
        let applied = self.applied();

        for read in self.confirmed_reads.extract_if(.., |read| read.index <= applied) {
            let command: Command = serde_json::from_slice(&read.request_ctx)?;
            self.clients.answer(command.id, self.store.read(&command.key));
        }
        Ok(())
    }

    /// Replaces the applied entries by a snapshot if they are many, or have changed the members: a new member refuses a
    /// snapshot that does not name it.
    fn compact(&mut self) -> Result<()> {
        let applied = self.applied();
        let voters = self.voter_numbers();
        let disk = self.raw.mut_store();

        if applied - disk.snapshot_index() >= SNAPSHOT_INTERVAL || voters != disk.voters() {
            disk.compact(applied, voters, &self.store)?;
        }
        Ok(())
    }

    /// A leader that has removed itself refuses proposals, but its heartbeats would keep the others from electing another.
    fn resign_if_removed(&mut self) {
        let raft = &mut self.raw.raft;

        if raft.state == StateRole::Leader && !raft.promotable() {
            raft.become_follower(raft.term, INVALID_ID);
        }
    }
}

fn send(ctx: &Context<RaftKv>, messages: Vec<Message>) -> Result<()> {
    for message in messages {
        if message.msg_type == MessageType::MsgSnapshot {
            ctx.after(SNAPSHOT_TIMEOUT, RaftKvEvent::SnapshotOverdue { follower: message.to });
        }

        let Message { msg_type, term, index, commit, .. } = message;
        let bytes = Bytes::new(message.write_to_bytes().map_err(Error::crash)?);
        let packet = bytes.described(format_args!("term {term}, index {index}, commit {commit}"));
        ctx.peer(name_of(message.to)).raft(&format!("{msg_type:?}"), packet);
    }
    Ok(())
}

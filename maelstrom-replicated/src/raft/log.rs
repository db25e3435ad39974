//! Raft's log and vote, in the member's storage.

use std::{
    io,
    ops::{Bound, RangeBounds},
    rc::Rc,
};

use maelstrom::{
    driver_api::wrapper::{Outer, REPLICATED},
    storage::Storage,
};
use openraft::{
    storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage},
    type_config::alias::{EntryOf, LogIdOf, VoteOf},
};

use super::{
    Types,
    conversions::{Convert, convert_all},
};
use crate::{
    format::{Entry, LOG, LogId, MemberId, Vote},
    replica::Replica,
};

#[derive(Clone)]
pub(super) struct Log {
    pub(super) member: MemberId,
    pub(super) node: Rc<Outer>,
    pub(super) replica: Rc<Replica>,
}

impl Log {
    fn entries(&self) -> Storage<'_> {
        self.node.storage().part(LOG)
    }

    fn values(&self) -> Storage<'_> {
        self.node.storage().part(REPLICATED)
    }

    fn entry(&self, index: u64) -> io::Result<Option<Entry>> {
        self.replica.entry(index).map_err(io::Error::other)
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64>>(
        &mut self,
        range: R,
    ) -> io::Result<Vec<EntryOf<Types>>> {
        let start = match range.start_bound() {
            Bound::Included(start) => *start,
            Bound::Excluded(start) => start.saturating_add(1),
            Bound::Unbounded => 0,
        };

        let indices = (start.max(self.entries().first_index())..).take_while(|index| range.contains(index));
        let entries: io::Result<Vec<Entry>> =
            indices.map_while(|index| self.entry(index).transpose()).collect();
        entries.map(convert_all)
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<EntryOf<Types>>> {
        self.replica.entries_for_message(start..end).map(convert_all).map_err(io::Error::other)
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<Types>>> {
        Ok(self.values().get::<Vote>("vote").map_err(io::Error::other)?.map(Into::into))
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let purged: Option<LogId> = self.values().get("purged").map_err(io::Error::other)?;
        let last = self.entry(self.entries().log_len().saturating_sub(1))?.map(|entry| entry.at);

        self.replica.note_logged(last);
        self.replica.note_inherited(last);
        Ok(LogState {
            last_purged_log_id: purged.map(Convert::convert),
            last_log_id: last.or(purged).map(Convert::convert),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> io::Result<()> {
        let vote = Vote::from(*vote);
        let stored = self.values().get::<Vote>("vote").map_err(io::Error::other)?;
        assert!(stored.map(Vote::leader_id) <= Some(vote.leader_id()), "Raft: a member's vote never falls");

        self.values().put("vote", &vote).map_err(io::Error::other)
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = EntryOf<Types>>,
    {
        let log = self.entries();

        for entry in entries {
            let index = entry.log_id.index;
            if log.first_index() == log.log_len() {
                log.drop_prefix(index);
            }
            if index != log.log_len() {
                return Err(io::Error::other(format!(
                    "entry {index} does not follow a log of length {}",
                    log.log_len()
                )));
            }

            let at: LogId = entry.log_id.convert();
            self.replica.note_logged(Some(at));
            if at.leader != self.member {
                self.replica.note_inherited(Some(at));
            }

            self.replica.append(entry.convert()).map_err(io::Error::other)?;
        }

        // The entries can be reported as durable, because no message leaves a node before its earlier writes
        // are synced.
        flushed.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> io::Result<()> {
        let length = last.map_or(0, |last| last.index + 1);
        assert!(
            self.replica.header().applied.is_none_or(|applied| applied.index < length),
            "Raft: no applied entry is replaced"
        );

        self.entries().truncate(length);
        Ok(())
    }

    async fn purge(&mut self, last: LogIdOf<Types>) -> io::Result<()> {
        assert!(
            self.replica.may_purge(last.index),
            "Raft: an entry leaves the log only after its effect is stored"
        );

        self.entries().drop_prefix(last.index + 1);
        self.values().put("purged", &last.convert::<LogId>()).map_err(io::Error::other)
    }
}

//! A broker, which leads the partition or follows its leader. The bug is in `truncate`.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{Context, Durable, DurableMap, Error, Handle, Later, NodeId, Reply, Result};
use serde::{Deserialize, Serialize};

use super::{Controller, Partition, SESSION_TIMEOUT, Variant};

type Offset = usize;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Record {
    /// The epoch of the leader that appended it.
    epoch: u64,
    pub(super) value: u64,
}

#[derive(Debug, Default, Hash)]
pub(crate) struct Broker {
    variant: Variant,
    pub(super) log: DurableMap<Offset, Record>,
    partition: Durable<Partition>,
    /// The high watermark: all records below it are committed.
    pub(super) watermark: Offset,
    /// Whether a follower has truncated its log in this epoch, and so may fetch.
    truncated: bool,

    // Only a leader uses the rest.
    /// The end of each follower's log.
    ends: BTreeMap<NodeId, Offset>,
    /// When each follower last had all committed records.
    caught_up: BTreeMap<NodeId, Duration>,
    /// An ISR on which the controller has not decided yet.
    proposed: Durable<Option<BTreeSet<NodeId>>>,
    /// The producers of the records that are not committed yet.
    waiting: BTreeMap<Offset, Reply<Offset>>,
}

#[maelstrom::node(not_atomic, durable(log, partition, proposed))]
impl Broker {
    #[init]
    fn new(variant: Variant) -> Self {
        Self { variant, ..Self::default() }
    }

    #[status]
    fn status(&self) -> String {
        let leader = self.partition.leader.as_deref().unwrap_or("nobody");
        format!("{leader} leads epoch {}", self.partition.epoch)
    }

    /// Appends a record, and replies when the whole ISR has it, as with `acks=all`.
    #[rpc(reply(offset))]
    pub(super) fn produce(&mut self, ctx: &Context<Self>, value: u64) -> Later<Offset> {
        let (reply, later) = ctx.later();
        let epoch = self.partition.epoch;
        if let Err(error) = self.fence(ctx, epoch) {
            reply.fail(error);
            return later;
        }

        let offset = self.log.len();
        self.waiting.insert(offset, reply);
        self.log.insert(offset, Record { epoch, value });
        self.advance_watermark(ctx);
        later
    }

    /// The controller's decision.
    #[message]
    pub(super) fn leader_and_isr(&mut self, ctx: &Context<Self>, partition: Partition) {
        if partition.version <= self.partition.version {
            return;
        }

        if partition.epoch > self.partition.epoch {
            self.truncated = false;
            self.ends.clear();
            self.waiting.clear();
            self.caught_up = partition.isr.iter().map(|id| (id.clone(), ctx.now())).collect();
        }

        *self.partition = partition;
        *self.proposed = None;
    }

    /// Sends a heartbeat to the controller. A leader first checks whether the ISR should change.
    #[every(200ms)]
    fn report(&mut self, ctx: &Context<Self>) {
        if self.is_leader(ctx) && self.proposed.is_none() {
            let in_sync = ctx.nodes_of("n").filter(|id| *id == ctx.id() || self.is_in_sync(ctx, id));
            let isr: BTreeSet<NodeId> = in_sync.cloned().collect();
            if isr != self.partition.isr {
                *self.proposed = Some(isr);
            }
            self.advance_watermark(ctx);
        }

        ctx.peer_as::<Controller>("controller0").heartbeat(self.partition.version, (*self.proposed).clone());
    }

    /// A follower's round: it truncates its log once in each epoch, and then fetches.
    ///
    /// Rounds can overlap, and the epoch can change during a call. So a reply counts only if its request would still be the same.
    #[every(100ms)]
    async fn follow(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        let Partition { epoch, leader, .. } = node.with(|broker| (*broker.partition).clone());
        let Some(leader) = leader.filter(|leader| leader != ctx.id()) else { return Ok(()) };

        while let Some(asked) = node.with(|broker| broker.epoch_to_ask_for(epoch)) {
            let (found, end) = ctx.peer(&leader).end_of_epoch(epoch, asked).await?;
            node.with(|broker| {
                if broker.epoch_to_ask_for(epoch) == Some(asked) {
                    broker.truncate(found, end);
                }
            });
        }

        let Some(from) = node.with(|broker| broker.offset_to_fetch(epoch)) else { return Ok(()) };
        let (records, watermark) = ctx.peer(&leader).fetch(epoch, from).await?;
        node.with(|broker| {
            if broker.offset_to_fetch(epoch) == Some(from) {
                broker.append(records, watermark);
            }
        });
        Ok(())
    }

    /// Kafka's `OffsetsForLeaderEpoch`: returns the leader's last epoch that is not above `asked`, and where it ends.
    #[rpc(reply(found, end))]
    fn end_of_epoch(&self, ctx: &Context<Self>, epoch: u64, asked: u64) -> Result<(u64, Offset)> {
        self.fence(ctx, epoch)?;
        Ok(self.last_epoch_up_to(asked))
    }

    /// Returns the records from an offset on. The request also acknowledges those before it.
    #[rpc(reply(records, watermark))]
    fn fetch(&mut self, ctx: &Context<Self>, epoch: u64, from: Offset) -> Result<(Vec<Record>, Offset)> {
        self.fence(ctx, epoch)?;

        self.ends.insert(ctx.sender().clone(), from);
        if from >= self.watermark {
            self.caught_up.insert(ctx.sender().clone(), ctx.now());
        }
        self.advance_watermark(ctx);

        let records = self.log.range(from..).map(|(_, record)| *record).collect();
        Ok((records, self.watermark))
    }

    /// Removes the records that differ from the leader's, in whose log the epoch `found` ends at `leaders_end`.
    fn truncate(&mut self, found: u64, leaders_end: Offset) {
        match self.variant {
            // BUG: if `found` is not the epoch that was asked for, the logs can differ below `leaders_end`, too.
            Variant::Flawed => {
                self.log.remove_where(|offset, _| *offset >= leaders_end);
                self.truncated = true;
            }
            Variant::Fixed => {
                let (_, own_end) = self.last_epoch_up_to(found);
                self.log.remove_where(|offset, _| *offset >= leaders_end.min(own_end));
                self.truncated = self.last_epoch() == found;
            }
        }
    }

    fn append(&mut self, records: Vec<Record>, leaders_watermark: Offset) {
        for record in records {
            self.log.insert(self.log.len(), record);
        }
        self.watermark = leaders_watermark.min(self.log.len());
    }

    /// Commits the records that all in-sync replicas have, and replies to their producers.
    fn advance_watermark(&mut self, ctx: &Context<Self>) {
        // The controller may have accepted the proposal already, and could then elect any of its members.
        let electable = self.partition.isr.iter().chain(self.proposed.iter().flatten());
        let followers = electable.filter(|id| *id != ctx.id());
        let ends = followers.map(|id| self.ends.get(id).copied().unwrap_or(0));

        let replicated = ends.fold(self.log.len(), Offset::min);
        self.watermark = self.watermark.max(replicated);

        for (offset, reply) in self.waiting.extract_if(..replicated, |_, _| true) {
            reply.send(offset);
        }
    }

    /// Refuses a request unless this broker leads the request's epoch.
    fn fence(&self, ctx: &Context<Self>, epoch: u64) -> Result<()> {
        if self.partition.epoch != epoch || !self.is_leader(ctx) {
            return Err(Error::temporarily_unavailable("not the leader of this epoch"));
        }
        Ok(())
    }

    fn is_leader(&self, ctx: &Context<Self>) -> bool {
        self.partition.leader.as_ref() == Some(ctx.id())
    }

    /// A follower stays in the ISR while it keeps up. To enter, it also needs the whole log.
    fn is_in_sync(&self, ctx: &Context<Self>, follower: &NodeId) -> bool {
        let keeps_up = self.caught_up.get(follower).is_some_and(|time| ctx.now() < *time + SESSION_TIMEOUT);
        let has_whole_log = self.ends.get(follower) == Some(&self.log.len());

        keeps_up && (self.partition.isr.contains(follower) || has_whole_log)
    }

    /// Returns the last epoch in the log, if `epoch` is still current and the log is not truncated yet.
    fn epoch_to_ask_for(&self, epoch: u64) -> Option<u64> {
        (self.partition.epoch == epoch && !self.truncated).then(|| self.last_epoch())
    }

    /// Returns the end of the log, if `epoch` is still current.
    fn offset_to_fetch(&self, epoch: u64) -> Option<Offset> {
        (self.partition.epoch == epoch).then(|| self.log.len())
    }

    /// Returns the last epoch in the log that is not above `limit`, and the offset at which it ends.
    fn last_epoch_up_to(&self, limit: u64) -> (u64, Offset) {
        let last = self.log.iter().rev().find(|(_, record)| record.epoch <= limit);
        last.map_or((0, 0), |(offset, record)| (record.epoch, offset + 1))
    }

    fn last_epoch(&self) -> u64 {
        self.last_epoch_up_to(u64::MAX).0
    }
}

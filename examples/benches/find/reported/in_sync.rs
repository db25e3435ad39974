//! A leader that answers when all replicas that are in sync have its state. A service knows which these are, and only they
//! may take over.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    time::Duration,
};

use maelstrom::{Context, Error, NodeId, Result, rand::RngExt};
use serde::{Deserialize, Serialize};

use super::store::{Command, Snapshot, no_leader};

const COPY_TIMEOUT: Duration = Duration::from_millis(200);
/// The time without a leader after which a replica takes over, at the earliest.
const SILENCE: Duration = Duration::from_millis(400);

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Mistake {
    /// A restarted follower drops what is beyond its high watermark, which lags behind the leader's. If it takes over before
    /// it has caught up, acknowledged writes are lost.
    ///
    /// Kafka, KAFKA-1211 and KIP-101: <https://kafka-options-explorer.conduktor.io/kip/101>
    TruncatesToWatermark,
    /// A replica that is out of sync takes over if no other does, and the writes that it has missed are lost.
    ///
    /// Elasticsearch: <https://github.com/elastic/elasticsearch/issues/14671>
    PromotesStale,
    /// A leader that was confirmed a moment ago answers reads at once, with writes that no replica has yet and that are lost
    /// if it fails.
    ///
    /// Elasticsearch: <https://github.com/elastic/elasticsearch/issues/52400>
    ReadsDirty,
}

/// What the service knows.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct View {
    epoch: u64,
    leader: NodeId,
    in_sync: BTreeSet<NodeId>,
}

#[derive(Default, Serialize, Deserialize)]
struct Disk {
    newest: Snapshot,
    /// The newest state of which this node knows that all replicas in sync have it.
    watermark: Snapshot,
    is_follower: bool,
}

struct Leadership {
    view: View,
    /// The replicas that are in sync, and those that are about to be.
    awaited: BTreeSet<NodeId>,
    /// Until this time, no replica that has answered begins to take over.
    lease: Duration,
}

#[derive(Default)]
struct State {
    disk: Disk,
    leader: Option<NodeId>,
    leadership: Option<Leadership>,
    heard: Duration,
}

pub(crate) struct InSync {
    mistake: Option<Mistake>,
    state: RefCell<State>,
    is_ticking: Cell<bool>,
}

#[maelstrom::node]
impl InSync {
    #[init]
    fn new(ctx: &Context<Self>, mistake: Option<Mistake>) -> Result<Self> {
        let mut disk: Disk = ctx.storage().get("disk")?.unwrap_or_default();
        if mistake == Some(Mistake::TruncatesToWatermark) && disk.is_follower {
            disk.newest = disk.watermark.clone();
        }

        let state = RefCell::new(State { disk, heard: ctx.now(), ..State::default() });
        Ok(Self { mistake, state, is_ticking: Cell::new(false) })
    }

    #[status]
    fn status(&self) -> String {
        let state = self.state.borrow();
        let role = match &state.leadership {
            Some(Leadership { view, .. }) => {
                format!("leader, epoch {}, {} in sync", view.epoch, view.in_sync.len())
            }
            None => "follower".to_owned(),
        };

        let (epoch, count) = state.disk.newest.position();
        let (watermark_epoch, watermark_count) = state.disk.watermark.position();
        format!("{role}, log {epoch}.{count}, watermark {watermark_epoch}.{watermark_count}")
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>, key: u64) -> Result<u64> {
        self.forward(ctx, Command::Read { key }).await
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, key: u64, value: u64) -> Result<()> {
        self.forward(ctx, Command::Write { key, value }).await.map(drop)
    }

    #[rpc]
    async fn cas(&self, ctx: &Context<Self>, key: u64, from: u64, to: u64) -> Result<()> {
        self.forward(ctx, Command::Cas { key, from, to }).await.map(drop)
    }

    async fn forward(&self, ctx: &Context<Self>, command: Command) -> Result<u64> {
        let leader = self.state.borrow().leader.clone().ok_or_else(no_leader)?;
        if leader == *ctx.id() {
            return self.execute(ctx, command).await;
        }
        ctx.peer(leader).execute(command).await
    }

    #[rpc(reply(value))]
    async fn execute(&self, ctx: &Context<Self>, command: Command) -> Result<u64> {
        let (answer, awaited) = {
            let state = &mut *self.state.borrow_mut();
            let leadership = state.leadership.as_ref().ok_or_else(no_leader)?;
            let answer = state.disk.newest.apply(command);
            ctx.storage().put("disk", &state.disk)?;

            let is_read = matches!(command, Command::Read { .. });
            if self.mistake == Some(Mistake::ReadsDirty) && is_read && ctx.now() < leadership.lease {
                return answer;
            }
            (answer, leadership.awaited.clone())
        };

        let snapshot = self.state.borrow().disk.newest.clone();
        if self.replicate(ctx, &awaited).await != awaited {
            return Err(Error::timeout("a replica has not answered"));
        }
        self.state.borrow_mut().disk.watermark.advance_to(snapshot);
        answer
    }

    /// Sends the newest state, and returns the nodes that have it, including this one.
    async fn replicate(&self, ctx: &Context<Self>, nodes: &BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        let mut replies = {
            let disk = &self.state.borrow().disk;
            let others = nodes.iter().filter(|node| *node != ctx.id());
            ctx.peers(others).copy(disk.newest.clone(), disk.watermark.clone()).replies()
        };

        let mut holders = BTreeSet::from([ctx.id().clone()]);
        let collect = async {
            while let Some((node, reply)) = replies.next().await {
                holders.extend(reply.ok().map(|()| node));
            }
            Ok(())
        };
        // Whoever is too late is missing from the result.
        let _: Result<()> = ctx.within(COPY_TIMEOUT, collect).await;
        holders
    }

    #[rpc]
    fn copy(&self, ctx: &Context<Self>, newest: Snapshot, watermark: Snapshot) -> Result<()> {
        let state = &mut *self.state.borrow_mut();
        if newest.epoch < state.disk.newest.epoch {
            return Err(Error::abort("there is a later epoch"));
        }

        state.leader = Some(ctx.sender().clone());
        state.leadership = None;
        state.heard = ctx.now();

        state.disk.newest.advance_to(newest);
        state.disk.watermark.advance_to(watermark);
        state.disk.is_follower = true;
        ctx.storage().put("disk", &state.disk)
    }

    #[every(100ms)]
    async fn tick(&self, ctx: &Context<Self>) {
        // Changes of the view must not overlap.
        if self.is_ticking.replace(true) {
            return;
        }

        let leads = self.state.borrow().leadership.is_some();
        let result = if leads { self.update_view(ctx).await } else { self.take_over(ctx).await };

        // The view is another's, or unknown.
        if result.is_err() {
            let state = &mut *self.state.borrow_mut();
            state.leadership = None;
            state.heard = ctx.now();
        }
        self.is_ticking.set(false);
    }

    /// Removes the replicas that do not answer. One that answers again is awaited for a round before it is in sync, so that
    /// it misses no write in between.
    async fn update_view(&self, ctx: &Context<Self>) -> Result<()> {
        let start = ctx.now();
        let holders = self.replicate(ctx, &ctx.node_ids().iter().cloned().collect()).await;

        let (old, new) = {
            let state = self.state.borrow();
            let Leadership { view, awaited, .. } = state.leadership.as_ref().ok_or_else(no_leader)?;
            (view.clone(), View { in_sync: &holders & awaited, ..view.clone() })
        };
        if new != old {
            ctx.lin_kv().cas("view", &old, &new).await?;
        }

        if let Some(leadership) = &mut self.state.borrow_mut().leadership {
            *leadership = Leadership { view: new, awaited: holders, lease: start + SILENCE };
        }
        Ok(())
    }

    async fn take_over(&self, ctx: &Context<Self>) -> Result<()> {
        let silence = ctx.now().saturating_sub(self.state.borrow().heard);
        if silence < SILENCE + Duration::from_millis(ctx.rng().random_range(0..200)) {
            return Ok(());
        }

        let all = ctx.node_ids().iter().cloned().collect();
        let first = View { epoch: 0, leader: ctx.node_ids()[0].clone(), in_sync: all };
        let old = ctx.lin_kv().read_or("view", first).await?;
        let is_last_resort = self.mistake == Some(Mistake::PromotesStale) && silence > 4 * SILENCE;
        if !old.in_sync.contains(ctx.id()) && !is_last_resort {
            return Ok(());
        }

        let mut view = View { epoch: old.epoch + 1, leader: ctx.id().clone(), in_sync: old.in_sync.clone() };
        view.in_sync.remove(&old.leader);
        view.in_sync.insert(ctx.id().clone());
        ctx.lin_kv().cas_or_create("view", &old, &view).await?;

        let state = &mut *self.state.borrow_mut();
        if state.disk.newest.epoch >= view.epoch {
            return Ok(());
        }
        state.disk.newest.begin(view.epoch);
        state.disk.is_follower = false;
        state.leader = Some(ctx.id().clone());
        state.leadership = Some(Leadership { awaited: view.in_sync.clone(), view, lease: Duration::ZERO });
        ctx.storage().put("disk", &state.disk)
    }
}

//! A leader that begins its epoch with the best history of a majority, as in Zab.

use std::{cell::RefCell, time::Duration};

use maelstrom::{Context, Error, NodeId, Result, rand::RngExt};
use serde::{Deserialize, Serialize};

use super::store::{Command, Snapshot, no_leader};

const QUORUM_TIMEOUT: Duration = Duration::from_millis(300);
/// The time that a follower takes to write the history of a new leader.
const SYNC_TIME: Duration = Duration::from_millis(50);

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Disk {
    /// Leaders of earlier epochs are refused.
    accepted_epoch: u64,
    /// The epoch of the last leader whose history this node has taken over.
    current_epoch: u64,
    history: Snapshot,
}

#[derive(Default)]
struct State {
    disk: Disk,
    leader: Option<NodeId>,
    election: Duration,
}

/// Wrong: a follower stores the epoch of a new leader before its history. After a crash in between, its old history counts as
/// the best one, and committed writes are lost.
///
/// ZOOKEEPER-4643: <https://github.com/apache/zookeeper/pull/2028>
pub(crate) struct Zab {
    /// For the status, which has no context.
    id: NodeId,
    wrong: bool,
    state: RefCell<State>,
}

#[maelstrom::node]
impl Zab {
    #[init]
    fn new(ctx: &Context<Self>, wrong: bool) -> Result<Self> {
        let disk = ctx.storage().get("disk")?.unwrap_or_default();
        let state = RefCell::new(State { disk, leader: None, election: next_election(ctx) });
        Ok(Self { id: ctx.id().clone(), wrong, state })
    }

    #[status]
    fn status(&self) -> String {
        let state = self.state.borrow();
        let role = match &state.leader {
            None => "looking",
            Some(leader) if *leader == self.id => "leader",
            Some(_) => "follower",
        };

        let Disk { accepted_epoch, current_epoch, history } = &state.disk;
        let (epoch, count) = history.position();
        format!("{role}, epoch {current_epoch}, accepted {accepted_epoch}, zxid {epoch}.{count}")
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
        if !self.leads(ctx) {
            return Err(no_leader());
        }

        let answer = self.change_disk(ctx, |disk| disk.history.apply(command))?;
        self.broadcast(ctx).await?;
        answer
    }

    /// Returns when a majority has the present history.
    async fn broadcast(&self, ctx: &Context<Self>) -> Result<()> {
        let history = self.state.borrow().disk.history.clone();
        let mut replies = ctx.peers(ctx.others()).propose(history).replies();

        ctx.within(QUORUM_TIMEOUT, async {
            let mut holders = 1;
            while holders <= ctx.node_ids().len() / 2 {
                let (_, reply) = replies.next().await.ok_or_else(|| Error::timeout("no majority"))?;
                holders += usize::from(reply.is_ok());
            }
            Ok(())
        })
        .await
    }

    #[rpc]
    async fn propose(&self, ctx: &Context<Self>, history: Snapshot) -> Result<()> {
        let epoch = history.epoch;
        self.accept(ctx, epoch, Some(ctx.sender().clone()))?;

        if self.state.borrow().disk.history.epoch < epoch {
            if self.wrong {
                self.change_disk(ctx, |disk| disk.current_epoch = epoch)?;
            }
            ctx.sleep(SYNC_TIME).await;
            self.accept(ctx, epoch, Some(ctx.sender().clone()))?;
        }

        self.change_disk(ctx, |disk| {
            disk.history.advance_to(history);
            disk.current_epoch = epoch;
        })
    }

    #[rpc(reply(disk))]
    fn new_epoch(&self, ctx: &Context<Self>, epoch: u64) -> Result<Disk> {
        if epoch == self.state.borrow().disk.accepted_epoch {
            return Err(Error::abort("the epoch is taken"));
        }

        self.accept(ctx, epoch, None)?;
        Ok(self.state.borrow().disk.clone())
    }

    #[every(100ms)]
    async fn tick(&self, ctx: &Context<Self>) {
        let result = if self.leads(ctx) {
            self.broadcast(ctx).await
        } else if ctx.now() >= self.state.borrow().election {
            ctx.within(QUORUM_TIMEOUT, self.campaign(ctx)).await
        } else {
            Ok(())
        };

        if result.is_err() && self.leads(ctx) {
            let state = &mut *self.state.borrow_mut();
            state.leader = None;
            state.election = next_election(ctx);
        }
    }

    async fn campaign(&self, ctx: &Context<Self>) -> Result<()> {
        let epoch = self.state.borrow().disk.accepted_epoch + 1;
        let mut disks = vec![self.new_epoch(ctx, epoch)?];

        let mut replies = ctx.peers(ctx.others()).new_epoch(epoch).replies();
        while disks.len() <= ctx.node_ids().len() / 2 {
            let (_, reply) = replies.next().await.ok_or_else(no_leader)?;
            disks.extend(reply);
        }
        let best = disks.into_iter().max_by_key(|disk| (disk.current_epoch, disk.history.position()));

        self.accept(ctx, epoch, Some(ctx.id().clone()))?;
        self.change_disk(ctx, |disk| {
            disk.history = best.expect("a majority is not empty").history;
            disk.history.begin(epoch);
            disk.current_epoch = epoch;
        })?;
        self.broadcast(ctx).await
    }

    fn accept(&self, ctx: &Context<Self>, epoch: u64, leader: Option<NodeId>) -> Result<()> {
        let state = &mut *self.state.borrow_mut();
        if epoch < state.disk.accepted_epoch {
            return Err(Error::abort("there is a later epoch"));
        }

        state.leader = leader;
        state.election = next_election(ctx);
        state.disk.accepted_epoch = epoch;
        ctx.storage().put("disk", &state.disk)
    }

    fn leads(&self, ctx: &Context<Self>) -> bool {
        self.state.borrow().leader.as_ref() == Some(ctx.id())
    }

    fn change_disk<T>(&self, ctx: &Context<Self>, change: impl FnOnce(&mut Disk) -> T) -> Result<T> {
        let disk = &mut self.state.borrow_mut().disk;
        let result = change(disk);
        ctx.storage().put("disk", disk)?;
        Ok(result)
    }
}

fn next_election(ctx: &Context<Zab>) -> Duration {
    ctx.now() + Duration::from_millis(ctx.rng().random_range(300..600))
}

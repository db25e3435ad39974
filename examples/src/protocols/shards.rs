//! A sharded key-value store, whose shards move between groups while clients read and write.
//!
//! One [`Controller`] knows the owner of each shard, and forwards requests to it. It serves nothing until an administrator
//! has named the groups, with `join`. Each [`Group`] is a single node here, and would be replicated in production.
//!
//! A move has three steps: the old owner freezes the shard, the new owner installs its values, and the controller records the
//! new owner. So at most one group serves a shard. Each move raises the shard's *epoch*, which makes a late or repeated step
//! harmless. Any node may crash at any time, but a write must not be duplicated.

use std::collections::BTreeMap;

use maelstrom::{Context, Durable, DurableMap, Error, Handle, NodeId, Result};
use serde::{Deserialize, Serialize};

/// The number of shards.
pub const SHARDS: u64 = 2;

/// The keys of one shard, with their values.
type Values = BTreeMap<u64, u64>;

/// The node that clients and the administrator talk to. It stores no values.
#[derive(Debug, Default)]
pub struct Controller {
    /// The groups that have joined.
    groups: Durable<Vec<NodeId>>,
    /// The placement of each shard, once groups have joined.
    placements: DurableMap<u64, Placement>,
}

/// The location of a shard.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Placement {
    /// The number of completed moves.
    epoch: u64,
    /// A new shard has no owner until its first move is complete.
    owner: Option<NodeId>,
    /// The destination of the move in progress. It is stored first, so that a restart resumes the move.
    target: Option<NodeId>,
}

#[maelstrom::node(not_atomic, durable(groups, placements))]
impl Controller {
    /// Deals the shards to these groups in turn. Returns error 22 if groups have joined already.
    #[rpc]
    async fn join(node: &Handle<Self>, ctx: &Context<Self>, groups: Vec<NodeId>) -> Result<()> {
        node.with(|controller| controller.deal_shards(groups))?;

        for shard in 0..SHARDS {
            Self::complete_move(node, ctx, shard).await?;
        }
        Ok(())
    }

    /// Moves a shard to a group. Returns error 22 if that group has not joined, and error 11 while the shard is moving.
    #[rpc]
    async fn move_shard(node: &Handle<Self>, ctx: &Context<Self>, shard: u64, to: NodeId) -> Result<()> {
        node.with(|controller| controller.begin_move(shard, to))?;
        Self::complete_move(node, ctx, shard).await
    }

    /// Returns the value of a key, if it has one.
    #[rpc(reply(value))]
    async fn read(node: &Handle<Self>, ctx: &Context<Self>, key: u64) -> Result<Option<u64>> {
        let owner = node.with(|controller| controller.owner_of(key))?;
        ctx.peer_as::<Group>(owner).read(key).read_only().await
    }

    /// Sets the value of a key.
    #[rpc]
    async fn write(node: &Handle<Self>, ctx: &Context<Self>, key: u64, value: u64) -> Result<()> {
        let owner = node.with(|controller| controller.owner_of(key))?;
        ctx.peer_as::<Group>(owner).write(key, value).await
    }

    /// Retries the moves that a fault has interrupted.
    #[every(500ms)]
    async fn resume_moves(node: &Handle<Self>, ctx: &Context<Self>) {
        for shard in 0..SHARDS {
            // After an error, the next tick tries again.
            let _ = Self::complete_move(node, ctx, shard).await;
        }
    }

    /// Takes the three steps of a shard's move, if one is in progress.
    async fn complete_move(node: &Handle<Self>, ctx: &Context<Self>, shard: u64) -> Result<()> {
        let placement = node.with(|controller| controller.placements.get(&shard).cloned());
        let Some(Placement { epoch, owner, target: Some(target) }) = placement else { return Ok(()) };

        let values = match owner {
            Some(owner) => ctx.peer_as::<Group>(owner).freeze(shard, epoch).await?,
            None => Values::new(),
        };
        ctx.peer_as::<Group>(&target).install(shard, epoch + 1, values).await?;

        node.with(|controller| controller.record_owner(shard, epoch + 1, target));
        Ok(())
    }

    fn deal_shards(&mut self, groups: Vec<NodeId>) -> Result<()> {
        if !self.groups.is_empty() {
            return Err(Error::precondition_failed("groups have joined already"));
        }

        for (shard, group) in (0..SHARDS).zip(groups.iter().cloned().cycle()) {
            self.placements.insert(shard, Placement { epoch: 0, owner: None, target: Some(group) });
        }
        *self.groups = groups;
        Ok(())
    }

    fn begin_move(&mut self, shard: u64, to: NodeId) -> Result<()> {
        let Some(placement) = self.placements.get_mut(&shard).filter(|_| self.groups.contains(&to)) else {
            return Err(Error::precondition_failed("no such shard or group"));
        };
        if placement.target.is_some() {
            return Err(Error::temporarily_unavailable("the shard is moving already"));
        }

        placement.target = Some(to);
        Ok(())
    }

    fn record_owner(&mut self, shard: u64, epoch: u64, owner: NodeId) {
        // A retry may have completed this move, and the next one may have begun.
        if self.placements[&shard].epoch < epoch {
            self.placements.insert(shard, Placement { epoch, owner: Some(owner), target: None });
        }
    }

    fn owner_of(&self, key: u64) -> Result<NodeId> {
        let owner = self.placements.get(&shard_of(key)).and_then(|placement| placement.owner.clone());
        owner.ok_or_else(|| Error::temporarily_unavailable("no group has the shard yet"))
    }
}

/// A node that stores shards.
#[derive(Debug, Default)]
pub struct Group {
    /// The newest copy of each shard that it has ever owned.
    pub shards: DurableMap<u64, Shard>,
}

/// A group's copy of a shard.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub struct Shard {
    epoch: u64,
    values: Values,
    /// A frozen copy serves no clients, and never changes again.
    pub is_frozen: bool,
}

#[maelstrom::node(not_atomic, durable(shards))]
impl Group {
    #[rpc(peers_only, reply(value))]
    fn read(&self, key: u64) -> Result<Option<u64>> {
        let copy = self.shards.get(&shard_of(key)).filter(|copy| !copy.is_frozen);
        Ok(copy.ok_or_else(not_served)?.values.get(&key).copied())
    }

    #[rpc(peers_only)]
    fn write(&mut self, key: u64, value: u64) -> Result<()> {
        let copy = self.shards.get_mut(&shard_of(key)).filter(|copy| !copy.is_frozen);
        copy.ok_or_else(not_served)?.values.insert(key, value);
        Ok(())
    }

    /// Stops serving a shard, and returns its final values in this epoch.
    #[rpc(peers_only, reply(values))]
    fn freeze(&mut self, shard: u64, epoch: u64) -> Result<Values> {
        let copy = self.shards.get_mut(&shard).filter(|copy| copy.epoch == epoch);
        let copy = copy.ok_or_else(|| Error::precondition_failed("the epoch is over"))?;

        copy.is_frozen = true;
        Ok(copy.values.clone())
    }

    /// Starts serving a shard.
    #[rpc(peers_only)]
    fn install(&mut self, shard: u64, epoch: u64, values: Values) {
        // A late or repeated request must not undo the writes since the first one.
        if self.shards.get(&shard).is_none_or(|copy| copy.epoch < epoch) {
            self.shards.insert(shard, Shard { epoch, values, is_frozen: false });
        }
    }
}

fn shard_of(key: u64) -> u64 {
    key % SHARDS
}

fn not_served() -> Error {
    Error::temporarily_unavailable("the shard is moving, or has moved")
}

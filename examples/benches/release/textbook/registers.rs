//! A register on three nodes: by chain replication, and by the quorums of Attiya, Bar-Noy and Dolev.

use maelstrom::{Context, Handle, Result};
use maelstrom_workbench::Simulation;

const HEAD: &str = "n0";
const TAIL: &str = "n2";

/// The sequence number of a write, and its value.
type Numbered = (u64, u64);

#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Register(u64);

#[maelstrom::node]
impl Register {
    #[rpc]
    fn write(&mut self, value: u64) {
        self.0 = value;
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.0
    }
}

#[derive(Debug, Default, Hash)]
pub(super) struct Chain {
    newest: Numbered,
}

#[maelstrom::node]
impl Chain {
    #[rpc]
    async fn write(node: &Handle<Self>, ctx: &Context<Self>, value: u64) -> Result<()> {
        if ctx.id() != HEAD {
            return ctx.peer(HEAD).write(value).await;
        }

        let number = node.with(|link| link.newest.0) + 1;
        Self::pass(node, ctx, (number, value)).await
    }

    #[rpc]
    async fn pass(node: &Handle<Self>, ctx: &Context<Self>, write: Numbered) -> Result<()> {
        node.with(|link| link.newest = link.newest.max(write));

        match ctx.others().find(|other| *other > ctx.id()) {
            Some(next) => ctx.peer(next).pass(write).await,
            None => Ok(()),
        }
    }

    #[rpc(reply(value))]
    async fn read(node: &Handle<Self>, ctx: &Context<Self>) -> Result<u64> {
        if ctx.id() == TAIL { Ok(node.with(|link| link.newest.1)) } else { ctx.peer(TAIL).read().await }
    }
}

#[derive(Debug, Default, Hash)]
pub(super) struct Abd {
    newest: Numbered,
}

#[maelstrom::node]
impl Abd {
    #[rpc]
    async fn write(node: &Handle<Self>, ctx: &Context<Self>, value: u64) -> Result<()> {
        let (number, _) = Self::query(node, ctx).await?;
        Self::propagate(node, ctx, (number + 1, value)).await
    }

    #[rpc(reply(value))]
    async fn read(node: &Handle<Self>, ctx: &Context<Self>) -> Result<u64> {
        let newest = Self::query(node, ctx).await?;

        Self::propagate(node, ctx, newest).await?;
        Ok(newest.1)
    }

    #[rpc(reply(newest))]
    fn get(&self) -> Numbered {
        self.newest
    }

    #[rpc]
    fn set(&mut self, write: Numbered) {
        self.newest = self.newest.max(write);
    }

    async fn query(node: &Handle<Self>, ctx: &Context<Self>) -> Result<Numbered> {
        let replies = ctx.peers(ctx.others()).get().quorum(1).await?;
        let own = node.with(|replica| replica.newest);

        Ok(replies.into_iter().map(|(_, newest)| newest).fold(own, Ord::max))
    }

    async fn propagate(node: &Handle<Self>, ctx: &Context<Self>, write: Numbered) -> Result<()> {
        node.with(|replica| replica.set(write));
        ctx.peers(ctx.others()).set(write).quorum(1).await.map(drop)
    }
}

pub(super) fn chain() -> Simulation<Chain> {
    Simulation::<Chain>::model::<Register>().nodes(3).load(|node, random| match random.below(2) {
        0 => node.write(1 + random.below(4)).into(),
        _ => node.read().into(),
    })
}

pub(super) fn abd() -> Simulation<Abd> {
    Simulation::<Abd>::model::<Register>().nodes(3).load(|node, random| match random.below(2) {
        0 => node.write(1 + random.below(4)).into(),
        _ => node.read().into(),
    })
}

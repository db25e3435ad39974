//! Correct code that looks like the mistakes which the macro explains.

#![deny(warnings)]

use std::time::Duration;

use maelstrom::{Context, Handle, NodeId, Result, testing::TestNode};

#[derive(Default)]
struct Raft {
    term: u64,
}

/// Has methods and fields that a `Context` and a `Handle` lack.
struct Other {
    term: u64,
}

impl Other {
    fn peers(&self) -> u64 {
        self.term
    }
}

/// Gives the runtime's types and the client methods with the names of the node's own.
trait Extension {
    fn term(&self) -> u64 {
        1
    }

    fn vote(&self) -> u64 {
        2
    }
}

impl Extension for Handle<Raft> {}
impl Extension for Context<Raft> {}
impl Extension for RaftClient<'_, NodeId> {}

#[maelstrom::node]
impl Raft {
    const EXPIRE: RaftEvent = RaftEvent::Expire;

    #[rpc]
    fn vote(&self) {}

    #[message(reliable)]
    fn commit(&self) {}

    #[event]
    fn expire(&mut self) {}

    fn term(&self) -> u64 {
        self.term
    }

    #[rpc(reply(sum))]
    async fn extended(node: &Handle<Self>, ctx: &Context<Self>) -> u64 {
        #![allow(unused_parens)]
        (node.term() + ctx.vote() + ctx.peer("n2").term() + node.with(|node| node.term + Self::term(node)))
    }

    #[rpc(reply(sum))]
    async fn shadowed(node: &Handle<Self>, ctx: &Context<Self>) -> u64 {
        let _ = (node, ctx);
        let (node, ctx) = (Other { term: 1 }, Other { term: 2 });
        node.term + ctx.peers()
    }

    #[rpc(reply(term))]
    fn own_ctx(&self) -> u64 {
        [Other { term: 3 }].iter().map(|ctx| ctx.peers()).sum()
    }

    #[rpc]
    fn tasks(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.after(Duration::ZERO, Self::EXPIRE);
        ctx.peer("n2").commit()?;
        drop(async { std::future::ready(()).await });

        for peer in ctx.others() {
            ctx.spawn(Self::task(peer.clone(), self.term));
            ctx.peer(peer)
                .vote()
                .on_reply(|_, ctx, _| maelstrom::send_detached(ctx.peer(ctx.sender()).vote()));

            let peer = peer.clone();
            ctx.spawn(async move |_, ctx| ctx.peer(peer).vote().await);
        }
        Ok(())
    }

    fn task(_: NodeId, _: u64) -> impl AsyncFnOnce(Handle<Self>, Context<Self>) -> Result<()> {
        async |_, _| Ok(())
    }
}

#[test]
fn each_call_reaches_the_users_own_method() {
    TestNode::<Raft>::new("n1", ["n1", "n2"]).run(async |raft| {
        assert_eq!(raft.extended().await.unwrap(), 4);
        assert_eq!(raft.shadowed().await.unwrap(), 3);
        assert_eq!(raft.own_ctx().await.unwrap(), 3);
    });
}

//! Generated types get other names where the usual ones are taken.

use std::time::Duration;

use maelstrom::{Context, NodeId};

pub struct RaftEvent;
pub struct RaftPayload;
pub struct RaftClient;

#[derive(Default)]
pub struct Raft<const SIZE: usize>;

#[maelstrom::node(handlers(log), names(event = Timeout, payload = Rpc, client = Peer, handlers = Block))]
impl<const SIZE: usize> Raft<SIZE> {
    #[message]
    fn vote(&self, ctx: &Context<Self>, term: u64) {
        let peer: Peer<'_, SIZE, NodeId> = ctx.peer("n2");
        peer.log().append();

        ctx.send("n2", &Rpc::<SIZE>::Vote { term });
        ctx.after(Duration::ZERO, Timeout::Elect);
        ctx.after(Duration::ZERO, Timeout::Log(log::Chore::Compact));
    }

    #[event]
    fn elect(&self) {}
}

pub mod log {
    pub struct RaftEvent;
    pub struct RaftHandlers;

    #[maelstrom::handlers(names(event = Chore, handlers = Block))]
    impl<const SIZE: usize> super::Raft<SIZE> {
        #[message]
        fn append(&self) {}

        #[event]
        fn compact(&self) {}
    }
}

compile_only!(main);

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Raft<3>>()
}

//! Uses of the context that the macro recognises in a body. Each gets one error, which gives the fix.

use std::time::Duration;

use maelstrom::{Context, Result};

#[derive(Default)]
struct Raft {
    term: u64,
}

#[maelstrom::node]
impl Raft {
    #[rpc]
    fn vote(&self) {}

    #[message]
    fn beat(&self) {}

    fn expire(&mut self) {}

    #[message]
    fn tasks(&self, ctx: &Context<Self>) {
        ctx.spawn(async move { Ok(()) });
        ctx.spawn(async |_node| Ok(()));
        ctx.spawn(async move |_, _| Ok(self.term));

        for peer in ctx.others() {
            ctx.spawn(async move |_, ctx| ctx.peer(peer).vote().await);
        }
    }

    #[message]
    fn timers(&self, ctx: &Context<Self>) {
        ctx.after(Duration::ZERO, |node: &mut Self| node.term += 1);
        ctx.after(Duration::ZERO, Self::expire);
        ctx.after(Duration::ZERO, RaftEvent::Expire);
    }

    #[message]
    fn calls(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.peers().beat();
        ctx.peer(ctx.others()).beat();
        ctx.peer("n2").beat()?;
        ctx.peer("n2").vote()?;
        ctx.peer("n2").vote().on_reply(|_reply| {});
        ctx.lin_kv().write("term", self.term)?;
        Ok(())
    }

    #[message]
    async fn waits(ctx: &Context<Self>) -> Result<()> {
        ctx.peer("n2").beat().await;
        ctx.lin_kv().cas("term", 1, 2, true).await
    }

    #[message]
    fn without_context(&self) {
        ctx.peer("n2").beat();
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Raft>()
}

//! Callbacks of `on_reply` that use `self`, return a value, are `async`, or follow a one-way message.

use std::collections::BTreeSet;

use maelstrom::Context;

#[derive(Default)]
struct Leader {
    terms: BTreeSet<u64>,
}

#[maelstrom::node]
impl Leader {
    #[rpc(reply(term))]
    fn term(&self) -> u64 {
        1
    }

    #[message]
    fn heartbeat(&self) {}

    #[rpc]
    fn uses_self(&mut self, ctx: &Context<Self>) {
        ctx.peer("n2").term().on_reply(move |_, _, reply| {
            self.terms.extend(reply);
        });
    }

    #[rpc]
    fn returns_a_value(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).term().on_reply(|node, _, _| node.terms.insert(1));
    }

    #[rpc]
    fn awaits(&self, ctx: &Context<Self>) {
        ctx.peer("n2").term().on_reply(async |_, ctx, _| drop(ctx.peer("n3").term().await));
    }

    #[rpc]
    fn follows_a_message(&self, ctx: &Context<Self>) {
        ctx.peer("n2").heartbeat().on_reply(|node, _, _| node.terms.clear());
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Leader>()
}

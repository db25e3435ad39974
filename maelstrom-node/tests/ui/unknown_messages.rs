//! Calls of messages that the client lacks. rustc must not suggest `vote` for `pre_vote`, which would compile and send another message.

use maelstrom::Context;

#[derive(Default)]
struct Raft;

#[maelstrom::node(handlers(append))]
impl Raft {
    #[message]
    fn vote(&self, _term: u64) {}

    fn forward(&self) {}

    #[every(1s)]
    fn tick(&self, ctx: &Context<Self>) {
        ctx.peer("n2").pre_vote(1);
        ctx.peer("n2").voet(1);
        ctx.peer("n2").forward();
        ctx.peer("n2").tick();
        ctx.peer("n2").append(1);
        ctx.vote("n2", 1);
    }
}

mod append {
    #[maelstrom::handlers]
    impl super::Raft {
        #[message]
        fn append(&self, _index: u64) {}
    }
}

mod unlisted {
    #[maelstrom::handlers]
    impl super::Raft {
        #[message]
        fn pre_vote(&self, _term: u64) {}
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Raft>()
}

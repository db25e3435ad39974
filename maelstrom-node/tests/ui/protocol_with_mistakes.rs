use maelstrom::{Context, Later};

#[maelstrom::protocol]
trait Kv: Clone {
    type Key;

    fn plain(&self);

    #[every(1s)]
    fn tick(&self);

    #[rpc]
    fn with_body(&self) {}

    #[rpc]
    async fn waits(&self, ctx: &Context<Self>);

    #[rpc(reply(value))]
    fn borrows(&self, key: &str) -> Later<u64>;

    #[rpc]
    fn conditional(&self, #[cfg_attr(test, field(default))] count: u8);

    #[rpc(reply(value))]
    fn valid(&self) -> u64;
}

#[maelstrom::protocol]
trait Empty {}

#[maelstrom::protocol]
trait Conditional {
    #[cfg_attr(test, rpc)]
    fn ping(&self);
}

#[maelstrom::protocol]
struct NoTrait;

fn main() {
    let _: Option<(Later<()>, KvPayload)> = None;
    let _ = |ctx: &Context<Caller>| ctx.peer_as::<dyn Kv>("n1").valid();
}

#[derive(Default)]
struct Caller;

#[maelstrom::node]
impl Caller {
    #[rpc]
    fn ping(&self) {}
}

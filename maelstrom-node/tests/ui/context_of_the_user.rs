//! A user's own type called `Context`, as a field of a message.

#[derive(serde::Serialize, serde::Deserialize)]
struct Context {
    trace: u64,
}

type Trace = Context;

#[derive(Default)]
struct Store {
    last: u64,
}

#[maelstrom::node]
impl Store {
    #[rpc]
    fn by_value(&mut self, context: Context) {
        self.last = context.trace;
    }

    #[rpc]
    fn by_reference(&mut self, context: &Context) {
        self.last = context.trace;
    }

    /// The fix.
    #[rpc]
    fn renamed(&mut self, ctx: &maelstrom::Context<Self>, context: &Trace) {
        ctx.log(context.trace);
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Store>()
}

//! `deny_unknown_fields` on a block that declares no messages.

#[maelstrom::protocol(deny_unknown_fields)]
trait Ping {
    #[rpc]
    fn ping(&self);
}

#[derive(Default)]
struct Server;

#[maelstrom::node(protocols(Ping))]
impl Server {}

#[maelstrom::handlers(deny_unknown_fields)]
impl Ping for Server {
    fn ping(&self) {}
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Server>()
}

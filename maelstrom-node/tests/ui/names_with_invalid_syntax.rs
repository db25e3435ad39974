//! Mistakes in `names(…)`.

#[derive(Default)]
struct Raft;

#[maelstrom::node(names(events = Timeout, payload = "Rpc", client = Peer, client = Other))]
impl Raft {
    #[rpc]
    fn ping(&self) {}
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Raft>()
}

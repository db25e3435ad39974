//! `#[init]` takes the fields of the message `init`, as other handlers do.

struct Counter;

#[maelstrom::node]
impl Counter {
    #[init]
    fn init(_node_id: String, _node_ids: Vec<String>) -> Self {
        Self
    }

    #[rpc]
    fn ping(&self) {}
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Counter>()
}

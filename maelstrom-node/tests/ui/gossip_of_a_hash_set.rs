use std::collections::HashSet;

use maelstrom::{Gossip, NodeId};

#[derive(Debug, Default)]
struct Broadcast {
    seen: Gossip<HashSet<u64>>,
}

#[maelstrom::node(gossip(seen))]
impl Broadcast {
    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.seen.insert(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &HashSet<u64> {
        &self.seen
    }

    #[rpc]
    fn forget(&mut self, node: NodeId) {
        self.seen.forget_peer(node);
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Broadcast>()
}

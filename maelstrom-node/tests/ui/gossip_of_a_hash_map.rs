use std::{cell::RefCell, collections::HashMap};

use maelstrom::Gossip;

#[derive(Debug, Default)]
struct Names {
    names: RefCell<Gossip<HashMap<u64, String>>>,
}

#[maelstrom::node(gossip(names(durable, on_change = changed)))]
impl Names {
    #[rpc]
    async fn put(&self, id: u64, name: String) {
        self.names.borrow_mut().insert(id, name);
    }

    #[rpc(reply(name))]
    fn get(&self, id: u64) -> Option<String> {
        self.names.borrow().get(&id).cloned()
    }

    #[event]
    fn changed(&self, deltas: Vec<(u64, String)>) {
        drop(deltas);
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Names>()
}

//! One durable counter, to which all lives of all nodes add. `run` builds it with two runtimes.

use maelstrom::{Gossip, Result, gossip::Counter};

#[derive(Debug, Default)]
struct Sum {
    total: Gossip<Counter>,
}

#[maelstrom::node(gossip(total(durable)))]
impl Sum {
    #[rpc]
    fn add(&mut self, delta: i64) {
        self.total.add(delta);
    }

    #[rpc(reply(value))]
    fn read(&self) -> i64 {
        self.total.value()
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Sum>()
}

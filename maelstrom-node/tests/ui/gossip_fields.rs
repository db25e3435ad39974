use std::collections::BTreeSet;

use maelstrom::Gossip;

#[derive(Default)]
struct Plain {
    seen: BTreeSet<u64>,
}

#[maelstrom::node(gossip(seen))]
impl Plain {}

#[derive(Default)]
struct Shared {
    seen: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(gossip(seen))]
impl Shared {
    #[rpc]
    async fn ping(&self) {}
}

#[derive(Default)]
struct Misnamed {
    seen: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(gossip(sen))]
impl Misnamed {}

#[derive(Default)]
struct Options {
    a: Gossip<BTreeSet<u64>>,
    b: Gossip<BTreeSet<u64>>,
    c: Gossip<BTreeSet<u64>>,
    d: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(gossip(a(intervall = 1s, peers), b(durable, durable, timeout = 5), c(on_change = ping), d: Set, a))]
impl Options {
    #[rpc]
    fn ping(&self) {}
}

#[derive(Default)]
struct Types {
    seen: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(gossip(seen(peers = "hub", on_change = changed)))]
impl Types {
    #[event]
    fn changed(&self, deltas: Vec<String>) {
        drop(deltas);
    }
}

fn main() {
    let _ = maelstrom::run::<Options>();
}

//! `peers_only` where it would close nothing, or less than it seems to.

use maelstrom::{Part, Result};

#[maelstrom::protocol(peers_only(get))]
trait Kv {
    #[rpc]
    fn get(&self);
}

#[derive(Default)]
struct Voter;

#[maelstrom::node(peers_only())]
impl Voter {
    #[rpc(peer_only)]
    fn vote(&self) {}

    #[message(peers_only = false)]
    fn tell(&self) {}

    #[event(peers_only)]
    fn time_out(&self) {}
}

#[derive(Default)]
struct Store {
    voter: Part<Voter>,
}

#[maelstrom::node(parts(voter: Voter), protocols(Kv), peers_only(Kv), peers_only(voter kv))]
impl Store {}

#[maelstrom::handlers(peers_only)]
impl Kv for Store {
    fn get(&self) {}
}

fn main() -> Result<()> {
    maelstrom::run::<Store>()
}

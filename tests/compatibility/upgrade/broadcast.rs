//! Keeps each value in several durable types, and reads those that all have rightly. `run` builds it with two runtimes.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{
    Gossip, Result,
    gossip::{AwMap, Counter, Merge, OrMap, OrSet, Register},
};

#[derive(Debug, Default, Merge)]
struct Copies {
    registers: BTreeMap<u64, Register<u64>>,
    counters: OrMap<u64, Counter>,
    elements: OrSet<u64>,
    /// Each key is removed at once.
    removed: OrMap<u64, Counter>,
    /// Each key is overwritten at once.
    rewritten: AwMap<u64, Register<u64>>,
}

#[derive(Debug, Default)]
struct Broadcast {
    seen: Gossip<BTreeSet<u64>>,
    copies: Gossip<Copies>,
}

// With its small buffer, a peer that was away gets the whole of `copies`, in pieces.
#[maelstrom::node(gossip(seen(durable), copies(durable, message_bytes = 4_000, buffer_bytes = 8_000)))]
impl Broadcast {
    #[rpc]
    fn topology(&self) {}

    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.seen.insert(message);

        self.copies.edit().registers().entry(message).set(message);
        self.copies.edit().counters().entry(message).add(1);
        self.copies.edit().elements().insert(message);

        self.copies.edit().removed().entry(message).add(1);
        self.copies.edit().removed().remove(&message);

        for value in [0, message] {
            self.copies.edit().rewritten().entry(message).set(value);
        }
    }

    #[rpc(reply(messages))]
    fn read(&self) -> Vec<u64> {
        self.seen.iter().copied().filter(|value| self.copies.agree_on(*value)).collect()
    }
}

impl Copies {
    fn agree_on(&self, value: u64) -> bool {
        if self.rewritten.get(&value).and_then(Register::get) != Some(&value) {
            return false;
        }

        self.registers.get(&value).and_then(Register::get) == Some(&value)
            && self.counters.get(&value).map(Counter::value) == Some(1)
            && self.elements.contains(&value)
            && !self.removed.contains_key(&value)
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Broadcast>()
}

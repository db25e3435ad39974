//! Impls of the traits that the generated files can't implement, and uses of the items that they can't name.

use maelstrom::gossip::{AwMap, Counter, GrowCounter, Merge, OrMap, OrSet};

#[derive(Default)]
struct Flag(bool);

impl Merge for Flag {
    type Delta = ();

    fn merge(&mut self, (): ()) -> bool {
        !std::mem::replace(&mut self.0, true)
    }

    fn deltas(&self) -> impl Iterator<Item = ()> {
        self.0.then_some(()).into_iter()
    }

    fn annotate(&self, _: &mut ()) {}
}

#[derive(Default, Merge)]
struct Nested {
    maps: AwMap<u8, AwMap<u8, Counter>>,
    counters: AwMap<u8, OrMap<u8, GrowCounter>>,
    sets: AwMap<u8, OrSet<u8>>,
    flags: AwMap<u8, Flag>,
}

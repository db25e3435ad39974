//! Impls of the traits that the generated files can't implement, and uses of the items that they can't name.

use maelstrom::{engine::Interceptor, gossip::Merge};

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
}

/// Its signature has a type without a promised path, so only the name is frozen.
fn spawn_kept(interceptor: &dyn Interceptor) -> bool {
    interceptor.spawn_kept(1).is_some()
}

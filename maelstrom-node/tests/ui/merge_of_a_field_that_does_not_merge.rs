//! Fields that are not mergeable.

use maelstrom::gossip::{Counter, Merge};

#[derive(Default, Merge)]
struct Cart {
    items: Vec<String>,
    total: Counter,
}

#[derive(Default, Merge)]
struct Tagged<T> {
    value: T,
    visits: u64,
}

fn main() {
    let _ = (Cart::default(), Tagged::<Counter>::default());
}

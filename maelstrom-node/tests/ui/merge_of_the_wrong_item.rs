//! `#[derive(Merge)]` on what has no named fields or no `Default`, and with unknown options.

use maelstrom::gossip::{Counter, Merge};

#[derive(Merge)]
enum Phase {
    Open,
}

#[derive(Default, Merge)]
struct Pair(Counter, Counter);

#[derive(Merge)]
struct WithoutDefault {
    total: Counter,
}

#[derive(Default, Merge)]
#[merge(rename = "cart")]
struct Cart {
    #[merge(skip)]
    total: Counter,
}

fn main() {
    let _ = (Phase::Open, Pair::default(), Cart::default().deltas().count());
}

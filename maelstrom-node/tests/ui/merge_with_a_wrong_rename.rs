//! `#[merge(rename)]` with the name of another field, without quotes, and twice.

use maelstrom::gossip::{Counter, Merge};

#[derive(Default, Merge)]
struct Cart {
    total: Counter,
    #[merge(rename = "total")]
    cents: Counter,
    #[merge(rename = amount)]
    count: Counter,
    #[merge(rename = "views", rename = "hits")]
    visits: Counter,
}

fn main() {
    let _ = Cart::default().deltas().count();
}

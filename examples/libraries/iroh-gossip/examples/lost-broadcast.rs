//! Searches `iroh-gossip` 0.35.0 for a bug, and fails with a value that a neighbour never gets.

use iroh_gossip_node::v0_35::searches;

fn main() {
    searches::deliveries().find(10_000).assert_valid();
}

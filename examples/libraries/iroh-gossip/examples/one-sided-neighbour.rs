//! Searches `iroh-gossip` 0.101.0 for a bug, and fails with a peer that does not know that it is a neighbour.

use iroh_gossip_node::v0_101::searches;

fn main() {
    searches::views().find(10_000).assert_valid();
}

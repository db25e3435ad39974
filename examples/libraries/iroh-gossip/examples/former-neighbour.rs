//! Searches `iroh-gossip` 0.101.0 for a bug, and fails with a peer that still pushes to a neighbour that it has dropped.

use iroh_gossip_node::v0_101::searches;

fn main() {
    searches::pushes().find(10_000).assert_valid();
}

//! Searches `foca` 2.0.0 for a bug, and fails with a healthy member that is expelled.

use foca_node::v2_0::searches;

fn main() {
    searches::expulsions().find(10_000).assert_valid();
}

//! Searches `foca` 2.0.0 for a bug, and fails with the flood of 0.11.0 among members that can't rejoin.

use foca_node::{Identities, v2_0::searches};

fn main() {
    searches::floods(Identities::Fixed).find(10_000).assert_valid();
}

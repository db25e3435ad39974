//! Searches `foca` 0.11.0 for a bug, and fails with members that tell each other without end that they are down.

use foca_node::{Identities, v0_11::searches};

fn main() {
    searches::floods(Identities::Renewable).find(10_000).assert_valid();
}

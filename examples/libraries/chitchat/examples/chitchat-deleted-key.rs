//! Searches `chitchat` 0.11.2 for a bug, and fails with a deleted key that a member keeps.

use chitchat_node::v0_11::searches;

fn main() {
    searches::agreement().find(10_000).assert_valid();
}

//! Searches `chitchat` 0.10.0 for a bug, and fails with an assertion of the library.

use chitchat_node::v0_10::searches;

fn main() {
    searches::cluster().find(10_000).assert_valid();
}

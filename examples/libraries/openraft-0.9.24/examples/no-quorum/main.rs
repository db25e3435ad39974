//! Searches `openraft` 0.9.24 for a bug, and fails with an entry that a minority has committed.

mod cluster;

fn main() {
    cluster::cluster().find(500).assert_valid();
}

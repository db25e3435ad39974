//! Searches `openraft` 0.9.14 for a bug, and fails with a leader that its voter has refused.

mod cluster;

fn main() {
    cluster::cluster().find(500).assert_valid();
}

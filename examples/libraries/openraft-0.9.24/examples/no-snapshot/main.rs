//! Searches `openraft` 0.9.24 for a bug, and fails with a follower that stays behind.

mod cluster;

fn main() {
    cluster::cluster().find(500).assert_valid();
}

//! Searches `omnipaxos` 0.2.4 for a bug, and fails with a node that stays behind.

mod cluster;

fn main() {
    cluster::cluster().find(20_000).assert_valid();
}

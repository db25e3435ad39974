//! Searches `raft` 0.7.0 for a bug, and fails with a stale read.

mod cluster;

use libraries::raft_kv::Reads;

fn main() {
    cluster::cluster(Reads::ReadIndex).find(10_000).assert_valid();
}

//! Searches `openraft` 0.10.0-alpha.37 for a bug, and fails with a debug assertion of the library.

mod cluster;

fn main() {
    cluster::cluster().find(1_000).assert_valid();
}

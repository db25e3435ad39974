//! The files that hosts and operators' commands have stored, from `tests/compatibility/data`. Each sample is named after the release that
//! wrote it. If one of these tests fails, fix the product.

mod credentials;
mod deployments;
mod members;
mod tables;

// The nodes that wrote the samples.
#[path = "../../../../compatibility/nodes/depot.rs"]
pub(crate) mod depot;
#[path = "../../../../compatibility/nodes/store.rs"]
pub(crate) mod kv;

use std::{
    fs,
    path::{Path, PathBuf},
};

use libtest_mimic::Trial;
use test_support::releases;

/// The samples from before the direct transport.
const OVER_NATS: [&str; 2] = ["4a5c8abb", "084aa5e1"];
/// The samples of `maelstrom-host`, whose service has the name [`SERVICE`].
const DIRECT: [&str; 4] = ["cd1ec5b1", "79932753", "d564fcce", "4d3c36ea"];
const SERVICE: &str = "kv";

pub(crate) fn trials() -> Vec<Trial> {
    [credentials::trials(), deployments::trials(), members::trials(), tables::trials()]
        .into_iter()
        .flatten()
        .collect()
}

pub(crate) fn sample(release: &str, name: &str) -> PathBuf {
    releases::data(release).join(if OVER_NATS.contains(&release) { "nats" } else { "host" }).join(name)
}

pub(crate) fn read(file: impl AsRef<Path>) -> String {
    fs::read_to_string(file).unwrap()
}

//! Any release may change `__private` and `driver_api`, which is safe only as long as our crates can't be mixed across releases.

#![allow(clippy::unwrap_used)]

use std::{fs, path::Path};

/// Nothing in this workspace depends on the crate for tokio.
const FOLDERS: [&str; 9] = [
    "maelstrom-admin",
    "maelstrom-check",
    "maelstrom-derive",
    "maelstrom-deterministic",
    "maelstrom-host",
    "maelstrom-nats",
    "maelstrom-node",
    "maelstrom-replicated",
    "maelstrom-workbench",
];

#[test]
fn our_crates_depend_on_each_other_in_exact_versions() {
    let manifest =
        fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../Cargo.toml")).unwrap();
    let exact_version = format!(r#"version = "={}""#, env!("CARGO_PKG_VERSION"));

    for folder in FOLDERS {
        let dependency =
            manifest.lines().find(|line| line.contains(&format!(r#"path = "{folder}""#))).unwrap();
        assert!(dependency.contains(&exact_version), "{dependency}");
    }
}

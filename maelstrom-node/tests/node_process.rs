//! Nodes in real processes. One program, to link once, which runs itself as the node under test.

#![allow(clippy::unwrap_used)]

mod design;
mod keys_process;
mod memory_cap;
mod process;
mod storage_process;

use std::env;

use maelstrom::Result;

fn main() -> Result<()> {
    let Ok(node) = env::var("NODE_UNDER_TEST") else {
        let trials = [design::trials, keys_process::trials, memory_cap::trials, storage_process::trials];
        test_support::run(trials.iter().flat_map(|list| list()).collect());
    };

    match node.as_str() {
        "orders" => keys_process::run_node(),
        "probe" => memory_cap::run_node(),
        "ledger" => storage_process::run_node(),
        mood => design::run_node(mood),
    }
}

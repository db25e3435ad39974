//! Tests of migrations. Each runs for a plain and for an atomic node, with and without a task.
//!
//! The tests of `maelstrom-replicated` run the nodes of `ways.rs` as a replicated service.

#![expect(clippy::duplicate_mod, reason = "each kind of node has all tests")]

mod task;

#[path = "."]
mod plain {
    macro_rules! node {
        (#[node($($option:tt)*)] $block:item) => {
            #[maelstrom::node(not_atomic, $($option)*)]
            $block
        };
    }

    mod migrations;
    mod unstored;
    mod versions;
    mod ways;
}

#[path = "."]
mod atomic {
    macro_rules! node {
        (#[node($($option:tt)*)] $block:item) => {
            #[maelstrom::node(atomic, $($option)*)]
            $block
        };
    }

    mod migrations;
    mod unstored;
    mod versions;
    mod ways;
}

//! Tests of migrations. Each runs for a plain and for an atomic service, with and without a task.

#![expect(clippy::duplicate_mod, reason = "each kind of service has all tests")]

#[path = "../../../../maelstrom-node/tests/durable/conversions/task.rs"]
mod task;

#[path = "."]
mod plain {
    macro_rules! node {
        (#[node($($option:tt)*)] $block:item) => {
            #[maelstrom::node(not_atomic, $($option)*)]
            $block
        };
    }

    mod aliases;
    mod unstored;
    #[path = "../../../../maelstrom-node/tests/durable/conversions/ways.rs"]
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

    mod aliases;
    mod unstored;
    #[path = "../../../../maelstrom-node/tests/durable/conversions/ways.rs"]
    mod ways;
}

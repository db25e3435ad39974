//! Tests of the contract between handlers and generated clients.

mod attributes;
mod calls_to_many;
mod deserialize;
mod errors;
mod extensions;
mod field_options;
mod invariants;
mod modules;
mod optional_references;
mod ordinary_rust;
mod overrides;
mod own_calls;
mod payloads;
mod peers_only;
mod protocols;
mod rename_all;
mod retries;
mod round_trip;
mod test_mistakes;
mod unknown_fields;
mod versions;
mod without_self;

use maelstrom::{Node, testing::TestNode};

fn start<N: Node<Config = ()>>() -> TestNode<N> {
    TestNode::new("n1", ["n1", "n2", "n3", "n4"])
}

//! Ordinary Rust data in messages, storage and services.

mod bytes;
mod pairs;
mod stored_maps;
mod stored_types;
mod updates;

use std::cmp::Reverse;

use maelstrom::{Node, testing::TestNode};
use proptest::{collection::vec, prelude::*};
use serde::{Deserialize, Serialize};

/// A key that no JSON object can have, and whose order is not that of its JSON.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Key {
    Unit,
    Tuple(i8, Reverse<u8>),
    Struct { name: String, wide: Option<u128> },
    List(Vec<bool>),
}

/// Few enough keys that they meet.
fn key() -> impl Strategy<Value = Key> {
    let wide = prop::sample::select(vec![None, Some(9), Some(10), Some(u128::MAX)]);

    prop_oneof![
        Just(Key::Unit),
        (-2..2_i8, 9..11_u8).prop_map(|(first, second)| Key::Tuple(first, Reverse(second))),
        ("[a\"/\né]?", wide).prop_map(|(name, wide)| Key::Struct { name, wide }),
        vec(any::<bool>(), 0..3).prop_map(Key::List),
    ]
}

fn start<N: Node<Config = ()>>() -> TestNode<N> {
    TestNode::new("n1", ["n1", "n2"])
}

/// A node whose storage a test uses.
#[derive(Default)]
struct Idle;

#[maelstrom::node]
impl Idle {
    #[rpc]
    fn ping(&self) {}
}

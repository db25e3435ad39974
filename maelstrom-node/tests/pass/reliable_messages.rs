//! Reliable messages of a generic node, without the prelude.

#![no_implicit_prelude]

use ::maelstrom::{Context, testing::TestNode};

struct Log<T>(::std::vec::Vec<T>);

#[::maelstrom::node]
impl<T: ::serde::Serialize + ::serde::de::DeserializeOwned + 'static> Log<T> {
    #[init]
    fn new() -> Self {
        Self(::std::vec::Vec::new())
    }

    #[message(reliable, name = "append", alias = "add")]
    fn push(&mut self, ctx: &Context<Self>, entry: T, next: &str) -> ::maelstrom::Result<()> {
        if next.is_empty() {
            self.0.push(entry);
            return ::core::result::Result::Ok(());
        }
        ctx.peer(next).push(entry, "")
    }
}

#[::core::prelude::v1::test]
fn an_entry_is_passed_on() {
    // For `json!`.
    use ::core::convert::Into;

    let mut node = TestNode::<Log<u64>>::new("n1", ["n1"]);
    node.send("c1", ::serde_json::json!({"type": "add", "entry": 7, "next": "n1"}));

    let batch = node.sent().remove(0);
    node.send("n1", batch.body.payload);
    ::std::assert_eq!(node.state().0, [7]);
}

//! Durable fields need no prelude, and cause no warning.

#![no_implicit_prelude]
#![deny(warnings, unused_qualifications)]

#[derive(::core::default::Default)]
struct Names {
    r#type: ::maelstrom::Durable<u8>,
    state: ::maelstrom::Durable<u8>,
    work: ::maelstrom::Durable<u8>,
}

#[::maelstrom::node(not_atomic, durable(r#type, state, work))]
impl Names {
    #[cfg(any())]
    #[loaded]
    fn absent(&self) {}

    #[rpc]
    fn ping() {}
}

#[::core::prelude::v1::test]
fn fields_are_stored_under_their_names() {
    let node = ::maelstrom::testing::TestNode::<Names>::new("n1", ["n1"]);

    ::core::assert_eq!(node.storage().keys(), ["state", "type", "work"]);
}

//! Invariants need no prelude, cause no warning, and leave another crate's attribute of their name alone.

#![no_implicit_prelude]
#![deny(warnings, unused_qualifications)]

// Like the attribute of the crate `contracts`, it takes arguments.
use ::rustversion::since as invariant;

#[derive(::core::clone::Clone, ::core::default::Default)]
struct Names {
    state: u8,
}

#[::maelstrom::node]
impl Names {
    #[invariant]
    fn r#loop(&self, state: &Self) -> bool {
        self.state == state.state
    }

    #[cfg(any())]
    #[invariant]
    fn absent(&self) -> bool {}

    #[invariant(1.0)]
    #[rpc]
    fn ping() {}
}

#[::core::prelude::v1::test]
fn a_handler_may_have_the_other_attribute() {
    let mut node = ::maelstrom::testing::TestNode::<Names>::new("n1", ["n1"]);

    ::core::assert!(node.run(async |names| names.ping().await).is_ok());
}

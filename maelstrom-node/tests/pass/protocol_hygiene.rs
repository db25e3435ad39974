//! A protocol and its implementation, made by `macro_rules`, without the prelude, with a renamed crate, under strict lints,
//! and with names that generated code also has.

#![no_implicit_prelude]
#![deny(warnings, missing_docs)]

use ::maelstrom as renamed;

macro_rules! declare {
    ($protocol:ident, $node:ident, $method:ident($($parameter:ident),*)) => {
        /// A protocol whose names collide with those of `Node`, with keywords and with local variables.
        #[renamed::protocol(crate = renamed)]
        pub(crate) trait $protocol {
            #[rpc(reply(returned))]
            fn $method(&self, $($parameter: u8),*) -> u8;

            #[message]
            fn r#type(&self, r#in: u8) -> renamed::Result<()>;

            #[rpc]
            fn read(&self);
        }

        #[derive(::core::default::Default)]
        struct $node;

        #[renamed::node(crate = renamed, protocols(self::$protocol))]
        impl $node {}

        #[renamed::handlers(crate = renamed)]
        impl $protocol for $node {
            fn $method(&self, $($parameter: u8),*) -> u8 {
                0 $(+ $parameter)*
            }

            fn r#type(&self, _: u8) -> renamed::Result<()> {
                ::core::result::Result::Ok(())
            }

            fn read(&self) {}
        }
    };
}

declare!(Type, Adder, receive(request, state, ctx, respond, returned, message));

#[::core::prelude::v1::test]
fn each_parameter_reaches_the_method() {
    let mut node = renamed::testing::TestNode::<Adder>::new("n1", ["n1"]);
    let sum = node.run(async |adder| adder.r#type().receive(1, 2, 4, 8, 16, 32).await);

    ::core::assert_eq!(sum.unwrap(), 63);
}

//! A generic node with a module of handlers, made by `macro_rules`, without the prelude, with a renamed crate and under strict lints.

#![no_implicit_prelude]
#![deny(warnings, missing_docs, unreachable_pub, unused_qualifications, missing_debug_implementations)]

use ::maelstrom as renamed;

macro_rules! declare {
    ($node:ident, $events:ident, $module:ident, $event:ident($parameter:ident: $ty:ty)) => {
        #[derive(::core::default::Default)]
        struct $node<S, const SIZE: usize>(::core::option::Option<S>);

        #[renamed::node(crate = renamed, handlers($module))]
        impl<S: ::core::default::Default + 'static, const SIZE: usize> $node<S, SIZE> {
            #[message]
            fn start(ctx: &renamed::Context<Self>) {
                ctx.peer("n2").handle();
            }
        }

        mod $module {
            use super::{renamed, $events, $node};

            #[renamed::handlers(crate = renamed)]
            impl<S: ::core::default::Default + 'static, const SIZE: usize> $node<S, SIZE> {
                #[message]
                fn handle(ctx: &renamed::Context<Self>) {
                    ctx.after(::core::time::Duration::ZERO, $events::Move { $parameter: S::default() });
                }

                #[event]
                fn $event(&mut self, $parameter: $ty) {
                    self.0 = ::core::option::Option::Some($parameter);
                }
            }
        }
    };
}

declare!(Store, StoreEvent, r#type, r#move(event: S));

#[::core::prelude::v1::test]
fn the_event_of_the_module_runs() {
    let mut node = renamed::testing::TestNode::<Store<u8, 1>>::new("n1", ["n1"]);
    node.run(async |store| store.handle());
    node.advance(::core::time::Duration::ZERO);

    ::core::assert_eq!(node.state().0, ::core::option::Option::Some(0));
}

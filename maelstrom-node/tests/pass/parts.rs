//! Parts of nodes with parameters, with raw names, made by another macro, and under strict lints.

#![deny(warnings, missing_docs, unreachable_pub, missing_debug_implementations)]
#![deny(rust_2018_idioms, unused, nonstandard_style, unused_qualifications, single_use_lifetimes)]
#![deny(unused_lifetimes, unused_results, let_underscore_drop, trivial_casts, variant_size_differences)]

extern crate maelstrom as storm;

use std::fmt;

use serde::{Serialize, de::DeserializeOwned};
use storm::{Context, Part, testing::TestNode};

/// A value of any type.
#[derive(Debug, Default)]
pub struct Register<T> {
    value: T,
}

#[storm::node(crate = storm)]
impl<T: Clone + Default + fmt::Debug + Serialize + DeserializeOwned + 'static> Register<T> {
    #[rpc(reply(value))]
    fn read(&self) -> &T {
        &self.value
    }

    #[message]
    fn write(&mut self, value: T) {
        self.value = value;
    }

    #[event]
    fn reset(&mut self) {
        self.value = T::default();
    }
}

/// Two values.
#[derive(Debug, Default)]
pub struct Pair<A, B>
where
    A: Clone + Default + fmt::Debug + Serialize + DeserializeOwned + 'static,
    B: Clone + Default + fmt::Debug + Serialize + DeserializeOwned + 'static,
{
    r#type: Part<Register<A>>,
    second: Part<Register<B>>,
}

#[storm::node(parts(r#type: Register<A>, second: Register<B> as "second."), crate = storm)]
impl<A, B> Pair<A, B>
where
    A: Clone + Default + fmt::Debug + Serialize + DeserializeOwned + 'static,
    B: Clone + Default + fmt::Debug + Serialize + DeserializeOwned + 'static,
{
    #[rpc]
    async fn copy(&self, ctx: &Context<Self>) -> storm::Result<()> {
        let peer = ctx.peer("n2");
        let value = peer.r#type().read().await?;
        self.r#type.borrow_mut().write(value);
        let value = peer.second().read().await?;
        self.second.borrow_mut().write(value);
        Ok(())
    }
}

macro_rules! owner {
    ($name:ident, $field:ident: $ty:ty, $prefix:literal) => {
        /// Made by a macro.
        #[derive(Debug, Default)]
        pub struct $name {
            $field: Part<$ty>,
        }

        #[maelstrom::node(parts($field: $ty as $prefix))]
        impl $name {}
    };
}

owner!(Owner, part: Pair<u64, String>, "pair.");

#[test]
fn parts_have_parameters_and_raw_names() {
    use storm::testing::json;

    let mut node = TestNode::<Owner>::new("n1", ["n1", "n2"]);
    let request = node.start_request("c1", json!({"type": "pair.copy"}));
    for (kind, value) in [("pair.read", json!(5)), ("pair.second.read", json!("five"))] {
        let asked = node.sent().remove(0);
        assert_eq!(asked.body.payload, json!({"type": kind}));
        node.answer(&asked, json!({"type": "read_ok", "value": value}));
    }
    assert!(node.reply(request).unwrap().is_ok());
    node.inject(OwnerEvent::Part(PairEvent::Type(RegisterEvent::Reset)));
    let pair = &node.state().part;
    assert_eq!((pair.r#type.borrow().value, &*pair.second.borrow().value), (0, "five"));
}

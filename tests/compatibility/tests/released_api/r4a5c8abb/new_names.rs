//! A program whose own names this release has taken, after the steps for its upgrade.

use maelstrom::{
    testing::{TestNode, json},
    *,
};

use self::own::{Durable, DurableMap, HandlerError, *};

mod own {
    pub struct Durable;
    pub struct DurableMap;
    pub struct HandlerError;

    pub trait Retries: Sized {
        fn at_most_once(self) -> &'static str {
            "own"
        }
    }

    impl<T> Retries for T {}
}

const _: (Durable, DurableMap, HandlerError) = (own::Durable, own::DurableMap, own::HandlerError);

#[derive(Default)]
struct Caller;

#[node]
impl Caller {
    #[rpc]
    fn ping() {}

    #[rpc(reply(method))]
    fn ask(ctx: &Context<Self>) -> String {
        Retries::at_most_once(ctx.peer("n2").ping()).to_owned()
    }
}

#[test]
fn a_hidden_method_is_called_through_its_trait() {
    let mut node = TestNode::<Caller>::new("n1", ["n1", "n2"]);

    assert_eq!(node.request(json!({"type": "ask"})).unwrap()["method"], "own");
}

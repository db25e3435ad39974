//! A protocol that the example Raft replicates, as in the manual.

use std::time::Duration;

use examples::raft::{Raft, Rules, StateMachine};
use maelstrom::{
    Error, Handle, Part, Result,
    testing::{TestNode, json},
};

#[maelstrom::protocol(derive(Clone, PartialEq))]
pub trait Sum {
    #[rpc(reply(total))]
    fn add(&mut self, delta: u64) -> Result<u64>;
}

#[derive(Debug, Default)]
pub struct Total(u64);

impl StateMachine for Total {
    type Command = SumPayload;
    type Answer = SumPayload;

    fn apply(&mut self, request: &SumPayload) -> Result<SumPayload> {
        let SumPayload::Add { delta } = request else { return Err(Error::not_supported(request.kind())) };

        self.0 += delta;
        Ok(SumPayload::AddOk { total: self.0 })
    }
}

struct OwnRules;

impl Rules for OwnRules {}

#[derive(Debug, Default)]
struct Replica {
    raft: Part<Raft<Total>>,
}

#[maelstrom::node(protocols(Sum), parts(raft: Raft<Total>))]
impl Replica {}

#[maelstrom::handlers]
impl Sum for Replica {
    #[fallback]
    async fn replicate(node: &Handle<Self>, request: SumPayload) -> Result<SumPayload> {
        let (raft, ctx) = node.with(|replica| Part::detached(&replica.raft));
        Raft::run(&raft, &ctx, request).await
    }
}

#[test]
fn commands_are_applied_and_survive_a_restart() {
    let mut node = TestNode::<Replica>::new("n0", ["n0"]);

    for total in [5, 10] {
        let request = node.start_request("c1", json!({"type": "add", "delta": 5}));
        node.advance(Duration::from_secs(1));

        assert_eq!(node.reply(request).unwrap().unwrap(), json!({"type": "add_ok", "total": total}));
        node.restart();
    }
}

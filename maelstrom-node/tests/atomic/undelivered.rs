//! Tests that a request which has reached no node does not count as a side effect.

use std::time::Duration;

use maelstrom::{
    Context, Durable, Error, Handle, Result, driver_api::wrapper::undelivered, testing::TestNode,
};
use serde_json::json;

/// Each step but `store` calls the node of that name.
const STEPS: [&str; 7] = ["outsider", "keyed", "read", "store", "peer", "proxy", "silent"];

#[derive(Default)]
struct Shop {
    sales: Durable<u64>,
}

#[maelstrom::node(atomic, durable(sales))]
impl Shop {
    #[rpc]
    async fn run(node: &Handle<Self>, ctx: &Context<Self>, steps: Vec<String>) -> Result<()> {
        for step in steps {
            let call = || ctx.peer(step.as_str()).sell();

            match step.as_str() {
                "store" => node.with(Self::sell),
                "keyed" => _ = call().at_most_once().retries(2).await,
                "read" => _ = call().read_only().await,
                _ => _ = call().await,
            }
        }

        ctx.sleep(Duration::from_millis(1)).await;
        node.with(Self::sell);
        Err(Error::abort("planned"))
    }

    #[rpc]
    fn sell(&mut self) {
        *self.sales += 1;
    }
}

#[test]
fn an_error_is_definite_if_and_only_if_nothing_was_stored_or_delivered() {
    for case in 0..STEPS.len().pow(3) {
        let steps = [0, 1, 2].map(|place| STEPS[case / STEPS.len().pow(place) % STEPS.len()]);
        let mut node = TestNode::<Shop>::new("n1", ["n1"]);
        let request = node.start_request("c1", json!({"type": "run", "steps": steps}));

        let error = loop {
            if let Some(reply) = node.reply(request) {
                break reply.unwrap_err();
            }

            let Some(call) = node.sent().pop() else {
                node.advance(Duration::from_millis(100));
                continue;
            };
            match call.dest.as_str() {
                "silent" => {}
                "peer" => node.answer(&call, json!({"type": "sell_ok"})),
                "proxy" => node.answer_error(&call, &undelivered("outsider", "passed on")),
                receiver => node.answer_error(&call, &undelivered(receiver, "unknown")),
            }
        };

        let has_no_effect = steps.iter().all(|step| ["outsider", "keyed", "read"].contains(step));
        assert_eq!(error.is_definite(), has_no_effect, "{steps:?}");
        assert_eq!(*node.state().sales == 0, has_no_effect, "{steps:?}");
    }
}

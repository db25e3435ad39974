//! Under `TestNode`, a node gets its own requests while a client waits.

use std::time::Duration;

use maelstrom::{
    Context, Handle, Result, oneshot,
    testing::{TestNode, json},
};

#[derive(Default)]
struct Counter;

#[maelstrom::node]
impl Counter {
    #[rpc(reply(value))]
    fn own() -> u128 {
        u128::MAX
    }

    #[rpc(reply(count))]
    async fn count_down(ctx: &Context<Self>, from: u64, pause_ms: u64) -> Result<u64> {
        if pause_ms > 0 {
            ctx.sleep(Duration::from_millis(pause_ms)).await;
        }
        if from == 0 {
            return Ok(0);
        }
        Ok(1 + ctx.peer(ctx.id()).count_down(from - 1, pause_ms).await?)
    }

    #[rpc(reply(value))]
    async fn ask_all(ctx: &Context<Self>) -> Result<u128> {
        ctx.peers(ctx.node_ids()).note();
        Ok(ctx.peers(ctx.node_ids()).own().quorum(1).await?[0].1)
    }

    #[message]
    fn note() {}
}

fn start() -> TestNode<Counter> {
    TestNode::new("n1", ["n1", "n2"])
}

#[test]
fn a_handler_can_call_its_own_node() {
    let mut node = start();

    for from in 0..5 {
        assert_eq!(
            node.request(json!({"type": "count_down", "from": from, "pause_ms": 0})).unwrap()["count"],
            from
        );
        assert_eq!(node.run(async |counter| counter.count_down(from, 10).await).unwrap(), from);
    }
}

#[test]
fn all_messages_stay_for_the_test() {
    let mut node = start();
    assert_eq!(node.run(async |counter| counter.ask_all().await).unwrap(), u128::MAX);

    let sent = node.sent();
    let sent: Vec<_> =
        sent.iter().map(|it| (it.dest.as_str(), it.body.payload["type"].as_str().unwrap())).collect();
    assert_eq!(sent, [("n1", "note"), ("n2", "note"), ("n1", "own"), ("n2", "own")]);
}

#[test]
fn a_test_can_still_answer_such_a_request_itself() {
    let mut node = start();
    let request = node.start_request("c1", json!({"type": "count_down", "from": 1, "pause_ms": 0}));

    let call = node.sent().remove(0);
    node.answer(&call, json!({"type": "count_down_ok", "count": 41}));
    assert_eq!(node.reply(request).unwrap().unwrap()["count"], 42);
}

#[derive(Default)]
struct Applier {
    client: Option<oneshot::Sender<()>>,
    applied: u64,
}

#[maelstrom::node]
impl Applier {
    #[rpc]
    async fn submit(applier: &Handle<Self>, ctx: &Context<Self>) {
        let (client, answered) = oneshot::channel();
        applier.with(|applier| applier.client = Some(client));

        ctx.spawn(async |applier, ctx| {
            ctx.peer(ctx.id()).apply().await?;
            applier.with(|applier| applier.applied += 1);
            Ok(())
        });
        answered.await.expect("`apply` answers");
    }

    #[rpc]
    fn apply(&mut self) {
        self.client.take().expect("a client waits").send(()).expect("it still waits");
    }
}

#[test]
fn a_call_gets_its_reply_although_the_client_was_answered_first() {
    let mut node = TestNode::<Applier>::new("n1", ["n1"]);

    node.request(json!({"type": "submit"})).unwrap();
    assert_eq!(node.state().applied, 1);
}

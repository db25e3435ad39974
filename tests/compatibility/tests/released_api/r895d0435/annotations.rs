//! Nodes that use the annotations, options and parameters that are new in this release.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::{
    Bytes, Context, Handle, Pairs, Part, Result, Task,
    testing::{TestNode, json},
};

type Board = BTreeMap<(u8, u8), char>;

#[derive(Debug, Default)]
pub struct Tally {
    total: u64,
}

#[maelstrom::node(names(payload = TallyBody, event = TallyTick, client = TallyStub))]
impl Tally {
    #[rpc(reply(total))]
    fn add(&mut self, delta: u64) -> u64 {
        self.total += delta;
        self.total
    }

    #[message]
    fn reset(&mut self) {
        self.total = 0;
    }

    #[event]
    fn tick(&self) {}
}

#[derive(Debug, Default)]
pub struct Game {
    score: Part<Tally>,
    credits: Vec<u64>,
    task: Option<Task<u64>>,
}

#[maelstrom::node(parts(score: Tally as "score."), handlers(extra), names(handlers = GameBlock))]
impl Game {
    #[rpc(overrides = score, reply(total))]
    fn add(&self, ctx: &Context<Self>, delta: u64) -> u64 {
        let _: Context<Tally> = Part::ctx_for(&self.score, ctx);
        self.score.borrow_mut().add(2 * delta)
    }

    #[message(overrides = score, name = "reset")]
    fn keep_score(&self) {}

    #[message(reliable)]
    fn credit(&mut self, amount: u64) {
        self.credits.push(amount);
    }

    #[rpc]
    fn pay(&self, ctx: &Context) -> Result<()> {
        ctx.peer("n2").credit(5)
    }

    #[rpc(reply(count))]
    async fn count(node: &Handle<Self>) -> usize {
        node.with(|game| game.credits.len())
    }

    #[rpc(reply(total))]
    async fn total(node: &Handle) -> u64 {
        let (score, _): (Handle<Tally>, Context<Tally>) = node.with(|game| Part::detached(&game.score));
        score.with(|tally| tally.total)
    }

    #[rpc]
    async fn wait(ctx: &Context) {
        ctx.sleep(Duration::from_secs(1)).await;
    }

    #[message]
    fn begin(&mut self, ctx: &Context) {
        let task = ctx.spawn(async |node: Handle<Self>, _| Ok(node.with(|game| game.credits.iter().sum())));
        self.task = Some(task);
    }

    #[rpc(reply(board, moves, data))]
    fn mirror(
        &self,
        board: Pairs<Board>,
        #[serde(with = "maelstrom::pairs")] moves: Board,
        data: Bytes,
    ) -> (Pairs<Board>, usize, Bytes) {
        (board, moves.len(), data)
    }

    #[rpc(reply(given))]
    fn borrow(&self, number: Option<&u64>, list: Option<&[u64]>, text: Option<&str>) -> [bool; 3] {
        [number.is_some(), list.is_some(), text.is_some()]
    }

    #[cfg_attr(all(), rpc(name = "conditional"))]
    fn on_condition(&self) {}
}

mod extra {
    use super::Game;

    #[maelstrom::handlers(names(payload = Body, event = Tick, client = Stub, handlers = GameBlock))]
    impl Game {
        #[rpc]
        fn ping(&self) {}

        #[event]
        fn tick(&self) {}
    }
}

fn renamed_types(tally: &Context<Tally>, game: &Context<Game>) {
    let _: TallyStub<'_, _> = tally.peer("n2");
    let _ = (TallyBody::Add { delta: 1 }, TallyTick::Tick);

    let _: extra::Stub<'_, _> = game.peer("n2").extra();
    let _ = (extra::Body::Ping, extra::Tick::Tick);
}

#[test]
fn annotations_read_the_same_messages() {
    let mut node = TestNode::<Game>::new("n1", ["n1", "n2"]);

    for (request, reply) in [
        (json!({"type": "score.add", "delta": 2}), json!({"type": "add_ok", "total": 4})),
        (json!({"type": "count"}), json!({"type": "count_ok", "count": 0})),
        (json!({"type": "wait"}), json!({"type": "wait_ok"})),
        (json!({"type": "conditional"}), json!({"type": "conditional_ok"})),
        (json!({"type": "ping"}), json!({"type": "ping_ok"})),
        (
            json!({"type": "mirror", "board": [[[4, 0], "K"]], "moves": [[[1, 2], "N"]], "data": [8, 3]}),
            json!({"type": "mirror_ok", "board": [[[4, 0], "K"]], "moves": 1, "data": "CAM="}),
        ),
        (
            json!({"type": "borrow", "number": 1, "list": null}),
            json!({"type": "borrow_ok", "given": [true, false, false]}),
        ),
    ] {
        let pending = node.start_request("c1", request);
        node.advance(Duration::from_secs(1));
        assert_eq!(node.reply(pending).unwrap().unwrap(), reply);
    }

    node.send("c1", json!({"type": "score.reset"}));
    assert_eq!(node.request(json!({"type": "total"})).unwrap(), json!({"type": "total_ok", "total": 4}));
}

#[test]
fn a_reliable_message_is_read_from_the_same_batch() {
    let mut node = TestNode::<Game>::new("n1", ["n1", "n2"]);
    let messages = json!([{"type": "credit", "amount": 5}]);

    for _ in 0..2 {
        node.send("n2", json!({"type": "$reliable", "stream": 80712, "first": 0, "messages": messages}));

        let [answer] = node.sent().try_into().unwrap();
        assert_eq!(answer.body.payload, json!({"type": "$reliable_ack", "stream": 80712, "next": 1}));
    }
    assert_eq!(node.state().credits, [5]);
}

#[test]
fn a_reliable_message_is_sent_in_the_same_batch() {
    let mut node = TestNode::<Game>::new("n1", ["n1", "n2"]);
    node.request(json!({"type": "pay"})).unwrap();

    let [batch] = node.sent().try_into().unwrap();
    let stream = batch.body.payload["stream"].as_u64().unwrap();
    let messages = json!([{"type": "credit", "amount": 5}]);
    assert_eq!(
        batch.body.payload,
        json!({"type": "$reliable", "stream": stream, "first": 0, "messages": messages})
    );

    node.send("n2", json!({"type": "$reliable_ack", "stream": stream, "next": 1}));
    node.advance(Duration::from_secs(10));
    assert_eq!(node.sent().len(), 0);
}

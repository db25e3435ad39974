//! Tests that under `TestNode`, a node gets its own requests unless the test answers them.

use std::time::Duration;

use maelstrom::{
    Context, ErrorCode, Handle, Result, oneshot,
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

#[test]
fn a_test_can_wait_before_it_answers() {
    let mut node = start();
    let request = node.start_request("c1", json!({"type": "count_down", "from": 1, "pause_ms": 0}));
    assert!(node.reply(request).is_none());

    node.advance(Duration::from_millis(500));
    assert!(node.reply(request).is_none());

    let call = node.sent().remove(0);
    node.answer(&call, json!({"type": "count_down_ok", "count": 41}));
    assert_eq!(node.reply(request).unwrap().unwrap()["count"], 42);
}

#[test]
fn a_call_that_the_test_has_taken_can_time_out() {
    let mut node = start();
    let request = node.start_request("c1", json!({"type": "count_down", "from": 1, "pause_ms": 0}));

    node.sent();
    node.advance(Duration::from_secs(1));
    assert_eq!(node.reply(request).unwrap().unwrap_err().code(), ErrorCode::Timeout);
}

#[test]
fn a_started_request_is_served_before_its_call_would_time_out() {
    for from in 0..5 {
        for (pause_ms, waited_ms) in [(0, 1_000), (0, 5_000), (10, 5_000)] {
            let mut node = start();
            let payload = json!({"type": "count_down", "from": from, "pause_ms": pause_ms});
            let request = node.start_request("c1", payload);

            node.advance(Duration::from_millis(waited_ms));
            assert_eq!(node.reply(request).unwrap().unwrap()["count"], from);
        }
    }
}

#[derive(Default)]
struct Candidate {
    timeout_ms: u64,
    votes: u64,
    results: Vec<Option<u64>>,
}

#[maelstrom::node]
impl Candidate {
    #[rpc(reply(votes))]
    fn vote(&mut self) -> u64 {
        self.votes += 1;
        self.votes
    }

    #[rpc]
    fn ping() {}

    #[every(100ms)]
    async fn elect(node: &Handle<Self>, ctx: &Context<Self>) {
        let timeout = Duration::from_millis(node.with(|node| node.timeout_ms));
        let result = ctx.peer(ctx.id()).vote().timeout(timeout).await;

        node.with(|node| node.results.push(result.ok()));
    }
}

fn candidate(timeout_ms: u64) -> TestNode<Candidate> {
    let mut node = TestNode::<Candidate>::new("n1", ["n1"]);

    node.state_mut().timeout_ms = timeout_ms;
    node
}

#[test]
fn the_call_of_a_timer_never_times_out() {
    for timeout_ms in [1, 30, 100, 1_000] {
        for step_ms in [7, 100, 3_000] {
            let mut node = candidate(timeout_ms);
            while node.now() < Duration::from_secs(3) {
                node.advance(Duration::from_millis(step_ms));
                node.request(json!({"type": "ping"})).unwrap();
            }

            let results = &node.state().results;
            assert!(!results.is_empty(), "{timeout_ms}, {step_ms}");
            assert!(results.iter().copied().eq((1..).map(Some).take(results.len())), "{results:?}");
        }
    }
}

#[test]
fn a_test_can_still_answer_the_call_of_a_timer() {
    for waited_ms in [100, 150] {
        let mut node = candidate(1_000);
        node.advance(Duration::from_millis(waited_ms));

        let [call] = &node.sent()[..] else { panic!("the timer makes one call") };
        node.answer(call, json!({"type": "vote_ok", "votes": 41}));

        assert_eq!(node.state().results, [Some(41)]);
        assert_eq!(node.state().votes, 0);
    }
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

/// What ends the wait for a call after [`LIMIT`].
#[derive(Clone, Copy, Debug, Default)]
enum Limit {
    #[default]
    Timeout,
    Deadline,
    Within,
    WithinNested,
    WithinOfQuorum,
}

const LIMIT: Duration = Duration::from_millis(200);

/// A node that starts a call in the same step as a sleep, another call and a `within`, which all end after `other_ms`.
#[derive(Default)]
struct Busy {
    limit: Limit,
}

#[maelstrom::node]
impl Busy {
    #[rpc(reply(granted))]
    fn vote() -> bool {
        true
    }

    #[rpc(reply(won))]
    async fn elect(node: &Handle<Self>, ctx: &Context<Self>, other_ms: u64) -> Result<bool> {
        let other = Duration::from_millis(other_ms);
        ctx.spawn(async move |_, ctx| {
            ctx.sleep(other).await;
            Ok(())
        });
        ctx.spawn(async move |_, ctx| {
            ctx.within(other, ctx.peer("n2").vote().timeout(other).into_future()).await.ok();
            Ok(())
        });

        let call = || ctx.peer(ctx.id()).vote();
        match node.with(|node| node.limit) {
            Limit::Timeout => call().timeout(LIMIT).await,
            Limit::Deadline => call().deadline(LIMIT).await,
            Limit::Within => ctx.within(LIMIT, async { call().await }).await,
            Limit::WithinNested => ctx.within(LIMIT, ctx.within(2 * LIMIT, async { call().await })).await,
            Limit::WithinOfQuorum => {
                ctx.within(LIMIT, async { Ok(ctx.peers(ctx.node_ids()).vote().quorum(1).await?[0].1) }).await
            }
        }
    }
}

#[test]
fn only_its_own_deadline_makes_a_call_due() {
    for limit in [Limit::Timeout, Limit::Deadline, Limit::Within, Limit::WithinNested, Limit::WithinOfQuorum]
    {
        for other_ms in [0, 1, 50, 199, 200, 5_000] {
            let mut node = TestNode::<Busy>::new("n1", ["n1", "n2"]);
            node.state_mut().limit = limit;
            let request = node.start_request("c1", json!({"type": "elect", "other_ms": other_ms}));

            node.advance(Duration::from_millis(199));
            assert!(node.reply(request).is_none(), "{limit:?}, {other_ms}");

            node.advance(Duration::from_millis(1));
            assert_eq!(node.reply(request).unwrap().unwrap()["won"], true, "{limit:?}, {other_ms}");
        }
    }
}

/// Only the network paces its loop.
#[derive(Default)]
struct Poller {
    answered: u64,
    failed: u64,
}

#[maelstrom::node]
impl Poller {
    #[rpc]
    fn ping() {}

    #[rpc]
    fn start(ctx: &Context<Self>) {
        ctx.spawn(async |node, ctx| {
            while node.with(|node| node.failed == 0) {
                match ctx.peers(ctx.node_ids()).ping().quorum(1).await {
                    Ok(_) => node.with(|node| node.answered += 1),
                    Err(_) => node.with(|node| node.failed += 1),
                }
            }
            Ok(())
        });
    }
}

#[test]
fn an_endless_loop_of_calls_is_paced_by_their_timeouts() {
    let mut node = TestNode::<Poller>::new("n1", ["n1", "n2"]);
    node.request(json!({"type": "start"})).unwrap();

    node.advance(Duration::from_secs(3));
    assert_eq!((node.state().answered, node.state().failed), (10_003, 0));

    node.advance(Duration::from_secs(2));
    assert_eq!((node.state().answered, node.state().failed), (10_005, 0));
}

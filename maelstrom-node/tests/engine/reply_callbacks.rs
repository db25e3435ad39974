//! `on_reply`, which passes the reply of a call to a callback with the node.

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    time::Duration,
};

use maelstrom::{
    Call, CallError, Context, Error, Handle, Later, Node, NodeId, Part, Result,
    reply::Field,
    testing::{TestNode, Value},
};
use serde::{Deserialize, Serialize};
use serde_json::json;

const SECOND: Duration = Duration::from_secs(1);

#[derive(Debug, Serialize, Deserialize)]
struct Stale {
    term: u64,
}

impl From<Stale> for Error {
    fn from(_: Stale) -> Self {
        Self::abort("stale")
    }
}

#[maelstrom::protocol]
trait Clock {
    #[rpc(reply(time))]
    fn time(&self) -> u64;

    #[rpc]
    fn synchronize(&self);
}

#[derive(Default)]
struct Probe {
    pongs: Vec<u64>,
}

#[maelstrom::node]
impl Probe {
    #[rpc(reply(round))]
    fn ping(&self) -> u64 {
        0
    }

    #[rpc]
    fn probe(&self, ctx: &Context<Self>) {
        ctx.peer("n2").ping().on_reply(|probe, _, reply| probe.pongs.extend(reply));
    }
}

#[derive(Default)]
struct Leader {
    seen: Vec<String>,
    probe: Part<Probe>,
}

#[maelstrom::node(parts(probe: Probe), protocols(Clock), handlers(election))]
impl Leader {
    #[rpc(reply(index))]
    fn append(&self, term: u64) -> u64 {
        term
    }

    #[rpc(typed_error)]
    fn vote(&self) -> Result<(), Stale> {
        Err(Stale { term: 0 })
    }

    #[message]
    fn note() {}

    #[rpc]
    fn one(&mut self, ctx: &Context<Self>, term: u64) {
        ctx.peer("n2").append(term).timeout(SECOND / 10).retries(1).on_reply(move |node, ctx, reply| {
            node.record(ctx, (term, reply));
        });
        ctx.peer("n2").note();
    }

    #[rpc]
    fn several(&mut self, ctx: &Context<Self>) {
        let mut runs = 0;
        ctx.peers(["n2", "n3", "n4", "n2"]).append(1).on_reply(move |node, ctx, reply| {
            runs += 1;
            let index = reply?;
            assert!(index > 0, "planned");

            node.record(ctx, (runs, index));
            Ok(())
        });
    }

    #[rpc]
    fn typed(&self, ctx: &Context<Self>) {
        ctx.peer("n2").vote().on_reply(|node, ctx, reply| {
            if let Err(CallError::Handler(Stale { term })) = reply {
                node.record(ctx, term);
            }
        });
    }

    #[rpc(reply(value))]
    fn increment(&self, ctx: &Context<Self>) -> Later<u64> {
        let (answer, later) = ctx.later();

        ctx.lin_kv().read::<u64>("count").on_reply(move |_, ctx, reply| {
            let old = reply?;
            ctx.seq_kv().write("count", old + 1).on_reply(move |node, ctx, reply| {
                node.record(ctx, old);
                answer.complete(reply.map(|()| old + 1));
            });
            Ok(())
        });
        later
    }

    #[rpc]
    async fn waiting(node: &Handle<Self>, ctx: &Context<Self>) {
        ctx.sleep(SECOND).await;
        node.with(|_| ctx.peer("n2").append(1).on_reply(|node, ctx, reply| node.record(ctx, reply)));
    }

    #[every(60s)]
    fn heartbeat(&self, ctx: &Context<Self>) {
        retried(ctx.peer("n2").append(1)).on_reply(|node, ctx, reply| node.record(ctx, reply));
    }

    #[rpc]
    fn to_part(&self, ctx: &Context<Self>) {
        ctx.peer("n2").probe_part().on_reply(|node, ctx, reply| node.record(ctx, reply));
    }

    #[rpc]
    fn by_part(&self) {
        self.probe.ctx().peer("n2").ping().on_reply(|node, ctx, reply| node.record(ctx, reply));
    }

    #[rpc]
    fn untyped(&self, ctx: &Context<Self>) {
        let call = ctx.rpc::<Value, _>("n2", &json!({"type": "status"}));
        call.on_reply(|node, ctx, reply| node.record(ctx, reply.map(|value| value["up"].as_u64())));
    }

    #[rpc]
    fn unserializable(&mut self, ctx: &Context<Self>) {
        let call = ctx.lin_kv().write("key", std::collections::BTreeMap::from([((1, 2), 3)]));
        call.on_reply(|node, ctx, reply| node.record(ctx, reply.map_err(|error| error.code())));
        self.record(ctx, "returned");
    }

    fn record(&mut self, ctx: &Context<Self>, what: impl std::fmt::Debug) {
        self.seen.push(format!("{}: {what:?}", ctx.sender()));
    }
}

impl LeaderClient<'_, NodeId> {
    fn probe_part(&self) -> Call<u64, Field> {
        self.probe().ping()
    }
}

#[maelstrom::handlers]
impl Clock for Leader {
    fn time(&self) -> u64 {
        0
    }

    fn synchronize(&self, ctx: &Context<Self>) {
        ctx.peer_as::<dyn Clock>("n2").time().on_reply(|node, ctx, reply| node.record(ctx, reply));
    }
}

mod election {
    use maelstrom::Context;

    use super::Leader;

    #[maelstrom::handlers]
    impl Leader {
        #[rpc]
        fn campaign(&self, ctx: &Context<Self>) {
            ctx.peer("n2").append(1).on_reply(|node, ctx, reply| node.record(ctx, reply));
        }
    }
}

fn retried<T, S>(call: Call<T, S>) -> Call<T, S> {
    call.retries(1)
}

fn started(request: Value) -> TestNode<Leader> {
    let mut node = TestNode::new("n1", ["n1", "n2", "n3", "n4"]);
    node.request(request).unwrap();
    node
}

/// Answers the only message that the node has sent.
#[track_caller]
fn answer<N: Node>(node: &mut TestNode<N>, reply: Value) {
    let sent = node.sent();
    assert_eq!(sent.len(), 1, "{sent:?}");
    node.answer(&sent[0], reply);
}

#[test]
fn the_request_leaves_in_order_and_its_callback_runs_once() {
    let mut node = started(json!({"type": "one", "term": 4}));
    let sent = node.sent();
    let payloads: Vec<_> = sent.iter().map(|message| message.body.payload.clone()).collect();
    assert_eq!(payloads, [json!({"type": "append", "term": 4}), json!({"type": "note"})]);

    node.answer(&sent[0], json!({"type": "append_ok", "index": 7}));
    node.answer(&sent[0], json!({"type": "append_ok", "index": 8}));
    node.advance(10 * SECOND);
    assert_eq!(node.state().seen, ["n2: (4, Ok(7))"]);
    assert_eq!(node.logs(), [""; 0]);
}

#[test]
fn the_callback_gets_the_timeout_of_the_last_attempt() {
    let mut node = started(json!({"type": "one", "term": 4}));
    node.advance(10 * SECOND);

    assert_eq!(node.sent().len(), 3);
    assert_eq!(node.state().seen, ["n2: (4, Err(timeout (0): no reply from n2 within 100ms))"]);
}

#[test]
fn the_callback_runs_for_each_peer_despite_errors_and_panics() {
    let mut node = started(json!({"type": "several"}));
    let sent = node.sent();
    assert_eq!(sent.iter().map(|message| message.dest.as_str()).collect::<Vec<_>>(), ["n2", "n3", "n4"]);

    node.answer(&sent[2], json!({"type": "error", "code": 14, "text": "no"}));
    let logs = node.logs();
    let failure =
        format!("a spawned task failed: request `append` to n4: abort (14): no (spawned at {}:", file!());
    assert!(matches!(&logs[..], [line] if line.starts_with(&failure)), "{logs:?}");

    // A `TestNode` passes the node's panic on.
    let panics = || node.answer(&sent[0], json!({"type": "append_ok", "index": 0}));
    catch_unwind(AssertUnwindSafe(panics)).unwrap_err();

    node.answer(&sent[1], json!({"type": "append_ok", "index": 5}));
    assert_eq!(node.state().seen, ["n3: (3, 5)"]);
}

#[test]
fn the_callback_gets_a_typed_error() {
    let mut node = started(json!({"type": "typed"}));
    answer(&mut node, json!({"type": "error", "code": 14, "detail": {"term": 9}}));

    assert_eq!(node.state().seen, ["n2: 9"]);
}

#[test]
fn callbacks_of_services_can_nest_and_answer_the_request() {
    let mut node = TestNode::<Leader>::new("n1", ["n1"]);
    let request = node.start_request("c1", json!({"type": "increment"}));
    answer(&mut node, json!({"type": "read_ok", "value": 2}));
    answer(&mut node, json!({"type": "write_ok"}));

    assert_eq!(node.reply(request).unwrap().unwrap(), json!({"type": "increment_ok", "value": 3}));
    assert_eq!(node.state().seen, ["seq-kv: 2"]);
}

#[test]
fn a_timer_and_an_async_handler_can_add_a_callback() {
    let mut node = TestNode::<Leader>::new("n1", ["n1", "n2"]);
    node.start_request("c1", json!({"type": "waiting"}));

    for (index, wait) in [(1, SECOND), (2, 59 * SECOND)] {
        node.advance(wait);
        answer(&mut node, json!({"type": "append_ok", "index": index}));
    }
    assert_eq!(node.state().seen, ["n2: Ok(1)", "n2: Ok(2)"]);
}

#[test]
fn the_callback_gets_its_own_node_whichever_client_has_made_the_call() {
    for (request, reply, seen) in [
        ("campaign", json!({"type": "append_ok", "index": 1}), "n2: Ok(1)"),
        ("synchronize", json!({"type": "time_ok", "time": 2}), "n2: Ok(2)"),
        ("to_part", json!({"type": "ping_ok", "round": 3}), "n2: Ok(3)"),
        ("by_part", json!({"type": "ping_ok", "round": 4}), "n2: Ok(4)"),
        ("untyped", json!({"type": "status_ok", "up": 5}), "n2: Ok(Some(5))"),
    ] {
        let mut node = started(json!({"type": request}));
        answer(&mut node, reply);
        assert_eq!(node.state().seen, [seen]);
    }
}

#[test]
fn the_callback_of_a_part_gets_the_part() {
    let mut node = started(json!({"type": "probe"}));
    answer(&mut node, json!({"type": "ping_ok", "round": 6}));

    assert_eq!(node.state().probe.borrow().pongs, [6]);
}

#[test]
fn a_call_that_fails_at_once_runs_its_callback_after_the_handler() {
    let node = started(json!({"type": "unserializable"}));

    assert_eq!(node.state().seen, [r#"c1: "returned""#, "lin-kv: Err(Crash)"]);
}

#[test]
#[should_panic(
    expected = "takes a `engine::reply_callbacks::Leader`, but the call was not made with the context of such a node"
)]
fn a_client_without_a_node_is_refused() {
    TestNode::<Leader>::new("n1", ["n1"])
        .run(async |leader| leader.append(1).on_reply(|_: &mut Leader, _, _| {}));
}

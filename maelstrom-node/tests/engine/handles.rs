//! `async` handlers that take a `Handle`, beside handlers that take `&mut self`.

#![allow(clippy::unused_async, reason = "some test only how an `async` handler begins")]

use std::{cell::Cell, collections::BTreeSet, fmt::Debug};

use maelstrom::{
    Context, ErrorCode, Gossip, Handle, Node, Part, Result,
    driver_api::{RuntimeHashes, StateHash, untyped, untyped_mut},
    engine::EngineOptions,
    oneshot,
    testing::{TestNode, Value, json},
};
use test_support::time::ms;

use crate::support::{Host, INIT};

#[derive(Debug, Default)]
struct Diary {
    lines: Vec<String>,
    waiting: Vec<oneshot::Sender<u64>>,
}

/// Writes a line when it is dropped.
struct Farewell<'h>(&'h Handle<Diary>);

impl Drop for Farewell<'_> {
    fn drop(&mut self) {
        self.0.with(|diary| diary.write("dropped"));
    }
}

#[maelstrom::node(handlers(elsewhere))]
impl Diary {
    #[init]
    async fn new(ctx: &Context<Self>) -> Self {
        ctx.spawn(async |node, _| {
            node.with(|diary| diary.write("spawned by init"));
            Ok(())
        });
        Self::default()
    }

    #[rpc]
    fn write(&mut self, line: &str) {
        self.lines.push(line.to_owned());
    }

    #[rpc(reply(count))]
    async fn copy(node: &Handle<Self>, ctx: &Context<Self>) -> Result<usize> {
        node.with(|diary| diary.write("asking"));
        let line: String = ctx.lin_kv().read("line").await?;

        Ok(node.with(|diary| {
            diary.write(&line);
            diary.lines.len()
        }))
    }

    #[message]
    async fn hint(node: &Handle, ctx: &Context) {
        Self::slowly(node, ctx, "message").await;
    }

    #[event]
    async fn slowly(node: &Handle<Self>, ctx: &Context<Self>, line: &'static str) {
        node.with(|diary| diary.write(line));
        ctx.sleep(ms(10)).await;
        node.with(|diary| diary.write(&format!("{line} again")));
    }

    #[event]
    fn quickly(&mut self) {
        self.write("quickly");
    }

    #[rpc]
    async fn nest(node: &Handle<Self>) {
        node.with(|_| node.with(|diary| diary.write("nested")));
    }

    #[rpc(reply(value))]
    async fn wait(node: &Handle<Self>) -> Result<u64> {
        let _farewell = Farewell(node);
        let (sender, receiver) = oneshot::channel();

        node.with(|diary| diary.waiting.push(sender));
        Ok(receiver.await?)
    }

    #[rpc]
    fn forget(&mut self) {
        self.waiting.clear();
    }

    #[shutdown]
    async fn close(node: &Handle<Self>, ctx: &Context<Self>) {
        Self::slowly(node, ctx, "closing").await;
    }
}

mod elsewhere {
    use maelstrom::{Context, Handle};

    #[maelstrom::handlers]
    impl super::Diary {
        #[every(10s)]
        async fn tick(node: &Handle<Self>, ctx: &Context<Self>) {
            Self::slowly(node, ctx, "timer").await;
        }
    }
}

fn start<N: Node<Config = ()>>() -> TestNode<N> {
    TestNode::new("n1", ["n1", "n2"])
}

fn empty_diary() -> TestNode<Diary> {
    let mut node = start::<Diary>();

    assert_eq!(std::mem::take(&mut node.state_mut().lines), ["spawned by init"]);
    node
}

/// Answers the only request that the node has sent.
fn answer_read<N: Node>(node: &mut TestNode<N>, value: impl Into<Value>) {
    let [read] = &node.sent()[..] else { panic!("expected one request") };
    node.answer(read, json!({"type": "read_ok", "value": value.into()}));
}

#[test]
fn other_handlers_change_the_node_while_one_waits() {
    let mut node = empty_diary();

    let copy = node.start_request("c1", json!({"type": "copy"}));
    node.request(json!({"type": "write", "line": "meanwhile"})).unwrap();
    answer_read(&mut node, "copied");

    assert_eq!(node.reply(copy).unwrap().unwrap()["count"], 3);
    assert_eq!(node.state().lines, ["asking", "meanwhile", "copied"]);
}

#[test]
fn messages_timers_in_other_blocks_and_shutdown_take_a_handle() {
    let mut node = empty_diary();

    node.send("n2", json!({"type": "hint"}));
    node.advance(ms(10_010));
    node.shutdown().unwrap();

    let expected = ["message", "message again", "timer", "timer again", "closing", "closing again"];
    assert_eq!(node.state().lines, expected);
}

#[test]
fn a_later_event_of_the_same_step_does_not_overtake() {
    let mut node = empty_diary();

    node.context("n1").after(ms(1), DiaryEvent::Slowly { line: "slowly" });
    node.context("n1").after(ms(1), DiaryEvent::Quickly);
    node.advance(ms(1));

    assert_eq!(node.state().lines, ["slowly", "quickly"]);
}

#[test]
fn nested_access_fails_clearly_and_the_node_goes_on() {
    let mut node = empty_diary().allow_failures();

    let error = node.request(json!({"type": "nest"})).unwrap_err();
    assert!(error.text().contains("within another `with`"), "{error}");

    node.send("n2", json!({"type": "hint"}));
    assert_eq!(node.state().lines, ["message"]);
}

#[test]
fn a_dropped_sender_is_an_indefinite_error() {
    let mut node = empty_diary();

    let wait = node.start_request("c1", json!({"type": "wait"}));
    node.request(json!({"type": "forget"})).unwrap();

    assert_eq!(node.reply(wait).unwrap().unwrap_err().code(), ErrorCode::Crash);
}

#[test]
fn the_locals_of_a_handler_reach_the_node_when_that_ends() {
    let mut node = empty_diary();

    node.start_request("c1", json!({"type": "wait"}));
    node.shutdown().unwrap();

    assert_eq!(node.state().lines, ["closing", "closing again", "dropped"]);
}

/// A part whose handlers share it.
#[derive(Debug, Default)]
struct Cells {
    last: Cell<u64>,
}

#[maelstrom::node]
impl Cells {
    #[rpc]
    async fn load(&self, ctx: &Context<Self>) -> Result<()> {
        self.last.set(ctx.lin_kv().read("last").await?);
        Ok(())
    }
}

#[derive(Debug, Default)]
struct Owner<T> {
    diary: Part<Diary>,
    cells: Part<Cells>,
    seen: Gossip<BTreeSet<u64>>,
    extra: T,
}

#[maelstrom::node(gossip(seen), parts(diary: Diary as "diary.", cells: Cells))]
impl<T: Debug + Default + 'static> Owner<T> {
    #[rpc]
    async fn both(node: &Handle<Self>) -> Result<()> {
        let (diary, ctx) = node.with(|owner| Part::detached(&owner.diary));
        Diary::copy(&diary, &ctx).await?;

        let (cells, ctx) = node.with(|owner| Part::detached(&owner.cells));
        cells.load(&ctx).await?;

        node.with(|owner| {
            owner.extra = T::default();
            owner.seen.insert(cells.last.get());
        });
        Ok(())
    }
}

#[test]
fn a_part_handles_messages_while_one_of_its_handlers_waits() {
    let mut node = start::<Owner<u8>>();

    let copy = node.start_request("c1", json!({"type": "diary.copy"}));
    node.request(json!({"type": "diary.write", "line": "meanwhile"})).unwrap();
    node.state().diary.borrow_mut().write("by the owner");
    answer_read(&mut node, "copied");

    node.reply(copy).unwrap().unwrap();
    assert_eq!(node.state().diary.borrow().lines[1..], ["asking", "meanwhile", "by the owner", "copied"]);
}

#[test]
fn an_owner_awaits_its_parts_and_gossips_the_result() {
    let mut node = start::<Owner<u8>>();

    let both = node.start_request("c1", json!({"type": "both"}));
    answer_read(&mut node, "copied");
    answer_read(&mut node, 7777);
    node.reply(both).unwrap().unwrap();
    node.advance(ms(500));

    assert_eq!(node.state().diary.borrow().lines.last().unwrap(), "copied");
    assert!(
        node.sent().iter().any(|sent| sent.dest == "n2" && sent.body.payload.to_string().contains("7777"))
    );
    assert_eq!(node.logs(), [""; 0]);
}

#[derive(Debug, Default)]
struct Forgetful {
    listed: Part<Cells>,
    _forgotten: Part<Diary>,
}

#[maelstrom::node(parts(listed: Cells))]
impl Forgetful {
    #[init]
    async fn new(ctx: &Context<Self>) -> Self {
        drop(Part::<Cells>::default());
        ctx.sleep(ms(1)).await;
        Self::default()
    }
}

#[test]
fn a_part_that_is_not_listed_is_logged_at_the_start() {
    let mut node = TestNode::<Forgetful>::before_handshake((), 0);

    node.start_request("c0", json!({"type": "init", "node_id": "n1", "node_ids": ["n1"]}));
    let _of_the_test = Part::<Cells>::default();
    node.advance(ms(1));

    let expected = "a part never starts: `engine::handles::Forgetful` has a `Part<engine::handles::Diary>` that is not listed in \
                    `#[maelstrom::node(parts(field: Type))]`";
    assert_eq!(node.logs(), [expected]);
}

/// Returns the hashes of a node in which `wait` has begun in a step with this name.
fn hashes_while_waiting(step: u64) -> (StateHash, Option<RuntimeHashes>) {
    let mut host = Host::<Diary>::with_options(EngineOptions::new(0).fingerprints(false));
    host.line(INIT);

    untyped_mut(&mut host.engine).begin_observed_step(step, 0);
    host.body(r#"{"type":"wait","msg_id":2}"#);
    (untyped(&host.engine).hash_state(), untyped(&host.engine).hash_runtime(host.now))
}

/// The model checker names a step by the state before it, which is what the handler can have read.
#[test]
fn states_differ_by_what_a_waiting_handler_can_have_read() {
    let [first, second] = [1, 2].map(hashes_while_waiting);

    assert_eq!(first, hashes_while_waiting(1));
    assert_eq!(first.0, second.0);
    assert_ne!(first.1, second.1);
}

//! Tests that error 11 frees an idempotency key only if its handler has had no effect.

use std::{collections::BTreeSet, future::poll_fn, task::Poll, time::Duration};

use maelstrom::{
    Context, Durable, DurableMap, Error, ErrorCode, Gossip, Later, Reply, Result, Task, Timer,
    engine::{Engine, EngineOptions},
    oneshot,
    testing::{TestNode, Value, json},
};

const HOUR: Duration = Duration::from_secs(3_600);

const EFFECTS: [&str; 14] = [
    "value",
    "entry",
    "storage",
    "gossip",
    "message",
    "reliable",
    "timer",
    "callback",
    "inject",
    "spawn",
    "wake",
    "cancel timer",
    "cancel task",
    "reply",
];
const NO_EFFECTS: [&str; 3] = ["nothing", "touch", "log"];

#[derive(Default)]
struct Desk {
    value: Durable<u64>,
    map: DurableMap<u64, u64>,
    seen: Gossip<BTreeSet<u64>>,
    timer: Option<Timer>,
    task: Option<Task<()>>,
    reply: Option<Reply<()>>,
    alarm: Option<oneshot::Sender<()>>,
    runs: u64,
}

#[maelstrom::node(not_atomic, durable(value, map), gossip(seen))]
impl Desk {
    #[rpc]
    fn prepare(&mut self, ctx: &Context<Self>) -> Later<()> {
        self.seen.insert(0);
        self.timer = Some(ctx.after(HOUR, DeskEvent::Ring));
        self.task = Some(ctx.spawn(async |_, _| std::future::pending().await));

        let (alarm, ringing) = oneshot::channel();
        self.alarm = Some(alarm);
        ctx.spawn(async |_, _| Ok(ringing.await.is_ok()));

        let (reply, later) = ctx.later();
        self.reply = Some(reply);
        later
    }

    #[rpc]
    fn refuse(&mut self, ctx: &Context<Self>, ways: Vec<String>) -> Result<()> {
        self.runs += 1;

        for way in ways {
            match way.as_str() {
                "value" => *self.value += 1,
                "entry" => _ = self.map.insert(self.runs, 1),
                "storage" => _ = ctx.storage().append(&1)?,
                "gossip" => _ = self.seen.insert(self.runs),
                "message" => ctx.send("n2", &json!({"type": "news"})),
                "reliable" => ctx.peer("n2").tell()?,
                "timer" => _ = ctx.after(HOUR, DeskEvent::Ring),
                "callback" => ctx.callback(|()| DeskEvent::Ring)(()),
                "inject" => ctx.injector().inject(DeskEvent::Ring).unwrap(),
                "spawn" => _ = ctx.spawn(async |_, _| Ok(())),
                "wake" => self.alarm = None,
                "cancel timer" => _ = self.timer.as_ref().unwrap().cancel(),
                "cancel task" => self.task.as_ref().unwrap().cancel(),
                "reply" => self.reply = None,
                "touch" => *self.value += 0,
                "log" => ctx.log("busy"),
                _ => {}
            }
        }
        Err(Error::temporarily_unavailable("busy"))
    }

    /// Leaves an injected event, and a task that is always ready.
    #[rpc]
    fn get_busy(ctx: &Context<Self>) {
        ctx.injector().inject(DeskEvent::Ring).unwrap();
        ctx.spawn(async |_, _| {
            poll_fn(|cx| {
                cx.waker().wake_by_ref();
                Poll::<Result<()>>::Pending
            })
            .await
        });
    }

    #[event]
    fn ring() {}

    #[message(reliable)]
    fn tell() {}
}

fn keyed(request: &Value) -> Value {
    json!({"type": "$once", "key": "k", "request": request})
}

#[test]
fn a_retry_runs_the_handler_only_if_that_has_had_no_effect() {
    let all = || EFFECTS.into_iter().chain(NO_EFFECTS);

    for ways in all().flat_map(|first| all().map(move |second| [first, second])) {
        let is_free = ways.iter().all(|way| NO_EFFECTS.contains(way));
        let request = keyed(&json!({"type": "refuse", "ways": ways}));
        let mut node = TestNode::<Desk>::new("n1", ["n1", "n2"]);
        node.start_request("c2", json!({"type": "prepare"}));
        node.advance(Duration::ZERO);

        for _ in 0..3 {
            assert_eq!(node.request(&request).unwrap_err().code(), ErrorCode::TemporarilyUnavailable);
        }
        assert_eq!(node.state().runs, if is_free { 3 } else { 1 }, "{ways:?}");

        node.restart();
        node.request(&request).unwrap_err();
        assert_eq!(node.state().runs, u64::from(is_free), "{ways:?} after a restart");
    }
}

#[test]
fn waiting_tasks_and_events_neither_hide_an_effect_nor_count_as_one() {
    for way in EFFECTS.into_iter().chain(NO_EFFECTS) {
        let request = keyed(&json!({"type": "refuse", "ways": [way]}));
        let init = json!({"type": "init", "node_id": "n1", "node_ids": ["n1", "n2"]});
        let bodies =
            [init, json!({"type": "prepare"}), json!({"type": "get_busy"}), request.clone(), request];
        let mut engine = Engine::<Desk>::new((), EngineOptions::new(0));

        for (msg_id, mut body) in bodies.into_iter().enumerate() {
            body["msg_id"] = msg_id.into();
            engine.receive(
                Duration::ZERO,
                json!({"src": "c1", "dest": "n1", "body": body}).to_string().as_bytes(),
            );
        }
        assert_eq!(engine.state().unwrap().runs, if NO_EFFECTS.contains(&way) { 2 } else { 1 }, "{way}");
    }
}

#[derive(Default)]
struct PlainBranch {
    debits: u64,
}

#[maelstrom::node]
impl PlainBranch {
    #[rpc]
    fn pay(&mut self, ctx: &Context<Self>) -> Result<()> {
        self.debits += 1;
        ctx.peer("n2").credit("x".repeat(1_000_000))
    }

    #[message(reliable)]
    fn credit(memo: String) {
        drop(memo);
    }
}

#[test]
fn the_error_of_a_full_queue_does_not_repeat_the_change_of_a_plain_field() {
    let mut node = TestNode::<PlainBranch>::new("n1", ["n1", "n2"]);
    let pay = json!({"type": "pay"});
    assert_eq!((0..5).filter(|_| node.request(&pay).is_ok()).count(), 4);

    for _ in 0..3 {
        node.request(keyed(&pay)).unwrap_err();
    }
    assert_eq!(node.state().debits, 6);
}

#[derive(Default)]
struct CarefulBranch {
    debits: Durable<u64>,
}

#[maelstrom::node(not_atomic, durable(debits))]
impl CarefulBranch {
    #[rpc]
    fn pay(&mut self, ctx: &Context<Self>) -> Result<()> {
        ctx.peer("n2").credit("x".repeat(1_000_000))?;
        *self.debits += 1;
        Ok(())
    }

    #[rpc]
    fn give_up(ctx: &Context<Self>) {
        ctx.cancel_reliable("n2");
    }

    #[message(reliable)]
    fn credit(memo: String) {
        drop(memo);
    }
}

#[test]
fn a_retry_succeeds_once_the_queue_has_room() {
    let mut node = TestNode::<CarefulBranch>::new("n1", ["n1", "n2"]);
    let pay = json!({"type": "pay"});
    assert_eq!((0..5).filter(|_| node.request(&pay).is_ok()).count(), 4);
    node.request(keyed(&pay)).unwrap_err();

    node.request(json!({"type": "give_up"})).unwrap();
    node.request(keyed(&pay)).unwrap();
    assert_eq!(*node.state().debits, 5);
}

//! Tests that events without a delay are stored with the reply of the handler that has caused them. `CASES` sets the number
//! of generated cases.

use std::time::Duration;

use maelstrom::{
    Context, Durable, Handle, Part,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng, seq::IndexedRandom},
    storage::Snapshot,
    testing::TestNode,
};
use serde_json::json;

use crate::support::Machine;

const PAUSE: Duration = Duration::from_millis(1);

/// How each event of a chain causes the next one, from the last to the first.
type Ways = Vec<String>;

struct Mailbox {
    deliver: Box<dyn Fn(Ways)>,
}

#[maelstrom::node]
impl Mailbox {
    #[init]
    fn new(deliver: Box<dyn Fn(Ways)>) -> Self {
        Self { deliver }
    }

    #[rpc]
    fn say(&self, ways: Ways) {
        (self.deliver)(ways);
    }

    #[rpc]
    async fn say_later(node: &Handle<Self>, ctx: &Context<Self>, ways: Ways) {
        ctx.sleep(PAUSE).await;
        node.with(|mailbox| mailbox.say(ways));
    }
}

struct Chat {
    mailbox: Part<Mailbox>,
    lines: Durable<usize>,
    /// The number of lines that each `note` has found.
    found: Vec<usize>,
}

#[maelstrom::node(not_atomic, parts(mailbox: Mailbox), durable(lines))]
impl Chat {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        let mailbox = Part::new(ctx.callback(|ways| ChatEvent::Deliver { ways }));
        Self { mailbox, lines: Durable::default(), found: Vec::new() }
    }

    #[event]
    fn deliver(&mut self, ctx: &Context<Self>, mut ways: Ways) {
        match ways.pop().as_deref() {
            None => *self.lines += 1,
            Some("callback") => self.mailbox.borrow().say(ways),
            Some("for ever") => self.mailbox.borrow().say(vec!["for ever".into()]),
            Some("timer") => _ = ctx.after(Duration::ZERO, ChatEvent::Deliver { ways }),
            Some("reset") => _ = ctx.after(PAUSE, ChatEvent::Deliver { ways }).reset(Duration::ZERO),
            Some("handle") => _ = ctx.after(Duration::ZERO, ChatEvent::Relay { ways }),
            Some("cancelled") => {
                ctx.after(Duration::ZERO, ChatEvent::Deliver { ways: Ways::new() }).cancel();
                self.deliver(ctx, ways);
            }
            Some("task") => {
                ctx.spawn(async |node, _| {
                    node.with(|chat| chat.mailbox.borrow().say(ways));
                    Ok(())
                });
            }
            Some(other) => unreachable!("{other}"),
        }
    }

    #[event]
    async fn relay(node: &Handle<Self>, ctx: &Context<Self>, ways: Ways) {
        std::future::ready(()).await;
        node.with(|chat| chat.deliver(ctx, ways));
    }

    #[rpc]
    fn send_notes(ctx: &Context<Self>) {
        for _ in 0..3 {
            ctx.peer("n1").note().unwrap();
        }
    }

    #[message(reliable)]
    fn note(&mut self) {
        self.found.push(*self.lines);
        self.mailbox.borrow().say(Ways::new());
    }
}

fn stored_lines(machine: &Machine) -> usize {
    *Machine::started::<Chat>(&machine.disk).node::<Chat>().lines
}

#[test]
fn after_each_step_the_disk_has_every_acknowledged_line() {
    let all_ways = ["callback", "timer", "reset", "handle", "cancelled", "task"];

    for seed in 0..std::env::var("CASES").map_or(100, |cases| cases.parse().unwrap()) {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut machine = Machine::started::<Chat>(&Snapshot::default());
        let (mut asked, mut acknowledged) = (0, 0);

        for step in 0..20 {
            let ways: Vec<_> = (0..rng.random_range(0..16)).map(|_| all_ways.choose(&mut rng)).collect();

            match step {
                ..17 if rng.random_bool(0.7) => {
                    let kind = ["say", "say_later"].choose(&mut rng);
                    machine.receive(json!({"type": kind, "ways": ways}));
                    asked += 1;
                }
                17 => machine.engine.shutdown(Duration::ZERO),
                _ => _ = machine.tick(),
            }

            acknowledged += machine.flush().len();
            assert_eq!(stored_lines(&machine), acknowledged, "case {seed}, step {step}");
        }
        assert_eq!(acknowledged, asked, "case {seed}");
    }
}

#[test]
fn a_long_chain_of_callbacks_is_one_step() {
    let mut machine = Machine::started::<Chat>(&Snapshot::default());
    machine.receive(json!({"type": "say", "ways": vec!["callback"; 1_000]}));
    machine.flush();

    assert_eq!(stored_lines(&machine), 1);
}

#[test]
fn an_endless_chain_is_logged_once_and_blocks_no_request() {
    let mut machine = Machine::started::<Chat>(&Snapshot::default());
    machine.receive(json!({"type": "say", "ways": ["for ever"]}));
    assert!(machine.tick());
    machine.receive(json!({"type": "say", "ways": []}));

    assert_eq!(machine.flush().len(), 2);
    assert_eq!(machine.output.logs.len(), 1);
    assert_eq!(stored_lines(&machine), 1);
}

#[test]
fn a_callback_runs_before_the_next_reliable_message_of_a_batch() {
    let mut sender = TestNode::<Chat>::new("n2", ["n1", "n2"]);
    sender.request(json!({"type": "send_notes"})).unwrap();

    let mut receiver = TestNode::<Chat>::new("n1", ["n1", "n2"]);
    receiver.send("n2", &sender.sent()[0].body.payload);

    assert_eq!(receiver.state().found, [0, 1, 2]);
}

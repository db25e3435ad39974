//! Measures the overhead of `atomic`, waiters and durable timers on a request that changes two entries.

use std::time::Duration;

use maelstrom::{
    Context, DurableMap, DurableTimers, Error, Handle, Node, Result,
    engine::Engine,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
};
use serde_json::{Value, json};

use crate::{disk, micros, print_rounds, start};

const MAX_WAITERS: usize = 10_000;
const HOUR: Duration = Duration::from_secs(3_600);

type Stock = DurableMap<String, i64>;

#[derive(Default)]
struct Plain {
    stock: Stock,
}

#[maelstrom::node(not_atomic, durable(stock))]
impl Plain {
    #[rpc]
    fn exchange(&mut self, from: String, to: String, fails: bool) -> Result<()> {
        exchange(&mut self.stock, from, to, fails)
    }
}

#[derive(Default)]
struct Atomic {
    stock: Stock,
}

#[maelstrom::node(atomic, durable(stock))]
impl Atomic {
    #[rpc]
    fn exchange(&mut self, from: String, to: String, fails: bool) -> Result<()> {
        exchange(&mut self.stock, from, to, fails)
    }

    #[rpc]
    async fn watch(node: &Handle<Self>, item: String) {
        node.until_entry(HOUR, |shop| &shop.stock, item, |count| count.is_some()).await;
    }
}

#[derive(Default)]
struct Timed {
    stock: Stock,
    timers: DurableTimers<usize>,
}

#[maelstrom::node(atomic, durable(stock, timers(on_due = ring)))]
impl Timed {
    #[rpc]
    fn exchange(&mut self, from: String, to: String, fails: bool) -> Result<()> {
        exchange(&mut self.stock, from, to, fails)
    }

    #[loaded]
    fn set_timers(&mut self, ctx: &Context<Self>) {
        for key in 0..self.stock.len() {
            self.timers.after(ctx, key, HOUR);
        }
    }

    #[event]
    fn ring(_key: usize) {}
}

fn exchange(stock: &mut Stock, from: String, to: String, fails: bool) -> Result<()> {
    *stock.entry(from).or_default() -= 1;
    *stock.entry(to).or_default() += 2;

    if fails { Err(Error::precondition_failed("it is sold out")) } else { Ok(()) }
}

pub(crate) fn compare(keys: usize, requests: u32) {
    let mut load = Load { keys, requests, rng: ChaCha8Rng::seed_from_u64(0) };
    let mut atomic = start::<Atomic>(disk(keys));

    let mut plain = start::<Plain>(disk(keys));
    print("with `atomic`", "without", || (load.micros(&mut atomic, false), load.micros(&mut plain, false)));
    print("and failing", "a success", || (load.micros(&mut atomic, true), load.micros(&mut atomic, false)));
    drop(plain);

    let (mut watched, waiters) = (start::<Atomic>(disk(keys)), keys.min(MAX_WAITERS));
    for item in 0..waiters {
        watched.receive_str(
            Duration::ZERO,
            &line(json!({"type": "watch", "item": format!("item {item}, used")})),
        );
    }
    assert_eq!(watched.output_len(), 0);

    let what = format!("beside {waiters} waiters");
    print(&what, "without", || (load.micros(&mut watched, false), load.micros(&mut atomic, false)));
    drop(watched);

    let (mut timed, what) = (start::<Timed>(disk(keys)), format!("beside {keys} timers"));
    print(&what, "without", || (load.micros(&mut timed, false), load.micros(&mut atomic, false)));
}

struct Load {
    keys: usize,
    requests: u32,
    rng: ChaCha8Rng,
}

impl Load {
    fn micros<N: Node>(&mut self, engine: &mut Engine<N>, fails: bool) -> f64 {
        let mut item = || format!("item {}", self.rng.random_range(0..self.keys));
        let request = |_| line(json!({"type": "exchange", "from": item(), "to": item(), "fails": fails}));
        let lines: Vec<String> = (0..self.requests).map(request).collect();

        micros(engine, &lines, |writes| writes.is_empty() == fails)
    }
}

fn print(what: &str, baseline: &str, round: impl FnMut() -> (f64, f64)) {
    print_rounds(&format!("  changing two entries {what}"), baseline, round);
}

pub(crate) fn line(mut body: Value) -> String {
    body["msg_id"] = 2.into();
    json!({"src": "c1", "dest": "n1", "body": body}).to_string()
}

//! What `atomic`, waiters and durable timers add to a request that changes two entries.

use std::time::Duration;

use maelstrom::{
    Context, DurableMap, DurableTimers, Error, Handle, Node, Result,
    engine::{Engine, Output},
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
};
use serde_json::{Value, json};
use test_support::measure::{median, own_cpu};

use crate::{ROUNDS, disk, start};

const MAX_WAITERS: usize = 10_000;
const HOUR: Duration = Duration::from_secs(3_600);

type Stock = DurableMap<String, i64>;

#[derive(Default)]
struct Plain {
    stock: Stock,
}

#[maelstrom::node(durable(stock))]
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
    /// Returns the CPU time of a request, with all that a host asks after it.
    fn micros<N: Node>(&mut self, engine: &mut Engine<N>, fails: bool) -> f64 {
        let mut item = || format!("item {}", self.rng.random_range(0..self.keys));
        let request = |_| line(json!({"type": "exchange", "from": item(), "to": item(), "fails": fails}));
        let lines: Vec<String> = (0..self.requests).map(request).collect();
        let mut output = Output::default();

        let (time, ()) = own_cpu(|| {
            for line in &lines {
                engine.receive_str(Duration::ZERO, line);
                engine.take_output(&mut output);

                assert_eq!(output.writes.is_empty(), fails);
                assert_ne!(engine.deadline(), Some(Duration::ZERO));
            }
        });
        time.as_secs_f64() * 1e6 / f64::from(self.requests)
    }
}

fn print(what: &str, baseline: &str, round: impl FnMut() -> (f64, f64)) {
    let rounds: Vec<_> = std::iter::repeat_with(round).take(ROUNDS).collect();
    let micros = median(rounds.iter().map(|(micros, _)| *micros));
    let ratio = median(rounds.iter().map(|(micros, baseline)| micros / baseline));

    println!("  changing two entries {what}: {micros:.2} µs, {ratio:.2} times as much as {baseline}");
}

pub(crate) fn line(mut body: Value) -> String {
    body["msg_id"] = 2.into();
    json!({"src": "c1", "dest": "n1", "body": body}).to_string()
}

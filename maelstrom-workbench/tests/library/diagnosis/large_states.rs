//! A diagnosis formats only the states that it shows, and is not lost in the operations of other nodes.

use std::{
    fmt,
    sync::atomic::{AtomicU64, Ordering::Relaxed},
    time::Duration,
};

use maelstrom::Context;
use maelstrom_workbench::Simulation;

use crate::support::panics::panic_of;

static BYTES: AtomicU64 = AtomicU64::new(0);

/// Stands for a map of 70,000 entries, and is cheaper to format.
#[derive(Default)]
struct Table;

impl fmt::Debug for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let row = "x".repeat(1_000);
        for _ in 0..1_000 {
            BYTES.fetch_add(1_000, Relaxed);
            f.write_str(&row)?;
        }
        Ok(())
    }
}

#[derive(Debug, Default)]
#[expect(dead_code, reason = "only `Debug` reads the table")]
struct Clock {
    ticks: u64,
    table: Table,
}

#[maelstrom::node]
impl Clock {
    #[rpc]
    fn ping(&self) {}

    #[every(10ms)]
    fn tick(&mut self) {
        self.ticks += 1;
    }
}

#[test]
fn formatting_is_bounded() {
    let report = Simulation::<Clock>::without_model()
        .nodes(1)
        .load(|clock, _| clock.ping().into())
        .rate(1.0)
        .time_limit(Duration::from_secs(20))
        .diagnosis_time(Duration::ZERO)
        .always("young", |nodes| nodes.iter().all(|node| node.ticks < 1_800))
        .run();
    panic_of(|| report.assert_valid());

    let megabytes = BYTES.load(Relaxed) / 1_000_000;
    assert!(megabytes <= 300, "{megabytes} MB of states were formatted");
}

static STARTS: AtomicU64 = AtomicU64::new(0);
static DESCRIPTIONS: AtomicU64 = AtomicU64::new(0);
const LIMIT: u64 = 20;

struct Tally {
    count: u64,
}

/// Only the last step of a run has a state beyond the limit.
impl fmt::Debug for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        DESCRIPTIONS.fetch_add(u64::from(self.count >= LIMIT), Relaxed);
        f.debug_struct("Tally").field("count", &self.count).finish()
    }
}

#[maelstrom::node]
impl Tally {
    #[init]
    fn new() -> Self {
        STARTS.fetch_add(1, Relaxed);
        Self { count: 0 }
    }

    #[rpc]
    fn add(&mut self) {
        self.count += 1;
    }
}

#[test]
fn attempts_describe_no_states() {
    let report = Simulation::<Tally>::without_model()
        .nodes(3)
        .load(|tally, _| tally.add().into())
        .rate(10.0)
        .time_limit(Duration::from_secs(20))
        .always("below the limit", |nodes| nodes.iter().all(|node| node.count < LIMIT))
        .run();
    panic_of(|| report.assert_valid());

    let (runs, descriptions) = (STARTS.load(Relaxed) / 3, DESCRIPTIONS.load(Relaxed));
    assert!(descriptions <= 40, "{descriptions} descriptions of the failing state in {runs} runs");
}

#[derive(Debug, Default)]
struct Log {
    length: u64,
}

#[maelstrom::node]
impl Log {
    #[rpc]
    fn write(&mut self) {
        self.length += 1;
    }

    #[every(100ms)]
    fn beat(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).hello();
    }

    #[message]
    fn hello(&self) {}
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_the_operations_of_other_clients_are_removed() {
    let report = Simulation::<Log>::without_model()
        .nodes(3)
        .load(|log, _| log.write().into())
        .rate(10.0)
        .time_limit(Duration::from_secs(400))
        .always("it fits", |logs| logs.iter().all(|log| log.length < 300))
        .run();

    assert_eq!(report.shrink().unwrap().run.history.invocations().count(), 300);
}

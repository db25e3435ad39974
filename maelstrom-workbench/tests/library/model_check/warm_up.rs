//! Model checks that begin after a warm-up.

use std::{cell::Cell, collections::BTreeSet, time::Duration};

use expect_test::expect;
use maelstrom::{Context, Error, ErrorCode, Result, rand::RngExt};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, workload::UniqueIds};

use crate::support::register::Model;

const WARM_UP: Duration = Duration::from_millis(650);

/// A register that serves requests only after five ticks. Unless it `waits`, a write returns before the other
/// node has the value.
#[derive(Debug, Default)]
struct Slow {
    waits: bool,
    ticks: Cell<u8>,
    value: Cell<u64>,
}

#[maelstrom::node]
impl Slow {
    #[init]
    fn new(waits: bool) -> Self {
        Self { waits, ..Self::default() }
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        self.check_ready()?;
        self.value.set(value);

        if self.waits {
            return ctx.peer("n1").store(value).await;
        }
        ctx.peer("n1").notify(value);
        Ok(())
    }

    #[rpc(reply(value))]
    fn read(&self) -> Result<u64> {
        self.check_ready()?;
        Ok(self.value.get())
    }

    #[rpc]
    fn store(&self, value: u64) {
        self.value.set(value);
    }

    #[message]
    fn notify(&self, value: u64) {
        self.value.set(value);
    }

    #[every(100ms)]
    fn tick(&self) {
        self.ticks.set(5.min(self.ticks.get() + 1));
    }

    fn check_ready(&self) -> Result<()> {
        if self.ticks.get() < 5 {
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, "it is starting"));
        }
        Ok(())
    }
}

fn write_then_read(waits: bool) -> Simulation<Slow> {
    Simulation::<Slow>::model::<Model>().config(move |_| waits).nodes(2).scenario(async |cluster| {
        cluster.client("n0").write(1).await?;
        cluster.client("n1").read().await?;
        Ok(())
    })
}

#[test]
fn a_counterexample_says_where_it_begins_and_replays() {
    let test = write_then_read(false).seeds(3..9);
    assert_eq!(test.every_order(Bounds::default()).verdict(), Verdict::Unknown);

    let failure = test.every_order(Bounds::default().after(WARM_UP)).failure.unwrap();
    let steps = failure.steps.join("\n");
    expect![[r#"
        the nodes first run for 650 ms, with seed 3
        c0 → n0: write {"value":1}
        c0 → n1: read"#]]
    .assert_eq(&steps);

    assert!(failure.run.states[1].text.contains("ticks: Cell { value: 5 }"), "{:?}", failure.run.states);
    assert_eq!(write_then_read(false).in_order(&steps).failure.unwrap().reason, failure.reason);
}

#[test]
fn a_valid_result_names_its_one_warm_up() {
    let result = write_then_read(true).seeds(3..9).every_order(Bounds::default().after(WARM_UP));
    result.assert_valid();

    let text = result.to_string();
    assert!(text.contains("after=650ms"), "{text}");
    assert!(text.contains("sampled      one warm-up of 650 ms, with seed 3"), "{text}");
}

#[test]
fn invariants_are_checked_during_the_warm_up() {
    let test = write_then_read(true).always("no third tick", |nodes| nodes[0].ticks.get() != 3);
    let failure = test.every_order(Bounds::default().after(WARM_UP)).failure.unwrap();

    assert_eq!(failure.steps.len(), 1);
    assert!(failure.reason.contains("\"no third tick\""), "{}", failure.reason);
    assert!(failure.reason.contains("in the warm-up, at 0."), "{}", failure.reason);
    assert_eq!(test.in_order(&failure.steps[0]).failure.unwrap().reason, failure.reason);
}

#[test]
fn a_warm_up_that_outlasts_the_time_decides_nothing() {
    let result = write_then_read(true).every_order(Bounds::default().after(WARM_UP).time(Duration::ZERO));

    assert_eq!(result.verdict(), Verdict::Unknown);
    assert!(result.to_string().contains("ran out in the warm-up"), "{result}");
}

/// Draws an id when a timer fires, and hands it out for ever.
#[derive(Debug, Default)]
struct Drawing {
    id: Option<u32>,
}

#[maelstrom::node]
impl Drawing {
    #[rpc(reply(id))]
    fn generate(&self) -> Result<u32> {
        self.id.ok_or_else(|| Error::new(ErrorCode::TemporarilyUnavailable, "it is starting"))
    }

    #[every(100ms)]
    fn draw(&mut self, ctx: &Context<Self>) {
        self.id.get_or_insert_with(|| ctx.rng().random());
    }
}

#[test]
fn the_seed_decides_what_nodes_draw_before_a_workload_begins() {
    let test = || Simulation::<Drawing>::new(UniqueIds).nodes(1);

    let reason_with = |seed| {
        let failure =
            test().seeds(seed..seed + 1).every_order(Bounds::default().after(WARM_UP)).failure.unwrap();
        assert_eq!(test().in_order(&failure.steps.join("\n")).failure.unwrap().reason, failure.reason);
        failure.reason
    };
    assert_eq!((0..3).map(reason_with).collect::<BTreeSet<_>>().len(), 3);
}

#[test]
fn a_wrong_line_about_the_warm_up_is_named() {
    let mistakes = [
        "the nodes first run for 2 s",
        "the nodes first run for 999999999 ms, with seed 0",
        "the nodes start with outcomes 1, 2\nthe nodes first run for 5 ms, with seed 0",
        "the nodes first run for 5 ms, with seed 0\nthe run of seed 3 is left after 25 ns",
    ]
    .map(|trace| format!("{}\n", write_then_read(true).in_order(trace).mistake().unwrap()));

    expect![[r"
        line 1: `the nodes first run for 2 s` has to look like `the nodes first run for 2000 ms, with seed 0`
        line 1: the time is beyond the limit of 600000 ms
        line 2: line 1 already says how the trace begins
        line 2: line 1 already says how the trace begins
    "]]
    .assert_eq(&mistakes.concat());
}

//! Which handlers a derived test calls, and under which faults.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, Durable, DurableTimers, Gossip, Handle, Node, Part, Ulid, storage::Storage};
use maelstrom_workbench::{
    Simulation,
    checker::Verdict,
    history::{Kind, Process},
    nemesis::Nemesis,
};

const DAY: Duration = Duration::from_hours(24);

#[maelstrom::protocol]
trait Greeter {
    #[rpc]
    fn greet(&self, is_loud: bool);
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Cell(u8);

#[maelstrom::node]
impl Cell {
    #[rpc(reply(old))]
    fn swap(&mut self, value: u8) -> u8 {
        std::mem::replace(&mut self.0, value)
    }
}

#[derive(Default)]
struct Whole {
    seen: Gossip<BTreeSet<u8>>,
    left: Part<Cell>,
    right: Part<Cell>,
}

#[maelstrom::node(gossip(seen(durable)), parts(left: Cell as "left.", right: Cell), handlers(more), protocols(Greeter))]
impl Whole {
    #[rpc(overrides = right, reply(old))]
    fn swap(&mut self, value: u8) -> u8 {
        self.seen.insert(value);
        value
    }

    #[rpc(peers_only)]
    fn internal(&mut self) {}

    #[message(reliable)]
    fn transfer(&mut self) {}
}

#[maelstrom::handlers]
impl Greeter for Whole {
    fn greet(&self, is_loud: bool) {
        _ = is_loud;
    }
}

mod more {
    use super::Whole;

    #[maelstrom::handlers]
    impl Whole {
        #[rpc]
        fn add(&mut self, element: u8) {
            self.seen.insert(element);
        }
    }
}

/// Correct, although it differs after a restart, takes any duration, and may never answer.
#[derive(Default)]
struct Alarms {
    starts: Durable<u64>,
    rung: Durable<u64>,
    timers: DurableTimers<u8>,
    calls: u64,
}

#[maelstrom::node(atomic, durable(starts, rung, timers(on_due = ring)), volatile(calls))]
impl Alarms {
    #[loaded]
    fn count_start(&mut self) {
        *self.starts += 1;
    }

    #[rpc(reply(starts, calls))]
    fn set(&mut self, ctx: &Context<Self>, alarm: u8, seconds: u64, at: u64) -> (u64, u64) {
        self.timers.after(ctx, alarm, Duration::from_secs(seconds));
        self.timers.at(alarm / 2, Duration::from_secs(at).saturating_add(Duration::from_secs(1_000_000_000)));
        ctx.after(Duration::from_secs(seconds), AlarmsEvent::Ring { alarm });

        self.calls += 1;
        (*self.starts, self.calls)
    }

    #[rpc]
    async fn wait(node: &Handle<Self>, count: u64, seconds: u64) {
        node.until(Duration::from_secs(seconds), move |alarms| *alarms.rung >= count).await;
    }

    #[event]
    fn ring(&mut self, alarm: u8) {
        *self.rung += u64::from(alarm);
    }
}

/// Correct, although `close` fails until 30 other timers have fired.
#[derive(Default)]
struct Loan {
    paid: Durable<u8>,
    instalments: DurableTimers<u8>,
    end: DurableTimers<u8>,
}

#[maelstrom::node(atomic, durable(paid, instalments(on_due = pay), end(on_due = close)))]
impl Loan {
    #[rpc]
    fn lend(&mut self, ctx: &Context<Self>) {
        *self.paid = 0;
        self.instalments.after(ctx, 1, DAY);
        self.end.after(ctx, 30, 31 * DAY);
    }

    #[event]
    fn pay(&mut self, ctx: &Context<Self>, amount: u8) {
        *self.paid += amount;
        if *self.paid < 30 {
            self.instalments.after(ctx, amount, DAY);
        }
    }

    #[event]
    fn close(&mut self, owed: u8) -> maelstrom::Result<()> {
        (*self.paid == owed)
            .then_some(())
            .ok_or_else(|| maelstrom::Error::precondition_failed("not paid yet"))
    }
}

/// Correct, although a jump wakes several of its handlers before any callback runs.
#[derive(Clone, Default)]
struct Sleepers(u64);

#[maelstrom::node]
impl Sleepers {
    #[rpc]
    async fn count(node: &Handle<Self>, ctx: &Context<Self>) {
        ctx.sleep(Duration::from_millis(200)).await;
        node.with(|sleepers| sleepers.0 += 1);
        ctx.callback(|()| SleepersEvent::Counted)(());
    }

    #[event]
    fn counted(&mut self) {}

    #[invariant]
    fn counts_one_by_one(&self, before: &Self) -> bool {
        self.0 <= before.0 + 1
    }
}

/// Each handler but the first needs an id that has passed all handlers before it.
#[derive(Default)]
struct Pipeline(std::collections::BTreeMap<Ulid, u8>);

macro_rules! pipeline {
    ($($handler:ident $stage:literal)+) => {
        #[maelstrom::node]
        impl Pipeline {
            #[rpc(reply(receipt))]
            fn begin(&mut self, ctx: &Context<Self>) -> Ulid {
                let id = ctx.ulid();
                self.0.insert(id, 0);
                id
            }

            $(#[rpc]
            fn $handler(&mut self, job_id: Ulid) -> maelstrom::Result<()> {
                let stage = self.0.get_mut(&job_id).filter(|stage| **stage == $stage);
                *stage.ok_or_else(|| maelstrom::Error::precondition_failed("not its turn"))? += 1;
                Ok(())
            })+
        }
    };
}
pipeline!(plan 0 build 1 check 2 sign 3 pack 4 ship 5 bill 6 file 7);

#[derive(Default)]
struct Euros {
    total: Durable<u64>,
}

#[maelstrom::node(atomic, durable(total))]
impl Euros {
    #[rpc]
    fn pay(&mut self, euros: u8) {
        *self.total += u64::from(euros);
    }
}

#[derive(Default)]
struct Cents<const FACTOR: u64> {
    total: Durable<u64>,
}

#[maelstrom::node(atomic, version = 1, convert(1 = Self::convert), durable(total))]
impl<const FACTOR: u64> Cents<FACTOR> {
    fn convert(storage: Storage<'_>) -> maelstrom::Result<()> {
        storage.put("total", &(FACTOR * storage.get::<u64>("total")?.unwrap_or_default()))
    }

    #[rpc]
    fn pay_coins(&mut self, coins: Vec<bool>) {
        *self.total += 100 * coins.len() as u64;
    }

    #[invariant]
    fn has_whole_euros(&self) -> bool {
        self.total.is_multiple_of(100)
    }
}

/// Returns the number of nodes, the calls and the faults of a valid test.
fn summary<N: Node>(test: Simulation<N>) -> String {
    let report = test.seeds(0..2).run();
    report.assert_valid();

    let entries = report.runs().iter().flat_map(|run| run.history.operations());
    let steps = entries.filter(|entry| entry.kind == Kind::Invoke || entry.process == Process::Nemesis);
    let names: BTreeSet<&str> = steps.map(|entry| &*entry.f).collect();

    format!("{}: {}", report.runs()[0].schedule.nodes.len(), Vec::from_iter(names).join(" "))
}

#[test]
fn the_calls_and_the_faults_follow_from_the_declaration() {
    let summaries = [
        summary(Simulation::<Cell>::derived()),
        summary(Simulation::<Cell>::derived().nodes(2)),
        summary(Simulation::<Euros>::derived()),
        summary(Simulation::<Euros>::without_model().derived_load()),
        summary(Simulation::<Euros>::derived().upgrade::<Euros, Cents<100>>()),
        summary(Simulation::<Whole>::derived().converges(|node| node.seen.clone())),
    ];
    expect_test::expect![[r#"
        1: swap time-jump
        2: swap
        1: kill pay start time-jump
        5: pay
        1: kill pay pay_coins start time-jump upgrade
        3: add greet kill left.swap start start-partition stop-partition swap"#]]
    .assert_eq(&summaries.join("\n"));
}

#[test]
fn a_fault_of_the_test_replaces_that_of_the_preset() {
    let kills = |test: Simulation<Euros>| test.run_seed(0).schedule.to_string().matches("\"kill\"").count();

    assert!(kills(Simulation::derived()) > 2);
    assert_eq!(kills(Simulation::derived().nemesis(Nemesis::kills().interval(Duration::from_secs(600)))), 1);
}

#[test]
fn statistics_long_polls_and_extreme_durations_are_no_failures() {
    Simulation::<Alarms>::derived().find(30).assert_valid();
}

#[test]
fn what_only_a_jump_brings_together_is_no_failure() {
    assert_eq!(Simulation::<Loan>::derived().run().verdict(), Verdict::Valid);
    Simulation::<Sleepers>::derived().seeds(0..4).run().assert_valid();
}

#[test]
fn calls_get_through_a_long_series_with_an_id_of_another_name() {
    Simulation::<Pipeline>::derived().find(10).assert_valid();
}

#[test]
fn a_wrong_conversion_shrinks_to_a_call_and_the_upgrade() {
    let shrunk = Simulation::<Euros>::derived().upgrade::<Euros, Cents<10>>().find(20).shrink().unwrap();

    assert_eq!(shrunk.run.schedule.steps.len(), 2, "{shrunk}");
    assert!(shrunk.to_string().contains("has_whole_euros"), "{shrunk}");
}

#[test]
fn a_model_judges_the_replies_to_a_derived_load() {
    let verdict = |nodes| Simulation::<Cell>::model::<Cell>().derived_load().nodes(nodes).run().verdict();
    assert_eq!([1, 2].map(verdict), [Verdict::Valid, Verdict::Invalid]);
}

#[test]
fn a_written_trace_replays_with_a_derived_test() {
    Simulation::<Cell>::derived().in_order(r#"1. c0 → n0: swap {"value":7}"#).assert_valid();
}

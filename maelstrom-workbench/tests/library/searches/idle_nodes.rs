//! A test whose nodes do nothing but start is unknown.

use std::time::Duration;

use maelstrom::{Context, MaybeFuture, Node, PeerHandle, RawMessage, Recipients, Result};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, nemesis::Nemesis};

use crate::support::panics::panic_of;

const MISSING_LOAD: &str = "no handler or timer of any node ran, so only their start was tested. \
                            The test has no load: add `.load(…)`, or call the nodes in a scenario";
const UNUSED_LOAD: &str = "no handler or timer of any node ran, so only their start was tested. \
                           No request of the load reached a node: raise `rate` or `time_limit`, or `operations` in a model check";

#[derive(Debug, Default, Hash)]
struct Lock {
    is_inside: bool,
}

#[maelstrom::node]
impl Lock {
    #[rpc]
    fn enter(&mut self) {
        self.is_inside = true;
    }
}

/// A node whose timer fires once, `SECONDS` seconds after its start.
#[derive(Debug, Hash)]
struct Alarm<const SECONDS: u64>;

#[maelstrom::node]
impl<const SECONDS: u64> Alarm<SECONDS> {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        ctx.after(Duration::from_secs(SECONDS), AlarmEvent::Ring);
        Self
    }

    #[event]
    fn ring(&self) {}
}

/// Does its work in a task.
#[derive(Debug, Hash)]
struct Sleeper;

#[maelstrom::node]
impl Sleeper {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        ctx.spawn(async |_, ctx| {
            ctx.sleep(Duration::from_secs(1)).await;
            Ok(())
        });
        Self
    }

    #[rpc]
    fn ping(&self) {}
}

/// Has a timer, but declares no handlers.
struct ByHand;

impl Node for ByHand {
    type State = Self;
    type Config = ();
    type Event = ();
    type Client<'c, To: Recipients> = PeerHandle<'c, Self, To>;

    fn init(ctx: &Context<Self>, (): ()) -> MaybeFuture<Self> {
        ctx.after(Duration::from_secs(1), ());
        MaybeFuture::Ready(Ok(Self))
    }

    fn receive(_: &mut Self, _: &Context<Self>, _: &RawMessage<'_>) -> Result<()> {
        Ok(())
    }

    fn event(_: &mut Self, _: &Context<Self>, (): ()) -> Result<()> {
        Ok(())
    }
}

fn without_load<N: Node>() -> Simulation<N> {
    Simulation::<N>::without_model().nodes(1).time_limit(Duration::from_secs(2)).always("holds", |_| true)
}

fn with_load() -> Simulation<Lock> {
    without_load::<Lock>().load(|node, _| node.enter().into())
}

fn pass_in_each_mode<N: Node>(test: &Simulation<N>) {
    test.clone().seeds(0..3).run().assert_valid();
    test.find(5).assert_valid();
    test.explore(5).assert_valid();
    test.every_order(Bounds::default().timers(1)).assert_valid();
}

#[test]
fn each_mode_names_the_missing_load() {
    let test = without_load::<Lock>().nodes(3);
    let failures = [
        panic_of(|| test.clone().seeds(0..3).run().assert_valid()),
        panic_of(|| test.find(5).assert_valid()),
        panic_of(|| test.explore(5).assert_valid_or_unknown(5)),
        panic_of(|| test.every_order(Bounds::default().timers(1)).assert_valid()),
    ];

    for failure in failures {
        assert!(failure.contains("unknown") && failure.contains(MISSING_LOAD), "{failure}");
    }
}

#[test]
fn restarts_and_timers_that_are_never_due_are_no_work() {
    let kills = Nemesis::kills().interval(Duration::from_millis(300));

    assert_eq!(without_load::<Lock>().nemesis(kills).find(5).verdict(), Verdict::Unknown);
    assert_eq!(without_load::<Alarm<3600>>().run().verdict(), Verdict::Unknown);
}

#[test]
fn a_load_that_sends_nothing_is_not_called_missing() {
    let failure = panic_of(|| with_load().rate(0.0).scenario(async |_| Ok(())).run().assert_valid());

    assert!(failure.contains(UNUSED_LOAD), "{failure}");
}

#[test]
fn one_request_timer_or_task_is_enough() {
    pass_in_each_mode(&with_load());
    pass_in_each_mode(&without_load::<Lock>().scenario(async |cluster| {
        cluster.client("n0").enter().await?;
        Ok(())
    }));

    pass_in_each_mode(&without_load::<Alarm<0>>());
    pass_in_each_mode(&without_load::<Alarm<1>>());
    pass_in_each_mode(&without_load::<Sleeper>());
    without_load::<ByHand>().run().assert_valid();
    without_load::<Lock>().role::<Alarm<1>>("alarm", 1).run().assert_valid();
}

#[test]
fn a_replay_is_not_told_to_add_a_load() {
    let test = without_load::<Lock>();
    let schedule = test.run_seed(0).schedule;

    test.in_order("1. n0 is killed, and restarts").assert_valid();
    test.schedule(schedule).run().assert_valid();
}

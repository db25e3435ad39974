//! Tests of clocks and time in the model checker.

use std::{cell::Cell, collections::BTreeMap, time::Duration};

use maelstrom::{Context, Result, Ulid};
use maelstrom_workbench::{
    Bounds, Simulation, TestCluster,
    checker::Verdict,
    workload::{Echo, GSet},
};
use test_support::time::ms;

use crate::support::{
    counterexample::{assert_fails, assert_verdict},
    register::Model,
};

/// A register on n0, which others may cache for 100 ms. A write waits before it takes effect.
#[derive(Debug, Default)]
struct Lease {
    wait: Duration,
    value: Cell<u64>,
    writes: Cell<u64>,
    until: Cell<Duration>,
}

#[maelstrom::node]
impl Lease {
    #[init]
    fn new(wait: Duration) -> Self {
        Self { wait, ..Self::default() }
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, value: u64) {
        self.writes.set(self.writes.get() + 1);
        ctx.sleep(self.wait).await;
        self.value.set(value);
        self.writes.set(self.writes.get() - 1);
    }

    #[rpc(reply(value, is_granted))]
    fn lease(&self) -> (u64, bool) {
        (self.value.get(), self.writes.get() == 0)
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>) -> Result<u64> {
        let asked = ctx.now();
        if asked < self.until.get() {
            return Ok(self.value.get());
        }

        let (value, is_granted) = ctx.peer("n0").lease().await?;
        if is_granted {
            self.value.set(value);
            self.until.set(asked + ms(100));
        }
        Ok(value)
    }
}

fn lease(wait: Duration) -> Simulation<Lease> {
    Simulation::<Lease>::model::<Model>().nodes(2).config(move |_| wait).scenario(async |cluster| {
        cluster.client("n1").read().await?;
        cluster.client("n0").write(1).await?;
        cluster.client("n1").read().await?;
        Ok(())
    })
}

#[test]
fn a_counterexample_says_whether_it_needs_clock_drift() {
    let bounds = Bounds::default().timers(1);

    assert_verdict(
        &lease(ms(200)).every_order(bounds),
        Verdict::Invalid,
        "needs the clocks of the nodes to drift",
    );
    assert!(!assert_fails(&lease(ms(50)), bounds, "could only be").needs_clock_drift);
}

/// Takes the claim of another node for a vote.
#[derive(Debug, Default)]
struct Claimant {
    round: u64,
    leads: bool,
}

#[maelstrom::node]
impl Claimant {
    #[every(100ms)]
    fn begin_round(&mut self, ctx: &Context<Self>) {
        (self.round, self.leads) = (self.round + 1, false);
        ctx.peers(ctx.others()).claim(self.round);
    }

    #[message]
    fn claim(&mut self, round: u64) {
        self.leads |= round == self.round;
    }

    #[rpc]
    fn ping(&self) {}
}

#[test]
fn timers_for_the_same_time_need_no_drift() {
    let test = Simulation::<Claimant>::without_model().nodes(2).load(|node, _| node.ping().into());
    let needs_drift = |holds: fn(&[&Claimant]) -> bool| {
        let bounds = Bounds::default().operations(1).timers(2);
        assert_fails(&test.clone().always("it holds", holds), bounds, "it holds").needs_clock_drift
    };

    assert!(!needs_drift(|nodes| !(nodes[0].leads && nodes[1].leads)));
    assert!(!needs_drift(|nodes| nodes[0].round == nodes[1].round));
    assert!(needs_drift(|nodes| nodes[0].round.abs_diff(nodes[1].round) < 2));
}

#[test]
fn with_synchronized_clocks_only_a_wrong_lease_fails() {
    let bounds = Bounds::default().timers(2).synchronized_clocks();

    assert_verdict(&lease(ms(200)).every_order(bounds), Verdict::Valid, "clock drift");
    assert_eq!(assert_fails(&lease(ms(50)), bounds, "could only be").steps[0], "all nodes share one clock");
}

#[derive(Debug, Default)]
struct Stamps;

#[maelstrom::node]
impl Stamps {
    #[rpc(reply(echo))]
    fn echo(&self, ctx: &Context<Self>, echo: String) -> String {
        ctx.peers(ctx.others()).alive(ctx.now());
        echo
    }

    #[message]
    fn alive(&self, _sent: Duration) {}

    #[rpc(reply(unix_time, ulid))]
    fn time(&self, ctx: &Context<Self>) -> (Duration, Ulid) {
        (ctx.unix_time(), ctx.ulid())
    }

    #[rpc(reply(uptime))]
    fn uptime(&self, ctx: &Context<Self>) -> Duration {
        ctx.now()
    }

    #[every(1s)]
    fn tick(&self) {}
}

#[test]
fn a_node_may_send_its_time() {
    Simulation::<Stamps>::new(Echo).nodes(2).every_order(Bounds::default().operations(2)).assert_valid();
}

#[test]
fn the_wall_clock_and_ulids_never_go_back() {
    let test = Simulation::<Stamps>::without_model().nodes(1).scenario(async |cluster| {
        let mut last = cluster.client("n0").time().await?;

        for _ in 0..2 {
            let next = cluster.client("n0").time().await?;
            assert!(last.0 < next.0 && last.1 != next.1, "{last:?} {next:?}");
            assert_eq!(u128::from(next.1.timestamp_ms()), next.0.as_millis());
            last = next;
        }
        Ok(())
    });

    test.every_order(Bounds::default().timers(2).kills(2)).assert_valid();
}

#[test]
fn timers_that_change_nothing_advance_the_clock() {
    let test = Simulation::<Stamps>::without_model().nodes(1).scenario(async |cluster| {
        assert_ne!(cluster.client("n0").uptime().await?.as_secs(), 2, "two seconds");
        Ok(())
    });

    test.every_order(Bounds::default().timers(1)).assert_valid();
    assert_fails(&test, Bounds::default().timers(2), "two seconds");
}

/// A set whose elements expire. A frequent timer does nothing.
#[derive(Debug)]
struct Expires {
    lifetime: Duration,
    deadlines: BTreeMap<u64, Duration>,
    ticks: u64,
}

#[maelstrom::node]
impl Expires {
    #[init]
    fn new(lifetime: Duration) -> Self {
        Self { lifetime, deadlines: BTreeMap::new(), ticks: 0 }
    }

    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, element: u64) {
        self.deadlines.insert(element, ctx.now() + self.lifetime);
    }

    #[rpc(reply(value))]
    fn read(&self, ctx: &Context<Self>) -> Vec<u64> {
        self.deadlines
            .iter()
            .filter(|(_, deadline)| ctx.now() < **deadline)
            .map(|(element, _)| *element)
            .collect()
    }

    #[every(700ms)]
    fn idle(&self) {}

    #[every(3s)]
    fn count(&mut self) {
        self.ticks += 1;
    }
}

fn expires(lifetime: Duration) -> Simulation<Expires> {
    Simulation::new(GSet).nodes(1).config(move |_| lifetime)
}

#[test]
fn a_recovery_takes_exactly_its_time_whatever_the_timers() {
    let bounds = Bounds::default().operations(1);

    assert_fails(&expires(ms(9_990)), bounds, "final read");
    expires(ms(10_010)).every_order(bounds).assert_valid();
}

#[test]
fn invariants_hold_during_the_recovery() {
    let test = expires(Duration::MAX / 2).always("it is not the second", |nodes| nodes[0].ticks != 2);

    assert_fails(&test, Bounds::default(), "after the last step, without further faults");
}

#[test]
fn a_model_checks_the_replies_during_the_recovery() {
    // Without `timers`, the write and the read after it happen only then.
    let test = lease(ms(50)).eventually("nothing", |_| true);

    assert_fails(&test, Bounds::default(), "could only be");
}

#[test]
fn a_message_can_arrive_between_timers_that_were_set_for_the_same_time() {
    let write = async |cluster: TestCluster<Lease>| Ok(cluster.client("n0").write(1).await?);
    let test = Simulation::without_model().nodes(1).config(|_| ms(50)).scenario(write).scenario(write);
    let trace = "c0 → n0: write {\"value\":1}\nc1 → n0: write {\"value\":1}\na timer of n0 fires";

    let test = test.always("none is left", |nodes| nodes[0].value.get() == 0 || nodes[0].writes.get() == 0);
    assert_eq!(test.in_order(trace).verdict(), Verdict::Invalid);
}

#[test]
fn a_scenario_that_waits_for_a_timer_ends_in_the_recovery() {
    let result = lease(ms(200)).every_order(Bounds::default());

    assert_verdict(&result, Verdict::Valid, "one schedule per recovery");
}

//! Tests of properties that need the load, a whole scenario or all nodes: they fail no correct node, and hide
//! the failure of no other property.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, Gossip, Handle, Result};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, nemesis::Nemesis};
use test_support::time::{ms, secs};

use crate::support::counterexample::{assert_fails, assert_verdict};

#[derive(Debug, Default, Hash)]
struct Contender {
    has_led: bool,
    attempts: u64,
    granted_until: Duration,
    is_asking: bool,
}

#[maelstrom::node]
impl Contender {
    /// Wrong: another node can write between the read and the write.
    #[rpc]
    async fn seize(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        if !ctx.lin_kv().read_or("taken", false).await? {
            ctx.lin_kv().write("taken", true).await?;
            node.with(|node| node.has_led = true);
        }
        node.with(|node| node.attempts += 1);
        Ok(())
    }

    /// Asks `n0` for a turn. The reply does not reveal whether it was granted.
    #[rpc]
    async fn take_turn(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        let is_granted = ctx.peer("n0").grant().await?;
        node.with(|node| node.has_led |= is_granted);
        Ok(())
    }

    /// Wrong: after one timeout it never asks again.
    #[rpc]
    async fn ask_alone(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        if node.with(|node| std::mem::replace(&mut node.is_asking, true)) {
            return Err(maelstrom::Error::temporarily_unavailable("it is asking"));
        }

        ctx.peer("n0").grant().await?;
        node.with(|node| node.is_asking = false);
        node.with(|node| node.attempts += 1);
        Ok(())
    }

    #[rpc(reply(is_granted))]
    fn grant(&mut self, ctx: &Context<Self>) -> bool {
        let is_free = ctx.now() >= self.granted_until;
        if is_free {
            self.granted_until = ctx.now() + ms(500);
        }
        is_free
    }
}

fn contenders() -> Simulation<Contender> {
    Simulation::<Contender>::without_model().nodes(3).time_limit(secs(10))
}

#[test]
fn a_property_that_needs_the_load_hides_no_invariant() {
    let test = contenders()
        .rate(2.0)
        .load(|node, _| node.seize().into())
        .eventually("all have tried", |nodes| nodes.iter().all(|node| node.attempts > 0))
        .always("one leader", |nodes| nodes.iter().filter(|node| node.has_led).count() <= 1);

    assert_eq!(test.find(500).violated_property(), Some("one leader"));
    assert_fails(&test, Bounds::default(), "one leader");
}

#[test]
fn a_search_that_starves_a_contender_says_so_with_its_verdict() {
    let test =
        contenders().rate(10.0).time_limit(secs(20)).latency(ms(5)).load(|node, _| node.take_turn().into());
    let report = test.eventually("all have led", |nodes| nodes.iter().all(|node| node.has_led)).find(100);
    assert_eq!(report.verdict(), Verdict::Valid, "{:?}", report.runs()[0].explanations());

    let coverage = report.coverage().unwrap();
    let counted: u64 = coverage.runs_by_strategy().map(|(_, runs)| runs).sum();
    assert_eq!(
        coverage.summary(),
        format!(
            "no failure in {counted} runs, but {} more failed under another load than the test's",
            100 - counted
        )
    );
}

#[test]
fn a_stuck_node_is_not_excused_by_the_load_that_it_refuses() {
    let test = contenders().rate(10.0).load(|node, _| node.ask_alone().into());
    let test = test.eventually("all have asked", |nodes| nodes.iter().all(|node| node.attempts >= 10));

    assert_eq!(test.run().verdict(), Verdict::Valid);
    assert_eq!(test.survives([Nemesis::loss()]).find(50).violated_property(), Some("all have asked"));
}

#[derive(Debug, Default, Hash)]
struct Set {
    values: Gossip<BTreeSet<u64>>,
    additions: u64,
}

#[maelstrom::node(gossip(values(durable)))]
impl Set {
    #[rpc]
    fn add(&mut self, value: u64) {
        self.values.insert(value);
        self.additions += 1;
    }
}

fn sets() -> Simulation<Set> {
    Simulation::<Set>::without_model().nodes(2).time_limit(secs(10))
}

#[test]
fn a_liveness_property_may_panic_until_the_end() {
    let test = || sets().load(|node, _| node.add(1).into()).nemesis(Nemesis::kills().interval(secs(1)));

    test().eventually("equal", |nodes| *nodes[0].values == *nodes[1].values).run().assert_valid();
    test().eventually("one", |nodes| *nodes[0].values.first().unwrap() == 1).run().assert_valid();
    assert_eq!(
        test().eventually("third", |nodes| nodes[2].additions > 0).run().violated_property(),
        Some("third")
    );
}

#[test]
fn liveness_is_not_judged_of_a_scenario_that_is_cut_short() {
    let test = sets().scenario(async |cluster| {
        cluster.client("n0").add(1).await?;
        Ok(cluster.client("n1").add(2).await?)
    });
    let test = test.eventually("both or none", |nodes| nodes[0].values.len() != 1);
    let kill = Bounds::default().kills(1);

    assert_verdict(&test.every_order(kill), Verdict::Unknown, "\"both or none\" was not judged where");
    assert_fails(&test.eventually("it is counted", |nodes| nodes[0].additions == 1), kill, "it is counted");
}

#[test]
fn a_scenario_that_ignores_an_error_is_not_cut_short() {
    let test = sets().scenario(async |cluster| {
        let _ = cluster.client("n0").add(1).await;
        Ok(())
    });

    assert_fails(
        &test.eventually("it is added", |nodes| nodes[0].values.len() == 1),
        Bounds::default().kills(1),
        "it is added",
    );
}

#[test]
fn a_liveness_property_that_panics_without_operations_needs_the_load() {
    let test = sets().load(|node, _| node.add(1).into());
    let test = test.eventually("one", |nodes| *nodes[0].values.first().unwrap() == 1);

    assert_verdict(
        &test.every_order(Bounds::default().operations(1)),
        Verdict::Unknown,
        "\"one\" was not checked",
    );
}

#[test]
fn large_constants_are_not_taken_for_ids() {
    let test = sets().nodes(1).load(|node, random| node.add(u64::MAX - random.below(8)).into());
    let result = test.always("true", |_| true).every_order(Bounds::default().operations(1));

    assert_verdict(&result, Verdict::Valid, " 8 random client scripts");
}

#[test]
fn scripts_that_differ_only_in_an_id_are_searched_three_times() {
    let test = sets().load(|node, random| node.add(random.below(1 << 40)).into()).always("true", |_| true);
    let result = test.every_order(Bounds::default().operations(1));

    assert_verdict(&result, Verdict::Valid, " 6 random client scripts");
}

/// A session that lapses two seconds after the last request.
#[derive(Debug, Default)]
struct Session {
    idle_ticks: u64,
}

#[maelstrom::node]
impl Session {
    #[rpc]
    fn renew(&mut self) {
        self.idle_ticks = 0;
    }

    #[every(100ms)]
    fn tick(&mut self) {
        self.idle_ticks += 1;
    }
}

#[test]
fn an_invariant_that_requests_uphold_names_the_recovery_and_fails_no_search() {
    let test = Simulation::<Session>::without_model().nodes(3).rate(30.0).time_limit(secs(10));
    let test = test
        .load(|node, _| node.renew().into())
        .always("alive", |nodes| nodes.iter().all(|node| node.idle_ticks < 20));
    assert!(test.run_seed(0).warnings.concat().contains("the invariant failed in the recovery"));

    let report = test.recovery_time(ms(100)).find(30);
    let explanation = report.runs()[0].explanations().concat();
    assert_eq!(report.verdict(), Verdict::Unknown, "{explanation}");
    assert!(explanation.contains("that also happens in an idle cluster"), "{explanation}");
}

/// n0 is on duty for the first second, and n1 from a configured time on.
#[derive(Debug, Hash)]
struct Guard {
    is_on_duty: bool,
}

#[maelstrom::node]
impl Guard {
    #[init]
    fn new(ctx: &Context<Self>, relief: Duration) -> Self {
        let is_on_duty = ctx.id() == "n0";
        ctx.after(if is_on_duty { secs(1) } else { relief }, GuardEvent::Change);
        Self { is_on_duty }
    }

    #[event]
    fn change(&mut self) {
        self.is_on_duty = !self.is_on_duty;
    }

    #[rpc]
    fn ping(&self) {}
}

#[test]
fn no_property_sees_synchronized_clocks_differ() {
    for (relief, verdict) in [(secs(2), Verdict::Valid), (ms(500), Verdict::Invalid)] {
        let test = Simulation::<Guard>::without_model().config(move |_| relief).nodes(2);
        let test = test.load(|node, _| node.ping().into()).always_in_cluster("one is on duty", |cluster| {
            cluster.states::<Guard>().filter(|(_, node)| node.is_on_duty).count() <= 1
        });

        let bounds = Bounds::default().operations(1).timers(2).synchronized_clocks();
        assert_eq!(test.every_order(bounds).verdict(), verdict);
    }
}

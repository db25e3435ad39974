//! `explore` leaves time to its runs, and says what its model checks have tried.

use std::{
    collections::BTreeSet,
    sync::atomic::{AtomicU64, Ordering::Relaxed},
    time::Duration,
};

use expect_test::expect;
use maelstrom::{Context, Error, Later, Reply, Result};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, nemesis::Nemesis, network::Distribution};

use crate::support::captured::{printed, visible_warnings};

/// No run lets so many messages in a row overtake another.
const HOPS: u8 = 24;

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

#[derive(Clone, Copy, Debug, Default, Hash)]
struct Habits {
    reads_clock: bool,
    /// Whether it forgets its caller if the chain wins.
    gets_stuck: bool,
    /// Whether it has a timer that takes longer than a recovery, and lets only its second call begin the race.
    ripens: bool,
}

/// At its first call, it sets a timer of a second, and lets a chain of messages race with a single one.
#[derive(Debug, Default, Hash)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
struct Racer {
    habits: Habits,
    has_begun: bool,
    caller: Option<Reply<()>>,
    has_slow_one: bool,
    is_overtaken: bool,
    was_called: bool,
    is_ripe: bool,
}

#[maelstrom::node]
impl Racer {
    #[init]
    fn new(ctx: &Context<Self>, habits: Habits) -> Self {
        if habits.ripens {
            ctx.after(ms(12_000), RacerEvent::Ripen);
        }
        Self { habits, ..Self::default() }
    }

    #[rpc]
    fn begin(&mut self, ctx: &Context<Self>) -> Later<()> {
        let (reply, later) = ctx.later();
        let is_early = self.habits.ripens && !std::mem::replace(&mut self.was_called, true);
        if is_early || std::mem::replace(&mut self.has_begun, true) {
            reply.send(());
            return later;
        }

        self.caller = Some(reply);
        ctx.after(ms(1_000), RacerEvent::Ring);
        ctx.peer(ctx.id()).slow_one();
        ctx.peer(ctx.id()).hop(HOPS);
        later
    }

    #[message]
    fn slow_one(&mut self, ctx: &Context<Self>) {
        self.has_slow_one = true;
        if self.habits.reads_clock {
            ctx.now();
        }

        if let Some(caller) = self.caller.take_if(|_| !(self.habits.gets_stuck && self.is_overtaken)) {
            caller.send(());
        }
    }

    #[message]
    fn hop(&mut self, ctx: &Context<Self>, left: u8) {
        if self.habits.reads_clock {
            ctx.now();
        }

        match left {
            0 => self.is_overtaken = !self.has_slow_one,
            _ => ctx.peer(ctx.id()).hop(left - 1),
        }
    }

    #[event]
    fn ring(&self) {}

    #[event]
    fn ripen(&mut self) {
        self.is_ripe = true;
    }
}

fn racer(habits: Habits) -> Simulation<Racer> {
    Simulation::<Racer>::without_model()
        .nodes(1)
        .config(move |_| habits)
        .load(|racer, _| racer.begin().into())
        .time_limit(ms(2_000))
}

fn harmless() -> Simulation<Racer> {
    racer(Habits::default()).always("it is up", |_| true)
}

fn failing(habits: Habits) -> Simulation<Racer> {
    racer(habits).always("nothing is overtaken", |nodes| nodes.iter().all(|node| !node.is_overtaken))
}

/// Returns what a pass prints of its model checks.
fn lines_of_checks(test: impl FnOnce()) -> Option<String> {
    let output = printed(test)?;
    let lines = output.lines().map(str::trim_start).filter(|line| {
        line.contains("model check") || line.starts_with("tried") || line.contains("the runs")
    });

    Some(lines.filter(|line| !line.starts_with("warning")).collect::<Vec<_>>().join("\n"))
}

#[test]
fn a_pass_says_what_was_tried_and_what_was_not() {
    let test = || {
        let faults = [Nemesis::kills(), Nemesis::duplication(), Nemesis::pauses()];
        let is_up = |cluster: maelstrom_workbench::ClusterView<'_>| {
            cluster.nodes().all(maelstrom_workbench::NodeView::is_up)
        };

        harmless().survives(faults).assume("it stays up", is_up).explore(14).assert_valid();
    };
    let Some(lines) = lines_of_checks(test) else { return };

    expect![[r#"
        the model checks searched 4962 states, after a warm-up of 700 ms and with one clock for all nodes
        tried in every order: 2 operations and 1 kill, but 157 traces ended where the assumption "it stays up" did not hold; 1 operation, 2 timers and 1 kill, but 105 traces ended where the assumption "it stays up" did not hold; 1 operation, 2 timers and 1 duplicated message; 3 operations and 2 timers; 2 operations and 4 timers
        only the runs had the faults `pause`
        only sampled in the model checks: one warm-up of 700 ms, with seed 0; one downtime of each restart
        not checked in the model checks: operations, faults and other orders during the warm-up; properties while a killed node stays down; properties while writes wait for their sync; time that passes while no timer fires"#]].assert_eq(&lines);
}

#[test]
fn a_scenario_a_single_client_and_bounded_timers_are_left_to_the_runs() {
    let test = || {
        let failing = || failing(Habits::default());
        let scenario =
            async |cluster: maelstrom_workbench::TestCluster<Racer>| Ok(cluster.client("n0").begin().await?);
        let without_load = Simulation::<Racer>::without_model().nodes(1).config(|_| Habits::default());

        failing().scenario(scenario).explore(14).assert_valid();
        failing().concurrency(1).explore(14).assert_valid();
        failing().nodes(2).concurrency(3).explore(14).assert_valid();
        without_load.always("it is up", |_| true).max_delay(ms(10)).explore(14).assert_valid();
        harmless().max_delay(ms(10)).explore(14).assert_valid();
    };
    let Some(lines) = lines_of_checks(test) else { return };

    expect![[r#"
        not model checked: a scenario says when its calls are made, and a model check knows no times. `every_order` checks the test all the same
        not model checked: the test gives a node a single client, and a model check would give it two. `every_order` checks the test all the same
        not model checked: the test gives a node a single client, and a model check would give it two. `every_order` checks the test all the same
        not model checked: the test bounds its delays and has no load, so timers fired only in the runs. `every_order` can fire them too
        the model checks searched 315 states, after a warm-up of 700 ms and with one clock for all nodes
        tried in every order: 3 operations
        the test bounds its delays, so timers fired only in the runs. `every_order` can fire them too
        only sampled in the model checks: one warm-up of 700 ms, with seed 0
        not checked in the model checks: operations, faults and other orders during the warm-up"#]].assert_eq(&lines);
    assert_eq!(failing(Habits::default()).concurrency(2).explore(14).verdict(), Verdict::Invalid);
}

/// The chain takes 25 hops, and the single message one more.
#[test]
fn latency_matters_only_if_a_timer_or_the_bound_comes_within_the_order() {
    let verdict = |test: Simulation<Racer>| test.explore(14).verdict();
    let with_latency = |millis| failing(Habits::default()).latency(ms(millis));

    assert_eq!(verdict(with_latency(38)), Verdict::Invalid);
    assert_eq!(verdict(with_latency(39)), Verdict::Valid);
    assert_eq!(verdict(with_latency(39).distribution(Distribution::Uniform)), Verdict::Invalid);

    assert_eq!(verdict(with_latency(10).max_delay(ms(240))), Verdict::Invalid);
    assert_eq!(verdict(with_latency(10).max_delay(ms(238))), Verdict::Valid);

    assert_eq!(verdict(with_latency(0).max_delay(ms(2))), Verdict::Invalid);
    assert_eq!(verdict(with_latency(0).max_delay(ms(0))), Verdict::Valid);
}

/// Shares what it has seen, but only after half a minute.
#[derive(Debug, Default, Hash)]
struct Replica {
    rounds: u8,
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl Replica {
    #[rpc]
    fn add(&mut self, value: u64) {
        self.seen.insert(value);
    }

    #[message]
    fn merge(&mut self, seen: BTreeSet<u64>) {
        self.seen.extend(seen);
    }

    #[every(1s)]
    fn gossip(&mut self, ctx: &Context<Self>) {
        if self.rounds < 30 {
            self.rounds += 1;
        } else {
            ctx.peers(ctx.others()).merge(self.seen.clone());
        }
    }
}

#[test]
fn an_order_that_a_run_may_not_have_is_a_warning_with_its_call() {
    let test = || {
        let late = Simulation::<Replica>::without_model()
            .nodes(2)
            .rate(1.0)
            .load(|replica, _| replica.add(1).into());
        late.eventually("they agree", |nodes| nodes[0].seen == nodes[1].seen).explore(2).assert_valid();

        failing(Habits { reads_clock: true, ..Habits::default() }).explore(14).assert_valid();
        failing(Habits::default()).latency(ms(100)).explore(14).assert_valid();
        failing(Habits::default()).latency(ms(10)).max_delay(ms(10)).explore(14).assert_valid();
    };
    let Some(warnings) = visible_warnings(test) else { return };

    expect![[r#"
        an order fails, but does not count, since it does not fail that way if the cluster has the whole time of a run. In that order, the liveness property "they agree" does not hold at the end, although there were no more faults
        an order fails, but does not count, since a node reads its clock, and no time passes while messages are on their way. In that order, the invariant "nothing is overtaken" is violated after the last step
        an order fails, but does not count, since with the test's `latency`, a timer would fall due before its last step. In that order, the invariant "nothing is overtaken" is violated after the last step
        an order fails, but does not count, since a message would be later than the test allows. In that order, the invariant "nothing is overtaken" is violated after the last step"#]].assert_eq(&warnings.join("\n"));
}

#[test]
fn a_pass_warns_once_of_a_deadlock_that_its_checks_reach() {
    let stuck = racer(Habits { gets_stuck: true, ..Habits::default() }).always("it is up", |_| true);
    let Some(warnings) = visible_warnings(|| stuck.explore(14).assert_valid()) else { return };

    expect!["`begin` from c0 to n0 gets no reply, even in the recovery. Unless it may block, the nodes are stuck after this trace:"].assert_eq(&warnings.join("\n"));
}

#[test]
fn a_starved_liveness_property_hides_no_failing_order() {
    let test = failing(Habits::default()).eventually("it has begun", |nodes| nodes[0].has_begun);

    assert_eq!(test.explore(14).violated_property(), Some("nothing is overtaken"));
}

#[test]
fn an_order_that_lacks_time_hides_no_failing_order() {
    let test = failing(Habits { ripens: true, ..Habits::default() })
        .time_limit(ms(40_000))
        .rate(1.0)
        .eventually("it is ripe", |nodes| !nodes[0].was_called || nodes[0].is_ripe);

    let report = test.explore(14);
    let message = crate::support::panics::panic_of(|| report.assert_valid());

    assert_eq!(report.violated_property(), Some("nothing is overtaken"));
    assert!(message.contains("`.recovery_time(Duration::from_millis(50000)).every_order("), "{message}");
}

/// Each call renews a lease. The node is ripe after 12 s, and its epoch begins after 2 s.
#[derive(Debug, Default, Hash)]
struct Tenant {
    calls: u64,
    age: u8,
    has_expired: bool,
    has_commit: bool,
}

#[maelstrom::node]
impl Tenant {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        ctx.after(ms(2_000), TenantEvent::Reach { age: 2 });
        ctx.after(ms(12_000), TenantEvent::Reach { age: 12 });
        Self::default()
    }

    #[rpc]
    fn renew(&mut self, ctx: &Context<Self>) {
        self.calls += 1;
        ctx.after(ms(45_000), TenantEvent::Expire { call: self.calls });
    }

    #[event]
    fn expire(&mut self, call: u64) {
        self.has_expired |= call == self.calls;
    }

    #[event]
    fn reach(&mut self, ctx: &Context<Self>, age: u8) {
        self.age = age;
        if age == 2 && self.calls > 0 && ctx.id() == "n0" && ctx.node_ids().len() > 1 {
            ctx.peer("n1").commit();
        }
    }

    #[message]
    fn commit(&mut self) {
        self.has_commit = true;
    }
}

fn tenants(nodes: usize) -> Simulation<Tenant> {
    let test = Simulation::<Tenant>::without_model().nodes(nodes).time_limit(ms(40_000));
    test.load(|tenant, _| tenant.renew().into())
}

#[test]
fn a_longer_recovery_adds_no_failure() {
    let test = tenants(1)
        .max_delay(ms(10))
        .eventually("it is ripe", |nodes| nodes[0].calls == 0 || nodes[0].age == 12)
        .always("no lease expires", |nodes| !nodes[0].has_expired);
    let Some(warnings) = visible_warnings(|| test.explore(14).assert_valid()) else { return };

    assert!(warnings.iter().any(|it| it.contains("within the test's own time to recover")), "{warnings:?}");
}

#[test]
fn no_message_with_a_latency_overtakes_a_timer_that_is_due() {
    // The nodes of a run start within a much shorter time.
    let test = tenants(3).latency(ms(200)).max_delay(ms(10)).eventually("anything", |_| true);
    let test = test.always("commits come in the epoch", |nodes| {
        !nodes[1].has_commit || nodes.iter().all(|node| node.age >= 2)
    });
    let Some(warnings) = visible_warnings(|| test.explore(14).assert_valid()) else { return };

    assert!(warnings.iter().any(|it| it.contains("a timer would fall due")), "{warnings:?}");
}

#[test]
fn the_printed_call_makes_the_same_search() {
    let test = failing(Habits::default()).max_delay(ms(10));
    let bounds = Bounds::default().timers(0).after(ms(700)).synchronized_clocks().operations(1);

    let report = test.explore(14);
    let explored = crate::support::panics::panic_of(|| report.assert_valid());
    let checked = test.every_order(bounds).to_string();

    assert!(
        explored
            .contains(".timers(0).after(Duration::from_millis(700)).synchronized_clocks().operations(1))`")
    );
    for line in checked.lines().filter(|line| !line.trim_start().starts_with("ignored")) {
        assert!(explored.contains(line), "{line}\n{explored}");
    }
}

static REFUSALS: AtomicU64 = AtomicU64::new(0);

#[derive(Debug, Default, Hash)]
struct Leaderless;

#[maelstrom::node]
impl Leaderless {
    #[rpc]
    fn put() -> Result<()> {
        REFUSALS.fetch_add(1, Relaxed);
        Err(Error::temporarily_unavailable("no leader"))
    }
}

#[test]
fn it_ends_when_its_runs_have_given_up() {
    let test = Simulation::<Leaderless>::without_model()
        .nodes(2)
        .load(|node, _| node.put().into())
        .time_limit(ms(2_000))
        // `explore` would make more short runs.
        .max_delay(Duration::ZERO)
        .always("it is up", |_| true);

    let [found, explored] = [Simulation::find, Simulation::explore].map(|search| {
        assert_eq!(search(&test, 100_000).verdict(), Verdict::Unknown);
        REFUSALS.swap(0, Relaxed)
    });
    assert_eq!(explored, found);
}

#[test]
fn search_time_ends_the_checks_too() {
    let test = || failing(Habits::default()).search_time(Duration::ZERO).explore(100_000).assert_valid();
    let Some(lines) = lines_of_checks(test) else { return };

    assert_eq!(lines, "not model checked: `search_time` ended before the first check");
}

//! `explore` makes the runs of `find`, and an assumption binds every mode.

use std::{collections::BTreeMap, time::Duration};

use expect_test::expect;
use maelstrom::{Context, Later, Reply, Timer};
use maelstrom_workbench::{
    Bounds, ClusterView, Simulation,
    checker::{RequiredAvailability, Verdict},
    nemesis::Nemesis,
};

use crate::support::panics::panic_of;

const STAMPS: u8 = 6;

/// Sends numbered stamps at once. No latency changes their order.
#[derive(Debug, Default, Hash)]
struct Clerk {
    arrived: Vec<u8>,
    waiting: BTreeMap<u8, Reply<()>>,
    reminder: Option<Timer>,
}

#[maelstrom::node]
impl Clerk {
    #[rpc]
    fn begin(&mut self, ctx: &Context<Self>) -> Later<()> {
        let (reply, later) = ctx.later();
        if self.reminder.is_some() {
            reply.send(());
            return later;
        }

        self.waiting.insert(0, reply);
        self.reminder = Some(ctx.after(Duration::from_secs(1), ClerkEvent::Remind));
        (0..STAMPS).for_each(|number| ctx.peer(ctx.id()).stamp(number));
        later
    }

    #[message]
    fn stamp(&mut self, number: u8) {
        self.arrived.push(number);
    }

    #[event]
    fn remind(&mut self) {
        for reply in std::mem::take(&mut self.waiting).into_values() {
            reply.send(());
        }
    }
}

fn clerk() -> Simulation<Clerk> {
    Simulation::<Clerk>::without_model().nodes(1).load(|clerk, _| clerk.begin().into())
}

#[test]
fn a_state_that_only_a_short_run_reaches_counts() {
    let test = clerk().sometimes("a stamp is overtaken", |nodes| !nodes[0].arrived.is_sorted());

    assert_eq!(test.find(20).unreached(), Some("a stamp is overtaken"));
    assert_eq!(test.explore(20).unreached(), None);
}

#[test]
fn no_time_passes_beyond_the_run() {
    let test = clerk().time_limit(Duration::from_millis(100)).recovery_time(Duration::from_millis(100));
    let test =
        test.client_timeout(Duration::from_millis(100)).availability(RequiredAvailability::AtLeast(0.0));
    let test = test.always("the reminder is not due", |nodes| {
        nodes[0].reminder.is_none() || !nodes[0].waiting.is_empty()
    });

    assert_ne!(test.explore(20).verdict(), Verdict::Invalid);
    assert_eq!(test.every_order(Bounds::default().operations(1).timers(1)).verdict(), Verdict::Invalid);
}

#[test]
fn a_failing_run_is_the_one_of_find() {
    let test = clerk().always("it is up", |nodes| !nodes.is_empty()).survives([Nemesis::kills()]);
    let [found, explored] = [test.find(50), test.explore(50)];

    assert_eq!(explored.verdict(), Verdict::Invalid);
    assert_eq!(explored.runs()[0].history, found.runs()[0].history);
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_no_run_has_a_fault_that_the_test_has_not_declared() {
    let test = || {
        clerk()
            .always("no stamp comes twice", |nodes| {
                nodes.iter().all(|node| node.arrived.len() <= usize::from(STAMPS))
            })
            .eventually("no stamp is lost", |nodes| {
                nodes[0].reminder.is_none() || nodes[0].arrived.len() == usize::from(STAMPS)
            })
    };
    assert_eq!(test().explore(200).verdict(), Verdict::Valid);
    assert_eq!(test().nemesis(Nemesis::partitions()).explore(200).verdict(), Verdict::Valid);

    for bounds in [Bounds::default().losses(1), Bounds::default().duplicates(1)] {
        assert_eq!(test().every_order(bounds.operations(1)).verdict(), Verdict::Invalid);
    }
}

#[test]
fn a_test_with_a_schedule_gets_its_runs() {
    let schedule = clerk().always("true", |_| true).run_seed(0).schedule;
    assert_eq!(clerk().always("true", |_| true).schedule(schedule).explore(3).verdict(), Verdict::Valid);
}

/// Keeps its value only at its peers, so it survives one restart at a time.
#[derive(Debug, Hash)]
struct Replica {
    value: Option<u8>,
}

#[maelstrom::node]
impl Replica {
    #[init]
    fn new(ctx: &Context<Self>) -> maelstrom::Result<Self> {
        let has_run = ctx.storage().get::<bool>("has_run")?.is_some();
        ctx.storage().put("has_run", &true)?;
        Ok(Self { value: (!has_run).then_some(7) })
    }

    #[every(3s)]
    fn share(&self, ctx: &Context<Self>) {
        if let Some(value) = self.value {
            ctx.peers(ctx.others()).copy(value);
        }
    }

    #[message]
    fn copy(&mut self, value: u8) {
        self.value = Some(value);
    }

    #[rpc]
    fn ping(&self) {}
}

fn replicas() -> Simulation<Replica> {
    Simulation::<Replica>::without_model()
        .nodes(2)
        .load(|replica, _| replica.ping().into())
        .time_limit(Duration::from_secs(20))
        .nemesis(Nemesis::kills().interval(Duration::from_secs(2)))
        .always("the value is somewhere", |nodes| nodes.iter().any(|node| node.value.is_some()))
        .eventually("all have the value", |nodes| nodes.iter().all(|node| node.value.is_some()))
}

fn at_most_one_recovers(cluster: ClusterView<'_>) -> bool {
    let has_value = |node: &maelstrom_workbench::NodeView<'_>| {
        node.state::<Replica>().is_some_and(|it| it.value.is_some())
    };
    cluster.nodes().filter(|node| !has_value(node)).count() <= 1
}

#[test]
fn an_assumption_binds_every_mode() {
    let assuming = || replicas().assume("at most one replica recovers", at_most_one_recovers);
    let bounds = Bounds::default().operations(1).timers(2).kills(2);

    let failing = replicas().seeds(0..20).run();
    assert_eq!(failing.verdict(), Verdict::Invalid);
    assuming().seeds(0..20).run().assert_valid();
    assuming().find(40).assert_valid();
    assuming().explore(40).assert_valid();

    let replayed = assuming().schedule(failing.first_failure().unwrap().schedule.clone()).run();
    assert_eq!(replayed.verdict(), Verdict::Unknown);
    expect![[r#"
        the assumption "at most one replica recovers" did not hold after n1 was killed, so the run ended at 19.718 s
        n1 was killed and stayed down from 0.00 s to 3.28 s, from 5.18 s to 8.10 s and from 19.72 s on
        n0 was killed and stayed down from 10.62 s to 13.79 s and from 16.06 s to 18.72 s"#]].assert_eq(&replayed.runs()[0].explanations().join("\n"));
    expect![[r#"the Replica test is unknown: 1 run ended where the assumption "at most one replica recovers" did not hold, and too few are left. Add runs, or inject faults that keep to the assumption more often"#]].assert_eq(&panic_of(|| replayed.assert_valid()));

    let checked = assuming().every_order(bounds);
    checked.assert_valid();
    assert!(
        checked.to_string().contains("traces ended where the assumption \"at most one replica recovers\""),
        "{checked}"
    );

    let trace = replicas().every_order(bounds).failure.unwrap().steps.join("\n");
    expect![[r#"
        unknown: the Replica test did not fail in this order of 1 step, but is not valid either
          1 trace ended where the assumption "at most one replica recovers" did not hold, and no trace was left to judge"#]].assert_eq(&assuming().in_order(&trace).to_string());
}

#[test]
fn what_is_wrong_before_an_assumption_ends_still_counts_and_shrinks_within_it() {
    let test = replicas()
        .always("nobody forgets", |nodes| nodes.iter().all(|node| node.value.is_some()))
        .assume("at most one replica recovers", at_most_one_recovers);

    assert_eq!(test.run().shrink().unwrap().reduction.left.faults, 1);
    assert_eq!(test.every_order(Bounds::default().operations(1).kills(2)).verdict(), Verdict::Invalid);
}

#[test]
fn an_assumption_that_never_holds_leaves_nothing_to_judge() {
    let test = replicas().assume("never", |_| false);

    assert_eq!(test.clone().seeds(0..3).run().verdict(), Verdict::Unknown);
    assert_eq!(test.find(20).verdict(), Verdict::Unknown);
    assert_eq!(test.explore(20).verdict(), Verdict::Unknown);
    assert_eq!(test.every_order(Bounds::default().operations(1)).verdict(), Verdict::Unknown);
}

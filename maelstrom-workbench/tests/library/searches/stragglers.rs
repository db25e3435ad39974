//! `stragglers` makes single messages late, within what the test has declared. Each bound is shown from both sides, so that no test passes
//! for lack of faults.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::{Context, NodeId};
use maelstrom_workbench::{Simulation, checker::Verdict, nemesis::Nemesis, network::Distribution};

use crate::support::panics::panic_of;

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// Notes the worst that has happened to the ticks of all nodes, its own included.
#[derive(Debug, Default)]
struct Listener {
    sent: u64,
    /// The number of sent ticks at the last `poke`.
    poked_at: u64,
    own_overtaken: u64,
    newest: BTreeMap<NodeId, u64>,
    /// The most ticks that have overtaken another.
    overtakers: u64,
    /// By whether the link has a store.
    slowest: BTreeMap<bool, Duration>,
}

#[maelstrom::node]
impl Listener {
    #[rpc]
    fn poke(&mut self) {
        self.poked_at = self.sent;
    }

    #[rpc]
    async fn linger(ctx: &Context<Self>) {
        ctx.sleep(ms(900)).await;
    }

    #[every(50ms)]
    fn send(&mut self, ctx: &Context<Self>) {
        // Messages wait for nodes that are starting.
        if ctx.now() > ms(300) {
            self.sent += 1;
            ctx.peers(ctx.node_ids()).tick(self.sent, ctx.unix_time());
        }
    }

    #[message]
    fn tick(&mut self, ctx: &Context<Self>, number: u64, at: Duration) {
        let newest = self.newest.entry(ctx.sender().clone()).or_default();
        self.overtakers = self.overtakers.max(newest.saturating_sub(number));
        self.own_overtaken += u64::from(ctx.sender() == ctx.id() && number < *newest);
        *newest = number.max(*newest);

        let has_store = ctx.sender().starts_with('s') || ctx.id().starts_with('s');
        let slowest = self.slowest.entry(has_store).or_default();
        *slowest = ctx.unix_time().saturating_sub(at).max(*slowest);
    }
}

impl Listener {
    fn is_within(&self, has_store: bool, millis: u64) -> bool {
        self.slowest.get(&has_store).is_none_or(|slowest| *slowest <= ms(millis))
    }
}

/// Serves only after four seconds.
#[derive(Debug, Default)]
struct Sleeper;

#[maelstrom::node]
impl Sleeper {
    #[rpc]
    async fn poke(ctx: &Context<Self>) {
        if ctx.now() < ms(4_000) {
            ctx.sleep(ms(600_000)).await;
        }
    }
}

fn listeners() -> Simulation<Listener> {
    Simulation::<Listener>::without_model().nodes(2).time_limit(ms(12_000)).load(|node, _| node.poke().into())
}

fn always(test: Simulation<Listener>, holds: fn(&Listener) -> bool) -> Simulation<Listener> {
    test.always("it holds", move |nodes| nodes.iter().all(|node| holds(node)))
}

fn verdict(test: Simulation<Listener>, holds: fn(&Listener) -> bool) -> Verdict {
    always(test, holds).strategy("stragglers").find(30).verdict()
}

/// Only a late message breaks it, since `reordering` alone adds less than the time between two ticks.
fn overtaken() -> Simulation<Listener> {
    always(listeners().survives([Nemesis::reordering()]), |node| node.overtakers < 3)
}

#[test]
fn messages_overtake_only_with_reordering() {
    let is_in_order = |node: &Listener| node.overtakers == 0;
    let uneven = listeners().latency(ms(10)).distribution(Distribution::Uniform);

    assert_eq!(verdict(listeners(), is_in_order), Verdict::Valid);
    assert_eq!(verdict(uneven, is_in_order), Verdict::Valid);
    assert_eq!(verdict(listeners().ordered_links().survives([Nemesis::loss()]), is_in_order), Verdict::Valid);
    assert_eq!(verdict(listeners().survives([Nemesis::reordering()]), is_in_order), Verdict::Invalid);
}

#[test]
fn no_message_exceeds_the_bound() {
    let bounded = || listeners().max_delay(ms(150));

    assert_eq!(verdict(bounded(), |node| node.is_within(false, 160)), Verdict::Valid);
    assert_eq!(verdict(bounded(), |node| node.is_within(false, 140)), Verdict::Invalid);
}

#[test]
fn holds_at_a_role_delay_only_its_links() {
    let aimed = || listeners().role::<Listener>("store", 1).survives([Nemesis::holds().role("store")]);

    assert_eq!(verdict(aimed(), |node| node.is_within(false, 10)), Verdict::Valid);
    assert_eq!(verdict(aimed(), |node| node.is_within(true, 10)), Verdict::Invalid);
}

#[test]
fn a_shrunk_run_keeps_the_order_of_its_links() {
    let test = always(listeners(), |node| node.is_within(false, 500)).strategy("stragglers");
    let report = test.diagnosis_time(Duration::from_secs(600)).find(30);
    let failure = panic_of(|| report.assert_valid());

    assert_eq!(failure.matches("held up its link for").count(), 1, "{failure}");
    assert!(!failure.contains(" was delayed by "), "{failure}");
}

#[test]
fn the_printed_call_repeats_a_short_run() {
    for first in [0, 1_000, 2_000] {
        let report = overtaken().seeds(first..first + 1).diagnosis_time(Duration::ZERO).find(15);
        let failure = panic_of(|| report.assert_valid());
        let run = report.first_failure().unwrap();

        let call = format!(".seeds({}..{}).strategy(\"stragglers\").find(1)", run.seed, run.seed + 1);
        assert!(failure.contains("(a short run after run ") && failure.contains(&call), "{failure}");

        let again = overtaken().seeds(run.seed..run.seed + 1).strategy("stragglers").find(1);
        assert_eq!(again.first_failure().unwrap().history, run.history);
    }
}

/// So one round that begins with the seed of such a failure repeats it.
#[test]
fn no_short_run_takes_the_place_of_a_failure_in_the_first_round() {
    let test = overtaken().always("no hold is long", |nodes| nodes[0].is_within(false, 2_500));

    assert_eq!(overtaken().find(14).verdict(), Verdict::Invalid);
    assert_eq!(test.find(24).violated_property(), Some("no hold is long"));
}

#[test]
fn a_short_run_fails_nothing_for_being_short() {
    let after = |ticks| {
        let test = listeners().recovery_time(ms(1_000)).strategy("stragglers");
        test.eventually("it has warmed up", move |nodes| nodes.iter().all(|node| node.sent > ticks))
    };

    // A run of 10 s and its recovery have 214 ticks, and a whole run has 254.
    assert_eq!(after(30).find(10).verdict(), Verdict::Valid);
    assert_eq!(after(240).find(10).verdict(), Verdict::Unknown);
    assert!(after(240).find(10).first_failure().unwrap().problems.is_empty());
}

#[test]
fn a_lack_of_progress_counts_if_more_time_does_not_help() {
    let test = listeners().survives([Nemesis::reordering()]);
    let stuck = test.eventually("it has coped", |nodes| nodes.iter().all(|node| node.overtakers < 3));

    assert_eq!(stuck.find(15).violated_property(), Some("it has coped"));
}

#[test]
fn an_invariant_that_requests_uphold_hides_no_lack_of_progress() {
    let test = listeners()
        .time_limit(ms(60_000))
        .survives([Nemesis::reordering()])
        .strategy("stragglers")
        .always("it is poked", |nodes| nodes.iter().all(|node| node.sent < node.poked_at + 500))
        .eventually("it has coped", |nodes| nodes.iter().all(|node| node.overtakers < 3));

    assert_eq!(test.find(10).violated_property(), Some("it has coped"));
}

#[test]
fn a_shrunk_run_does_not_fail_for_being_short() {
    let test = listeners()
        .recovery_time(ms(1_000))
        .survives([Nemesis::reordering()])
        .strategy("stragglers")
        .diagnosis_time(Duration::from_secs(600));
    let with_bound = |overtakers| {
        let holds = move |node: &&Listener| node.sent > 240 && node.overtakers < overtakers;
        test.clone().eventually("it has coped", move |nodes| nodes.iter().all(holds))
    };

    let shrunk = with_bound(3).find(10).shrink().unwrap().run.schedule;
    let replay = |overtakers| with_bound(overtakers).schedule(shrunk.clone()).run_seed(shrunk.seed).verdict();
    assert_eq!([replay(3), replay(1_000)], [Verdict::Invalid, Verdict::Valid]);
}

#[test]
fn nodes_that_are_slow_to_begin_are_not_silent() {
    let test = Simulation::<Sleeper>::without_model().nodes(3).load(|node, _| node.poke().into());

    let report = test.always("it is up", |_| true).strategy("stragglers").find(20);
    assert_eq!(report.verdict(), Verdict::Valid, "{:?}", report.first_failure().map(|run| &run.problems));
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_messages_are_late_before_and_after_a_restart() {
    let test = || listeners().survives([Nemesis::kills(), Nemesis::reordering()]).strategy("stragglers");

    // A restarted node counts from zero, so only its own ticks tell whether one was overtaken.
    for after_restart in [false, true] {
        let test = test().always_in_cluster("nothing happens", move |cluster| {
            let mut seen = cluster.memory::<(bool, bool)>();
            let (was_down, was_late) = &mut *seen;

            *was_down |= cluster.nodes().any(|node| !node.is_up());
            if *was_down == after_restart {
                *was_late |= cluster.states::<Listener>().any(|(_, node)| node.own_overtaken > 0);
            }
            !(*was_down && *was_late)
        });

        let failures =
            (0..100).filter(|&seed| test.clone().seeds(seed..seed + 1).find(1).verdict() == Verdict::Invalid);
        let failures = failures.count();
        assert!(failures >= 20, "{failures} runs, after a restart: {after_restart}");
    }
}

/// While an operation is pending, a schedule ends at its last step, and so before the failure.
#[test]
fn no_broken_invariant_is_excused() {
    let test = Simulation::<Listener>::without_model()
        .nodes(2)
        .load(|node, _| node.linger().into())
        .max_delay(ms(10))
        .survives([Nemesis::partitions()])
        .strategy("stragglers")
        .always("it hears the other", |nodes| {
            nodes.iter().all(|node| node.newest.values().all(|newest| node.sent < newest + 8))
        });

    let verdicts: Vec<_> = (0..60).map(|seed| test.clone().seeds(seed..seed + 1).find(1).verdict()).collect();
    assert!(verdicts.contains(&Verdict::Invalid) && !verdicts.contains(&Verdict::Unknown), "{verdicts:?}");
}

#[test]
fn a_pass_counts_its_short_runs_apart() {
    let report = always(listeners(), |_| true).find(20);
    let coverage = report.coverage().unwrap();

    assert_eq!(coverage.summary(), "no failure in 20 runs");
    assert_eq!(coverage.runs_by_strategy().map(|(_, runs)| runs).sum::<u64>(), 20);
    assert!(coverage.to_string().contains(" stragglers)"), "{coverage}");
}

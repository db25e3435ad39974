//! Tests of the built-in properties: the replicas converge, and traffic stops.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use expect_test::expect;
use maelstrom::{Context, NodeId};
use maelstrom_workbench::{
    Bounds, Report, Simulation,
    checker::Verdict,
    nemesis::Nemesis,
    run_report::{ReportData, RunInfo},
};
use test_support::time::ms;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Behaviour {
    /// The node resends its elements until they are confirmed.
    Right,
    SendsOnce,
    /// The node sends its elements every time its timer fires.
    Chatty,
    /// The node also sends its elements when the timer with this number fires.
    SendsAt(u32),
    PollsService,
    /// The node answers each confirmation with its elements, which causes a message loop without any timer.
    Echoes,
}

#[derive(Debug)]
struct Set {
    manner: Behaviour,
    elements: RefCell<BTreeSet<u64>>,
    confirmed: RefCell<BTreeMap<NodeId, usize>>,
    ticks: RefCell<u32>,
}

#[maelstrom::node]
impl Set {
    #[init]
    fn new(manner: Behaviour) -> Self {
        Self {
            manner,
            elements: RefCell::default(),
            confirmed: RefCell::default(),
            ticks: RefCell::default(),
        }
    }

    #[rpc]
    fn add(&self, ctx: &Context<Self>, element: u64) {
        self.elements.borrow_mut().insert(element);
        ctx.peers(ctx.others()).merge(&self.elements.borrow());
    }

    #[message]
    fn merge(&self, ctx: &Context<Self>, elements: &BTreeSet<u64>) {
        self.elements.borrow_mut().extend(elements);
        ctx.peer(ctx.sender()).merged(elements.len());
    }

    #[message]
    fn merged(&self, ctx: &Context<Self>, count: usize) {
        let mut confirmed = self.confirmed.borrow_mut();
        let known = confirmed.entry(ctx.sender().clone()).or_default();
        *known = count.max(*known);

        if self.manner == Behaviour::Echoes {
            ctx.peer(ctx.sender()).merge(&self.elements.borrow());
        }
    }

    #[every(500ms)]
    async fn resend(&self, ctx: &Context<Self>) {
        let is_due = match self.manner {
            Behaviour::SendsOnce | Behaviour::Echoes => return,
            Behaviour::Right => false,
            Behaviour::Chatty => true,
            Behaviour::SendsAt(tick) => self.ticks.replace_with(|ticks| *ticks + 1) + 1 == tick,
            Behaviour::PollsService => ctx.lin_kv().read::<u64>("key").await.is_ok(),
        };

        let (elements, confirmed) = (self.elements.borrow(), self.confirmed.borrow());
        let is_behind = |peer: &&NodeId| confirmed.get(*peer).copied().unwrap_or(0) < elements.len();
        ctx.peers(ctx.others().filter(|peer| is_due || is_behind(peer))).merge(&elements);
    }
}

/// A node of another type, which has nothing.
#[derive(Debug, Default)]
struct Blank;

#[maelstrom::node]
impl Blank {
    #[rpc]
    fn add(&self, element: u64) {
        let _ = element;
    }

    #[message]
    fn merge(&self, ctx: &Context<Self>, elements: &BTreeSet<u64>) {
        ctx.peer(ctx.sender()).merged(elements.len());
    }

    #[message]
    fn merged(&self, count: usize) {
        let _ = count;
    }
}

/// Three nodes, without a workload and so without final reads.
fn idle(manner: Behaviour) -> Simulation<Set> {
    Simulation::<Set>::without_model().nodes(3).config(move |_| manner).time_limit(ms(2_000))
}

fn adding(manner: Behaviour) -> Simulation<Set> {
    idle(manner).scenario(async |cluster| Ok(cluster.client("n0").add(7).await?))
}

fn with_both(simulation: Simulation<Set>) -> Simulation<Set> {
    simulation.converges(|node| node.elements.borrow().clone()).falls_silent(ms(5_000))
}

fn problems(report: &Report) -> String {
    report.runs()[0].problems.iter().flat_map(|problem| [&problem.text, "\n"]).collect()
}

fn warnings(report: &Report) -> Vec<String> {
    assert_eq!(report.verdict(), Verdict::Valid, "{}", problems(report));
    report.runs()[0].all_warnings()
}

#[test]
fn a_right_node_has_both_without_a_warning() {
    assert_eq!(warnings(&with_both(adding(Behaviour::Right)).run()), [""; 0]);

    let result = with_both(adding(Behaviour::Right)).every_order(Bounds::default().losses(1).timers(1));
    assert_eq!(result.verdict(), Verdict::Valid, "{result}");
    assert!(!result.to_string().contains("shows nothing"), "{result}");
}

#[test]
fn a_divergence_names_the_nodes_and_what_they_lack() {
    let cut_off = idle(Behaviour::SendsOnce).scenario(async |cluster| {
        cluster.partition([&["n2"]]).await;
        for element in 0..20 {
            cluster.client("n0").add(element).await?;
        }
        cluster.client("n2").add(99).await?;
        cluster.sleep(ms(100)).await;
        Ok(())
    });
    expect![[r#"
        the liveness property "the replicas converge" does not hold: n2 differs from n0 and n1
        n2 lacks what n0 has: 0, 1, 2, 3, 4, … (20 in all)
        n0 lacks what n2 has: 99
    "#]]
    .assert_eq(&problems(&with_both(cut_off).run()));
}

#[test]
fn the_model_checker_finds_a_divergence_and_replays_it() {
    let simulation = with_both(adding(Behaviour::SendsOnce));
    let failure = simulation.every_order(Bounds::default().losses(1)).failure.unwrap();
    expect![[r#"
        the liveness property "the replicas converge" does not hold: n2 differs from n0 and n1
        n2 lacks what n0 has: 7"#]]
    .assert_eq(&failure.reason);

    assert_eq!(simulation.in_order(&failure.steps.join("\n")).failure.unwrap().reason, failure.reason);
}

#[test]
fn traffic_that_goes_on_is_named_shown_and_shrunk() {
    let report =
        with_both(adding(Behaviour::Chatty)).nemesis(Nemesis::loss().interval(ms(100))).journal().run();
    expect![[r#"
        the liveness property "traffic stops" does not hold: 120 messages from 5s to 10s after the last operation and fault, 24.0 per second
        types: 60 `merge`, 60 `merged`
        links: 20 n0 → n1, 20 n0 → n2, 20 n1 → n0, 20 n1 → n2, and 2 more
        the first, after 5.429s: {"id":144,"src":"n2","dest":"n0","body":{"type":"merge","elements":[7]}}
    "#]].assert_eq(&problems(&report));

    let run = &report.runs()[0];
    let data = ReportData::new(run, RunInfo::new("set"));
    assert!(data.story.iter().any(|step| step.text == run.problems[0].text));
    assert!(data.messages.sent.contains(&data.focus.unwrap()));

    assert_eq!(report.shrink().unwrap().run.schedule.steps.len(), 0);
}

#[test]
fn traffic_of_one_type_is_counted_by_its_kinds() {
    #[derive(Debug, Default)]
    struct Wrapper;

    #[maelstrom::node]
    impl Wrapper {
        #[every(1s)]
        fn tick(&self, ctx: &Context<Self>) {
            for kind in ["Ack", "Ping", "Ping"] {
                ctx.peers(ctx.others()).library(kind);
            }
        }

        #[message]
        fn library(&self, _kind: &str) {}
    }

    let simulation = Simulation::<Wrapper>::without_model().nodes(2).time_limit(ms(500));
    let problems = problems(&simulation.falls_silent(Duration::from_secs(5)).run());
    assert!(problems.contains("types: 20 `library/Ping`, 10 `library/Ack`"), "{problems}");
}

#[test]
fn the_model_checker_counts_each_message_that_goes_on_and_replays_them() {
    let simulation = with_both(adding(Behaviour::Chatty));
    let failure = simulation.every_order(Bounds::default()).failure.unwrap();
    expect![[r#"
        the liveness property "traffic stops" does not hold: 120 messages from 5s to 10s after the last operation and fault, 24.0 per second
        types: 60 `merge`, 60 `merged`
        links: 20 n0 → n1, 20 n0 → n2, 20 n1 → n0, 20 n1 → n2, and 2 more
        the first, after 5.500s: {"src":"n0","dest":"n1","body":{"type":"merge","elements":[7]}}"#]].assert_eq(&failure.reason);

    assert_eq!(simulation.in_order(&failure.steps.join("\n")).failure.unwrap().reason, failure.reason);
}

#[test]
fn both_schedulers_hear_the_same() {
    // Timers fire every half second, and the recovery begins within the first. A timed run also waits for the start-up delay.
    for (manner, within, is_heard) in [
        (Behaviour::SendsAt(9), 5_000, false),
        (Behaviour::SendsAt(12), 5_000, true),
        (Behaviour::SendsAt(19), 5_000, true),
        (Behaviour::SendsAt(22), 5_000, false),
        (Behaviour::SendsAt(22), 12_000, false),
        (Behaviour::SendsAt(47), 12_000, true),
        (Behaviour::PollsService, 5_000, true),
        (Behaviour::Echoes, 5_000, true),
    ] {
        let simulation = adding(manner).nodes(2).latency(ms(10)).falls_silent(ms(within));
        let expected = if is_heard { Verdict::Invalid } else { Verdict::Valid };

        assert_eq!(simulation.run().verdict(), expected, "{manner:?}");
        assert_eq!(simulation.every_order(Bounds::default()).verdict(), expected, "{manner:?}");
    }
}

#[test]
fn a_message_that_was_in_flight_may_be_answered() {
    let simulation = adding(Behaviour::SendsOnce).latency(ms(3_000)).falls_silent(ms(1_000));
    assert_eq!(warnings(&simulation.run()), [""; 0]);
}

#[test]
fn a_node_is_not_to_blame_for_the_time_in_which_its_messages_wait_for_the_cluster() {
    // The message of the first timer waits for 900 ms.
    let simulation = idle(Behaviour::SendsAt(1)).nodes(20).scenario(async |cluster| {
        cluster.kill("n0").await;
        Ok(())
    });
    assert_eq!(warnings(&simulation.falls_silent(ms(200)).run()), [""; 0]);
}

#[test]
fn a_node_that_has_left_is_not_compared_and_may_be_called() {
    let simulation = idle(Behaviour::Right).scenario(async |cluster| {
        cluster.leave("n2").await;
        Ok(cluster.client("n0").add(7).await?)
    });
    expect![[r#""traffic stops" does not count the messages that go on to n2, which is no member"#]]
        .assert_eq(&warnings(&with_both(simulation).run()).join("\n"));

    let result = with_both(adding(Behaviour::Right)).every_order(Bounds::default().leaves(1));
    assert!(result.failure.is_none(), "{result}");
}

#[test]
fn what_shows_nothing_passes_with_a_warning() {
    let tests = [adding(Behaviour::Right).nodes(1), idle(Behaviour::Right).scenario(async |_| Ok(()))];
    let mut lines = Vec::new();

    for simulation in tests.map(with_both) {
        let warnings = warnings(&simulation.run());
        let result = simulation.every_order(Bounds::default());

        assert!(result.failure.is_none(), "{result}");
        assert!(warnings.iter().all(|warning| result.to_string().contains(warning)), "{result}");
        lines.extend(warnings);
    }

    lines.extend(warnings(&with_both(adding(Behaviour::Right)).recovery_time(ms(6_000)).run()));
    expect![[r#"
        "traffic stops" shows nothing: no node has ever sent a message, except to clients
        "the replicas converge" shows nothing: fewer than two nodes had a replica at the end
        "traffic stops" shows nothing: no node has ever sent a message, except to clients
        "the replicas converge" shows nothing: the replicas never differed, so nothing had to spread
        "traffic stops" has listened for only 1s, until the recovery time was over"#]]
    .assert_eq(&lines.join("\n"));
}

#[test]
#[should_panic = "`recovery_time` has to be longer"]
fn a_recovery_that_ends_before_the_silence_is_refused() {
    with_both(adding(Behaviour::Right)).recovery_time(ms(5_000)).run();
}

#[test]
fn other_roles_are_compared_only_if_the_test_says_how() {
    let simulation = with_both(adding(Behaviour::Right).role::<Blank>("blank", 1));
    assert_eq!(warnings(&simulation.run()), [""; 0]);

    let size = |node: &Set| node.elements.borrow().len();
    let across = simulation.converges_across(move |node| Some(node.state().map_or(0, size)));
    expect![[r#"
        the liveness property "the replicas converge (2)" does not hold: blank0 differs from n0, n1 and n2
        n0 has 1, and blank0 has 0
    "#]]
    .assert_eq(&problems(&across.run()));
}

#[test]
#[should_panic = "use `converges_across`"]
fn replicas_that_an_upgrade_would_hide_are_refused() {
    with_both(adding(Behaviour::Right)).upgrade::<Set, Blank>().run();
}

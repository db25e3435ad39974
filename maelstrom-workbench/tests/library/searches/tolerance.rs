//! Searches and shrinking stay within what a test declares, so a right node passes all their runs.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use maelstrom::{Context, Result};
use maelstrom_workbench::{
    Bounds, Simulation,
    checker::{RequiredAvailability, Verdict},
    nemesis::Nemesis,
    workload::GSet,
};
use test_support::time::ms;

use crate::support::panics::panic_of;

/// Measures how late messages are.
#[derive(Debug, Default)]
struct Punctual {
    longest_delay: Cell<Duration>,
}

#[maelstrom::node]
impl Punctual {
    #[rpc]
    async fn tell(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.peers(ctx.others()).note(ctx.unix_time()).all().await?;
        Ok(())
    }

    #[rpc]
    fn note(&self, ctx: &Context<Self>, sent: Duration) {
        self.longest_delay.set(self.longest_delay.get().max(ctx.unix_time().saturating_sub(sent)));
    }
}

/// Latencies are 1 ms, and a hop takes half of that on average.
fn punctual(bound: Duration) -> Simulation<Punctual> {
    Simulation::<Punctual>::without_model()
        .load(|node, _| node.tell().into())
        .nodes(3)
        .latency(ms(1))
        .rate(20.0)
        .time_limit(ms(2_000))
        .always("no message is late", move |nodes| nodes.iter().all(|node| node.longest_delay.get() <= bound))
        .eventually("faults have ended", |_| true)
}

#[test]
fn a_search_delays_no_message_for_longer_than_the_test_allows() {
    let holds = Nemesis::holds().interval(ms(8));

    for bounded in [
        punctual(ms(26)).nemesis(holds),
        punctual(ms(26)).survives([holds]),
        punctual(ms(26)).max_delay(ms(16)),
    ] {
        bounded.find(60).assert_valid();
    }
    assert_eq!(punctual(ms(26)).max_delay(ms(40)).find(60).verdict(), Verdict::Invalid);
}

/// Adds a property that becomes true in every fifth step, so that a search branches at arbitrary moments.
fn with_branches<N: maelstrom::Node>(test: Simulation<N>) -> Simulation<N> {
    test.sometimes_in_cluster("it is a fifth step", |cluster| {
        let mut steps = cluster.memory::<u64>();
        *steps += 1;
        steps.is_multiple_of(5)
    })
}

#[test]
fn a_branch_adds_no_lateness_to_a_hold() {
    let holds = Nemesis::holds().interval(ms(50));

    for bounded in [punctual(ms(110)).nemesis(holds), punctual(ms(110)).max_delay(ms(100))] {
        let report = with_branches(bounded).explore(40);

        report.assert_valid();
        assert!(report.coverage().unwrap().to_string().contains(" branches"));
    }
}

#[test]
fn delays_can_be_excluded_from_a_search() {
    let report = punctual(ms(10)).max_delay(Duration::ZERO).find(60);
    report.assert_valid();

    let coverage = report.coverage().unwrap().to_string();
    assert!(coverage.contains("for lack of nodes that survive delays or partitions"), "{coverage}");
}

#[test]
#[should_panic = "it has delayed messages; if the nodes rely on a bound, declare that with `.max_delay(…)`"]
fn a_failure_under_undeclared_delays_names_the_option() {
    punctual(ms(10)).find(60).assert_valid();
}

#[test]
fn a_test_that_names_delays_is_not_advised_to_bound_them() {
    for fault in [Nemesis::holds(), Nemesis::reordering()] {
        for test in [punctual(ms(10)).nemesis(fault), punctual(ms(10)).survives([fault])] {
            let failure = panic_of(|| test.find(60).assert_valid());
            assert!(!failure.contains("max_delay"), "{failure}");
        }
    }
}

#[test]
fn a_fault_keeps_its_length_while_the_last_operations_complete() {
    for fault in [Nemesis::holds(), Nemesis::pauses()] {
        punctual(ms(110))
            .nemesis(fault.interval(ms(50)))
            .rate(200.0)
            .time_limit(ms(60))
            .seeds(0..9)
            .run()
            .assert_valid();
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Flaw {
    None,
    AnswersEarly,
    NeverGossips,
    RefusesOddElements,
}

/// A set in memory. An element is acknowledged when all nodes have it, and a restarted node gets it back by gossip.
#[derive(Debug)]
struct Set {
    flaw: Flaw,
    elements: RefCell<BTreeSet<u64>>,
}

#[maelstrom::node]
impl Set {
    #[init]
    fn new(flaw: Flaw) -> Self {
        Self { flaw, elements: RefCell::default() }
    }

    #[rpc]
    async fn add(&self, ctx: &Context<Self>, element: u64) -> Result<()> {
        if self.flaw == Flaw::RefusesOddElements && element % 2 == 1 {
            return Err(maelstrom::Error::temporarily_unavailable("it is odd"));
        }

        self.keep(element);
        if self.flaw != Flaw::AnswersEarly {
            ctx.peers(ctx.others()).keep(element).all().await?;
        }
        Ok(())
    }

    #[rpc]
    fn keep(&self, element: u64) {
        self.elements.borrow_mut().insert(element);
    }

    #[every(300ms)]
    fn spread(&self, ctx: &Context<Self>) {
        if self.flaw != Flaw::NeverGossips {
            ctx.peers(ctx.others()).gossip(self.read());
        }
    }

    #[message]
    fn gossip(&self, elements: BTreeSet<u64>) {
        self.elements.borrow_mut().extend(elements);
    }

    #[rpc(reply(value))]
    fn read(&self) -> BTreeSet<u64> {
        self.elements.borrow().clone()
    }
}

fn set(flaw: Flaw) -> Simulation<Set> {
    Simulation::<Set>::new(GSet)
        .config(move |_| flaw)
        .nodes(3)
        .time_limit(ms(10_000))
        .recovery_time(ms(1_000))
}

/// Without a checker, so that only properties fail.
fn typed_set(flaw: Flaw) -> Simulation<Set> {
    let load = Simulation::<Set>::without_model().load(|node, random| node.add(random.below(1 << 40)).into());
    load.config(move |_| flaw).nodes(3).rate(10.0).time_limit(ms(5_000)).recovery_time(ms(1_000))
}

fn kills() -> Nemesis {
    Nemesis::kills().interval(ms(500))
}

fn sizes<'n>(nodes: &'n [&Set]) -> impl Iterator<Item = usize> + 'n {
    nodes.iter().map(|node| node.elements.borrow().len())
}

/// Asserts that the right node passes each shrunk run of the wrong one. Returns these.
fn shrunk_runs(
    test: impl Fn(Flaw) -> Simulation<Set>,
    flaw: Flaw,
) -> Vec<maelstrom_workbench::shrink::Shrunk> {
    let runs: Vec<_> = (0..8).filter_map(|seed| test(flaw).shrink(seed)).collect();
    assert!(!runs.is_empty());

    for shrunk in &runs {
        let replay = |flaw| test(flaw).schedule(shrunk.run.schedule.clone()).run().verdict();

        assert_eq!(replay(flaw), Verdict::Invalid, "{shrunk}");
        assert_ne!(replay(Flaw::None), Verdict::Invalid, "{shrunk}");
    }
    runs
}

#[test]
fn the_holds_of_a_search_leave_a_cluster_its_time_to_recover() {
    set(Flaw::None).nodes(2).survives([kills()]).find(150).assert_valid();
    set(Flaw::None).nodes(2).survives([Nemesis::disk_losses().interval(ms(500))]).find(50).assert_valid();
}

#[test]
fn the_late_messages_of_a_branch_leave_a_cluster_its_time_to_recover() {
    for fault in [kills(), Nemesis::disk_losses().interval(ms(500))] {
        with_branches(set(Flaw::None).nodes(2).survives([fault])).explore(40).assert_valid();
    }
}

#[test]
fn shrinking_keeps_the_share_of_nodes_that_a_fault_hits() {
    for fault in [kills(), Nemesis::disk_losses().interval(ms(500))] {
        for shrunk in shrunk_runs(|flaw| set(flaw).nodes(5).nemesis(fault), Flaw::AnswersEarly) {
            assert_eq!(shrunk.reduction.left.nodes, 3, "{shrunk}");
        }
    }
}

#[test]
fn shrinking_keeps_the_time_to_recover() {
    shrunk_runs(|flaw| set(flaw).nodes(2).nemesis(kills()), Flaw::NeverGossips);
}

#[test]
fn shrinking_keeps_the_load_that_a_property_needs() {
    let test = |flaw| typed_set(flaw).eventually("it has 35", |nodes| sizes(nodes).all(|size| size >= 35));

    for shrunk in shrunk_runs(test, Flaw::RefusesOddElements) {
        assert_eq!(shrunk.reduction.left, shrunk.reduction.original);
    }
}

#[test]
fn shrinking_drops_the_load_that_a_property_does_not_need() {
    let agree = |nodes: &[&Set]| sizes(nodes).min() == sizes(nodes).max();

    for shrunk in shrunk_runs(
        |flaw| typed_set(flaw).nemesis(kills()).eventually("they agree", agree),
        Flaw::NeverGossips,
    ) {
        let left = shrunk.reduction.left;
        assert_eq!((left.operations, left.faults, left.nodes), (1, 1, 3), "{shrunk}");
    }
}

#[test]
fn shrinking_keeps_the_load_of_which_a_share_has_to_succeed() {
    let test = |required| move |flaw| set(flaw).rate(10.0).availability(required);

    for shrunk in shrunk_runs(test(RequiredAvailability::AtLeast(0.9)), Flaw::RefusesOddElements) {
        assert_eq!(shrunk.reduction.left, shrunk.reduction.original);
    }
    for shrunk in shrunk_runs(test(RequiredAvailability::Total), Flaw::RefusesOddElements) {
        assert_eq!(shrunk.run.schedule.steps.len(), 1, "{shrunk}");
    }
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_search_skips_the_runs_that_it_has_starved_or_overloaded() {
    let starved = typed_set(Flaw::None).eventually("it has 30", |nodes| sizes(nodes).all(|size| size >= 30));
    let overloaded = typed_set(Flaw::None).always("it has room", |nodes| sizes(nodes).all(|size| size <= 75));
    let not_upgraded = typed_set(Flaw::AnswersEarly)
        .upgrade_with::<Set, Set>(|_| Flaw::None)
        .nemesis(Nemesis::upgrades().interval(ms(300)).recovery(ms(400)))
        .eventually("all are upgraded", |nodes| nodes.iter().all(|node| node.flaw == Flaw::None));

    for (test, verdict) in
        [(starved, Verdict::Valid), (overloaded, Verdict::Unknown), (not_upgraded, Verdict::Valid)]
    {
        let report = test.find(60);
        assert_eq!(report.verdict(), verdict, "{:?}", report.runs()[0].explanations());
        report.assert_valid_or_unknown(1);

        let warnings = &report.runs()[0].warnings;
        assert!(warnings.iter().any(|text| text.contains("may have been due to their load")), "{warnings:?}");
    }
}

#[test]
fn the_model_checker_names_a_property_that_its_traces_starve() {
    let check = |name, holds: fn(&[&Set]) -> bool| {
        typed_set(Flaw::None).nodes(2).eventually(name, holds).every_order(Bounds::default().operations(1))
    };

    let starved = check("none is empty", |nodes| sizes(nodes).all(|size| size > 0));
    assert_eq!(starved.verdict(), Verdict::Unknown, "{starved}");
    assert!(
        starved
            .to_string()
            .contains("\"none is empty\" was not checked: it does not hold after a trace without")
    );

    assert_eq!(check("pigs fly", |_| false).verdict(), Verdict::Unknown);
    assert_eq!(
        check("all are empty", |nodes| sizes(nodes).all(|size| size == 0)).verdict(),
        Verdict::Invalid
    );
}

#[test]
fn a_search_finds_a_lack_of_progress_that_faults_have_caused() {
    let test = |flaw| {
        typed_set(flaw)
            .survives([kills()])
            .eventually("none is empty", |nodes| sizes(nodes).all(|size| size > 0))
    };

    assert_eq!(test(Flaw::NeverGossips).find(200).verdict(), Verdict::Invalid);
    assert_eq!(test(Flaw::None).find(100).verdict(), Verdict::Valid);
}

/// What a run has done to its nodes so far.
#[derive(Clone, Debug, Default, Hash)]
struct Downtimes {
    down_since: Option<Duration>,
    up_since: Option<Duration>,
}

/// The runs that a diagnosis discards count too, since its findings rest on them. A property sees all of them, and knows nothing of
/// how they came about.
#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_every_run_of_a_search_a_turning_point_and_shrinking_keeps_to_the_declared_kills() {
    let (breaches, kills_seen) = (Arc::new(Mutex::new(BTreeSet::new())), Arc::new(AtomicU64::new(0)));
    let (record, count) = (Arc::clone(&breaches), Arc::clone(&kills_seen));

    let test = |flaw| set(flaw).nodes(5).time_limit(ms(5_000)).rate(4.0).nemesis(kills().recovery(ms(700)));
    let watched = test(Flaw::AnswersEarly).always_in_cluster("it only watches", move |cluster| {
        let mut times = cluster.memory::<Downtimes>();
        let down = cluster.nodes().filter(|node| node.is_down()).count();
        let now = cluster.time();

        let breach = |is_breach: bool, what| record.lock().unwrap().extend(is_breach.then_some(what));
        breach(down > 1 || 2 * down >= cluster.nodes().len(), "too many nodes are down");
        breach(times.down_since.is_some_and(|since| now > since + ms(1_000)), "a node is down for too long");

        if down > 0 && times.down_since.is_none() {
            breach(times.up_since.is_some_and(|since| now < since + ms(700)), "a kill comes too soon");
            count.fetch_add(1, Ordering::Relaxed);
            times.down_since = Some(now);
        } else if down == 0 && times.down_since.take().is_some() {
            times.up_since = Some(now);
        }
        true
    });

    let seed = (0..50).find(|seed| watched.shrink(*seed).is_some()).unwrap();
    watched.turning_point(seed);
    assert!(with_branches(watched).seeds(seed + 1..seed + 2).find(100).shrink().is_some());

    assert_eq!(*breaches.lock().unwrap(), BTreeSet::new());
    assert!(kills_seen.load(Ordering::Relaxed) > 200);
}

/// Suspects its peer after a silence. It has no heartbeat of that until the start-up delay is over, or a client has called.
#[derive(Debug)]
struct Detector {
    patience: Duration,
    heard: Duration,
    suspects: bool,
}

#[maelstrom::node]
impl Detector {
    #[init]
    fn new(patience: Duration) -> Self {
        Self { patience, heard: Duration::ZERO, suspects: false }
    }

    #[rpc]
    fn ping(&self) {}

    #[every(100ms)]
    fn beat(&mut self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).alive();
        self.suspects |= ctx.now() > self.heard + self.patience;
    }

    #[message]
    fn alive(&mut self, ctx: &Context<Self>) {
        self.heard = ctx.now();
    }
}

#[test]
fn an_invariant_that_the_load_upholds_is_not_broken_by_leaving_that_out() {
    let detector = |patience| {
        Simulation::<Detector>::without_model()
            .config(move |_| patience)
            .load(|node, _| node.ping().into())
            .nodes(2)
            .time_limit(ms(5_000))
            .max_delay(ms(200))
            .always("nobody is suspected", |nodes| nodes.iter().all(|node| !node.suspects))
    };
    assert_eq!(detector(ms(450)).find(60).verdict(), Verdict::Valid);

    let shrunk = detector(ms(150)).find(100).shrink().unwrap();
    assert_ne!(shrunk.reduction.left.faults, 0, "{shrunk}");
    assert_ne!(detector(ms(450)).schedule(shrunk.run.schedule).run().verdict(), Verdict::Invalid);
}

//! Clusters with several types of nodes.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, NodeId, Result};
use maelstrom_workbench::{
    Bounds, Run, Scheduled, Simulation,
    checker::Verdict,
    nemesis::{Fault, FaultKind, Nemesis, Targets},
    workload::{Broadcast, GSet, LinKv},
};

/// Passes operations on to all stores.
#[derive(Debug, Default)]
struct Proxy;

#[maelstrom::node]
impl Proxy {
    #[rpc]
    async fn add(&self, ctx: &Context<Self>, element: u64) -> Result<()> {
        ctx.peers_as::<Store>(ctx.nodes_of("store")).add(element).all().await.map(drop)
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>) -> Result<BTreeSet<u64>> {
        ctx.peer_as::<Store>("store0").read().await
    }

    #[rpc]
    fn topology(&self, ctx: &Context<Self>, topology: serde_json::Map<String, serde_json::Value>) {
        assert!(topology.keys().map(String::as_str).eq(ctx.nodes_of("n").map(NodeId::as_str)));
    }
}

/// Keeps elements in memory only.
#[derive(Debug)]
struct Store {
    index: usize,
    elements: BTreeSet<u64>,
}

#[maelstrom::node]
impl Store {
    #[init]
    fn new(index: usize) -> Self {
        Self { index, elements: BTreeSet::new() }
    }

    #[rpc]
    fn add(&mut self, element: u64) {
        self.elements.insert(element);
    }

    #[rpc(reply(value))]
    fn read(&self) -> BTreeSet<u64> {
        self.elements.clone()
    }
}

fn with_stores(simulation: Simulation<Proxy>) -> Simulation<Proxy> {
    simulation.nodes(2).role_with::<Store>("store", 3, |index| index).time_limit(Duration::from_secs(10))
}

fn cluster() -> Simulation<Proxy> {
    with_stores(Simulation::new(GSet))
}

/// The number of operations at each node.
fn operations(run: &Run) -> Vec<usize> {
    let at = |node: &String| {
        let invocations = run.history.invocations();
        invocations.filter(|(invocation, _)| run.history.node_of(invocation.process) == Some(node)).count()
    };
    run.schedule.nodes.iter().map(at).collect()
}

fn faults(run: &Run) -> Vec<&Fault> {
    let faults = run.schedule.steps.iter().filter_map(|step| match &step.action {
        Scheduled::Fault(Fault::End(_)) | Scheduled::Op { .. } => None,
        Scheduled::Fault(fault) => Some(fault),
    });
    faults.collect()
}

#[test]
fn clients_talk_to_the_tests_own_nodes_in_equal_shares() {
    let report = cluster().rate(50.0).run();
    report.assert_valid();

    let run = &report.runs()[0];
    assert_eq!(run.schedule.nodes, ["n0", "n1", "store0", "store1", "store2"]);
    let counts = operations(run);
    assert!(counts[0] > 200 && counts[0].abs_diff(counts[1]) < 20, "{counts:?}");
    assert_eq!(counts[2..], [0, 0, 0]);
}

#[test]
fn clients_can_talk_to_another_role() {
    let run = cluster().clients_at("store").concurrency(2).run_seed(0);
    let is_used: Vec<bool> = operations(&run).iter().map(|count| *count > 0).collect();

    assert_eq!(is_used, [false, false, true, true, false]);
    assert_eq!(run.verdict(), Verdict::Invalid, "stores do not tell each other");
}

#[test]
fn only_nodes_with_clients_are_in_the_topology() {
    let run = with_stores(Simulation::new(Broadcast)).run_seed(0);

    assert!(!run.set_up_failed, "{:?}", run.problems);
}

#[test]
fn clients_share_keys_as_if_there_were_no_other_role() {
    let keys = |simulation: Simulation<Proxy>| {
        let run =
            simulation.nodes(2).clients_per_node(4).rate(20.0).time_limit(Duration::from_secs(2)).run_seed(0);

        let keys = run
            .history
            .invocations()
            .map(|(invocation, _)| invocation.value.as_list().unwrap()[0].to_string());
        keys.collect::<BTreeSet<_>>().len()
    };

    let with_stores = Simulation::new(LinKv).role_with::<Store>("store", 3, |index| index);
    assert_eq!([keys(with_stores), keys(Simulation::new(LinKv))], [2, 2]);
}

#[test]
fn a_property_sees_each_type_with_the_configuration_of_its_role() {
    cluster()
        .always("there are two proxies", |proxies| proxies.len() == 2)
        .always_across("stores count from zero", |nodes| {
            nodes.of::<Store>().iter().map(|it| it.index).eq(0..3)
        })
        .sometimes_across("a store has an element", |nodes| !nodes.of::<Store>()[2].elements.is_empty())
        .run()
        .assert_valid();
}

#[test]
fn a_role_that_begins_like_a_client_has_latency_and_counts_as_servers() {
    let traffic = |role| {
        let run = cluster().named(role).latency(Duration::from_millis(50)).run_seed(0);
        let (invocation, completion) = run.history.invocations().next().unwrap();

        assert!(completion.unwrap().time - invocation.time >= 100_000_000);
        run.servers
    };

    assert_eq!(traffic("coordinator"), traffic("proxy"));
}

#[test]
fn faults_hit_only_the_role_that_they_are_aimed_at() {
    let run_with =
        |nemesis: Nemesis| cluster().nemesis(nemesis.interval(Duration::from_millis(200))).run_seed(0);

    let kills = run_with(Nemesis::kills().role("n"));
    assert_eq!(kills.verdict(), Verdict::Valid, "proxies have nothing to lose");
    assert!(faults(&kills).len() > 3);

    let pauses = run_with(Nemesis::pauses().role("store").targets(Targets::Majority));
    let is_of_two_stores =
        |fault: &&Fault| matches!(fault, Fault::Pause { nodes } if nodes.len() == 2 && nodes[0] >= 2);
    assert!(faults(&pauses).len() > 3 && faults(&pauses).iter().all(is_of_two_stores));

    for kind in [FaultKind::Partition, FaultKind::OneWay, FaultKind::Hold] {
        let run = run_with(Nemesis::new(kind).role("n"));
        assert!(faults(&run).len() > 3);

        for fault in faults(&run) {
            let (Fault::StartPartition { blocked: links, .. }
            | Fault::StartOneWay { blocked: links }
            | Fault::StartHold { held: links }) = fault
            else {
                panic!("{fault:?}");
            };
            assert!(!links.is_empty());
            assert!(links.iter().all(|(to, from)| *to < 2 || from.iter().all(|from| *from < 2)), "{fault:?}");
        }
    }
}

#[test]
fn a_role_that_no_fault_hits_shrinks_to_one_node() {
    let simulation = cluster().nemesis(Nemesis::kills().role("store").interval(Duration::from_secs(1)));
    let shrunk = (0..10).find_map(|seed| simulation.shrink(seed)).unwrap();
    let nodes = &shrunk.run.schedule.nodes;

    assert!(nodes[0].starts_with('n') && nodes[1..] == ["store0", "store1", "store2"], "{shrunk}");
    assert!(shrunk.to_string().contains("store0 was killed"), "{shrunk}");
    assert_eq!((shrunk.reduction.left.clients, shrunk.reduction.original.clients), (1, 2));
}

#[test]
fn shrinking_removes_no_node_that_a_property_may_count() {
    let simulation = cluster().eventually_across("a store is full", |nodes| {
        nodes.of::<Store>().iter().any(|store| store.elements.len() > 1_000)
    });

    let nodes = simulation.shrink(0).unwrap().run.schedule.nodes;
    assert_eq!(nodes, ["n0", "n1", "store0", "store1", "store2"]);
}

#[test]
#[should_panic(expected = "no node has the role `stores`; there are n, store")]
fn a_fault_needs_a_role_that_exists() {
    cluster().nemesis(Nemesis::kills().role("stores")).run();
}

#[test]
#[should_panic(expected = "the fault `loss:store` hits all links")]
fn a_fault_of_all_links_cannot_be_aimed() {
    cluster().survives([Nemesis::loss().role("store")]).find(1);
}

#[test]
#[should_panic(expected = "set it with `Simulation::role_with`")]
fn a_role_that_takes_a_configuration_needs_one() {
    Simulation::<Proxy>::new(GSet).role::<Store>("store", 1).run();
}

#[test]
#[should_panic(expected = "no digit at the end")]
fn a_role_does_not_end_in_a_digit() {
    let _ = cluster().role::<Proxy>("s3", 1);
}

/// Relays a request to the next role, with the errors of that.
#[derive(Default)]
struct Relay;

#[maelstrom::node]
impl Relay {
    #[rpc]
    async fn add(&self, ctx: &Context<Self>, element: u64) -> Result<()> {
        ctx.peer("middle0").pass(element).await
    }

    #[rpc(reply(value))]
    fn read(&self) -> Vec<u64> {
        Vec::new()
    }

    #[rpc]
    async fn pass(&self, ctx: &Context<Self>, element: u64) -> Result<()> {
        ctx.peer("store0").keep(element).await
    }

    #[rpc]
    fn keep(&self, element: u64) {
        panic!("{element} is for a store");
    }
}

#[test]
fn an_error_that_is_passed_on_twice_is_blamed_on_the_ends_of_its_request() {
    let chain = Simulation::<Relay>::new(GSet).nodes(1).role::<Relay>("middle", 1);
    let chain = chain.role_with::<Store>("store", 1, |index| index);

    let timed = &chain.run_seed(0).problems[0].text;
    assert!(
        timed.starts_with("store0 (Store) can't read the request `keep` from middle0 (Relay)"),
        "{timed}"
    );

    let checked = chain.every_order(Bounds::default().operations(1)).to_string();
    assert!(checked.contains("so a node behind middle0 (Relay) can't read the request `keep`"), "{checked}");
}

#[test]
fn the_panics_of_one_handler_are_counted_in_a_failure() {
    let chain = Simulation::<Relay>::new(GSet).nodes(1).role::<Relay>("middle", 1).role::<Relay>("store", 1);
    let report = chain.time_limit(Duration::from_secs(5)).diagnosis_time(Duration::ZERO).run();
    let text = *std::panic::catch_unwind(|| report.assert_valid()).unwrap_err().downcast::<String>().unwrap();

    assert!(report.runs()[0].problems.len() > 5);
    assert_eq!(text.matches("store0 panicked while").count(), 1, "{text}");
    assert!(text.contains("more like that"), "{text}");
}

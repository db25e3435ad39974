// A set that gossips, and checks of the protocol by simulation and model checking. `checks.rs` includes this file.

use std::{
    collections::{BTreeMap, BTreeSet},
    env,
    time::Duration,
};

use maelstrom::{Context, NodeId};
use maelstrom_workbench::{
    Bounds, Exploration, Run, ScenarioError, Simulation, TestCluster,
    checker::Verdict,
    journal::EventKind,
    nemesis::{Fault, Nemesis, Targets},
    network::Distribution,
    topology::Topology,
    workload::Broadcast,
};
use runtime::gossip::{Gossip, Peers};
use serde_json::Value;
use test_support::time::ms;

checks![
    a_durable_change_survives_in_every_order,
    a_hub_relays_in_every_order,
    an_empty_node_gets_everything_back_in_every_order,
    a_late_message_of_an_earlier_life_does_no_harm_in_every_order,
    #[ignore = "run by `cargo deep-tests`"]
    deep_a_state_in_pieces_arrives_in_every_order,
    the_loss_of_a_hub_heals_in_every_order,
    #[ignore = "run by `cargo deep-tests`"]
    deep_no_search_finds_a_difference,
    every_graph_heals_behind_a_partition,
    a_detour_brings_what_the_hub_gave_only_to_some,
    a_detour_carries_only_the_difference,
    a_late_detour_carries_only_the_difference,
    a_peer_that_was_away_gets_the_state_in_pieces,
    a_delta_crosses_each_link_of_a_tree_once,
    a_node_that_joins_is_not_forgotten,
    chosen_peers_outlive_a_restart,
    the_only_founder_is_found_again,
    any_path_is_enough,
    the_halves_of_a_large_cluster_settle,
    a_slow_network_falls_silent,
    a_shared_snapshot_misses_no_change,
    a_durable_restart_costs_what_was_missed,
];

#[derive(Clone, Copy, Debug, Hash)]
struct Tuning {
    peers: Peers,
    durable: bool,
    message_bytes: usize,
    buffer_bytes: usize,
}

const HUB: Tuning =
    Tuning { peers: Peers::Hub, durable: false, message_bytes: 64 << 10, buffer_bytes: 4 << 20 };
const DURABLE: Tuning = Tuning { durable: true, ..HUB };
/// One element in a message, and one in the log.
const TINY: Tuning = Tuning { message_bytes: 1, buffer_bytes: 100, ..HUB };

const GRAPHS: [Peers; 5] = [Peers::All, Peers::Hub, Peers::tree(2), Peers::random(2), Peers::Topology];

#[derive(Debug, Hash)]
struct Set {
    tuning: Tuning,
    seen: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(crate = runtime, gossip(seen(
    peers = self.tuning.peers,
    durable = self.tuning.durable,
    message_bytes = self.tuning.message_bytes,
    buffer_bytes = self.tuning.buffer_bytes,
)))]
impl Set {
    #[init]
    fn new(tuning: Tuning) -> Self {
        Self { tuning, seen: Gossip::default() }
    }

    #[rpc]
    fn topology(&mut self, ctx: &Context<Self>, topology: BTreeMap<NodeId, Vec<NodeId>>) {
        if self.tuning.peers == Peers::Topology {
            self.seen.set_peers(&topology[ctx.id()]);
        }
    }

    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.seen.edit().apply(message);
    }

    #[rpc]
    fn fill(&mut self, first: u64, count: u64) {
        for element in first..first + count {
            self.seen.edit().apply(element);
        }
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }
}

fn tuned(simulation: Simulation<Set>, nodes: usize, tuning: Tuning) -> Simulation<Set> {
    let simulation = simulation.nodes(nodes).config(move |_| tuning);
    if IS_PLANTED { simulation.diagnosis_time(Duration::ZERO) } else { simulation }
}

/// Returns a cluster whose replicas have to end up equal.
fn cluster(nodes: usize, tuning: Tuning) -> Simulation<Set> {
    tuned(Simulation::without_model(), nodes, tuning).converges(|node| node.seen.clone())
}

/// Returns a cluster in which each of these nodes adds an element.
fn adding_at(writers: &[&'static str], nodes: usize, tuning: Tuning) -> Simulation<Set> {
    (0..).zip(writers).fold(cluster(nodes, tuning), |cluster, (element, &node)| {
        cluster.scenario(async move |cluster| Ok(cluster.client(node).broadcast(element).await?))
    })
}

/// A search has to be complete, however slow the machine is.
fn bounds() -> Bounds {
    Bounds::default().time(Duration::from_secs(3_600))
}

async fn len_at(cluster: &TestCluster<Set>, node: &str) -> Result<usize, ScenarioError> {
    Ok(cluster.client(node).read().await?.len())
}

/// Notes the symptom of an invalid run, by its checker or by the name of its property.
fn note_failure(run: Option<&Run>) {
    let Some(run) = run.filter(|run| run.verdict() == Verdict::Invalid) else { return };

    match run.problems.first() {
        None => note(Symptom::Loss),
        Some(problem) if problem.text.contains("the replicas converge") => note(Symptom::Divergence),
        Some(problem) if problem.text.contains("traffic stops") => note(Symptom::Noise),
        Some(_) => {}
    }
}

trait RequireValid {
    fn require_valid(&self);
}

impl RequireValid for Exploration {
    #[track_caller]
    fn require_valid(&self) {
        note_failure(self.failure.as_ref().map(|failure| &failure.run));
        self.assert_valid();
    }
}

/// A message between nodes.
struct Sent {
    time: Duration,
    link: [String; 2],
    bytes: usize,
    deltas: usize,
}

fn gossip_of(simulation: Simulation<Set>) -> Vec<Sent> {
    let report = simulation.journal().seeds(0..1).run();
    note_failure(report.first_failure());
    report.assert_valid();

    let run: &Run = &report.runs()[0];
    let sent = run.journal.iter().filter(|event| event.kind == EventKind::Send);
    let read = |event: &maelstrom_workbench::journal::Event| {
        let message: Value = serde_json::from_str(&event.line).expect("the journal has messages");
        let link = ["src", "dest"].map(|end| message[end].as_str().expect("it is a name").to_owned());
        let deltas = message["body"]["batch"][1].as_array().map_or(0, Vec::len);

        (message["body"]["type"] == "seen.gossip").then_some(Sent {
            time: event.time,
            link,
            bytes: event.line.len(),
            deltas,
        })
    };
    sent.filter_map(read).collect()
}

fn a_durable_change_survives_in_every_order() {
    let one_kill = || bounds().operations(1).kills(1);

    for bounds in [one_kill().timers(1).kills(2), one_kill().losses(1).duplicates(1)] {
        tuned(Simulation::new(Broadcast), 2, DURABLE).every_order(bounds).require_valid();
    }
}

fn a_hub_relays_in_every_order() {
    adding_at(&["n1", "n2"], 3, HUB)
        .falls_silent(ms(5_000))
        .every_order(bounds().losses(1).duplicates(1))
        .require_valid();
}

fn an_empty_node_gets_everything_back_in_every_order() {
    adding_at(&["n0", "n1"], 2, HUB).every_order(bounds().timers(1).kills(1)).require_valid();
}

fn a_late_message_of_an_earlier_life_does_no_harm_in_every_order() {
    let twice = cluster(2, HUB).scenario(async |cluster| {
        for element in [1, 2] {
            // A restart makes it time out.
            drop(cluster.client("n1").broadcast(element).await);
        }
        Ok(())
    });
    twice.every_order(bounds().timers(1).kills(1).losses(1)).require_valid();
}

fn deep_a_state_in_pieces_arrives_in_every_order() {
    cluster(2, TINY)
        .scenario(async |cluster| Ok(cluster.client("n0").fill(0, 2).await?))
        .every_order(bounds().timers(1).kills(1).losses(1))
        .require_valid();
}

fn the_loss_of_a_hub_heals_in_every_order() {
    // After the greetings, nothing else would show that the hub is gone.
    adding_at(&["n1"], 3, HUB)
        .every_order(bounds().after(ms(2_000)).timers(2).losses(1).leaves(1))
        .require_valid();
}

fn deep_no_search_finds_a_difference() {
    let runs: u64 = env::var("RUNS").map_or(200, |runs| runs.parse().expect("`RUNS` is a number"));
    let links = [Nemesis::partitions(), Nemesis::one_way_partitions(), Nemesis::pauses()]
        .map(|it| it.interval(ms(2_000)));
    let messages =
        [Nemesis::loss(), Nemesis::duplication(), Nemesis::reordering()].map(|it| it.interval(ms(1_000)));
    let kills = |targets| Nemesis::kills().targets(targets).interval(ms(700)).recovery(ms(50));

    for (index, peers) in GRAPHS.into_iter().enumerate() {
        let size = if index % 2 == 0 { TINY } else { HUB };
        let other_size = if index % 2 == 0 { HUB } else { TINY };

        // Without storage an acknowledged element may be lost, but not at some nodes only.
        let in_memory = cluster(5, Tuning { peers, ..size })
            .load(|node, random| node.broadcast(random.below(1_000_000)).into())
            .nemesis(kills(Targets::Minority));
        let durable = tuned(Simulation::new(Broadcast), 5, Tuning { peers, durable: true, ..other_size })
            .topology(Topology::Line)
            .nemesis(kills(Targets::All));

        for simulation in [in_memory, durable] {
            simulation
                .nemeses(links.into_iter().chain(messages))
                .latency(ms(20))
                .distribution(Distribution::Exponential)
                .clients_per_node(2)
                .client_timeout(ms(200))
                .rate(10.0)
                .time_limit(ms(5_000))
                .falls_silent(ms(20_000))
                .recovery_time(ms(30_000))
                .find(runs / 10)
                .assert_valid();
        }
    }
    println!("searched {runs} runs");
}

fn every_graph_heals_behind_a_partition() {
    for peers in [Peers::Hub, Peers::tree(1), Peers::tree(2), Peers::random(2)] {
        let healing = cluster(12, Tuning { peers, ..HUB }).latency(ms(10)).time_limit(ms(300_000));

        let sent = gossip_of(healing.scenario(async |cluster| {
            let cut_off = ["n5", "n8", "n11"];
            let others = ["n0", "n1", "n2", "n3", "n4", "n6", "n7", "n9", "n10"];

            cluster.sleep(ms(3_000)).await;
            cluster.partition([&cut_off[..], &others[..]]).await;
            cluster.client("n11").broadcast(1).await?;
            cluster.client("n10").fill(2, 2).await?;
            cluster.sleep(ms(57_000)).await;

            for (nodes, len) in [(&cut_off[..], 1), (&others[..], 2)] {
                for node in nodes {
                    assert_eq!(len_at(&cluster, node).await?, len, "{node}");
                }
            }
            cluster.heal().await;
            Ok(())
        }));

        let last = sent.last().expect("there is gossip").time;
        assert!(last < ms(60_000 + 7_000), "the detours of {peers:?} last until {last:?}");
    }
}

fn a_detour_brings_what_the_hub_gave_only_to_some() {
    gossip_of(cluster(3, HUB).latency(ms(10)).time_limit(ms(60_000)).scenario(async |cluster| {
        cluster.client("n0").fill(1_000, 1_000).await?;
        cluster.sleep(ms(5_000)).await;

        cluster.partition([&["n0", "n1"], &["n2"]]).await;
        cluster.client("n0").fill(0, 10).await?;
        cluster.sleep(ms(5_000)).await;

        cluster.leave("n0").await;
        cluster.heal().await;
        Ok(())
    }));
}

fn a_detour_carries_only_the_difference() {
    let deltas_after_the_cut = |state: u64| {
        let sent = gossip_of(cluster(6, HUB).latency(ms(10)).time_limit(ms(60_000)).scenario(
            async move |cluster| {
                for (node, first) in [("n3", 1_000), ("n5", 100_000)] {
                    cluster.client(node).fill(first, state).await?;
                }
                cluster.sleep(ms(10_000)).await;

                cluster.partition([&["n0", "n1", "n2"], &["n3", "n4", "n5"]]).await;
                cluster.client("n5").fill(0, 10).await?;
                cluster.sleep(ms(20_000)).await;

                assert_eq!(len_at(&cluster, "n4").await? as u64, 2 * state + 10);
                cluster.heal().await;
                Ok(())
            },
        ));
        sent.iter().filter(|sent| sent.time > ms(10_000)).map(|sent| sent.deltas).sum::<usize>()
    };

    let (small, large) = (deltas_after_the_cut(200), deltas_after_the_cut(2_000));
    require!(Cost, small.max(large) < 300, "{small} and {large} deltas");
}

/// The side with the hub goes on for many batches, and must still know what the other side had.
fn a_late_detour_carries_only_the_difference() {
    let sent = gossip_of(cluster(4, HUB).latency(ms(10)).time_limit(ms(90_000)).scenario(async |cluster| {
        for batch in 0..200 {
            if batch == 100 {
                cluster.partition([&["n0", "n1"], &["n2", "n3"]]).await;
            }
            cluster.client("n0").fill(100 * batch, if batch < 100 { 10 } else { 1 }).await?;
            cluster.sleep(ms(200)).await;
        }

        cluster.leave("n0").await;
        cluster.heal().await;
        Ok(())
    }));

    // Either of the two can get them from n1, and pass them on.
    for node in ["n2", "n3"] {
        let on_detours = sent.iter().filter(|sent| sent.link[0] != "n0" && sent.link[1] == node);
        let deltas = on_detours.map(|sent| sent.deltas).sum::<usize>();
        assert!((100..300).contains(&deltas), "{node} gets {deltas} deltas, of which it lacks 100");
    }
}

fn a_peer_that_was_away_gets_the_state_in_pieces() {
    let tuning = Tuning { message_bytes: 1_000, buffer_bytes: 10_000, ..HUB };

    let sent =
        gossip_of(cluster(3, tuning).latency(ms(10)).time_limit(ms(60_000)).scenario(async |cluster| {
            cluster.sleep(ms(2_000)).await;
            cluster.partition([&["n0", "n1"][..], &["n2"][..]]).await;

            for batch in 0..50 {
                cluster.client("n1").fill(100 * batch, 100).await?;
                cluster.sleep(ms(500)).await;
            }
            cluster.heal().await;
            cluster.sleep(ms(5_000)).await;

            assert_eq!(len_at(&cluster, "n2").await?, 5_000);
            Ok(())
        }));

    let longest = sent.iter().map(|sent| sent.bytes).max().expect("there is gossip");
    assert!(longest < 1_000 + 200, "a message has {longest} bytes");

    let while_away =
        sent.iter().filter(|sent| sent.link[1] == "n2" && (ms(6_000)..ms(26_000)).contains(&sent.time));
    assert_eq!(while_away.map(|sent| sent.deltas).max(), Some(0), "it gets only probes");
}

fn a_delta_crosses_each_link_of_a_tree_once() {
    let sent =
        gossip_of(adding_at(&["n0", "n3", "n6"], 7, Tuning { peers: Peers::tree(2), ..HUB }).latency(ms(50)));

    require_eq!(Cost, sent.iter().map(|sent| sent.deltas).sum::<usize>(), 3 * 6);
    assert!(sent.last().expect("there is gossip").time < ms(5_000), "it falls silent");
}

fn a_node_that_joins_is_not_forgotten() {
    gossip_of(cluster(2, HUB).falls_silent(ms(5_000)).spare_nodes("n", 1).time_limit(ms(60_000)).scenario(async |cluster| {
        cluster.client("n1").broadcast(1).await?;
        cluster.join("n2").await;
        cluster.sleep(ms(5_000)).await;

        // The hub has never been told of the new node.
        cluster.lose_disk("n0").await;
        cluster.client("n1").broadcast(2).await?;
        cluster.sleep(ms(5_000)).await;

        require_eq!(Staleness, len_at(&cluster, "n2").await?, 2);
        Ok(())
    }));
}

fn chosen_peers_outlive_a_restart() {
    let line = tuned(Simulation::new(Broadcast), 4, Tuning { peers: Peers::Topology, ..DURABLE })
        .topology(Topology::Line);

    let sent = gossip_of(line.rate(10.0).time_limit(ms(10_000)).scenario(async |cluster| {
        cluster.sleep(ms(5_000)).await;
        cluster.kill("n1").await;
        cluster.restart().await;
        Ok(())
    }));

    let later = sent.iter().filter(|sent| sent.time > ms(3_000));
    let links: BTreeSet<String> = later.map(|sent| sent.link.join(" ")).collect();
    assert_eq!(Vec::from_iter(links), ["n0 n1", "n1 n0", "n1 n2", "n2 n1", "n2 n3", "n3 n2"]);
}

fn the_only_founder_is_found_again() {
    gossip_of(cluster(1, HUB).spare_nodes("n", 1).time_limit(ms(60_000)).scenario(async |cluster| {
        cluster.join("n1").await;
        cluster.client("n1").broadcast(1).await?;
        cluster.sleep(ms(10_000)).await;

        cluster.lose_disk("n0").await;
        Ok(())
    }));
}

/// All links are cut but those of one line through the nodes.
fn any_path_is_enough() {
    const NODES: usize = 7;

    for peers in [Peers::All, Peers::Hub, Peers::tree(1), Peers::tree(2), Peers::random(2)] {
        for stride in 1..NODES {
            let place = move |node: usize| (node * stride + 2) % NODES;
            let far_from = move |node| (0..NODES).filter(|other| place(*other).abs_diff(place(node)) > 1).collect();
            let line = cluster(NODES, Tuning { peers, ..HUB }).latency(ms(10)).falls_silent(ms(8_000));

            gossip_of(line.time_limit(ms(90_000)).scenario(async move |cluster| {
                cluster.sleep(ms(3_000)).await;
                let blocked = (0..NODES).map(|node| (node, far_from(node))).collect();
                cluster.inject(Fault::StartOneWay { blocked }).await;

                cluster.client("n3").fill(0, 100).await?;
                cluster.sleep(ms(40_000)).await;

                for node in cluster.nodes() {
                    let len = len_at(&cluster, node).await?;
                    require!(Staleness, len == 100, "{node} has {len} in {peers:?} with the stride {stride}");
                }
                Ok(())
            }));
        }
    }
}

fn a_slow_network_falls_silent() {
    for latency in [900, 1_500, 3_000] {
        let slow = cluster(5, HUB).latency(ms(latency)).falls_silent(ms(90_000));
        gossip_of(slow.scenario(async |cluster| Ok(cluster.client("n1").fill(0, 1_000).await?)));
    }
}

fn a_shared_snapshot_misses_no_change() {
    gossip_of(cluster(3, HUB).latency(ms(10)).time_limit(ms(60_000)).scenario(async |cluster| {
        cluster.client("n0").fill(100, 2_000).await?;
        cluster.sleep(ms(5_000)).await;

        // The second node greets while the hub still has the snapshot for the first.
        for element in 0..20 {
            match element {
                0 => cluster.lose_disk("n1").await,
                3 => cluster.lose_disk("n2").await,
                _ => cluster.client("n0").broadcast(element).await?,
            }
            cluster.sleep(ms(100)).await;
        }
        Ok(())
    }));
}

fn a_durable_restart_costs_what_was_missed() {
    for missed in [0, 1, 15, 100] {
        let sent = gossip_of(cluster(2, DURABLE).time_limit(ms(60_000)).scenario(async move |cluster| {
            cluster.client("n1").fill(1 << 40, 5_000).await?;
            cluster.sleep(ms(5_000)).await;

            cluster.kill("n0").await;
            cluster.client("n1").fill(0, missed).await?;
            cluster.sleep(ms(5_000)).await;
            cluster.restart().await;
            Ok(())
        }));

        let later = || sent.iter().filter(|sent| sent.time > ms(9_000));
        let bytes = later().map(|sent| sent.bytes as u64).sum::<u64>();

        require_eq!(Cost, later().map(|sent| sent.deltas as u64).sum::<u64>(), missed);
        assert!(bytes < 5_000 + 250 * missed, "{bytes} bytes for {missed} elements");
    }
}

/// In a cluster this large, the runtime holds the first messages for longer than a peer may be silent.
fn the_halves_of_a_large_cluster_settle() {
    const NODES: usize = 120;
    let large = cluster(NODES, Tuning { peers: Peers::tree(32), ..HUB }).latency(ms(5)).time_limit(ms(60_000));

    let sent = gossip_of(large.scenario(async |cluster| {
        let leaves: Vec<&str> = cluster.nodes()[NODES / 2..].iter().map(NodeId::as_str).collect();
        cluster.sleep(ms(10_000)).await;
        cluster.partition([&leaves[..]]).await;

        cluster.client("n1").broadcast(1).await?;
        cluster.client(leaves[0]).broadcast(2).await?;
        cluster.sleep(ms(15_000)).await;

        for node in cluster.nodes() {
            assert_eq!(len_at(&cluster, node).await?, 1, "{node}");
        }
        cluster.sleep(ms(10_000)).await;
        Ok(())
    }));

    let count_within = |start, end| sent.iter().filter(|sent| (ms(start)..ms(end)).contains(&sent.time)).count();
    assert!(count_within(0, 10_000) < 10 * NODES, "the start takes a few messages for each link");
    assert!(count_within(32_000, 35_000) < 3 * 4 * NODES, "a node sends a few probes in a second");
}

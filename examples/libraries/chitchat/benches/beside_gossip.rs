//! The bytes and the time that `Gossip` and `chitchat` need to bring the same keys to all members.
//!
//! `cargo bench --profile dev --bench beside_gossip`. All times are simulated, so the profile does not change them.
//!
//! Each is counted in its own encoding: lines of JSON, and compressed datagrams without the JSON that carries them here.
//! `chitchat` also detects failures, which is why it is never silent.
//!
//! A time runs from the first write until a client has seen all keys at each node. Each of its requests takes about 1 ms.

use std::{
    collections::BTreeMap,
    ops::Range,
    sync::{Arc, OnceLock},
    time::Duration,
};

use chitchat_node::v0_11::Member;
use maelstrom::{Bytes, Context, Gossip, Node, NodeId, gossip::Register};
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::{Run, ScenarioError, Simulation, TestCluster, journal::EventKind};
use serde_json::Value;
use test_support::measure::is_smoke_run;

const LATENCY: Duration = Duration::from_millis(10);
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The time before and after each phase.
const SETTLE_TIME: Duration = Duration::from_secs(5);

/// Like a [`Member`], with its requests and its interval: each node writes its own map.
#[derive(Default)]
struct Maps {
    maps: Gossip<BTreeMap<NodeId, BTreeMap<String, Register<String>>>>,
}

#[maelstrom::node(gossip(maps(interval = 200ms)))]
impl Maps {
    #[rpc]
    fn set(&mut self, ctx: &Context<Self>, key: String, value: u64) {
        self.maps.entry(ctx.id().clone()).entry(key).set(value.to_string());
    }

    #[rpc(reply(keys))]
    fn count(&self, prefix: &str) -> usize {
        self.maps.values().flat_map(BTreeMap::keys).filter(|key| key.starts_with(prefix)).count()
    }
}

fn main() {
    let sizes: &[_] = if is_smoke_run() { &[(3, 10)] } else { &[(5, 1_000), (25, 1_000)] };

    for &(nodes, keys) in sizes {
        println!("{nodes} nodes with a latency of {LATENCY:?}, in the median of three seeds");
        print::<Maps>("Gossip", nodes, keys);
        print::<Member>("chitchat", nodes, keys);
    }
}

fn print<N: Node<Config = ()>>(name: &str, nodes: usize, keys: usize) {
    let runs = [0, 1, 2].map(|seed| measure::<N>(nodes, keys, seed));

    for (index, phase) in [&format!("{keys} keys"), "one more key", "idle"].into_iter().enumerate() {
        let bytes = median(runs.map(|run| run[index].0));
        let time = median(runs.map(|run| run[index].1));
        println!("  {name}, {phase}: {bytes} bytes in {} ms", time.as_millis());
    }
}

/// Returns the bytes and the length of each phase.
fn measure<N: Node<Config = ()>>(nodes: usize, keys: usize, seed: u64) -> [(usize, Duration); 3] {
    let phases = Arc::new(OnceLock::new());
    let noted = Arc::clone(&phases);

    let simulation =
        Simulation::<N>::without_model().intercept(ClocksAndEntropy).nodes(nodes).latency(LATENCY);
    let simulation = simulation.scenario(async move |cluster| {
        cluster.sleep(SETTLE_TIME).await;
        let many = spread(&cluster, "service", keys).await?;
        let one = spread(&cluster, "late", 1).await?;

        noted.get_or_init(|| [many, one, cluster.now()..cluster.now() + SETTLE_TIME]);
        cluster.sleep(SETTLE_TIME).await;
        Ok(())
    });

    let report = simulation.journal().seeds(seed..seed + 1).run();
    report.assert_valid();

    let phases = phases.get().expect("the scenario has ended").clone();
    phases.map(|times| (bytes_during(&report.runs()[0], &times), times.end.saturating_sub(times.start)))
}

/// Gives keys to the nodes in turn. Returns the time from then until all have all.
async fn spread<N: Node>(
    cluster: &TestCluster<N>,
    prefix: &str,
    keys: usize,
) -> Result<Range<Duration>, ScenarioError> {
    let start = cluster.now();

    // From the last node, since a change at the hub would save a hop.
    for (key, node) in (0..keys as u64).zip(cluster.nodes().iter().rev().cycle()) {
        cluster.client_as::<Maps>(node).set(format!("{prefix}-{key}"), key).await?;
    }

    for node in cluster.nodes() {
        while cluster.client_as::<Maps>(node).count(prefix).await? < keys {
            cluster.sleep(POLL_INTERVAL).await;
        }
    }

    let end = cluster.now();
    cluster.sleep(SETTLE_TIME).await;
    Ok(start..end)
}

fn bytes_during(run: &Run, times: &Range<Duration>) -> usize {
    let sent = run.journal.iter().filter(|event| event.kind == EventKind::Send);
    let during = sent.filter(|event| times.contains(&event.time.saturating_sub(run.history_start)));

    during.map(|event| gossip_bytes(&event.line)).sum()
}

fn gossip_bytes(line: &str) -> usize {
    let message: Value = serde_json::from_str(line).expect("the journal has messages");
    let body = &message["body"];

    match body["type"].as_str() {
        Some("maps.gossip") => line.len(),
        Some("gossip") => {
            serde_json::from_value::<Bytes>(body["datagram"].clone()).expect("it has a datagram").len()
        }
        _ => 0,
    }
}

fn median<T: Ord + Copy>(mut values: [T; 3]) -> T {
    values.sort_unstable();
    values[1]
}

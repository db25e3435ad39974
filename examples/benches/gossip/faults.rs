//! Measures the cost of faults with the default options: cut links, restarts, membership changes and partitions.

use std::{collections::BTreeMap, ops::Range, time::Duration};

use maelstrom::{
    Gossip, NodeId,
    gossip::{Counter, Merge, Register},
};
use maelstrom_workbench::{Report, ScenarioError, Simulation, TestCluster, journal::Event, nemesis::Fault};
use serde_json::Value;
use test_support::time::{ms, secs};

use super::{float, sent};

/// The time after which a cluster counts as idle.
const SETTLE_TIME: Duration = Duration::from_secs(30);
/// How long idle traffic is counted.
const WINDOW: Duration = Duration::from_secs(30);
/// How long to wait for a change to get around a cut link.
const CUT: Duration = Duration::from_secs(60);
const REWRITE_INTERVAL: Duration = Duration::from_millis(10);

#[derive(Default, Merge)]
struct State {
    /// Each with its version.
    texts: BTreeMap<usize, Register<(u32, String)>>,
    counters: BTreeMap<usize, Counter>,
}

struct Store {
    is_durable: bool,
    state: Gossip<State>,
}

#[maelstrom::node(gossip(state(durable = self.is_durable)))]
impl Store {
    #[init]
    fn new(is_durable: bool) -> Self {
        Self { is_durable, state: Gossip::default() }
    }

    #[rpc]
    fn write(&mut self, key: usize, bytes: usize) {
        let version = self.version(key) + 1;
        self.state.edit().texts().entry(key).set((version, "x".repeat(bytes)));
    }

    #[rpc(reply(version))]
    fn version(&self, key: usize) -> u32 {
        self.state.texts.get(&key).and_then(Register::get).map_or(0, |(version, _)| *version)
    }

    #[rpc]
    fn count(&mut self, counters: usize) {
        for key in 0..counters {
            self.state.edit().counters().entry(key).add(1);
        }
    }

    #[rpc(reply(sum))]
    fn sum(&self) -> i64 {
        self.state.counters.values().map(Counter::value).sum()
    }

    #[rpc(reply(bytes))]
    fn size(&self) -> usize {
        self.state.deltas().map(|delta| serde_json::to_vec(&delta).expect("it is JSON").len()).sum()
    }
}

/// Prints all figures, with sizes divided by `scale`.
pub(super) fn print(scale: usize) {
    cut_link();
    durable_restart(500 / scale);
    restart_under_load(scale);
    change_of_members();
    halves([20, 200].map(|nodes| (nodes / scale).max(4)));
    many_lives(100 / scale);
}

fn cut_link() {
    let (down, up) = ((4, vec![0]), (0, vec![4]));
    let cuts = [
        ("from the hub", vec![down.clone()]),
        ("to the hub", vec![up.clone()]),
        ("both ways", vec![down, up]),
    ];

    println!("the longest time until all of 5 nodes have a change, while a leaf's link is cut");
    for (name, blocked) in cuts {
        run(cluster(5, false).scenario(async move |cluster| {
            cluster.sleep(SETTLE_TIME).await;
            cluster.inject(Fault::StartOneWay { blocked: blocked.clone() }).await;

            let mut longest = Duration::ZERO;
            for (key, writer) in ["n1", "n0", "n4"].into_iter().enumerate() {
                cluster.client(writer).write(key, 1).await?;
                longest = longest.max(time_to_spread(&cluster, key).await?);
                cluster.sleep(SETTLE_TIME).await;
            }

            println!("  {name}: {}{longest:.1?}", if longest < CUT { "" } else { "over " });
            Ok(())
        }));
    }
}

async fn time_to_spread(cluster: &TestCluster<Store>, key: usize) -> Result<Duration, ScenarioError> {
    let start = cluster.now();

    for node in cluster.nodes() {
        while cluster.now() < start + CUT && cluster.client(node).version(key).await? == 0 {
            cluster.sleep(ms(100)).await;
        }
    }
    Ok(cluster.now().saturating_sub(start))
}

fn durable_restart(kilobytes: usize) {
    let report = run(cluster(5, true).journal().scenario(async move |cluster| {
        for key in 0..kilobytes {
            cluster.client("n1").write(key, 1_000).await?;
        }
        cluster.sleep(SETTLE_TIME).await;

        restart(&cluster, "n0").await;
        cluster.sleep(SETTLE_TIME).await;
        Ok(())
    }));

    let bytes = gossip_during(&report, SETTLE_TIME..Duration::MAX).map(|event| event.line.len()).sum();
    let copies = float(bytes) / float(1_000 * kilobytes);
    println!("a durable hub of 5 nodes restarts with {kilobytes} kB: {bytes} bytes, or {copies:.3} copies");
}

fn restart_under_load(scale: usize) {
    // The time of an unoptimised run follows the bytes.
    let (of_key, of_rewrite) = (60_000 / scale.pow(2), 10_000 / scale.pow(2));

    run(cluster(2, false).scenario(async move |cluster| {
        for key in 1..=200 {
            cluster.client("n0").write(key, of_key).await?;
            cluster.sleep(ms(100)).await;
        }
        let before = rewrite(&cluster, of_rewrite, secs(5)).await?;

        restart(&cluster, "n1").await;
        rewrite(&cluster, of_rewrite, secs(40 / scale as u64)).await?;
        let after = rewrite(&cluster, of_rewrite, secs(5)).await?;

        println!(
            "a restart under {} kB/s of rewrites, with {} kB of state: a lag of {before:.1?} before, and {after:.1?} \
             {} s later",
            100 * of_rewrite / 1_000,
            200 * of_key / 1_000,
            40 / scale
        );
        Ok(())
    }));
}

/// Rewrites a text at n0 for some time. Returns the most that n1 was behind.
async fn rewrite(
    cluster: &TestCluster<Store>,
    bytes: usize,
    time: Duration,
) -> Result<Duration, ScenarioError> {
    let end = cluster.now() + time;
    let mut versions = 0;

    while cluster.now() < end {
        cluster.client("n0").write(0, bytes).await?;
        cluster.sleep(REWRITE_INTERVAL).await;

        let copy = cluster.client("n1").version(0).await?;
        versions = versions.max(cluster.client("n0").version(0).await? - copy);
    }
    Ok(versions * REWRITE_INTERVAL)
}

fn change_of_members() {
    let [leave, join] = [Some("n4"), None].map(|leaver| {
        let report = run(cluster(25, false).spare_nodes("n", 1).journal().scenario(async move |cluster| {
            cluster.sleep(SETTLE_TIME).await;
            match leaver {
                Some(node) => cluster.leave(node).await,
                None => cluster.join("n25").await,
            }

            cluster.client("n1").write(0, 1).await?;
            cluster.sleep(SETTLE_TIME + WINDOW).await;
            Ok(())
        }));
        idle_rate(&report, leaver)
    });

    println!("messages/s among 25 idle members: {leave:.1} after a leave, {join:.1} after a join");
}

fn halves(sizes: [usize; 2]) {
    let rates = sizes.map(|size| {
        let report = run(cluster(size, false).journal().scenario(async move |cluster| {
            let nodes: Vec<&str> = cluster.nodes().iter().map(NodeId::as_str).collect();
            cluster.sleep(SETTLE_TIME).await;
            cluster.partition([&nodes[..size / 2]]).await;

            // Only a change makes each half notice.
            cluster.client(nodes[1]).write(0, 1).await?;
            cluster.client(nodes[size - 1]).write(1, 1).await?;
            cluster.sleep(SETTLE_TIME + WINDOW).await;
            Ok(())
        }));
        idle_rate(&report, None)
    });

    println!(
        "messages/s in idle halves of {sizes:?} nodes: {rates:.0?}, or {:.1} times as many",
        rates[1] / rates[0]
    );
}

/// Each life of a node adds 1 to each counter. There are as many restarts as counters.
fn many_lives(count: usize) {
    run(cluster(2, true).scenario(async move |cluster| {
        let writer = cluster.client("n1");
        writer.count(count).await?;
        let before = writer.size().await?;

        for _ in 0..count {
            restart(&cluster, "n1").await;
            writer.count(count).await?;
            cluster.sleep(secs(3)).await;
        }
        let growth = float(writer.size().await?) / float(before);
        cluster.sleep(SETTLE_TIME).await;

        cluster.lose_disk("n1").await;
        cluster.sleep(ms(1)).await;
        writer.count(count).await?;
        cluster.sleep(SETTLE_TIME).await;

        let sums = [cluster.client("n0").sum().await?, writer.sum().await?];
        println!("{count} durable counters after {count} restarts: {growth:.2} times their {before} bytes");
        println!("  after a lost disk, the nodes have {sums:?} of {} additions", count * (count + 2));
        Ok(())
    }));
}

fn cluster(nodes: usize, is_durable: bool) -> Simulation<Store> {
    Simulation::<Store>::without_model().nodes(nodes).config(move |_| is_durable)
}

fn run(simulation: Simulation<Store>) -> Report {
    let report = simulation.latency(ms(5)).time_limit(secs(10_000)).seeds(0..1).run();
    report.assert_valid();
    report
}

async fn restart(cluster: &TestCluster<Store>, node: &str) {
    cluster.kill(node).await;
    cluster.restart().await;
    cluster.sleep(ms(1)).await;
}

/// Returns the messages per second after a fault, with a calm time before and after it. Those to `leaver` do not count.
fn idle_rate(report: &Report, leaver: Option<&str>) -> f64 {
    let to_members = gossip_during(report, 2 * SETTLE_TIME..2 * SETTLE_TIME + WINDOW).filter(|event| {
        let message: Value = serde_json::from_str(&event.line).expect("the journal has messages");
        message["dest"].as_str() != leaver
    });
    float(to_members.count()) / WINDOW.as_secs_f64()
}

/// The times are those of the scenario.
fn gossip_during(report: &Report, times: Range<Duration>) -> impl Iterator<Item = &Event> {
    let run = &report.runs()[0];
    let gossip = sent(run).filter(|event| event.line.contains(r#""type":"state.gossip""#));

    gossip.filter(move |event| times.contains(&event.time.saturating_sub(run.history_start)))
}

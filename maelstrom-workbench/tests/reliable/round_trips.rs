//! The timeout follows the round trip: a slow link carries each message once, and faults do not make a link slow.

use std::time::Duration;

use maelstrom::{Context, Result};
use maelstrom_workbench::{
    ScenarioError, Simulation, TestCluster, journal::EventKind, network::Distribution,
};
use test_support::time::{ms, secs};

/// The messages from which the sender may learn.
const WARM_UP: u32 = 20;
const MEASURED: u32 = 50;
/// What the syncs of both nodes can add to a timeout.
const DISK_TIME: Duration = Duration::from_millis(50);

#[derive(Default)]
struct Notes {
    handled: u32,
}

#[maelstrom::node]
impl Notes {
    #[rpc]
    fn post(&self, ctx: &Context<Self>, bytes: usize, is_measured: bool) -> Result<()> {
        ctx.peer("n1").note(&"x".repeat(bytes), is_measured)
    }

    #[message(reliable)]
    fn note(&mut self, _text: &str, _is_measured: bool) {
        self.handled += 1;
    }

    #[rpc(reply(count))]
    fn handled(&self) -> u32 {
        self.handled
    }
}

fn pair(latency: Duration) -> Simulation<Notes> {
    Simulation::<Notes>::without_model().nodes(2).latency(latency).time_limit(secs(3_600)).seeds(0..1)
}

/// Returns how often a message is sent on average.
fn copies(pair: Simulation<Notes>, gap: Duration, bytes: usize) -> f64 {
    let posting = pair.scenario(async move |cluster| {
        for number in 0..WARM_UP + MEASURED {
            cluster.client("n0").post(bytes, number >= WARM_UP).await?;
            cluster.sleep(if number < WARM_UP { gap.max(secs(3)) } else { gap }).await;
        }

        cluster.sleep(secs(600)).await;
        assert_eq!(cluster.client("n1").handled().await?, WARM_UP + MEASURED);
        Ok(())
    });
    let report = posting.journal().run();
    report.assert_valid();

    let sent = report.runs()[0].journal.iter().filter(|event| event.kind == EventKind::Send);
    let batches = sent.filter(|event| event.line.contains("$reliable"));
    let count = batches.flat_map(|event| event.line.matches(r#""is_measured":true"#)).count();

    f64::from(u32::try_from(count).expect("they are few")) / f64::from(MEASURED)
}

async fn warm_up(cluster: &TestCluster<Notes>) -> Result<(), ScenarioError> {
    for _ in 0..WARM_UP {
        cluster.client("n0").post(1, false).await?;
        cluster.sleep(secs(10)).await;
    }
    Ok(())
}

/// Posts a message during a partition, and requires it within `limit` of its end.
async fn recover(
    cluster: &TestCluster<Notes>,
    outage: Duration,
    limit: Duration,
) -> Result<(), ScenarioError> {
    let before = cluster.client("n1").handled().await?;

    cluster.partition([&["n0"]]).await;
    cluster.client("n0").post(1, false).await?;
    cluster.sleep(outage).await;
    assert_eq!(cluster.client("n1").handled().await?, before);

    cluster.heal().await;
    cluster.sleep(limit + DISK_TIME).await;
    assert_eq!(cluster.client("n1").handled().await?, before + 1, "after an outage of {outage:?}");

    cluster.sleep(secs(10)).await;
    Ok(())
}

#[test]
fn a_slow_link_carries_each_message_once() {
    for latency in [200, 900, 2_000, 3_500].map(ms) {
        for (gap, bytes) in
            [(100, 1), (1_000, 1), (20_000, 1), (1_000, 1_000), (20_000, 1_000), (100, 20_000)]
        {
            let copies = copies(pair(latency), ms(gap), bytes);
            assert!((1.0..1.01).contains(&copies), "{copies} of {bytes} bytes every {gap} ms at {latency:?}");
        }
    }
}

#[test]
fn a_varying_latency_causes_few_copies() {
    for distribution in [Distribution::Uniform, Distribution::Exponential] {
        for latency in [200, 2_000].map(ms) {
            let copies = copies(pair(latency).distribution(distribution), secs(10), 1);

            println!("{copies} copies at {latency:?}, {distribution:?}");
            assert!((1.0..1.4).contains(&copies));
        }
    }
}

#[test]
fn neither_partitions_nor_losses_lengthen_the_timeout() {
    for latency in [10, 200, 2_000].map(ms) {
        let outages = pair(latency).scenario(async move |cluster| {
            warm_up(&cluster).await?;

            for _ in 0..8 {
                recover(&cluster, secs(60), secs(2) + latency).await?;
            }
            for _ in 0..8 {
                recover(&cluster, latency + ms(1), ms(300).max(3 * latency)).await?;
            }
            Ok(())
        });
        outages.run().assert_valid();
    }
}

#[test]
fn a_pause_of_either_node_does_not_lengthen_the_timeout() {
    for node in ["n0", "n1"] {
        let paused = pair(ms(10)).scenario(async move |cluster| {
            warm_up(&cluster).await?;

            cluster.client("n0").post(1, false).await?;
            cluster.pause(node).await;
            cluster.sleep(secs(61)).await;
            cluster.resume().await;
            cluster.sleep(secs(1)).await;

            recover(&cluster, ms(11), ms(300)).await
        });
        paused.run().assert_valid();
    }
}

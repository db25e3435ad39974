//! Handwritten tests of progress, each with one fault and its expected result.

use maelstrom::gossip::Peers;
use serde_json::json;
use test_support::{
    random::Stream,
    time::{ms, secs},
};

use super::{cluster::Cluster, wiki::Tuning};

/// The defaults, with sizes that are 64 times smaller.
const HUB: Tuning =
    Tuning { peers: Peers::Hub, durable: false, message_bytes: 1 << 10, buffer_bytes: 64 << 10 };
/// The size of a page that fills one message.
const PAGE_BYTES: usize = 900;

/// Returns three nodes whose state takes 2.5 s to cross a link.
fn filled(tuning: Tuning) -> Cluster {
    let mut cluster = Cluster::new(3, ms(50), tuning);
    cluster.put(1, 0..125, PAGE_BYTES);
    cluster.run(secs(10));
    cluster
}

fn assert_falls_silent(cluster: &mut Cluster) {
    cluster.run(secs(30));
    let before = cluster.sent_bytes;

    cluster.run(secs(30));
    assert_eq!(cluster.sent_bytes, before);
}

#[test]
fn changes_get_around_a_hub_that_keeps_restarting() {
    let mut cluster = filled(HUB);

    let arrivals = [(); 5].map(|()| {
        cluster.restart(0);
        cluster.run(secs(1));
        let version = cluster.put(1, 0..1, 1);
        cluster.run(secs(1));
        cluster.wiki(2).version(0) == Some(version)
    });
    assert_eq!(arrivals, [false, true, true, true, true]);
    assert_eq!(cluster.wiki(1).pages.away_peers(), ["n0"]);

    assert_falls_silent(&mut cluster);
    assert_eq!(cluster.wiki(1).pages.away_peers().len(), 0);
}

#[test]
fn an_empty_node_does_not_wait_for_a_copy_that_never_comes() {
    for restarts in [false, true] {
        let mut cluster = filled(Tuning { peers: Peers::All, durable: true, ..HUB });
        cluster.loses = Box::new(move |sent| !restarts && sent.from == 1 && sent.bytes > PAGE_BYTES);
        cluster.restart_empty(0);

        for _ in 0..8 {
            cluster.run(secs(1));
            if restarts {
                cluster.restart(1);
            }
        }
        assert_eq!(cluster.wiki(0).pages.len(), 125);
    }
}

#[test]
fn an_undeliverable_value_is_logged_and_blocks_nothing_once_it_is_overwritten() {
    // The second size exceeds the log.
    for (bytes, overwriter) in [(20_000, 1), (20_000, 0), (70_000, 1), (70_000, 2)] {
        let mut cluster = filled(HUB);
        cluster.loses = Box::new(|sent| sent.bytes > 16 << 10);
        cluster.put(1, 0..1, bytes);
        cluster.put(1, 1..2, 1);
        cluster.run(secs(60));

        let complaints: Vec<_> = cluster.logs.iter().map(|line| line.split(',').next().unwrap()).collect();
        let complaint = |node| {
            format!("gossip of `pages`: a message with {} bytes of changes does not reach {node}", bytes + 44)
        };
        assert_eq!(complaints, ["n0", "n2"].map(complaint));
        assert_eq!(cluster.wiki(1).pages.away_peers(), ["n0", "n2"]);

        cluster.put(overwriter, 0..1, 1);
        cluster.run(secs(5));
        assert!(cluster.wiki(2).versions().eq(cluster.wiki(1).versions()));
        assert_falls_silent(&mut cluster);
    }
}

#[test]
fn a_value_that_has_taken_another_way_blocks_no_link() {
    let mut cluster = filled(HUB);
    cluster.loses = Box::new(|sent| (sent.from, sent.to) == (1, 0) && sent.bytes > 16 << 10);

    let version = cluster.put(1, 0..1, 20_000);
    cluster.run(secs(6));
    assert_eq!(cluster.wiki(0).version(0), Some(version));
    assert_falls_silent(&mut cluster);
}

#[test]
fn abandoned_repairs_do_not_pile_up() {
    let mut cluster = Cluster::new(2, ms(150), HUB);

    for _ in 0..20 {
        cluster.loses = Box::new(|_| true);
        cluster.put(0, 0..100, PAGE_BYTES);
        cluster.run(secs(30));

        cluster.loses = Box::new(|_| false);
        cluster.run(secs(3));
        assert!(cluster.wiki(1).memory_bytes() < 100 * PAGE_BYTES);
    }

    cluster.run(secs(10));
    assert_eq!(cluster.wiki(1).pages.len(), 100);
}

#[test]
fn changes_do_not_pile_up_behind_an_undeliverable_value() {
    let mut cluster = Cluster::new(2, ms(5), HUB);
    cluster.loses = Box::new(|sent| sent.bytes > 16 << 10);
    cluster.put(0, 0..1, 20_000);

    for _ in 0..300 {
        cluster.put(0, 1..3, PAGE_BYTES);
        cluster.run(ms(200));
        assert!(cluster.wiki(1).memory_bytes() < HUB.buffer_bytes + 10_000);
    }
}

#[test]
fn a_rare_loss_delays_no_wait_until_the_timeout() {
    let mut cluster = Cluster::new(3, ms(5), HUB);
    let mut random = Stream::new(0, "loss");
    cluster.loses = Box::new(move |_| random.below(100) == 0);

    let mut starts = Vec::new();
    for _ in 0..2_000 {
        starts.push((cluster.request(1, json!({"type": "put_safely"})), cluster.now));
        cluster.run(ms(10));
    }
    cluster.run(secs(5));

    let slow = starts.iter().filter(|(version, start)| cluster.replies[version] > *start + ms(100));
    assert_eq!(slow.count(), 0);
}

#[test]
fn a_lost_batch_delays_only_the_next_one() {
    let mut cluster = Cluster::new(2, ms(5), HUB);

    let arrivals = [true, false, false].map(|is_lost| {
        cluster.loses = Box::new(move |_| is_lost);
        let version = cluster.put(1, 0..1, 1);
        cluster.run(ms(160));
        cluster.wiki(0).version(0) == Some(version)
    });
    assert_eq!(arrivals, [false, false, true]);
}

#[test]
fn changes_during_a_shutdown_arrive_whole() {
    for (buffer_bytes, writer) in [(HUB.buffer_bytes, 1), (HUB.buffer_bytes, 0), (100, 1)] {
        let mut cluster = filled(Tuning { buffer_bytes, ..HUB });

        // The last one ends with the second that a shutdown gives it.
        for (first, delay_ms) in [(200, 0), (203, 50), (206, 50), (209, 500), (212, 1_000)] {
            cluster.request(
                writer,
                json!({"type": "put_later", "pages": (first..first + 3), "delay_ms": delay_ms}),
            );
        }
        cluster.shut_down(writer);

        let end = cluster.now + secs(5);
        while let Some(node) = cluster.step(end) {
            assert_eq!(cluster.wiki(node).pages.range(200..).count() % 3, 0);
        }
        assert_eq!(cluster.wiki(2).pages.range(200..).count(), 15);
    }
}

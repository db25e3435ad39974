//! Tests of waiting until a change is replicated or a node has caught up, and of listing the peers that are
//! away.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{
    Context, Gossip, Handle, NodeId, Result,
    engine::{Engine, EngineOptions, Output},
    gossip::Peers,
    testing::{TestNode, json},
};
use maelstrom_workbench::{Bounds, Simulation, journal::EventKind, nemesis::Nemesis};
use test_support::time::{ms, secs};

const GRAPHS: [Peers; 4] = [Peers::All, Peers::Hub, Peers::tree(1), Peers::random(2)];

#[derive(Debug, Hash)]
struct Store {
    peers: Peers,
    keys: Gossip<BTreeSet<u64>>,
    /// The number of replicas that this node has promised for each key.
    promised: BTreeMap<u64, usize>,
}

#[maelstrom::node(gossip(keys(peers = self.peers, message_bytes = 1_024)))]
impl Store {
    #[init]
    fn new(peers: Peers) -> Self {
        Self { peers, keys: Gossip::default(), promised: BTreeMap::new() }
    }

    #[rpc]
    async fn put(node: &Handle<Self>, ctx: &Context<Self>, key: u64, replicas: usize) -> Result<()> {
        let replicated = node.with(|store| {
            store.keys.insert(key);
            store.keys.wait_for_replicas(replicas)
        });
        ctx.within(ms(900), replicated).await?;

        node.with(|store| store.promised.insert(key, replicas));
        Ok(())
    }

    #[rpc]
    fn fill(&mut self, count: u64) {
        self.keys.extend(0..count);
    }

    #[rpc(reply(count))]
    async fn count(node: &Handle<Self>) -> usize {
        node.with(|store| store.keys.wait_until_caught_up()).await;
        node.with(|store| store.keys.len())
    }

    #[rpc(reply(ready))]
    fn ready(&self) -> bool {
        self.keys.is_caught_up()
    }

    #[rpc(reply(nodes))]
    fn away(&self) -> Vec<NodeId> {
        self.keys.away_peers()
    }

    #[rpc]
    fn forget(&mut self, node: NodeId) {
        self.keys.forget_peer(node);
    }
}

fn cluster(nodes: usize, peers: Peers) -> Simulation<Store> {
    Simulation::<Store>::without_model()
        .nodes(nodes)
        .config(move |_| peers)
        .converges(|node| node.keys.clone())
}

fn timed(nodes: usize, peers: Peers) -> Simulation<Store> {
    cluster(nodes, peers).latency(ms(50)).time_limit(secs(100)).seeds(0..1)
}

fn keeping_promises(cluster: Simulation<Store>) -> Simulation<Store> {
    cluster.always("a key has the promised replicas", |nodes| {
        let copies = |key| nodes.iter().filter(|node| node.keys.contains(key)).count();
        nodes.iter().flat_map(|node| &node.promised).all(|(key, replicas)| copies(key) >= *replicas)
    })
}

#[test]
fn a_wait_ends_only_when_enough_replicas_have_the_change() {
    for peers in GRAPHS {
        let loaded = keeping_promises(cluster(5, peers))
            .load(|node, random| {
                node.put(random.below(1_000), usize::try_from(random.below(6)).unwrap()).into()
            })
            .nemeses(
                [Nemesis::partitions(), Nemesis::loss(), Nemesis::duplication()]
                    .map(|it| it.interval(secs(3))),
            )
            .latency(ms(20))
            .time_limit(secs(8))
            .falls_silent(secs(10));

        loaded.find(4).assert_valid();
        loaded.seeds(0..2).run().assert_valid();
    }
}

#[test]
fn a_wait_is_right_in_every_order() {
    keeping_promises(cluster(2, Peers::Hub))
        .scenario(async |cluster| {
            for key in [1, 2] {
                // A loss makes it time out.
                drop(cluster.client("n1").put(key, 2).await);
            }
            Ok(())
        })
        .every_order(Bounds::default().losses(1).timers(2))
        .assert_valid();
}

#[test]
fn a_majority_is_reached_without_the_hub() {
    let test = timed(5, Peers::Hub).scenario(async |cluster| {
        cluster.sleep(secs(3)).await;
        cluster.partition([&["n0", "n2"][..], &["n1", "n3", "n4"][..]]).await;

        cluster.client("n1").put(1, 3).await?;
        assert!(cluster.client("n1").put(2, 4).await.is_err());
        Ok(())
    });
    test.run().assert_valid();
}

#[test]
fn more_replicas_than_members_are_refused() {
    let mut node = TestNode::<Store>::with_seed(Peers::Hub, 0, "n0", ["n0"]).allow_failures();
    node.request(json!({"type": "put", "key": 1, "replicas": 1})).unwrap();

    // Until then, nodes that have joined it may show up.
    node.advance(secs(4));

    let error = node.request(json!({"type": "put", "key": 2, "replicas": 2})).unwrap_err();
    assert_eq!(error.text(), "can't wait for 2 replicas: there are only 1");
}

#[test]
fn a_rolling_restart_that_waits_loses_nothing() {
    for peers in GRAPHS {
        let test = timed(4, peers).client_timeout(secs(20)).scenario(async |cluster| {
            cluster.client("n1").fill(3_000).await?;
            cluster.sleep(secs(10)).await;

            // The peer of a node may have just started too.
            for pair in [["n0", "n1"], ["n3", "n2"], ["n1", "n0"]] {
                for node in pair {
                    cluster.lose_disk(node).await;
                }
                for node in pair {
                    assert_eq!(cluster.client(node).count().await?, 3_000, "{node}");
                }
            }
            Ok(())
        });
        test.run().assert_valid();
    }
}

#[test]
fn two_empty_nodes_do_not_catch_up_with_each_other_while_the_hub_is_down() {
    let test = timed(5, Peers::Hub).client_timeout(secs(20)).scenario(async |cluster| {
        cluster.client("n1").fill(3_000).await?;
        cluster.sleep(secs(10)).await;
        cluster.leave("n0").await;

        cluster.lose_disk("n3").await;
        cluster.lose_disk("n4").await;
        assert_eq!(cluster.client("n3").count().await?, 3_000);
        Ok(())
    });
    test.run().assert_valid();
}

#[test]
fn a_node_that_reaches_nobody_has_not_caught_up() {
    let test = timed(3, Peers::Hub).scenario(async |cluster| {
        cluster.partition([&["n0", "n1"][..], &["n2"][..]]).await;
        cluster.sleep(secs(10)).await;
        assert!(cluster.client("n1").ready().await?);
        assert!(!cluster.client("n2").ready().await?);

        cluster.heal().await;
        cluster.sleep(secs(3)).await;
        assert!(cluster.client("n2").ready().await?);
        Ok(())
    });
    test.run().assert_valid();
}

#[test]
fn all_see_who_is_away_until_one_forgets_it() {
    for peers in GRAPHS {
        let test = timed(4, peers).journal().scenario(async |cluster| {
            cluster.sleep(secs(3)).await;
            cluster.leave("n0").await;
            cluster.client("n1").fill(1).await?;
            cluster.sleep(secs(10)).await;

            for node in ["n1", "n2", "n3"] {
                assert_eq!(cluster.client(node).away().await?, ["n0"], "{node}");
            }

            // The second is a mistake.
            for node in ["n0", "n2"] {
                cluster.client("n3").forget(node.into()).await?;
            }
            cluster.sleep(secs(10)).await;

            cluster.kill("n1").await;
            cluster.restart().await;
            cluster.client("n3").fill(2).await?;
            cluster.sleep(secs(10)).await;

            assert_eq!(cluster.client("n1").away().await?.len(), 0);
            Ok(())
        });
        let report = test.falls_silent(secs(1)).run();
        report.assert_valid();

        // `n0` receives only greetings, after the start and the change at 23 s.
        let sent = report.runs()[0].journal.iter().filter(|event| event.kind == EventKind::Send);
        let greetings: Vec<_> =
            sent.filter(|event| event.time > secs(20) && event.line.contains(r#""dest":"n0""#)).collect();

        assert!((1..=6).contains(&greetings.len()), "{peers:?}: {greetings:?}");
        assert!(
            greetings.iter().all(|event| (secs(23)..secs(28)).contains(&event.time)),
            "{peers:?}: {greetings:?}"
        );
    }
}

#[test]
fn a_greeting_waits_for_a_node_that_maelstrom_starts_late() {
    const INIT: &[u8] =
        br#"{"src":"c0","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n0","n1"]}}"#;
    const REQUEST: &[u8] = br#"{"src":"c1","dest":"n1","body":{"type":"ready","msg_id":1}}"#;

    let time_of_greeting = |request_at: u64| {
        let mut engine = Engine::<Store>::new(Peers::Hub, EngineOptions::new(0).starts_with_cluster());
        engine.receive(ms(0), INIT);

        (0..10_000).step_by(50).find(|&time| {
            if time == request_at {
                engine.receive(ms(time), REQUEST);
            }
            engine.advance(ms(time));

            let mut output = Output::default();
            engine.take_output(&mut output);
            output.messages().any(|(receiver, _)| receiver == "n0")
        })
    };

    assert_eq!(time_of_greeting(u64::MAX), Some(3_600));
    assert_eq!(time_of_greeting(1_000), Some(1_050));
}

//! Broadcast that tolerates partitions, and sends each neighbour only the values that it lacks.
//!
//! - Adds to `3c-fault-tolerant-broadcast`: messages do not grow with the number of values; there are no messages when
//!   all nodes have all values; only neighbours of Maelstrom's topology communicate.
//! - Costs: a set of known values for each neighbour, and latency, because values travel from neighbour to neighbour.
//!
//! For each neighbour, a node stores which values it is *known* to have, and periodically sends it the others. A sent
//! message may be lost, so a value is known to be there only if it was received from there.
//!
//! But a node that receives a value has no reason to send it back, so the sender would never know, and would send it
//! forever. So a node that receives a value for the second time adds some values to its next message, at random, that
//! the other node already has. Step by step each node learns what the other has, and stops sending. It can never be
//! certain (that is the two generals' problem), but an additional message is cheap. The added values are a tenth of
//! those known to be there, rounded up.
//!
//! Values travel only along the topology, so it has to be connected, as all of Maelstrom's are. If each node chose a few
//! neighbours at random, once, the cluster could split into groups that never exchange a value. Neighbourhoods that
//! overlap prevent that: more than half of all nodes each, or a ring besides the random ones. So does a new choice in
//! every round, as in `3d-efficient-broadcast`.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{Context, NodeId, Result, rand::seq::IteratorRandom};

#[derive(Debug, Default)]
pub(crate) struct Broadcast {
    seen: BTreeSet<u64>,
    neighbours: Vec<NodeId>,
    /// For each neighbour, the values that it is known to have.
    known: BTreeMap<NodeId, BTreeSet<u64>>,
    /// Neighbours that have sent a value again: they do not know that this node has it.
    unsure: BTreeSet<NodeId>,
}

#[maelstrom::node]
impl Broadcast {
    /// Adds a value. The handler returns nothing, so the reply is a bare `broadcast_ok`.
    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.seen.insert(message);
    }

    /// The set is serialized by reference, not cloned.
    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    /// Maelstrom suggests the neighbours of each node.
    #[rpc]
    fn topology(&mut self, ctx: &Context<Self>, mut topology: BTreeMap<NodeId, Vec<NodeId>>) {
        self.neighbours = topology.remove(ctx.id()).unwrap_or_default();
    }

    /// A message between nodes: `news` are values that this node may lack, and `overlap` some that it is known to have.
    #[message(peers_only)]
    fn gossip(&mut self, ctx: &Context<Self>, news: &[u64], overlap: &[u64]) {
        let known = self.known.entry(ctx.sender().clone()).or_default();
        if news.iter().any(|value| known.contains(value)) {
            self.unsure.insert(ctx.sender().clone());
        }
        known.extend(news.iter().chain(overlap));
        self.seen.extend(news.iter().chain(overlap));
    }

    /// The jitter keeps nodes from sending at the same time.
    #[every(200ms, jitter = 50ms)]
    fn spread(&mut self, ctx: &Context<Self>) {
        for neighbour in &self.neighbours {
            let known = self.known.entry(neighbour.clone()).or_default();
            let news: Vec<u64> = self.seen.difference(known).copied().collect();
            if self.unsure.remove(neighbour) || !news.is_empty() {
                let overlap = known.iter().copied().sample(&mut ctx.rng(), known.len().div_ceil(10));
                ctx.peer(neighbour).gossip(&news, &overlap);
            }
        }
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Broadcast>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{
        Bounds, Simulation, TestCluster, nemesis::Nemesis, topology::Topology, workload,
    };
    use test_support::soak::{Soak, some_seeds};

    use super::*;

    const ROUND: Duration = Duration::from_millis(250);

    fn node(id: &str, neighbours: &[&str]) -> TestNode<Broadcast> {
        let mut node = TestNode::<Broadcast>::new(id, ["n1", "n2", "n3"]);
        let reply = node.request(json!({"type": "topology", "topology": {id: neighbours}})).unwrap();
        assert_eq!(reply, json!({"type": "topology_ok"}));
        node
    }

    #[test]
    fn a_value_is_read_after_it_was_broadcast() {
        let mut node = Broadcast::default();
        node.broadcast(7);
        node.broadcast(7);
        assert_eq!(node.read(), &BTreeSet::from([7]));
    }

    #[test]
    fn values_from_a_neighbour_are_added_and_known_to_be_there() {
        let kit = TestNode::<Broadcast>::new("n1", ["n1", "n2"]);
        let mut node = Broadcast::default();
        node.gossip(&kit.context("n2"), &[1, 2], &[3]);
        assert_eq!(node.seen, BTreeSet::from([1, 2, 3]));
        assert_eq!(node.known["n2"], node.seen);
        assert!(node.unsure.is_empty());
        node.gossip(&kit.context("n2"), &[2], &[]);
        assert!(node.unsure.contains("n2"));
    }

    #[test]
    fn a_neighbour_is_sent_only_values_that_it_may_lack() {
        let mut node = node("n1", &["n2"]);
        node.send("n2", json!({"type": "gossip", "news": [1], "overlap": []}));
        node.request(json!({"type": "broadcast", "message": 2})).unwrap();
        node.advance(ROUND);
        let sent = node.sent();
        assert_eq!(sent.len(), 1);
        assert_eq!(sent[0].dest, "n2");
        assert_eq!(sent[0].body.payload["news"], json!([2]));
    }

    #[test]
    fn a_tenth_of_the_known_values_is_added_to_the_news() {
        let mut node = node("n1", &["n2"]);
        node.send("n2", json!({"type": "gossip", "news": (0..100).collect::<Vec<u64>>(), "overlap": []}));
        node.request(json!({"type": "broadcast", "message": 100})).unwrap();
        node.advance(ROUND);

        let gossip = node.sent().remove(0).body.payload;
        assert_eq!(gossip["news"], json!([100]));
        assert_eq!(gossip["overlap"].as_array().unwrap().len(), 10);
    }

    /// Runs rounds of gossip between two nodes. Drops the messages for which `lost` returns true.
    fn gossip(nodes: &mut [TestNode<Broadcast>; 2], rounds: u32, lost: impl Fn(u32) -> bool) -> usize {
        let mut count = 0;
        for round in 0..rounds {
            for from in 0..2 {
                nodes[from].advance(ROUND);
                for message in nodes[from].sent() {
                    count += 1;
                    if !lost(round) {
                        nodes[1 - from].send(message.src, message.body.payload);
                    }
                }
            }
        }
        count
    }

    #[test]
    fn after_a_partition_values_arrive_and_gossip_stops() {
        let mut nodes = [node("n1", &["n2"]), node("n2", &["n1"])];
        for message in 0..100 {
            nodes[message % 2].request(json!({"type": "broadcast", "message": message})).unwrap();
        }
        gossip(&mut nodes, 10, |_| true);
        assert_eq!(nodes[1].state().seen.len(), 50);
        gossip(&mut nodes, 2, |_| false);
        assert_eq!(nodes[0].state().seen.len(), 100);
        assert_eq!(nodes[1].state().seen.len(), 100);
        gossip(&mut nodes, 200, |round| round % 3 == 0);
        assert_eq!(gossip(&mut nodes, 10, |_| false), 0);
    }

    #[test]
    fn neighbourhoods_split_the_cluster_unless_they_overlap() {
        let two_pairs = ["n1", "n0", "n3", "n2"];
        let ring = ["n1", "n2", "n3", "n0"];

        for (neighbours, arrives) in [(two_pairs, false), (ring, true)] {
            let scenario = async move |cluster: TestCluster<Broadcast>| {
                for (node, neighbour) in cluster.nodes().iter().zip(neighbours) {
                    cluster.client(node).topology([(node.clone(), vec![neighbour.into()])].into()).await?;
                }
                cluster.client("n0").broadcast(7).await?;
                cluster.sleep(20 * ROUND).await;
                assert_eq!(cluster.client("n3").read().await?.contains(&7), arrives);
                Ok(())
            };
            Simulation::<Broadcast>::without_model().nodes(4).scenario(scenario).run().assert_valid();
        }
    }

    /// Both topologies serve the same rate of operations: only these two figures show the difference.
    #[test]
    fn more_neighbours_make_values_visible_sooner_for_more_messages_per_operation() {
        let measure = |topology| {
            let simulation = Simulation::<Broadcast>::new(workload::Broadcast);
            let run = simulation
                .nodes(9)
                .topology(topology)
                .rate(30.0)
                .time_limit(Duration::from_secs(5))
                .run_seed(0);
            let (_, checked) = run.check_results.iter().find(|(name, _)| name == "workload").unwrap();
            let median = checked.result().get("stable-latencies").unwrap().get("0.5").unwrap();
            (median.to_string().parse::<f64>().unwrap(), run.messages_per_operation().unwrap())
        };

        let (line_ms, line_messages) = measure(Topology::Line);
        let (total_ms, total_messages) = measure(Topology::Total);
        assert!(line_ms > 2.0 * total_ms, "{line_ms} ms and {total_ms} ms");
        assert!(total_messages > 2.0 * line_messages, "{total_messages} and {line_messages}");
    }

    /// Any connected topology works, because lost values are sent again.
    #[test]
    fn every_topology_tolerates_partitions() {
        for (_, topology) in Topology::NAMES {
            Simulation::<Broadcast>::new(workload::Broadcast)
                .topology(topology)
                .latency(Duration::from_millis(100))
                .rate(20.0)
                .time_limit(Duration::from_secs(20))
                .nemesis(Nemesis::partitions().interval(Duration::from_secs(5)))
                .seeds(some_seeds(10))
                .run()
                .assert_valid();
        }
    }

    #[test]
    fn values_reach_all_nodes_in_every_order() {
        let client = |node: &'static str, neighbour: &'static str, message: u64| {
            async move |cluster: TestCluster<Broadcast>| {
                let client = cluster.client(node);
                client.topology([(node.into(), vec![neighbour.into()])].into()).await?;
                Ok(client.broadcast(message).await?)
            }
        };
        Simulation::<Broadcast>::without_model()
            .nodes(2)
            .scenario(client("n0", "n1", 1))
            .scenario(client("n1", "n0", 2))
            .eventually("all nodes have all values", |nodes| nodes.iter().all(|node| node.seen.len() == 2))
            .every_order(Bounds::default().timers(2).losses(1).duplicates(1))
            .assert_valid();
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        let simulation = Simulation::<Broadcast>::new(workload::Broadcast);
        Soak::new(simulation).without([Nemesis::kills()]).assert_never_invalid();
    }
}

//! Broadcast that meets the criteria of both 3d and 3e, and loses no acknowledged value, however many nodes crash.
//!
//! - Adds to `3e-batched-broadcast`: 1.4 messages per operation instead of 6.4, a median latency of 0.3 s instead of
//!   0.6 s, and every acknowledged value is on disk.
//! - Costs: 100 lines more, and a write to disk before each acknowledgement.
//!
//! # Number of messages
//!
//! A value has to reach 24 other nodes. One message for each is 24 messages per broadcast, or 12 per operation. To send
//! fewer, values have to wait for each other, and they wait least if they are collected in one place. So one node is
//! the **hub**: every other node sends it each value immediately, and every T seconds the hub sends all new values to
//! all nodes. At 100 operations per second, these are
//!
//! ```text
//! 0.5 · 24/25             = 0.48    from the other nodes to the hub, per operation
//! 24 / (100 · T)          = 0.86    from the hub to all, with T = 280 ms
//! ```
//!
//! A value takes 100 ms to the hub, up to T until it is sent, and 100 ms to the others: 340 ms on average, and at most
//! 480 ms.
//!
//! # Fault tolerance
//!
//! Every node has a **log**: the values in the order in which it received them. It is in the node's storage, so crashes
//! of any number of nodes lose nothing. (Without storage, as under Maelstrom itself, a crash would lose the latest
//! values; but Maelstrom does not crash nodes.)
//!
//! A hub sends pieces of its log, each with its position. So a follower detects gaps and requests what is missing, and
//! it resends what the hub's log lacks. There may be several hubs at a time: sets only grow, so they can be merged in
//! any order. A node that receives nothing from its hub follows the next node, and returns to the first when a message
//! from it arrives.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{Context, NodeId, Result};

/// How long a hub collects values by default, in ms. The program's argument overrides it.
const COLLECT: Duration = Duration::from_millis(280);
/// The interval of a hub's heartbeats when it has no new values.
const HEARTBEAT: Duration = Duration::from_secs(2);
/// How long to wait for a value to come back from the hub before it is sent again.
const RESEND: Duration = Duration::from_millis(700);
/// How long to wait for any message of the hub: with values in flight to it, and without.
const SUSPICIOUS: Duration = Duration::from_millis(1_500);
const DEAD: Duration = Duration::from_secs(5);

#[derive(Debug, Hash)]
pub(crate) struct Broadcast {
    collect: Duration,
    /// All values, in the order in which they were received, and as a set.
    log: Vec<u64>,
    seen: BTreeSet<u64>,
    /// How much of the log was sent to all nodes, and when.
    announced: usize,
    announced_at: Option<Duration>,
    /// The other nodes.
    others: BTreeMap<NodeId, Other>,
    /// When each value that the hub lacks was sent to it.
    sent: BTreeMap<u64, Duration>,
}

/// What is known of another node.
#[derive(Debug, Default, Hash)]
struct Other {
    /// How much of its log was received without gaps, and whether there is a gap.
    have: usize,
    gap: bool,
    /// The received values of its log.
    known: BTreeSet<u64>,
    heard: Duration,
    /// Whether no message was received from it for too long.
    silent: bool,
}

#[maelstrom::node]
impl Broadcast {
    #[init]
    fn new(ctx: &Context<Self>, collect: Duration) -> Result<Self> {
        let log: Vec<u64> = ctx.storage().entries(..)?;
        Ok(Broadcast {
            collect,
            seen: log.iter().copied().collect(),
            announced: log.len(),
            announced_at: None,
            log,
            others: BTreeMap::new(),
            sent: BTreeMap::new(),
        })
    }

    /// The topology is not used.
    #[rpc]
    fn topology(&self) {}

    #[rpc(reply(messages))]
    fn read(&self) -> &[u64] {
        &self.log
    }

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) -> Result<()> {
        self.learn(ctx, &[message])?;
        self.push(ctx);
        Ok(())
    }

    /// Values that the sender's hub, this node, lacks, and how much of this node's log the sender has.
    #[message(peers_only)]
    fn values(&mut self, ctx: &Context<Self>, values: &[u64], have: usize) -> Result<()> {
        self.hear(ctx);
        self.learn(ctx, values)?;
        if self.hub(ctx) != *ctx.id() {
            // The sender does not receive messages from the common hub, so this node replies.
            self.follow(ctx, have);
            self.push(ctx);
        }
        Ok(())
    }

    /// Requests this node's log from a position on.
    #[message(peers_only)]
    fn follow(&mut self, ctx: &Context<Self>, have: usize) {
        self.hear(ctx);
        if have < self.log.len() {
            ctx.peer(ctx.sender()).piece(have, &self.log[have..]);
        }
    }

    /// A piece of the sender's log, and its position.
    #[message(peers_only)]
    fn piece(&mut self, ctx: &Context<Self>, start: usize, values: &[u64]) -> Result<()> {
        self.hear(ctx);
        self.learn(ctx, values)?;
        let other = self.others.entry(ctx.sender().clone()).or_default();
        other.known.extend(values);
        other.gap = start > other.have;
        if !other.gap {
            other.have = other.have.max(start + values.len());
        }
        for value in values {
            self.sent.remove(value);
        }
        Ok(())
    }

    /// The hub sends new values to all nodes.
    #[every(self.collect)]
    fn announce(&mut self, ctx: &Context<Self>) {
        let news = &self.log[self.announced..];
        let is_quiet = news.is_empty() && self.announced_at.is_some_and(|at| ctx.now() < at + HEARTBEAT);
        if self.hub(ctx) == *ctx.id() && !is_quiet {
            ctx.peers(ctx.others()).piece(self.announced, news);
            (self.announced, self.announced_at) = (self.log.len(), Some(ctx.now()));
        }
    }

    /// The others request missing values, resend those that have not come back, and change the hub if theirs is silent.
    #[every(350ms, jitter = 50ms)]
    fn look_after(&mut self, ctx: &Context<Self>) {
        let hub = self.hub(ctx);
        if hub == *ctx.id() {
            return;
        }
        let other = self.others.entry(hub.clone()).or_default();
        if other.gap {
            ctx.peer(&hub).follow(other.have);
        }
        let patience = if self.sent.is_empty() { DEAD } else { SUSPICIOUS };
        other.silent = other.heard + patience < ctx.now();
        let is_given_up = other.silent;
        self.sent.retain(|_, at| !is_given_up && ctx.now() < *at + RESEND);
        self.push(ctx);
    }
}

impl Broadcast {
    /// Returns the first node that is not silent. A node is never silent to itself.
    fn hub(&self, ctx: &Context<Self>) -> NodeId {
        let is_silent = |node: &NodeId| self.others.get(node).is_some_and(|other| other.silent);
        let mut nodes = ctx.node_ids().iter();
        nodes.find(|node| *node == ctx.id() || !is_silent(node)).expect("this node is among them").clone()
    }

    fn learn(&mut self, ctx: &Context<Self>, values: &[u64]) -> Result<()> {
        for value in values {
            if self.seen.insert(*value) {
                self.log.push(*value);
                ctx.storage().append(value)?;
            }
        }
        Ok(())
    }

    fn hear(&mut self, ctx: &Context<Self>) {
        let other = self.others.entry(ctx.sender().clone()).or_default();
        (other.heard, other.silent) = (ctx.now(), false);
    }

    /// Sends the hub the values that it lacks, except those in flight.
    fn push(&mut self, ctx: &Context<Self>) {
        let hub = self.hub(ctx);
        if hub == *ctx.id() {
            return;
        }
        let other = self.others.entry(hub.clone()).or_default();
        let lacks = |value: &&u64| !other.known.contains(value) && !self.sent.contains_key(value);
        let values: Vec<u64> = self.log.iter().filter(lacks).copied().collect();
        if !values.is_empty() {
            ctx.peer(hub).values(&values, other.have);
            self.sent.extend(values.into_iter().map(|value| (value, ctx.now())));
        }
    }
}

fn main() -> Result<()> {
    let millis = std::env::args().nth(1).and_then(|arg| arg.parse().ok());
    maelstrom::run_with::<Broadcast>(millis.map_or(COLLECT, Duration::from_millis))
}

#[cfg(test)]
mod tests {
    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{
        Bounds, Simulation,
        checker::Verdict,
        nemesis::{Nemesis, Targets},
        workload,
    };
    use test_support::{
        soak::{Soak, some_seeds},
        time::secs,
    };

    use super::*;

    fn node(id: &str) -> TestNode<Broadcast> {
        TestNode::with_seed(COLLECT, 0, id, ["n0", "n1", "n2"])
    }

    #[test]
    fn a_hub_collects_values_and_others_send_theirs_immediately() {
        let mut follower = node("n1");
        follower.request(json!({"type": "broadcast", "message": 7})).unwrap();
        let sent = follower.sent();
        assert_eq!((sent.len(), sent[0].dest.as_str()), (1, "n0"));
        assert_eq!(sent[0].body.payload, json!({"type": "values", "values": [7], "have": 0}));

        let mut hub = node("n0");
        hub.advance(COLLECT);
        hub.sent();
        hub.request(json!({"type": "broadcast", "message": 1})).unwrap();
        hub.send("n2", json!({"type": "values", "values": [2, 3], "have": 0}));
        assert!(hub.sent().is_empty());
        hub.advance(COLLECT);
        let pieces = hub.sent();
        assert_eq!(pieces.len(), 2);
        assert!(pieces.iter().all(|piece| piece.body.payload["values"] == json!([1, 2, 3])));
    }

    #[test]
    fn missing_values_are_requested_and_those_that_the_hub_lacks_resent() {
        let mut node = node("n1");
        node.send("n0", json!({"type": "piece", "start": 0, "values": [1, 2]}));
        node.send("n0", json!({"type": "piece", "start": 3, "values": [4]}));
        node.request(json!({"type": "broadcast", "message": 5})).unwrap();
        node.sent();
        node.advance(Duration::from_millis(400));
        assert_eq!(node.sent()[0].body.payload, json!({"type": "follow", "have": 2}));
        node.advance(RESEND);
        let values = json!({"type": "values", "values": [5], "have": 2});
        assert!(node.sent().iter().any(|sent| sent.body.payload == values));
    }

    #[test]
    fn a_restarted_node_has_its_values() {
        let mut node = node("n1");
        node.request(json!({"type": "broadcast", "message": 7})).unwrap();
        node.restart_with(COLLECT);
        assert_eq!(node.request(json!({"type": "read"})).unwrap()["messages"], json!([7]));
    }

    /// The criteria of Gossip Glomers.
    fn simulation(nodes: usize, rate: f64) -> Simulation<Broadcast> {
        Simulation::new(workload::Broadcast)
            .config(|_| COLLECT)
            .nodes(nodes)
            .latency(Duration::from_millis(100))
            .rate(rate)
            .time_limit(secs(20))
    }

    #[test]
    fn there_are_few_messages_and_almost_none_without_new_values() {
        let run = simulation(25, 100.0).journal().run_seed(0);
        assert_eq!(run.verdict(), Verdict::Valid, "{:?}", run.explanations());
        let per_operation = run.messages_per_operation().unwrap();
        assert!(per_operation <= 1.5, "{per_operation}");
        // During the ten seconds of recovery, a hub sends five heartbeats.
        let quiet = run.journal.iter().filter(|event| {
            event.time > secs(22)
                && event.time < secs(30)
                && event.kind == maelstrom_workbench::journal::EventKind::Send
        });
        assert!(quiet.count() <= 5 * 24);
    }

    /// No acknowledged value is lost, however many nodes crash.
    #[test]
    fn it_tolerates_each_fault_and_all_together() {
        let all = [
            Nemesis::partitions(),
            Nemesis::loss().interval(secs(5)),
            Nemesis::duplication().interval(secs(5)),
            Nemesis::kills().interval(secs(1)).targets(Targets::All),
        ];
        let each = all.iter().map(std::slice::from_ref).chain([&all[..]]);
        for nemeses in each {
            simulation(5, 20.0).nemeses(nemeses.iter().copied()).seeds(some_seeds(20)).run().assert_valid();
        }
    }

    #[test]
    fn a_single_node_replies_immediately() {
        simulation(1, 20.0).run().assert_valid();
    }

    #[test]
    #[ignore = "run by `cargo deep-tests`"]
    fn deep_values_reach_all_nodes_in_every_order() {
        let test = Simulation::<Broadcast>::without_model()
            .config(|_| COLLECT)
            .nodes(2)
            .scenario(async |cluster| Ok(cluster.client("n0").broadcast(1).await?))
            .scenario(async |cluster| Ok(cluster.client("n1").broadcast(2).await?))
            .eventually("all nodes have all values", |nodes| nodes.iter().all(|node| node.seen.len() == 2));

        // The node reads its clock, so each recovery is expensive to check. All these faults at once would take half a minute.
        let lossy = Bounds::default().losses(1).duplicates(1);
        for bounds in [lossy.timers(2), lossy.timers(1).kills(1), Bounds::default().timers(2).kills(1)] {
            test.every_order(bounds).assert_valid();
        }
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        let simulation = Simulation::<Broadcast>::new(workload::Broadcast).config(|_| COLLECT);
        Soak::new(simulation).assert_never_invalid();
    }
}

//! Kafka-style logs with a leader for each log and copies on all nodes, which tolerate lost, duplicated and reordered
//! messages.
//!
//! - Adds to `5c-efficient-log`: 0.2 messages per operation in place of 1.4; polls need no other node, so they are
//!   available during partitions; the load is spread over all nodes; no service is used.
//! - Costs: sends to another node's log take up to 20 ms longer, polls may miss the latest messages, and 120 lines more.
//!
//! # Owners and replicas
//!
//! The offsets of a log must have no gaps and no duplicates. So each key has an **owner**, determined by its hash,
//! which alone appends to the log. All other nodes have replicas of it, and use them for polls. A replica may be
//! behind: a poll may lack the latest messages, which the next one returns.
//!
//! # Streams
//!
//! Each node has a **stream** of items for every other node: messages to append, for the owner; appended messages, for
//! the replicas; and committed offsets. Every [`PERIOD`], it sends all new items in one message, with their position in
//! the stream, and with the number of items that it has received from the other node. Items that are not acknowledged
//! in time are sent again. So each item is handled once and in order, whatever the network loses, duplicates or
//! reorders. The reply to a forwarded message is the item with which the owner returns it.
//!
//! # Number of messages
//!
//! Two nodes send each other a message every 10 ms, or 200 per second: at 1,000 operations per second, that is 0.2
//! messages per operation, and less at a higher rate. Forwarding each message by itself would take 0.5: half of the
//! operations are sends, and half of those arrive at the wrong node. The price is that such a send takes up to two
//! periods longer.
//!
//! # Crashes
//!
//! All data is in memory. A crashed node loses the logs that it owns, up to what the replicas have, and restarts with
//! positions that do not match those of the others. With `ctx.storage()` (see `durable-counter`), the logs and the
//! streams could be stored, at the cost of a write to disk for every message of a stream. Partitions, lost and
//! duplicated messages need no storage.

use std::{
    collections::{BTreeMap, VecDeque},
    hash::{DefaultHasher, Hash, Hasher},
    time::Duration,
};

use maelstrom::{Context, Error, Handle, NodeId, Result, oneshot};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// How long items are collected before they are sent.
const PERIOD: Duration = Duration::from_millis(10);
/// How long to wait for an acknowledgement.
const OVERDUE: Duration = Duration::from_millis(500);
/// Clients wait for five seconds.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(4);
/// The maximum number of messages per key in the reply to a poll.
const BATCH: usize = 1_000;

#[derive(Debug, Default)]
struct Logs {
    /// The known messages of each key, by offset.
    messages: BTreeMap<String, Vec<Value>>,
    committed: BTreeMap<String, usize>,
    /// Offsets that were committed and not yet sent to the others.
    news: BTreeMap<String, usize>,
    links: BTreeMap<NodeId, Link>,
}

/// The streams to and from another node.
#[derive(Debug, Default)]
struct Link {
    /// The items without an acknowledgement. The first has the number `acknowledged`.
    items: VecDeque<Item>,
    acknowledged: usize,
    /// How many of the items are in flight, and since when.
    sent: usize,
    sent_at: Duration,
    /// The number of received items, and whether it still has to be acknowledged.
    received: usize,
    owes_answer: bool,
    /// The clients whose messages were forwarded, in order.
    waiting: VecDeque<oneshot::Sender<usize>>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Item {
    /// To the owner: a message to append.
    Append(String, Value),
    /// From the owner: an appended message. If `true`, the receiver has forwarded it.
    Appended(String, Value, bool),
    Committed(BTreeMap<String, usize>),
}

#[maelstrom::node]
impl Logs {
    #[rpc(reply(offset))]
    async fn send(node: &Handle<Self>, ctx: &Context<Self>, key: String, msg: Value) -> Result<usize> {
        let owner = owner(&key, ctx.node_ids());
        if owner == ctx.id() {
            return Ok(node.with(|logs| logs.append(ctx, key, msg, None)));
        }

        let offset = node.with(|logs| logs.pass_on(owner, key, msg));
        ctx.within(CLIENT_TIMEOUT, async {
            offset.await.map_err(|_| Error::crash("the request was dropped"))
        })
        .await
    }

    /// Keys without new messages are omitted: Maelstrom's checker fails for a key that never had any.
    #[rpc(reply(msgs))]
    fn poll(&self, offsets: BTreeMap<String, usize>) -> BTreeMap<String, Vec<(usize, Value)>> {
        let from = |(key, offset): (String, usize)| {
            let messages = self.messages.get(&key)?.iter().enumerate().skip(offset).take(BATCH);
            let messages: Vec<_> = messages.map(|(offset, message)| (offset, message.clone())).collect();
            (!messages.is_empty()).then_some((key, messages))
        };
        offsets.into_iter().filter_map(from).collect()
    }

    #[rpc]
    fn commit_offsets(&mut self, offsets: BTreeMap<String, usize>) {
        for (key, offset) in offsets {
            if raise(&mut self.committed, &key, offset) {
                self.news.insert(key, offset);
            }
        }
    }

    /// Returns the offsets that this node knows. A consumer that comes from another node may poll some messages again.
    #[rpc(reply(offsets))]
    fn list_committed_offsets(&self, keys: Vec<String>) -> BTreeMap<String, usize> {
        keys.into_iter().filter_map(|key| self.committed.get_key_value(&key)).map(own).collect()
    }

    /// A part of the sender's stream, its position, and how much of this node's stream the sender has.
    #[message(peers_only)]
    fn sync(&mut self, ctx: &Context<Self>, from: usize, items: &[Item], have: usize) {
        let link = self.links.entry(ctx.sender().clone()).or_default();
        link.acknowledge(have);
        link.owes_answer |= !items.is_empty();
        // If there is a gap, an earlier message was lost. The items will be sent again.
        let Some(known) = link.received.checked_sub(from) else { return };
        for item in items.iter().skip(known).cloned() {
            self.receive(ctx, item);
        }
    }

    #[every(PERIOD)]
    fn flush(&mut self, ctx: &Context<Self>) {
        let news = std::mem::take(&mut self.news);
        for other in ctx.others() {
            let link = self.links.entry(other.clone()).or_default();
            if !news.is_empty() {
                link.items.push_back(Item::Committed(news.clone()));
            }
            if link.sent > 0 && link.sent_at + OVERDUE < ctx.now() {
                link.sent = 0;
            }
            let new = &link.items.make_contiguous()[link.sent..];
            if !new.is_empty() || link.owes_answer {
                ctx.peer(other).sync(link.acknowledged + link.sent, new, link.received);
                (link.sent, link.sent_at, link.owes_answer) = (link.items.len(), ctx.now(), false);
            }
        }
    }
}

impl Logs {
    /// Appends a message to a log that this node owns, and sends it to the others. Returns the offset.
    fn append(&mut self, ctx: &Context<Self>, key: String, msg: Value, from: Option<&NodeId>) -> usize {
        for other in ctx.others() {
            let item = Item::Appended(key.clone(), msg.clone(), Some(other) == from);
            self.links.entry(other.clone()).or_default().items.push_back(item);
        }
        push(self.messages.entry(key).or_default(), msg)
    }

    /// Forwards a message to the owner. Returns the offset when it comes back.
    fn pass_on(&mut self, owner: &NodeId, key: String, msg: Value) -> oneshot::Receiver<usize> {
        let (waiting, offset) = oneshot::channel();
        let link = self.links.entry(owner.clone()).or_default();
        link.items.push_back(Item::Append(key, msg));
        link.waiting.push_back(waiting);
        offset
    }

    /// Handles the next item of the sender's stream.
    fn receive(&mut self, ctx: &Context<Self>, item: Item) {
        let from = ctx.sender();
        let link = self.links.entry(from.clone()).or_default();
        link.received += 1;
        match item {
            Item::Append(key, msg) => {
                self.append(ctx, key, msg, Some(from));
            }
            Item::Appended(key, msg, is_ours) => {
                let offset = push(self.messages.entry(key).or_default(), msg);
                if let Some(client) = is_ours.then(|| link.waiting.pop_front()).flatten() {
                    // The client may have given up.
                    let _ = client.send(offset);
                }
            }
            Item::Committed(offsets) => {
                for (key, offset) in offsets {
                    raise(&mut self.committed, &key, offset);
                }
            }
        }
    }
}

impl Link {
    /// Handles the acknowledgement of this many items.
    fn acknowledge(&mut self, have: usize) {
        let new = have.saturating_sub(self.acknowledged).min(self.items.len());
        self.items.drain(..new);
        self.acknowledged += new;
        self.sent = self.sent.saturating_sub(new);
    }
}

/// Returns the node that appends to a key's log. All nodes return the same.
fn owner<'n>(key: &str, nodes: &'n [NodeId]) -> &'n NodeId {
    let mut hasher = DefaultHasher::new();
    key.hash(&mut hasher);
    let place = hasher.finish() % nodes.len() as u64;
    &nodes[usize::try_from(place).expect("there are not that many nodes")]
}

fn push(log: &mut Vec<Value>, msg: Value) -> usize {
    log.push(msg);
    log.len() - 1
}

/// Returns whether an offset is greater than the committed one. Committed offsets never decrease, in whatever order
/// they arrive.
fn raise(committed: &mut BTreeMap<String, usize>, key: &str, offset: usize) -> bool {
    let known = committed.get(key).copied();
    let is_new = known.is_none_or(|known| known < offset);
    if is_new {
        committed.insert(key.to_owned(), offset);
    }
    is_new
}

fn own((key, offset): (&String, &usize)) -> (String, usize) {
    (key.clone(), *offset)
}

fn main() -> Result<()> {
    maelstrom::run::<Logs>()
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{
        Bounds, Simulation, TestCluster, checker::Verdict, nemesis::Nemesis, workload::Kafka,
    };
    use test_support::soak::{Soak, some_seeds};

    use super::*;

    /// Returns one node of two, a key that it owns, and one that the other owns.
    fn node() -> (TestNode<Logs>, String, String) {
        let node = TestNode::<Logs>::new("n0", ["n0", "n1"]);
        let nodes = ["n0", "n1"].map(NodeId::from);
        let key_of =
            |id: &str| (0..100).map(|key| key.to_string()).find(|key| owner(key, &nodes) == id).unwrap();
        (node, key_of("n0"), key_of("n1"))
    }

    fn sync(from: usize, items: &[Item], have: usize) -> Value {
        json!({"type": "sync", "from": from, "items": items, "have": have})
    }

    /// Returns the node's next message to the other one.
    fn next_message(node: &mut TestNode<Logs>) -> Value {
        node.advance(PERIOD);
        let mut sent = node.sent();
        assert_eq!(sent.len(), 1, "{sent:?}");
        sent.remove(0).body.payload
    }

    #[test]
    fn an_owner_replies_immediately_and_sends_messages_to_replicas_together() {
        let (mut node, ours, _) = node();
        for offset in 0..3 {
            let reply = node.request(json!({"type": "send", "key": ours, "msg": offset * 10})).unwrap();
            assert_eq!(reply["offset"], offset);
        }
        let poll = node.request(json!({"type": "poll", "offsets": {&ours: 1, "unknown": 0}})).unwrap();
        assert_eq!(poll["msgs"], json!({&ours: [[1, 10], [2, 20]]}));
        assert!(node.sent().is_empty());
        let items = [0, 10, 20].map(|msg| Item::Appended(ours.clone(), msg.into(), false));
        assert_eq!(next_message(&mut node), sync(0, &items, 0));
    }

    #[test]
    fn the_time_of_a_poll_does_not_depend_on_its_offset() {
        let mut node = Logs::default();
        let log = vec!["message".into(); 800_000];
        node.messages.insert("k".to_owned(), log);
        let time_of_poll = |_| {
            let begun = Instant::now();
            assert_eq!(node.poll([("k".to_owned(), 799_999)].into())["k"], [(799_999, "message".into())]);
            begun.elapsed()
        };
        // Each took over 10 ms when the skipped messages were cloned. A busy machine delays only some.
        let shortest = (0..100).map(time_of_poll).min().unwrap();
        assert!(shortest < Duration::from_millis(5), "{shortest:?}");
    }

    #[test]
    fn a_message_for_another_owner_is_forwarded_and_acknowledged_when_it_comes_back() {
        let (mut node, _, theirs) = node();
        let request = node.start_request("c1", json!({"type": "send", "key": theirs, "msg": 7}));
        assert_eq!(next_message(&mut node), sync(0, &[Item::Append(theirs.clone(), 7.into())], 0));
        let items =
            [(5, false), (7, true)].map(|(msg, ours)| Item::Appended(theirs.clone(), msg.into(), ours));
        node.send("n1", sync(0, &items, 1));
        assert_eq!(node.reply(request).unwrap().unwrap()["offset"], 1);
        assert_eq!(next_message(&mut node), sync(1, &[], 2));
    }

    #[test]
    fn duplicate_items_and_items_after_a_gap_are_ignored() {
        let (mut node, ours, _) = node();
        let item = |msg: u64| Item::Append(ours.clone(), msg.into());
        node.send("n1", sync(0, &[item(1), item(2)], 0));
        node.send("n1", sync(0, &[item(1), item(2)], 0));
        node.send("n1", sync(3, &[item(4)], 0));
        node.send("n1", sync(1, &[item(2), item(3)], 0));
        let poll = node.request(json!({"type": "poll", "offsets": {&ours: 0}})).unwrap();
        assert_eq!(poll["msgs"], json!({&ours: [[0, 1], [1, 2], [2, 3]]}));
        assert_eq!(next_message(&mut node)["have"], 3);
    }

    #[test]
    fn items_are_sent_until_they_are_acknowledged() {
        let (mut node, ours, _) = node();
        node.request(json!({"type": "send", "key": ours, "msg": 1})).unwrap();
        let first = next_message(&mut node);
        node.advance(OVERDUE);
        assert!(node.sent().is_empty());
        assert_eq!(next_message(&mut node), first);
        node.send("n1", sync(0, &[], 1));
        node.advance(10 * OVERDUE);
        assert!(node.sent().is_empty());
    }

    #[test]
    fn committed_offsets_never_decrease_and_are_sent_to_others() {
        let (mut node, ours, theirs) = node();
        node.request(json!({"type": "commit_offsets", "offsets": {&ours: 5}})).unwrap();
        node.request(json!({"type": "commit_offsets", "offsets": {&ours: 3}})).unwrap();
        assert_eq!(next_message(&mut node)["items"], json!([{"committed": {&ours: 5}}]));
        node.send("n1", sync(0, &[Item::Committed([(ours.clone(), 4), (theirs.clone(), 9)].into())], 1));
        let list = json!({"type": "list_committed_offsets", "keys": [&ours, &theirs, "unknown"]});
        assert_eq!(node.request(list).unwrap()["offsets"], json!({&ours: 5, &theirs: 9}));
    }

    fn simulation(nodes: usize) -> Simulation<Logs> {
        Simulation::new(Kafka::default()).nodes(nodes).clients_per_node(2).time_limit(Duration::from_secs(20))
    }

    #[test]
    fn it_takes_few_messages() {
        let run = simulation(2).rate(1_000.0).run_seed(0);
        assert_eq!(run.verdict(), Verdict::Valid, "{:#?}", run.explanations());
        let messages = run.messages_per_operation().unwrap();
        assert!(messages < 0.3, "{messages}");
    }

    #[test]
    fn no_message_is_lost_under_each_fault_and_all_together() {
        let seconds = Duration::from_secs;
        let all = [
            Nemesis::partitions().interval(seconds(4)),
            Nemesis::loss().interval(seconds(3)),
            Nemesis::duplication().interval(seconds(3)),
            Nemesis::reordering().interval(seconds(3)),
            Nemesis::pauses().interval(seconds(3)),
        ];
        for nemeses in all.iter().map(std::slice::from_ref).chain([&all[..]]) {
            simulation(5)
                .latency(Duration::from_millis(20))
                .rate(50.0)
                .nemeses(nemeses.iter().copied())
                .seeds(some_seeds(8))
                .run()
                .assert_valid();
        }
    }

    #[test]
    #[ignore = "run by `cargo deep-tests`"]
    fn deep_all_nodes_have_each_message_once_in_every_order() {
        let send = |node: &'static str, msg: u64| {
            async move |cluster: TestCluster<Logs>| {
                cluster.client(node).send("a".to_owned(), msg.into()).await?;
                Ok(())
            }
        };
        Simulation::<Logs>::without_model()
            .nodes(2)
            .scenario(send("n0", 1))
            .scenario(send("n1", 2))
            .eventually("all nodes have the same two messages", |nodes| {
                let log = |node: &Logs| node.messages.get("a").cloned().unwrap_or_default();
                log(nodes[0]).len() == 2 && log(nodes[0]) == log(nodes[1])
            })
            .fingerprint(|node| format!("{node:-?}"))
            .every_order(Bounds::default().timers(3).losses(1).duplicates(1))
            .assert_valid();
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        let simulation = Simulation::<Logs>::new(Kafka::default());
        Soak::new(simulation).without([Nemesis::kills()]).assert_never_invalid();
    }
}

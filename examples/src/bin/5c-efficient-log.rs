//! Gossip Glomers 5c, efficient Kafka-style log: a quarter of the messages of 5b, at half of its latency.
//!
//! New since 5b: the first node is the leader. It has the logs in memory, as in 5a, and the other nodes forward their
//! requests: two messages in place of four, and none for the leader's own clients. Committed offsets stay in `lin-kv`.
//!
//! Without the leader, nothing works. `hardened/kafka` has a leader for each log, and copies of all logs on all nodes.

use std::collections::BTreeMap;

use maelstrom::{Context, Handle, NodeId, Result, future::try_join_all};

type Entries = BTreeMap<String, Vec<(usize, u64)>>;
type Offsets = BTreeMap<String, usize>;

#[derive(Debug, Default)]
pub(crate) struct Logs(Entries);

#[maelstrom::node]
impl Logs {
    /// `ctx.peer(…)` has a method for each `#[rpc]` of this node, too: it sends the request and waits for the reply.
    /// A handler that waits reaches the state through `node.with`, in place of `self`.
    #[rpc(reply(offset))]
    async fn send(node: &Handle<Self>, ctx: &Context<Self>, key: String, msg: u64) -> Result<usize> {
        if ctx.id() != leader(ctx) {
            return ctx.peer(leader(ctx)).send(key, msg).await;
        }
        node.with(|Logs(logs)| {
            let log = logs.entry(key).or_default();
            log.push((log.len(), msg));
            Ok(log.len() - 1)
        })
    }

    #[rpc(reply(msgs))]
    async fn poll(node: &Handle<Self>, ctx: &Context<Self>, offsets: Offsets) -> Result<Entries> {
        if ctx.id() != leader(ctx) {
            return ctx.peer(leader(ctx)).poll(offsets).await;
        }
        let since = |key: &str, offset| node.with(|Logs(logs)| Some(logs.get(key)?.get(offset..)?.to_vec()));
        Ok(offsets.iter().filter_map(|(key, offset)| Some((key.clone(), since(key, *offset)?))).collect())
    }

    #[rpc]
    async fn commit_offsets(ctx: &Context<Self>, offsets: Offsets) -> Result<()> {
        for (key, offset) in offsets {
            ctx.lin_kv().write(("committed", key), offset).await?;
        }
        Ok(())
    }

    #[rpc(reply(offsets))]
    async fn list_committed_offsets(ctx: &Context<Self>, keys: Vec<String>) -> Result<Offsets> {
        let committed = keys.iter().map(|key| ctx.lin_kv().read_or(("committed", key), 0));
        let offsets = try_join_all(committed).await?;
        Ok(keys.into_iter().zip(offsets).collect())
    }
}

fn leader(ctx: &Context<Logs>) -> &NodeId {
    &ctx.node_ids()[0]
}

fn main() -> Result<()> {
    maelstrom::run::<Logs>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{Simulation, checker::Verdict, workload::Kafka};

    use super::Logs;

    #[test]
    fn the_leader_replies_at_once_and_others_forward() {
        let request = json!({"type": "send", "key": "a", "msg": 10});
        let reply = json!({"type": "send_ok", "offset": 0});
        let mut leader = TestNode::<Logs>::new("n1", ["n1", "n2"]);
        assert_eq!(leader.request(&request).unwrap(), reply);

        let mut other = TestNode::<Logs>::new("n2", ["n1", "n2"]);
        let pending = other.start_request("c1", &request);
        let forwarded = other.sent().remove(0);
        assert_eq!((forwarded.dest.as_str(), &forwarded.body.payload), ("n1", &request));
        other.answer(&forwarded, reply.clone());
        assert_eq!(other.reply(pending).unwrap().unwrap(), reply);
    }

    #[test]
    fn a_simulated_cluster_is_valid_and_takes_few_messages() {
        let simulation = Simulation::<Logs>::new(Kafka::default())
            .nodes(2)
            .clients_per_node(2)
            .rate(100.0)
            .time_limit(Duration::from_secs(10));
        for seed in 0..5 {
            let run = simulation.run_seed(seed);
            assert_eq!(run.verdict(), Verdict::Valid, "{:#?}", run.explanations());
            assert!(run.messages_per_operation().unwrap() < 2.0);
        }
    }
}

//! Gossip Glomers 5b, multi-node Kafka-style log: clients use the same logs at every node.
//!
//! New since 5a: the logs are in the service `lin-kv`, each as one value. `update` appends with compare-and-set, and
//! retries if another node was faster; so no two nodes give out the same offset.
//!
//! An append costs four messages, and it writes the whole log, so this is for short ones: Maelstrom's have 16 messages.
//! `hardened/kafka-lin-kv` stores each message by itself.

use std::collections::BTreeMap;

use maelstrom::{Context, Result, future::try_join_all};

type Log = Vec<(usize, u64)>;
type Offsets = BTreeMap<String, usize>;

#[derive(Debug, Default)]
pub(crate) struct Logs;

#[maelstrom::node]
impl Logs {
    #[rpc(reply(offset))]
    async fn send(ctx: &Context<Self>, key: String, msg: u64) -> Result<usize> {
        let append = move |mut log: Log| {
            log.push((log.len(), msg));
            log
        };
        let log = ctx.lin_kv().update(("log", key), Log::new(), append).await?;
        Ok(log.len() - 1)
    }

    #[rpc(reply(msgs))]
    async fn poll(ctx: &Context<Self>, offsets: Offsets) -> Result<BTreeMap<String, Log>> {
        let mut msgs = BTreeMap::new();
        for (key, offset) in offsets {
            let mut log = ctx.lin_kv().read_or(("log", &key), Log::new()).await?;
            if offset < log.len() {
                msgs.insert(key, log.split_off(offset));
            }
        }
        Ok(msgs)
    }

    #[rpc]
    async fn commit_offsets(ctx: &Context<Self>, offsets: Offsets) -> Result<()> {
        for (key, offset) in offsets {
            ctx.lin_kv().write(("committed", key), offset).await?;
        }
        Ok(())
    }

    /// Where nothing was committed, a client begins at 0. The reads are in flight at the same time.
    #[rpc(reply(offsets))]
    async fn list_committed_offsets(ctx: &Context<Self>, keys: Vec<String>) -> Result<Offsets> {
        let committed = keys.iter().map(|key| ctx.lin_kv().read_or(("committed", key), 0));
        let offsets = try_join_all(committed).await?;
        Ok(keys.into_iter().zip(offsets).collect())
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Logs>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{Simulation, workload::Kafka};

    use super::Logs;

    /// The test plays the service.
    #[test]
    fn a_message_is_appended_to_what_is_stored() {
        let mut node = TestNode::<Logs>::new("n1", ["n1", "n2"]);
        let send = node.start_request("c1", json!({"type": "send", "key": "a", "msg": 11}));
        let read = node.sent().remove(0);
        assert_eq!(read.body.payload, json!({"type": "read", "key": ["log", "a"]}));
        node.answer(&read, json!({"type": "read_ok", "value": [[0, 10]]}));
        let cas = node.sent().remove(0);
        assert_eq!(cas.body.payload["to"], json!([[0, 10], [1, 11]]));
        node.answer(&cas, json!({"type": "cas_ok"}));
        assert_eq!(node.reply(send).unwrap().unwrap(), json!({"type": "send_ok", "offset": 1}));
    }

    #[test]
    fn a_simulated_cluster_is_valid() {
        Simulation::<Logs>::new(Kafka::default())
            .nodes(2)
            .clients_per_node(2)
            .rate(100.0)
            .time_limit(Duration::from_secs(10))
            .seeds(0..5)
            .run()
            .assert_valid();
    }
}

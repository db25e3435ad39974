//! Gossip Glomers 5a, single-node Kafka-style log: clients `send` messages to logs, and `poll` them from an offset on.
//!
//! A log is a `Vec`, and an offset is a place in it: so offsets have no gaps, and no offset has two messages. Clients
//! commit how far they have processed each log, for whoever continues their work.

use std::collections::BTreeMap;

/// Messages with their offsets, as `poll` returns them.
type Log = Vec<(usize, u64)>;
/// An offset for each log.
type Offsets = BTreeMap<String, usize>;

#[derive(Debug, Default)]
pub(crate) struct Logs {
    logs: BTreeMap<String, Log>,
    committed: Offsets,
}

#[maelstrom::node]
impl Logs {
    #[rpc(reply(offset))]
    fn send(&mut self, key: String, msg: u64) -> usize {
        let log = self.logs.entry(key).or_default();
        log.push((log.len(), msg));
        log.len() - 1
    }

    #[rpc(reply(msgs))]
    fn poll(&self, offsets: Offsets) -> BTreeMap<String, Log> {
        let mut msgs = BTreeMap::new();
        for (key, offset) in offsets {
            if let Some(new) = self.logs.get(&key).and_then(|log| log.get(offset..)) {
                msgs.insert(key, new.to_vec());
            }
        }
        msgs
    }

    #[rpc]
    fn commit_offsets(&mut self, offsets: Offsets) {
        self.committed.extend(offsets);
    }

    #[rpc(reply(offsets))]
    fn list_committed_offsets(&self, keys: Vec<String>) -> Offsets {
        keys.iter().filter_map(|key| Some((key.clone(), *self.committed.get(key)?))).collect()
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Logs>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{Simulation, workload::Kafka};

    use super::Logs;

    #[test]
    fn messages_are_polled_from_an_offset_on() {
        let mut node = TestNode::<Logs>::new("n1", ["n1"]);
        for (offset, msg) in [10, 11, 12].into_iter().enumerate() {
            let reply = node.request(json!({"type": "send", "key": "a", "msg": msg})).unwrap();
            assert_eq!(reply, json!({"type": "send_ok", "offset": offset}));
        }
        let reply = node.request(json!({"type": "poll", "offsets": {"a": 1, "unknown": 0}})).unwrap();
        assert_eq!(reply, json!({"type": "poll_ok", "msgs": {"a": [[1, 11], [2, 12]]}}));
    }

    #[test]
    fn committed_offsets_are_listed() {
        let mut node = TestNode::<Logs>::new("n1", ["n1"]);
        node.request(json!({"type": "commit_offsets", "offsets": {"a": 1, "b": 2}})).unwrap();
        let reply = node.request(json!({"type": "list_committed_offsets", "keys": ["a", "c"]})).unwrap();
        assert_eq!(reply, json!({"type": "list_committed_offsets_ok", "offsets": {"a": 1}}));
    }

    #[test]
    fn a_simulated_node_is_valid() {
        Simulation::<Logs>::new(Kafka::default())
            .nodes(1)
            .clients_per_node(2)
            .rate(100.0)
            .time_limit(Duration::from_secs(10))
            .seeds(0..5)
            .run()
            .assert_valid();
    }
}

//! A linearizable key-value store, which survives crashes of all nodes, and is available while a majority of them is
//! connected.
//!
//! This is for Maelstrom's workload `lin-kv`, which is not one of fly.io's challenges.
//!
//! [`KvNode`] (in `examples/src/lin_kv.rs`) handles the clients' requests. Its part `Raft` (in `examples/src/raft`)
//! replicates a `Store`: a map, an enum of commands, and the effect of each command on the map. The leader executes
//! every command at one position of a common log, which makes the store linearizable. Reads are not in the log: the
//! leader confirms that it still is the leader, and then replies from its map.
//!
//! **Storage.** Each node stores its term, vote and log. After a restart, it rebuilds the map from the log.
//!
//! **Errors.** 20 means that the key does not exist, 22 that a `cas` found another value. Without a leader, a request
//! waits. After five seconds, or if the leader fails after it has accepted the command, the client receives error 0:
//! the command may be executed, but never twice. A command of more than 4 MiB, or with an integer beyond 64 bits, is
//! refused with error 12.
//!
//! **Without a majority** there are no replies, not even to reads. That is the price of linearizability.

use examples::lin_kv::KvNode;
use maelstrom::Result;

fn main() -> Result<()> {
    maelstrom::run::<KvNode>()
}

#[cfg(test)]
mod tests {
    use std::{ops::Range, time::Duration};

    use examples::models::KeyValue;
    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{
        Bounds, Simulation,
        nemesis::{Nemesis, Targets},
        workload::LinKv,
    };
    use test_support::{
        soak::{Soak, some_seeds},
        time::secs,
    };

    use super::*;

    fn kills() -> Nemesis {
        Nemesis::kills().targets(Targets::All).interval(secs(2)).recovery(secs(2))
    }

    fn partitions() -> Nemesis {
        Nemesis::partitions().interval(secs(3))
    }

    fn pauses() -> Nemesis {
        Nemesis::pauses().targets(Targets::Minority).interval(secs(2))
    }

    fn loss() -> Nemesis {
        Nemesis::loss().interval(secs(2))
    }

    fn duplication() -> Nemesis {
        Nemesis::duplication().interval(secs(2))
    }

    fn one_way_partitions() -> Nemesis {
        Nemesis::one_way_partitions().interval(secs(3))
    }

    fn majority_pauses() -> Nemesis {
        Nemesis::pauses().targets(Targets::Majority).interval(secs(1))
    }

    fn reordering() -> Nemesis {
        Nemesis::reordering().interval(secs(2))
    }

    fn slow_links() -> Nemesis {
        Nemesis::slow_links().interval(secs(2))
    }

    fn survives(faults: impl IntoIterator<Item = Nemesis>, seeds: Range<u64>) {
        Simulation::<KvNode>::new(LinKv)
            .clients_per_node(2)
            .latency(Duration::from_millis(10))
            .rate(40.0)
            .time_limit(secs(20))
            .nemeses(faults)
            .seeds(seeds)
            .run()
            .assert_valid();
    }

    #[test]
    fn it_is_linearizable_under_partitions() {
        survives([partitions()], some_seeds(5));
        survives([partitions(), one_way_partitions()], some_seeds(5));
    }

    #[test]
    fn it_tolerates_a_crash_of_all_nodes() {
        survives([kills()], some_seeds(10));
    }

    #[test]
    fn it_tolerates_pauses() {
        survives([pauses()], some_seeds(5));
        survives([majority_pauses()], some_seeds(5));
    }

    #[test]
    fn it_is_linearizable_with_lost_duplicated_slow_and_reordered_messages() {
        survives([loss()], some_seeds(5));
        survives([duplication()], some_seeds(5));
        survives([loss(), duplication(), reordering(), slow_links()], some_seeds(5));
    }

    #[test]
    fn it_tolerates_all_faults_together() {
        survives([partitions(), kills(), pauses(), loss(), duplication()], some_seeds(20));
    }

    /// Five hundred runs of each combination. Use an optimised build.
    #[test]
    #[ignore = "takes minutes; run by .ci/soak"]
    fn it_tolerates_each_fault_and_all_together_in_many_runs() {
        for fault in [partitions(), kills(), pauses(), majority_pauses(), loss(), duplication()] {
            survives([fault], 0..500);
        }
        survives([partitions(), one_way_partitions()], 0..500);
        survives([loss(), duplication(), reordering(), slow_links()], 0..500);
        survives([partitions(), kills(), pauses(), loss(), duplication()], 0..500);
    }

    /// Several hundred commands per second, with a latency of 100 ms, to show the effect of batching.
    #[test]
    fn many_commands_share_a_message() {
        let run = Simulation::<KvNode>::new(LinKv)
            .clients_per_node(20)
            .latency(Duration::from_millis(100))
            .rate(300.0)
            .time_limit(secs(10))
            .run_seed(0);
        let messages = run.messages_per_operation().unwrap();
        assert!(messages < 3.0, "{messages} messages between nodes per operation");
    }

    /// A single node is a majority.
    #[test]
    fn a_single_node_replies_and_survives_a_restart() {
        let mut node = TestNode::<KvNode>::new("n0", ["n0"]);
        let ask = |node: &mut TestNode<KvNode>, request: serde_json::Value| {
            let id = node.start_request("c1", request);
            node.advance(secs(1));
            node.reply(id).unwrap()
        };
        assert!(ask(&mut node, json!({"type": "write", "key": "k", "value": [1]})).is_ok());
        let refused = ask(&mut node, json!({"type": "cas", "key": "k", "from": 1, "to": 2})).unwrap_err();
        assert_eq!(refused.text(), r#"key "k" has the value [1], and not 1"#);
        node.restart();
        let read = ask(&mut node, json!({"type": "read", "key": "k"})).unwrap();
        assert_eq!(read, json!({"type": "read_ok", "value": [1]}));
    }

    #[test]
    fn it_is_linearizable_in_every_order() {
        Simulation::<KvNode>::model::<KeyValue>()
            .nodes(2)
            .scenario(async |cluster| {
                cluster.client("n0").write(json!("x"), json!(1)).await?;
                cluster.client("n1").read(json!("x")).await?;
                Ok(())
            })
            .fingerprint(|node| format!("{node:-?}"))
            .every_order(Bounds::default().timers(2).losses(1))
            .assert_valid();
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        let simulation = Simulation::<KvNode>::new(LinKv);
        Soak::new(simulation).assert_never_invalid();
    }
}

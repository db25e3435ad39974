//! Strictly serializable transactions on lists: they take effect one after another, each between its request and its
//! reply.
//!
//! This is for Maelstrom's workload `txn-list-append`, which is not one of fly.io's challenges.
//!
//! [`Raft`] orders all commands in a log. Here a command is a whole transaction, which the state machine executes in
//! one step. So there are no locks, aborts or conflicts. As in `lin-kv`, read-only transactions are not in the log.
//!
//! All transactions go through one leader, but it sends many of them in one message: with five nodes, a latency of 10
//! ms and twenty clients, a transaction takes 50 ms, at ten as at several hundred per second. (With all data under one
//! key of the service `lin-kv`, and a `cas` for each transaction, concurrent transactions would conflict all the time.)

use std::collections::BTreeMap;

use examples::raft::{Raft, StateMachine, migrate_to_part};
use maelstrom::{Context, Handle, Part, Result};
use serde::{Deserialize, Serialize};

#[derive(Debug, Default)]
struct Database {
    raft: Part<Raft<Lists>>,
}

#[maelstrom::node(parts(raft: Raft<Lists>))]
impl Database {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        migrate_to_part(ctx.storage(), "raft", |payload| payload["txn"].clone())?;
        Ok(Self::default())
    }

    /// `{"type": "txn", "txn": [["append", 9, 1], ["r", 9, null]]}`. The reply has the transaction with the values of its
    /// reads.
    #[rpc(reply(txn))]
    async fn txn(node: &Handle<Self>, txn: Vec<MicroOp>) -> Result<Vec<MicroOp>> {
        let (raft, ctx) = node.with(|database| Part::detached(&database.raft));
        Raft::run(&raft, &ctx, txn).await
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct MicroOp(Kind, u64, Argument);

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Kind {
    R,
    Append,
}

/// The appended element, or the list that was read; null if the list does not exist, or in a request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Argument {
    Element(u64),
    List(Option<Vec<u64>>),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Lists(BTreeMap<u64, Vec<u64>>);

impl StateMachine for Lists {
    type Command = Vec<MicroOp>;
    type Answer = Vec<MicroOp>;

    fn is_read_only(txn: &Vec<MicroOp>) -> bool {
        txn.iter().all(|MicroOp(kind, ..)| *kind == Kind::R)
    }

    fn apply(&mut self, txn: &Vec<MicroOp>) -> Result<Vec<MicroOp>> {
        let mut txn = txn.clone();
        for MicroOp(_, key, argument) in &mut txn {
            match argument {
                Argument::Element(element) => self.0.entry(*key).or_default().push(*element),
                Argument::List(list) => *list = self.0.get(key).cloned(),
            }
        }
        Ok(txn)
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Database>()
}

#[cfg(test)]
mod tests {
    use std::{ops::Range, time::Duration};

    use maelstrom::testing::{Value, json};
    use maelstrom_workbench::{
        Bounds, Simulation, TestCluster,
        checker::Verdict,
        history::{Kind, Operation},
        nemesis::{Nemesis, Targets},
        workload::TxnListAppend,
    };
    use test_support::{
        soak::{Soak, some_seeds},
        time::secs,
    };

    use super::*;

    fn apply(lists: &mut Lists, txn: Value) -> Value {
        let txn = serde_json::from_value(txn).unwrap();
        serde_json::to_value(lists.apply(&txn).unwrap()).unwrap()
    }

    #[test]
    fn a_transaction_reads_earlier_appends_and_its_own() {
        let mut lists = Lists::default();
        let done = apply(&mut lists, json!([["r", 9, null], ["append", 9, 1], ["r", 9, null]]));
        assert_eq!(done, json!([["r", 9, null], ["append", 9, 1], ["r", 9, [1]]]));
        assert_eq!(apply(&mut lists, json!([["append", 9, 2], ["r", 9, null]]))[1][2], json!([1, 2]));
    }

    #[test]
    fn only_reads_are_read_only() {
        for (txn, is_read_only) in
            [(json!([["r", 1, null]]), true), (json!([["r", 1, null], ["append", 1, 2]]), false)]
        {
            assert_eq!(Lists::is_read_only(&serde_json::from_value(txn).unwrap()), is_read_only);
        }
    }

    fn simulation() -> Simulation<Database> {
        Simulation::new(TxnListAppend::default())
            .nodes(5)
            .clients_per_node(4)
            .latency(Duration::from_millis(10))
            .time_limit(secs(20))
    }

    #[test]
    fn it_is_strictly_serializable_under_each_fault_and_all_together() {
        survives_faults(some_seeds(4));
    }

    #[test]
    #[ignore = "takes minutes; run by .ci/soak"]
    fn it_is_strictly_serializable_in_many_runs() {
        survives_faults(0..100);
    }

    fn survives_faults(seeds: Range<u64>) {
        let all = [
            Nemesis::partitions().interval(secs(4)),
            Nemesis::kills().targets(Targets::All).interval(secs(5)),
            Nemesis::pauses().targets(Targets::Minority).interval(secs(5)),
            Nemesis::loss().interval(secs(3)),
            Nemesis::duplication().interval(secs(3)),
        ];
        let each = all.iter().map(std::slice::from_ref).chain([&all[..]]);

        // In some runs the nodes are never up for long enough to commit anything.
        let max_unknown = seeds.clone().count() / 10;
        for nemeses in each {
            simulation()
                .rate(30.0)
                .nemeses(nemeses.iter().copied())
                .seeds(seeds.clone())
                .run()
                .assert_valid_or_unknown(max_unknown);
        }
    }

    #[test]
    fn hundreds_of_transactions_per_second_are_committed() {
        let run = simulation().rate(300.0).run_seed(0);
        assert_eq!(run.verdict(), Verdict::Valid, "{:#?}", run.explanations());
        let appends = |operation: &&Operation| {
            operation.kind == Kind::Ok && operation.value.to_string().contains("append")
        };
        let committed = run.history.operations().iter().filter(appends).count();
        assert!(committed > 20 * 200, "{committed}");
    }

    /// The specification: one state machine.
    #[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
    struct Model(Lists);

    #[maelstrom::node]
    impl Model {
        #[rpc(reply(txn))]
        fn txn(&mut self, txn: Vec<MicroOp>) -> Result<Vec<MicroOp>> {
            self.0.apply(&txn)
        }
    }

    #[test]
    fn it_is_strictly_serializable_in_every_order() {
        let append = |node: &'static str, element: u64| {
            async move |cluster: TestCluster<Database>| {
                let txn = json!([["append", 9, element], ["r", 9, null]]);
                cluster.client(node).txn(serde_json::from_value(txn)?).await?;
                Ok(())
            }
        };
        Simulation::<Database>::model::<Model>()
            .nodes(2)
            .scenario(append("n0", 1))
            .scenario(append("n1", 2))
            .fingerprint(|node| format!("{node:-?}"))
            .every_order(Bounds::default().timers(2))
            .assert_valid();
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        let simulation = Simulation::<Database>::new(TxnListAppend::default());
        Soak::new(simulation).assert_never_invalid();
    }
}

//! Transactions: simulated stores with small mistakes.

use std::{cell::RefCell, collections::BTreeMap, time::Duration};

use maelstrom::{Context, Error, Result};
use maelstrom_workbench::{
    Run, Simulation,
    checker::Verdict,
    workload::{TxnListAppend, TxnOptions, TxnRwRegister, Workload},
};
use serde_json::{Value as Json, json};

type Txn = Vec<(String, u64, Json)>;
type Values = BTreeMap<u64, Json>;

/// The mistake of a store, if it has one.
#[derive(Clone, Copy, Default, PartialEq)]
enum Fault {
    #[default]
    None,
    /// Works on a copy, and writes back whole values that others may have changed.
    LosesUpdates,
    /// Works on a copy, and only checks whether its writes conflict: snapshot isolation.
    SkewsWrites,
    /// Serves read-only transactions from a copy that is up to 300 ms old.
    ReadsStale,
    /// Replies with a different key than requested.
    AnswersBesides,
}

/// A store in one node.
struct Store {
    fault: Fault,
    values: RefCell<Values>,
    copy: RefCell<Values>,
}

#[maelstrom::node]
impl Store {
    #[init]
    fn new(fault: Fault) -> Self {
        Self { fault, values: RefCell::default(), copy: RefCell::default() }
    }

    #[rpc(reply(txn))]
    async fn txn(&self, ctx: &Context<Self>, mut txn: Txn) -> Result<Txn> {
        match self.fault {
            Fault::AnswersBesides => {
                apply(&mut self.values.borrow_mut(), &mut txn);
                txn[0].1 += 1;
            }
            Fault::ReadsStale if txn.iter().all(|(f, ..)| f == "r") => {
                apply(&mut self.copy.borrow_mut(), &mut txn);
            }
            Fault::None | Fault::ReadsStale => apply(&mut self.values.borrow_mut(), &mut txn),
            Fault::LosesUpdates | Fault::SkewsWrites => {
                let before = self.values.borrow().clone();
                let mut after = before.clone();
                apply(&mut after, &mut txn);
                ctx.sleep(Duration::from_millis(20)).await;
                let mut values = self.values.borrow_mut();
                for (_, key, _) in txn.iter().filter(|(f, ..)| f != "r") {
                    if self.fault == Fault::SkewsWrites && values.get(key) != before.get(key) {
                        return Err(Error::txn_conflict("somebody was faster"));
                    }
                }
                for (_, key, _) in txn.iter().filter(|(f, ..)| f != "r") {
                    values.insert(*key, after[key].clone());
                }
            }
        }
        Ok(txn)
    }

    #[every(300ms)]
    fn refresh(&self) {
        self.copy.replace(self.values.borrow().clone());
    }
}

fn apply(values: &mut Values, txn: &mut Txn) {
    for (f, key, value) in txn {
        match f.as_str() {
            "r" => *value = values.get(key).cloned().unwrap_or_default(),
            "append" => {
                values.entry(*key).or_insert_with(|| json!([])).as_array_mut().unwrap().push(value.clone());
            }
            _ => {
                values.insert(*key, value.clone());
            }
        }
    }
}

fn simulation(
    workload: impl Workload + Send + Sync + 'static,
    fault: Fault,
    models: &str,
) -> Simulation<Store> {
    Simulation::<Store>::new(workload)
        .config(move |_| fault)
        .nodes(1)
        .concurrency(10)
        .rate(200.0)
        .time_limit(Duration::from_secs(5))
        .consistency_models(models)
}

/// Two keys, so that more writes conflict.
fn few_keys() -> TxnListAppend {
    let mut options = TxnOptions::default();
    options.key_count = 2;
    TxnListAppend(options)
}

/// Returns the first explanation of an invalid run.
fn explanation(run: &Run) -> String {
    assert_eq!(run.verdict(), Verdict::Invalid);
    run.explanations().remove(0)
}

#[test]
fn a_serial_store_is_valid_under_every_model() {
    let models = "strict-serializable";
    simulation(TxnListAppend::default(), Fault::None, models).seeds(0..5).run().assert_valid();
    simulation(TxnRwRegister::default(), Fault::None, models).seeds(0..5).run().assert_valid();
    simulation(TxnRwRegister::default(), Fault::None, models).maelstrom_compat().run().assert_valid();
}

#[test]
fn a_store_that_loses_updates_is_caught() {
    for workload in [TxnListAppend::default(), few_keys()] {
        let report = simulation(workload, Fault::LosesUpdates, "read-committed").seeds(0..3).run();
        for run in report.runs() {
            let text = explanation(run);
            assert!(
                text.starts_with("incompatible-order: key ")
                    && text.contains("neither is a prefix of the other"),
                "{text}"
            );
        }
    }
    let report =
        simulation(TxnRwRegister::default(), Fault::LosesUpdates, "repeatable-read").seeds(0..3).run();
    for run in report.runs() {
        let text = explanation(run);
        assert!(text.starts_with("lost-update: process ") && text.contains("(at n0)"), "{text}");
    }
}

#[test]
fn write_skew_is_caught_and_snapshot_isolation_allows_it() {
    let run = |models| simulation(few_keys(), Fault::SkewsWrites, models).seeds(0..3).run();
    run("snapshot-isolation").assert_valid();
    for run in run("serializable").runs() {
        let text = explanation(run);
        assert!(text.starts_with("G2-item: "), "{text}");
        assert!(text.contains("T1 came before T2, as T1 read key "), "{text}");
        assert!(text.contains("next; T2 came before"), "{text}");
    }
}

#[test]
fn stale_reads_are_caught_under_real_time_models() {
    let run = |models| simulation(TxnListAppend::default(), Fault::ReadsStale, models).seeds(0..3).run();
    run("serializable").assert_valid();
    for run in run("strict-serializable").runs() {
        let text = explanation(run);
        assert!(text.starts_with("G-single-item-realtime: "), "{text}");
        assert!(text.contains(" was over ") && text.contains(" began"), "{text}");
    }
}

#[test]
fn a_reply_that_does_not_match_its_request_is_an_anomaly_that_maelstrom_does_not_see() {
    let report = simulation(TxnRwRegister::default(), Fault::AnswersBesides, "read-uncommitted").run();
    let text = explanation(&report.runs()[0]);
    assert!(text.starts_with("response-mismatch: process "), "{text}");
    assert!(text.contains(" as operation 1 of its transaction, and the reply has [\""), "{text}");
}

#[test]
#[should_panic = "; checked against the consistency models read-committed and strict-serializable"]
fn a_failed_test_names_its_consistency_models() {
    let models = "strict-serializable , read-committed";
    simulation(TxnListAppend::default(), Fault::ReadsStale, models).run().assert_valid();
}

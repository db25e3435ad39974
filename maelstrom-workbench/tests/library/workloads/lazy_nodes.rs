//! Tests that no workload silently passes a node that avoids doing its work.

use std::time::Duration;

use maelstrom_workbench::{
    Bounds, Simulation,
    checker::Verdict,
    nemesis::Nemesis,
    workload::{
        Broadcast, Echo, GCounter, GSet, Kafka, LinKv, PnCounter, TxnListAppend, TxnOptions, TxnRwRegister,
        UniqueIds, WORKLOADS, Workload,
    },
};
use test_support::lazy::{Laziness, Lazy};

fn lazy(
    workload: impl Workload + Send + Sync + 'static,
    laziness: Laziness,
) -> (&'static str, Simulation<Lazy>) {
    let name = workload.name();
    let test = laziness.simulation(workload);

    (name, test.rate(20.0).time_limit(Duration::from_secs(3)))
}

/// Returns a test of each workload that this laziness does not solve. Transactions get a strong and a weak model.
fn tests(laziness: Laziness) -> Vec<(&'static str, Simulation<Lazy>)> {
    let options = TxnOptions::default();
    let mut tests = vec![
        lazy(Broadcast, laziness),
        lazy(Echo, laziness),
        lazy(GCounter, laziness),
        lazy(GSet, laziness),
        lazy(Kafka(options), laziness),
        lazy(LinKv, laziness),
        lazy(PnCounter, laziness),
        lazy(TxnListAppend(options), laziness),
        lazy(TxnRwRegister(options), laziness),
        lazy(UniqueIds, laziness),
    ];
    assert!(tests.iter().map(|(name, _)| *name).eq(WORKLOADS.iter().map(|workload| workload.name)));

    for (name, test) in tests.clone().into_iter().filter(|(name, _)| name.starts_with("txn")) {
        let models = ["read-uncommitted", "read-committed", "serializable"];
        tests.extend(models.map(|model| (name, test.clone().consistency_models(model))));
    }

    tests.retain(|(name, _)| !laziness.solves(name));
    tests
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_no_timed_run_passes_a_lazy_node_without_a_word() {
    for laziness in Laziness::ALL {
        for (name, test) in tests(laziness) {
            // Each of these faults has an effect, so that no warning is about them.
            let faulty = test.clone().nodes(3).nemeses([Nemesis::partitions(), Nemesis::kills()]);

            for run in [test.nodes(1), faulty].iter().flat_map(|test| (0..3).map(|seed| test.run_seed(seed)))
            {
                let is_silent = run.verdict() == Verdict::Valid && run.all_warnings().is_empty();
                assert!(!is_silent, "{laziness:?} passes {name} with seed {}", run.seed);
            }
        }
    }
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_no_model_check_passes_a_lazy_node_without_a_word() {
    for laziness in Laziness::ALL {
        for (name, test) in tests(laziness) {
            let result = test.nodes(1).every_order(Bounds::default().operations(2));

            let is_silent = result.verdict() == Verdict::Valid && !result.to_string().contains("warning");
            assert!(!is_silent, "{laziness:?} passes {name}: {result}");
        }
    }
}

#[test]
fn a_store_that_forgets_is_found_by_its_refusals() {
    let (_, test) = lazy(LinKv, Laziness::Forgets);
    let run = test.nodes(1).run_seed(0);

    assert_eq!(run.verdict(), Verdict::Invalid);
    assert!(run.explanations()[0].contains("got `key-does-not-exist` for key 0"), "{:?}", run.explanations());
}

#[test]
fn transactions_that_store_nothing_pass_a_weak_model_with_a_warning() {
    let (_, test) = lazy(TxnRwRegister(TxnOptions::default()), Laziness::ReadsNothing);
    let run = test.nodes(1).consistency_models("read-uncommitted").run_seed(0);

    assert_eq!(run.verdict(), Verdict::Valid);
    assert_eq!(
        run.all_warnings(),
        ["no transaction read what another one wrote, so a node that stores nothing would pass, too"]
    );
}

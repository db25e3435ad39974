//! A shrunk run shows the anomaly that the verdict names, however long the whole run is.

use std::time::Duration;

use maelstrom_workbench::Run;

use super::requests::Logs;

fn headline(run: &Run) -> Option<&str> {
    run.check_results[0].1.evidence().headline.as_deref()
}

#[test]
fn a_shrunk_run_explains_the_same_anomaly() {
    let unshared =
        Logs::test("", 0).nodes(2).clients_per_node(2).rate(100.0).time_limit(Duration::from_secs(1));

    for seed in 0..3 {
        let shrunk = unshared.shrink(seed).expect("the nodes share no log");
        assert_eq!(headline(&shrunk.run), headline(&unshared.run_seed(seed)), "seed {seed}");
    }
}

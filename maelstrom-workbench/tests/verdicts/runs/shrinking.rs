//! A shrunk run shows the anomaly that the verdict names, however long the whole run is.

use std::time::Duration;

use maelstrom_workbench::{
    Run, Simulation,
    cluster::ClusterOptions,
    shrink::{Effort, shrink},
    workload::UniqueIds,
};

use super::requests::Logs;

/// Its ids repeat after a while, so the two operations that the checker names pass by themselves.
#[derive(Debug, Default)]
struct Wrapping {
    issued: u64,
}

#[maelstrom::node]
impl Wrapping {
    #[rpc(reply(id))]
    fn generate(&mut self) -> u64 {
        self.issued += 1;
        self.issued % 8
    }
}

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

#[test]
fn a_run_with_more_steps_than_the_effort_is_cut_off_at_its_anomaly() {
    let test = Simulation::<Wrapping>::new(UniqueIds).nodes(1).rate(100.0);
    let whole = test.run_seed(0);
    let effort = Effort { steps: whole.steps / 10, ..Effort::BRIEF };

    let mut replay =
        |options: ClusterOptions| Some(test.clone().schedule((*options.schedule?).clone()).run_seed(0));
    let shrunk = shrink(&whole, &ClusterOptions::new(["n0"]), &UniqueIds, effort, &mut replay);

    assert_eq!(shrunk.map(|shrunk| shrunk.reduction.left.operations), Some(9));
}

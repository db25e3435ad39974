//! Benchmarks bounded model checking: the time that `every_order` takes to find known bugs, and the length of its
//! counterexamples. Also checks that the correct Raft passes.
//!
//! `cargo bench -p examples --bench every_order`, with `-- --seeds 50` for more seeds, `-- --walks 1000` for fewer walks

use std::time::Duration;

use examples::{lin_kv::KvNode, models::KeyValue, raft::Paper};
use maelstrom_workbench::{Bounds, Exploration, Simulation};
use serde_json::json;
use test_support::{
    measure,
    protocols::{abd::Abd, put_and_two_gets},
    raft_bugs::{CountsOldVotes, CountsReplicas, ForgetsVote, small_cluster},
};

fn main() {
    let bounds = Bounds::default().time(Duration::from_secs(3_600));
    println!("| search | result | states | walks | time |");
    println!("| --- | --- | ---: | ---: | ---: |");
    row("ABD without write-back", put_and_two_gets::<Abd<true>>().every_order(bounds));
    row("Raft forgets its vote", small_cluster::<ForgetsVote>().every_order(bounds.timers(2).kills(1)));
    row("Raft counts old votes", small_cluster::<CountsOldVotes>().every_order(bounds.timers(3)));
    if measure::is_smoke_run() {
        return;
    }
    for seed in 0..measure::option("--seeds", 10) as u64 {
        let cluster = small_cluster::<CountsReplicas>().seeds(seed..seed + 1);
        let found = row(&format!("figure 8, seed {seed}"), cluster.every_order(bounds.timers(25)));
        let again = cluster.in_order(&found.failure.expect("it is found").steps.join("\n"));
        assert!(again.failure.is_some(), "{again}");
    }
    let one_write = Simulation::<KvNode>::model::<KeyValue>()
        .nodes(3)
        .fingerprint(|node| format!("{node:-?}"))
        .scenario(async |cluster| Ok(cluster.client("n0").write(json!("key"), json!(1)).await?));
    row("Raft, one write and two timers", one_write.every_order(bounds.timers(2))).assert_valid();
    let walks = bounds.timers(25).states(1_000).walks(measure::option("--walks", 100_000) as u64);
    row("Raft, walks as for figure 8", small_cluster::<Paper>().every_order(walks)).assert_not_found();
}

fn row(name: &str, result: Exploration) -> Exploration {
    let Exploration { states, walks, time, .. } = &result;
    let outcome = match &result.failure {
        Some(order) if order.is_shortest => format!("fails in {} steps, the fewest", order.steps.len()),
        Some(order) => format!("fails in {} steps", order.steps.len()),
        None if result.is_complete => "valid, complete".to_owned(),
        None => "no failure".to_owned(),
    };
    println!("| {name} | {outcome} | {states} | {walks} | {:.2} s |", time.as_secs_f64());
    result
}

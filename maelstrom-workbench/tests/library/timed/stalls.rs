//! Runs without faults in which clients end up only timing out.

use std::{rc::Rc, time::Duration};

use expect_test::expect;
use maelstrom::{Context, Handle, Result, lock::Mutex};
use maelstrom_workbench::{Run, Simulation, checker::Verdict};

use crate::support::captured::visible_warnings;

/// Deadlocks if two nodes transfer at once.
#[derive(Default)]
struct Account {
    lock: Rc<Mutex<()>>,
}

#[maelstrom::node]
impl Account {
    #[rpc]
    async fn transfer(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        let lock = node.with(|account| account.lock.clone());
        let _held = lock.lock().await;
        ctx.peers(ctx.others()).credit().timeout(Duration::from_secs(3600)).all().await.map(drop)
    }

    #[rpc(peers_only)]
    async fn credit(node: &Handle<Self>) {
        let lock = node.with(|account| account.lock.clone());
        let _held = lock.lock().await;
    }
}

/// Without the exemption, a deadlock would make the run unknown.
fn accounts() -> Simulation<Account> {
    Simulation::<Account>::without_model()
        .nodes(2)
        .latency(Duration::from_millis(10))
        .load(|account, _| account.transfer().into())
        .allow_unanswered("transfer")
        .always("anything", |_| true)
}

fn warns(run: &Run) -> bool {
    run.warnings.iter().any(|warning| warning.contains("all timed out"))
}

#[test]
fn a_passing_test_shows_a_deadlock() {
    let Some(shown) = visible_warnings(|| accounts().run().assert_valid()) else { return };

    expect!["the last 24 operations all timed out, though the history has no faults: look for a deadlock, or a handler that never replies"].assert_eq(&shown.join("\n"));
}

#[test]
fn exactly_the_runs_that_deadlock_warn_and_a_search_returns_one() {
    let short = || accounts().time_limit(Duration::from_secs(5));
    let with_property = short()
        .eventually("the locks are free", |nodes| nodes.iter().all(|node| node.lock.try_lock().is_some()));

    let report = short().seeds(0..50).run();
    let valid = || report.runs().iter().filter(|run| run.verdict() == Verdict::Valid);
    for run in valid() {
        let has_deadlock = with_property.run_seed(run.seed).verdict() == Verdict::Invalid;
        assert_eq!(warns(run), has_deadlock, "seed {}", run.seed);
    }

    let lucky = valid().find(|run| !warns(run)).unwrap().seed;
    assert!(warns(&short().seeds(lucky..lucky + 1).find(30).runs()[0]));
}

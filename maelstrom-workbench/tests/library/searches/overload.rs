//! Tests that a search fails nodes only under a load that their test could have generated.

use maelstrom::{Context, Handle, Result};
use maelstrom_workbench::{Simulation, checker::Verdict};
use test_support::time::secs;

/// Does ten jobs a second, which is twice the default rate.
#[derive(Debug, Default, Hash)]
struct Worker {
    jobs: u64,
    is_stamping: bool,
    has_raced: bool,
}

#[maelstrom::node]
impl Worker {
    #[rpc]
    async fn submit(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        node.with(|worker| worker.has_raced |= std::mem::replace(&mut worker.is_stamping, true));
        let stamp = ctx.lin_tso().ts().await;

        node.with(|worker| {
            worker.is_stamping = false;
            worker.jobs += 1;
        });
        stamp.map(drop)
    }

    #[every(100ms)]
    fn work(&mut self) {
        self.jobs = self.jobs.saturating_sub(1);
    }
}

fn worker() -> Simulation<Worker> {
    let test = Simulation::<Worker>::without_model().nodes(1).clients_per_node(3).time_limit(secs(20));
    test.recovery_time(secs(2)).load(|worker, _| worker.submit().into()).strategy("swarm")
}

#[test]
fn a_backlog_is_skipped() {
    let report = worker().eventually("all is done", |nodes| nodes[0].jobs == 0).find(20);

    assert_eq!(report.verdict(), Verdict::Valid, "{:?}", report.runs()[0].explanations());
    assert!(report.coverage().unwrap().summary().contains("more failed under another load"));
}

#[test]
fn an_invariant_that_only_a_flood_breaks_is_unknown() {
    let report = worker().always("the queue is short", |nodes| nodes[0].jobs < 20).find(20);
    let explanation = report.runs()[0].explanations().concat();

    assert_eq!(report.verdict(), Verdict::Unknown, "{explanation}");
    assert!(explanation.contains("a higher rate than the test's own"), "{explanation}");

    let failure = crate::support::panics::panic_of(|| report.assert_valid());
    assert!(failure.contains("so the invariant \"the queue is short\" is violated after"), "{failure}");
    assert_eq!(failure.matches("s  process ").count(), 4, "{failure}");
}

#[test]
fn a_race_within_a_flood_is_invalid_and_shrinks_to_a_few_operations() {
    let test = worker().eventually("all is done in turn", |nodes| nodes[0].jobs == 0 && !nodes[0].has_raced);
    let mut floods = 0;

    for seed in 0..20 {
        let report = test.clone().seeds(seed..seed + 1).find(1);
        let run = &report.runs()[0];
        if !run.explanations().concat().contains("has_raced: true") {
            continue;
        }

        assert_eq!(report.verdict(), Verdict::Invalid, "{:?}", run.explanations());

        let shrunk = report.shrink().unwrap();
        assert!(shrunk.to_string().contains("jobs: 0, is_stamping: false, has_raced: true"), "{shrunk}");
        assert!(shrunk.run.history.invocations().count() < 20, "{shrunk}");

        floods += usize::from(run.history.invocations().count() > 150);
    }
    assert!(floods > 0);
}

#[test]
#[should_panic = "there is no strategy `flood`; there are plain, swarm"]
fn an_unknown_strategy_is_refused() {
    worker().always("true", |_| true).strategy("flood").find(1).assert_valid();
}

#[test]
#[should_panic = "the strategy `after-ack` needs two nodes"]
fn a_strategy_that_does_not_suit_the_test_is_refused() {
    worker().always("true", |_| true).strategy("after-ack").find(1).assert_valid();
}

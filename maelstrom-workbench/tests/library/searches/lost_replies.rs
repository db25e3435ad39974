//! Kills between a write and its reply, which reveal a retry without a key.

use std::time::Duration;

use maelstrom::{Context, DurableMap, Handle, Result};
use maelstrom_workbench::{Simulation, checker::Verdict, nemesis::Nemesis};

const ONCE: &str = "an order is charged once";

#[derive(Debug, Default)]
struct Till {
    charges: DurableMap<u64, u64>,
}

#[maelstrom::node(not_atomic, durable(charges))]
impl Till {
    #[rpc]
    fn charge(&mut self, order: u64) {
        *self.charges.entry(order).or_default() += 1;
    }

    #[rpc]
    async fn charge_slowly(node: &Handle<Self>, ctx: &Context<Self>, order: u64) {
        node.with(|till| till.charge(order));
        ctx.sleep(Duration::from_millis(1)).await;
    }

    #[rpc]
    async fn forward(ctx: &Context<Self>, order: u64, has_key: bool) -> Result<()> {
        let call = ctx.peer("n0").charge(order).retries(3);
        if has_key { call.at_most_once().await } else { call.await }
    }
}

fn tills() -> Simulation<Till> {
    Simulation::<Till>::without_model()
        .nodes(3)
        .time_limit(Duration::from_secs(15))
        .always(ONCE, |tills| tills.iter().all(|till| till.charges.values().all(|count| *count == 1)))
}

fn under_load(has_key: bool) -> Simulation<Till> {
    tills().load(move |till, random| {
        let call = till.charge(random.below(1 << 50)).retries(3);
        if has_key { call.at_most_once().into() } else { call.into() }
    })
}

/// Returns tests in which a client, a node or a scenario retries.
fn retrying(has_key: bool) -> [Simulation<Till>; 5] {
    let slowly = tills().load(move |till, random| {
        let call = till.charge_slowly(random.below(1 << 50)).retries(3);
        if has_key { call.at_most_once().into() } else { call.into() }
    });
    let forwarded = tills().load(move |till, random| till.forward(random.below(1 << 50), has_key).into());
    let scripted = tills().time_limit(Duration::from_secs(60)).scenario(async move |cluster| {
        let call = cluster.client("n0").charge(1).retries(3);
        let _ = if has_key { call.at_most_once().await } else { call.await };
        Ok(())
    });

    [under_load(has_key), under_load(has_key).nodes(1), slowly, forwarded, scripted]
        .map(|test| test.nemesis(Nemesis::kills()))
}

#[test]
fn a_search_finds_a_retry_without_a_key() {
    for (number, test) in retrying(false).iter().enumerate() {
        for seed in (0..5_000).step_by(1_000) {
            let report = test.clone().seeds(seed..seed + 1).find(100);
            assert_eq!(report.violated_property(), Some(ONCE), "test {number}, seed {seed}");
        }
    }
}

#[test]
fn a_retry_with_a_key_passes() {
    for test in retrying(true) {
        test.strategy("before-reply").find(20).assert_valid();
    }
}

#[test]
fn an_aimed_kill_replays_and_shrinks() {
    for seed in (0..100).step_by(10) {
        let test = under_load(false).survives([Nemesis::kills()]).strategy("before-reply");
        let report = test.seeds(seed..seed + 1).find(10);
        let run = report.first_failure().unwrap();

        let again = under_load(false).schedule(run.schedule.to_string().parse().unwrap()).run_seed(run.seed);
        assert_eq!((again.verdict(), &again.history), (Verdict::Invalid, &run.history));

        let shrunk = report.shrink().unwrap().run.schedule;
        let faults = shrunk.steps.iter().filter(|step| step.is_fault()).count();
        assert_eq!(faults, 2, "one kill and its restart are enough: {shrunk}");
        assert!(2 * shrunk.steps.len() <= run.schedule.steps.len(), "{shrunk}");
    }
}

#[test]
fn aimed_kills_keep_to_what_the_test_declares() {
    let kills_with = |kills: Nemesis| {
        let test = under_load(true).role::<Till>("idle", 1).survives([kills]).strategy("before-reply");
        test.find(1).runs()[0].schedule.to_string().matches("kill").count()
    };

    assert!(kills_with(Nemesis::kills()) > 1);
    assert_eq!(kills_with(Nemesis::kills().recovery(Duration::from_secs(20))), 1);
    assert_eq!(kills_with(Nemesis::kills().role("idle")), 0);
    under_load(false).find(30).assert_valid();
}

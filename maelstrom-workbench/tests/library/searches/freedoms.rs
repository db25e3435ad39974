//! Tests that some runs of `explore` reorder messages and give a node two clients, and that a declaration
//! turns off each of these.

use std::time::Duration;

use maelstrom::{Context, Handle};
use maelstrom_workbench::{Simulation, checker::Verdict, nemesis::Nemesis};

use crate::support::panics::panic_of;

const RUNS: u64 = 20;
const ORDER: &str = "declare that with `.ordered_links()`";
const CLIENTS: &str = "declare that with `.clients_per_node(1)`";

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// Notes which freedoms a run has taken.
#[derive(Debug, Default)]
struct Witness {
    sent: u64,
    newest: u64,
    is_overtaken: bool,
    slowest: Duration,
    is_busy: bool,
    has_two_clients: bool,
}

#[maelstrom::node]
impl Witness {
    #[rpc]
    async fn work(node: &Handle<Self>, ctx: &Context<Self>) {
        let number = node.with(|it| {
            it.has_two_clients |= std::mem::replace(&mut it.is_busy, true);
            it.sent += 1;
            it.sent
        });

        ctx.peers(ctx.others()).note(number, ctx.unix_time());
        ctx.sleep(ms(20)).await;
        node.with(|it| it.is_busy = false);
    }

    #[message]
    fn note(&mut self, ctx: &Context<Self>, number: u64, at: Duration) {
        self.is_overtaken |= number < self.newest;
        self.newest = self.newest.max(number);
        self.slowest = self.slowest.max(ctx.unix_time().saturating_sub(at));
    }
}

fn failing_if(is_wrong: fn(&Witness) -> bool) -> Simulation<Witness> {
    Simulation::<Witness>::without_model()
        .nodes(2)
        .load(|witness, _| witness.work().into())
        .rate(30.0)
        .time_limit(ms(2_000))
        .always("it holds", move |nodes| !nodes.iter().any(|node| is_wrong(node)))
}

/// Returns the freedoms that a failure names.
fn named_by(test: &Simulation<Witness>) -> Vec<&'static str> {
    let failure = panic_of(|| test.explore(RUNS).assert_valid());
    [ORDER, CLIENTS].into_iter().filter(|advice| failure.contains(advice)).collect()
}

#[test]
fn messages_overtake_unless_links_are_ordered() {
    let test = failing_if(|node| node.is_overtaken);

    assert_eq!(test.find(RUNS).verdict(), Verdict::Valid);
    assert_eq!(named_by(&test), [ORDER]);
    assert_eq!(test.clone().ordered_links().explore(RUNS).verdict(), Verdict::Valid);
    assert_eq!(test.max_delay(Duration::ZERO).explore(RUNS).verdict(), Verdict::Valid);
}

#[test]
fn a_node_has_two_clients_unless_their_number_is_declared() {
    let test = failing_if(|node| node.has_two_clients);

    assert_eq!(test.find(RUNS).verdict(), Verdict::Valid);
    assert_eq!(named_by(&test), [CLIENTS]);
    assert_eq!(test.clone().clients_per_node(1).explore(RUNS).verdict(), Verdict::Valid);
    assert_eq!(test.concurrency(2).explore(RUNS).verdict(), Verdict::Valid);
}

#[test]
fn a_failure_names_only_the_freedoms_that_it_needs() {
    let with_setup =
        |test: Simulation<Witness>| test.setup(async |cluster| Ok(cluster.client("n0").work().await?));

    assert_eq!(named_by(&failing_if(|node| node.is_overtaken && node.has_two_clients)), [ORDER, CLIENTS]);
    assert_eq!(named_by(&with_setup(failing_if(|node| node.has_two_clients))), [CLIENTS]);
    assert_eq!(named_by(&with_setup(failing_if(|node| node.is_overtaken))), [ORDER]);
    assert!(named_by(&failing_if(|node| node.sent > 3).strategy("overtaking")).is_empty());
    assert!(named_by(&failing_if(|node| node.is_overtaken).survives([Nemesis::reordering()])).is_empty());
}

#[test]
fn no_message_is_overtaken_for_longer_than_the_bound() {
    let bounded = |is_wrong| failing_if(is_wrong).max_delay(ms(100)).explore(RUNS).verdict();

    assert_eq!(bounded(|node| node.is_overtaken), Verdict::Invalid);
    assert_eq!(bounded(|node| node.slowest > ms(120)), Verdict::Valid);
}

#[test]
fn the_printed_call_and_the_shrunk_schedule_repeat_the_failure() {
    let test = failing_if(|node| node.is_overtaken && node.has_two_clients);
    let report = test.explore(RUNS);
    let run = report.first_failure().unwrap();

    let again = test.clone().seeds(run.seed..run.seed + 1).strategy("overtaking").find(1);
    assert_eq!(again.first_failure().unwrap().history, run.history);
    assert_eq!(test.schedule(report.shrink().unwrap().run.schedule).run().verdict(), Verdict::Invalid);
}

#[test]
fn one_strategy_takes_the_place_of_the_other_if_the_test_names_reordering() {
    let short_runs = |test: Simulation<Witness>| {
        let coverage = test.explore(4).coverage().unwrap().to_string();
        let line = coverage.lines().find(|line| line.starts_with("between them")).unwrap().to_owned();
        ["stragglers", "overtaking"].map(|name| line.contains(name))
    };
    let reordering = failing_if(|_| false).survives([Nemesis::reordering()]);

    assert_eq!(short_runs(failing_if(|_| false)), [true, true]);
    assert_eq!(short_runs(reordering.clone()), [false, true]);
    assert_eq!(short_runs(reordering.clients_per_node(1)), [true, false]);
}

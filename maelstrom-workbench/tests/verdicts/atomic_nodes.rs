//! Transactions, durable timers, waits and versions: each mode passes the right node, and finds each mistake.

use std::time::Duration;

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Error, Handle, Node, Result};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, nemesis::Nemesis};

use crate::verdicts::protocols::{
    depot::{self, Depot, Mistake},
    till::{self, Euros},
};

const SECOND: Duration = Duration::from_secs(1);

fn under_faults<N: Node>(test: Simulation<N>) -> Simulation<N> {
    test.nodes(1)
        .clients_per_node(3)
        .rate(20.0)
        .time_limit(5 * SECOND)
        .client_timeout(SECOND)
        .nemeses([Nemesis::kills(), Nemesis::wrong_clocks()].map(|fault| fault.interval(SECOND / 2)))
        .seeds(0..5)
}

fn depot(mistake: Option<Mistake>) -> Simulation<Depot> {
    under_faults(depot::simulation(mistake))
}

fn till(is_wrong: bool) -> Simulation<Euros> {
    under_faults(till::simulation(is_wrong))
        .nemesis(Nemesis::upgrades().interval(SECOND).recovery(Duration::ZERO))
}

#[track_caller]
fn assert_passes<N: Node>(test: &Simulation<N>, bounds: Bounds) {
    test.run().assert_valid();
    test.find(20).assert_valid();
    test.every_order(bounds).assert_valid();
}

/// `operations` is the least number that shows the mistake.
#[track_caller]
fn assert_found<N: Node>(test: Simulation<N>, bounds: Bounds, operations: usize, property: &str) {
    assert_eq!(test.find(200).violated_property(), Some(property));

    let checked = test.every_order(bounds.operations(operations));
    let Some(failure) = &checked.failure else { panic!("{checked}") };
    let replayed = test.in_order(&failure.steps.join("\n")).failure.expect("the trace fails again");
    assert!(failure.reason.contains(property), "{checked}");
    assert_eq!(replayed.reason, failure.reason);

    let shrunk = test.run().shrink().expect("a seed fails");
    assert_eq!(shrunk.reduction.left.operations, operations, "{}", shrunk.run.schedule);
    assert_eq!(test.schedule(shrunk.run.schedule).run().violated_property(), Some(property));
}

#[test]
fn the_right_nodes_pass() {
    assert_passes(&depot(None), Bounds::default().operations(3).timers(1).kills(1));
    assert_passes(&till(false), Bounds::default().operations(2).upgrades(1).kills(2));
}

#[test]
fn a_caught_error_is_found() {
    assert_found(depot(Some(Mistake::CaughtError)), Bounds::default(), 1, "each job is in one place");
}

#[test]
fn an_await_after_a_wait_is_found() {
    let bounds = Bounds::default().concurrency(3);
    assert_found(depot(Some(Mistake::LateClaim)), bounds, 3, "each woken worker gets a job");
}

#[test]
fn a_timer_that_is_not_durable_is_found() {
    assert_found(depot(Some(Mistake::PlainTimer)), Bounds::default().kills(1), 2, "all leases end");
}

fn only_upgraded<N: Node>(test: Simulation<N>) -> Simulation<N> {
    let upgrades = Nemesis::upgrades().interval(SECOND).recovery(Duration::ZERO);
    test.nodes(1).rate(20.0).time_limit(5 * SECOND).nemesis(upgrades).seeds(0..3)
}

#[test]
fn a_repeated_conversion_is_found_without_kills() {
    assert_found(only_upgraded(till::simulation(true)), Bounds::default(), 1, "each sale is 100 cents");
}

#[test]
fn a_downgrade_after_a_conversion_fails_with_its_reason() {
    const REASON: &str = "this data needs a program of version 1";
    let test = till(false).nemesis(Nemesis::downgrades().interval(SECOND).recovery(Duration::ZERO));

    let reasons = test.run().first_failure().expect("a seed fails").explanations().concat();
    assert!(reasons.contains(REASON), "{reasons}");

    let checked = test.every_order(Bounds::default().operations(1).upgrades(1).downgrades(1));
    assert!(checked.failure.as_ref().is_some_and(|failure| failure.reason.contains(REASON)), "{checked}");
}

/// Notes the order in which its timers fire and its waiters wake.
#[derive(Debug, Default, Hash)]
struct Turns {
    timers: DurableTimers<u8>,
    is_open: Durable<bool>,
    order: Durable<Vec<u8>>,
}

#[maelstrom::node(atomic, durable(timers(on_due = note), is_open, order))]
impl Turns {
    #[rpc]
    fn set(&mut self, ctx: &Context<Self>, key: u8, delay: Duration) {
        self.timers.after(ctx, key, delay);
    }

    #[rpc]
    async fn wait(node: &Handle<Self>, key: u8) {
        let has_to_wait = !node.with(|turns| *turns.is_open);

        if has_to_wait && node.until(SECOND, |turns| *turns.is_open).await {
            node.with(|turns| turns.note(key));
        }
    }

    #[rpc]
    fn open(&mut self) {
        *self.is_open = true;
    }

    #[event]
    fn note(&mut self, key: u8) {
        self.order.push(key);
    }
}

fn turns_without(order: &'static [u8]) -> Simulation<Turns> {
    let test = Simulation::<Turns>::without_model().nodes(1);
    test.always("the order is another", move |nodes| nodes.iter().all(|turns| *turns.order != order))
}

#[test]
fn the_model_checker_tries_each_order_of_waiters() {
    for order in [&[1, 2], &[2, 1]] {
        let checked = turns_without(order)
            .scenario(async |cluster| Ok(cluster.client("n0").wait(1).await?))
            .scenario(async |cluster| Ok(cluster.client("n0").wait(2).await?))
            .scenario(async |cluster| Ok(cluster.client("n0").open().await?))
            .every_order(Bounds::default());

        assert_eq!(checked.verdict(), Verdict::Invalid, "{order:?}: {checked}");
    }
}

#[test]
fn timers_of_different_steps_fire_one_after_the_other() {
    for (order, verdict) in [(&[2][..], Verdict::Invalid), (&[1, 2], Verdict::Valid)] {
        let test = turns_without(order)
            .latency(SECOND / 100)
            .eventually("both fire", |nodes| nodes[0].order.len() == 2);
        let test = test.scenario(async |cluster| {
            cluster.client("n0").set(2, SECOND).await?;
            Ok(cluster.client("n0").set(1, SECOND).await?)
        });

        let checked = test.every_order(Bounds::default().timers(2));
        assert_eq!(checked.verdict(), verdict, "{order:?}: {checked}");
        assert_eq!(test.run().verdict(), verdict, "{order:?}");
    }
}

#[test]
fn a_kill_does_not_add_the_age_of_a_node_to_its_timers() {
    let checked = Simulation::<Turns>::without_model()
        .nodes(1)
        .scenario(async |cluster| {
            cluster.client("n0").set(1, 8 * SECOND).await?;
            Ok(cluster.client("n0").set(2, 8 * SECOND).await?)
        })
        .recovery_time(10 * SECOND)
        .eventually("no timer is left", |nodes| !nodes[0].timers.is_pending(&2))
        .every_order(Bounds::default().timers(1).kills(1));

    checked.assert_valid();
    assert!(checked.to_string().contains("one remaining delay of any durable timer"), "{checked}");
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Seats {
    taken: DurableMap<u64, u64>,
    last_ticket: Durable<u64>,
}

#[maelstrom::node(atomic, version = 1, durable(taken, last_ticket))]
impl Seats {
    #[rpc(reply(ticket))]
    fn book(&mut self, seat: u64) -> Result<u64> {
        *self.last_ticket += 1;

        match self.taken.insert(seat, *self.last_ticket) {
            None => Ok(*self.last_ticket),
            Some(_) => Err(Error::precondition_failed("the seat is taken")),
        }
    }

    #[rpc(reply(ticket))]
    fn free(&mut self, seat: u64) -> Option<u64> {
        self.taken.remove(&seat)
    }

    #[rpc(reply(ticket))]
    fn holder(&self, seat: u64) -> Option<u64> {
        self.taken.get(&seat).copied()
    }

    #[rpc]
    fn overflow(&mut self) {
        *self.last_ticket = self.last_ticket.checked_sub(1).expect("no ticket is sold");
    }
}

#[test]
fn a_node_that_relies_on_undoing_is_its_own_model() {
    let test = Simulation::<Seats>::model::<Seats>().load(|seats, random| match random.below(3) {
        0 => seats.book(random.below(2)).at_most_once().retries(2).into(),
        1 => seats.holder(random.below(2)).at_most_once().retries(2).into(),
        _ => seats.free(random.below(2)).into(),
    });

    assert_passes(&under_faults(test), Bounds::default().operations(2).kills(1));
}

#[test]
fn a_read_with_a_key_may_give_each_call_another_reply() {
    let test = Simulation::<Seats>::model::<Seats>().nodes(1).scenario(async |cluster| {
        let seats = cluster.client("n0");
        assert_eq!(seats.holder(0).idempotency_key("read").await?, None);

        let ticket = seats.book(0).await?;
        assert_eq!(seats.holder(0).idempotency_key("read").await?, Some(ticket));
        Ok(())
    });

    test.run().assert_valid();
    test.every_order(Bounds::default()).assert_valid();
}

#[test]
fn each_reply_to_a_read_with_a_key_is_checked() {
    // The nodes share nothing, so the second read is stale.
    let test = Simulation::<Seats>::model::<Seats>().nodes(2).scenario(async |cluster| {
        cluster.client("n0").holder(0).idempotency_key("read").await?;
        cluster.client("n1").book(0).await?;
        cluster.client("n0").holder(0).idempotency_key("read").await?;
        Ok(())
    });

    assert_eq!(test.run().verdict(), Verdict::Invalid);
    assert_eq!(test.every_order(Bounds::default()).verdict(), Verdict::Invalid);
}

#[test]
fn a_panic_fails_the_test_although_it_is_undone() {
    let test = Simulation::<Seats>::without_model().nodes(1).scenario(async |cluster| {
        cluster.client("n0").overflow().await.ok();
        Ok(cluster.client("n0").book(0).await.map(drop)?)
    });

    assert!(test.run_seed(0).explanations().concat().contains("no ticket is sold"));
    assert!(
        test.every_order(Bounds::default()).failure.is_some_and(|it| it.reason.contains("no ticket is sold"))
    );
}

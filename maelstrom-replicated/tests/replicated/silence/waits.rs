//! Very long waits and many waiters in the model checker, and its own panics.

use std::time::Duration;

use maelstrom::{Context, Durable, DurableTimers, Handle, future::join_all};
use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis};

use super::{SECOND, shown_by_cargo};

const YEAR: Duration = Duration::from_secs(365 * 86_400);

#[derive(Debug, Default, Hash)]
struct Gate {
    is_open: Durable<bool>,
    timers: DurableTimers<u8>,
}

#[maelstrom::node(atomic, durable(is_open, timers(on_due = ring)))]
impl Gate {
    #[rpc]
    fn open(&mut self) {
        *self.is_open = true;
    }

    #[rpc(reply(is_open))]
    async fn wait(node: &Handle<Self>, limit: Duration, waiters: usize) -> bool {
        join_all((0..waiters).map(|_| node.until(limit, |gate| *gate.is_open))).await[0]
    }

    #[rpc]
    fn set(&mut self, ctx: &Context<Self>, kind: u8, time: Duration) {
        match kind {
            0 => self.timers.after(ctx, 0, time),
            1 => self.timers.at(0, time),
            _ => _ = ctx.after(time, GateEvent::Ring { key: 0 }),
        }
    }

    #[event]
    fn ring(&mut self, ctx: &Context<Self>, key: u8) {
        *self.is_open = ctx.unix_time().as_secs() > key.into();
    }
}

fn waiting(limit: Duration, waiters: usize) -> Simulation<Gate> {
    Simulation::<Gate>::without_model()
        .nodes(1)
        .scenario(async move |cluster| {
            assert!(cluster.client("n0").wait(limit, waiters).timeout(limit).await?, "the wait has ended");
            Ok(())
        })
        .scenario(async |cluster| Ok(cluster.client("n0").open().await?))
}

#[test]
fn only_a_wait_of_less_than_584_years_ends() {
    let bounds = Bounds::default().timers(1).time(Duration::MAX);

    for limit in
        [Duration::MAX, Duration::MAX / 2, Duration::from_millis(u64::MAX), Duration::from_nanos(u64::MAX)]
    {
        waiting(limit, 1).run().assert_valid();
        waiting(limit, 1).every_order(bounds).assert_valid();
    }
    assert!(
        waiting(500 * YEAR, 1).every_order(bounds).failure.unwrap().reason.contains("the wait has ended")
    );
}

#[test]
fn no_timer_is_too_long() {
    for (kind, time) in
        (0..3).flat_map(|kind| [400 * YEAR, Duration::MAX / 2, Duration::MAX].map(|time| (kind, time)))
    {
        let test = Simulation::<Gate>::without_model()
            .nodes(2)
            .load(move |gate, _| gate.set(kind, time).into())
            .eventually("both are up", |gates| gates.len() == 2);

        let bounds = Bounds::default().operations(1).timers(2).kills(1);
        test.every_order(bounds).assert_valid();
        test.every_order(bounds.synchronized_clocks()).assert_valid();

        let run = test.time_limit(5 * SECOND).nemesis(Nemesis::kills().interval(SECOND)).run_seed(0);
        assert_eq!(run.problems, []);
    }
}

#[test]
fn the_verdict_says_that_the_test_of_many_waiters_was_not_delayed() {
    for waiters in [16, 17] {
        let text = waiting(SECOND, waiters).every_order(Bounds::default()).to_string();
        assert_eq!(text.contains("more than 16 tasks wait"), waiters > 16, "{text}");
    }
}

#[test]
fn a_panic_that_ends_a_model_check_is_printed() {
    let Some(text) = shown_by_cargo(|| {
        waiting(SECOND, 1)
            .fingerprint(|gate| assert!(*gate.is_open, "no fingerprint"))
            .every_order(Bounds::default());
    }) else {
        return;
    };

    assert!(text.contains("no fingerprint") && text.contains("waits.rs"), "{text}");
}

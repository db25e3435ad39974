//! Pending events and their times in the model checker.

use std::{cell::Cell, time::Duration};

use maelstrom::Context;
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict};

use crate::support::counterexample::{assert_fails, assert_verdict};

const DELAY: Duration = Duration::from_millis(100);

/// Implements neither `Hash` nor `Debug`.
struct Opaque(u64);

/// Keeps a value only in an event, or in the task that this starts.
#[derive(Debug, Default)]
struct Keeper {
    last: Cell<u64>,
}

#[maelstrom::node]
impl Keeper {
    #[rpc]
    fn keep(&self, ctx: &Context<Self>, way: u64, value: u64) {
        let event = match way {
            0 => KeeperEvent::Hashed { value },
            1 => KeeperEvent::Hidden { value: Opaque(value) },
            _ => KeeperEvent::Sleepy { value },
        };
        ctx.after(DELAY, event);
    }

    #[event]
    fn hashed(&self, value: u64) {
        self.last.set(value);
    }

    #[event]
    fn hidden(&self, value: Opaque) {
        self.last.set(value.0);
    }

    #[event]
    async fn sleepy(&self, ctx: &Context<Self>, value: u64) {
        ctx.sleep(DELAY).await;
        self.last.set(value);
    }
}

#[test]
fn states_differ_in_the_fields_of_their_events() {
    for way in 0..3 {
        let test = Simulation::<Keeper>::without_model()
            .nodes(1)
            .fingerprint(|node| node.last.get())
            .always("it was sent", |nodes| nodes[0].last.get() <= 2)
            .load(move |node, random| node.keep(way, 1 + random.below(2)).into());
        let result = test.every_order(Bounds::default().operations(1).timers(2));

        // If the audit had to find the difference, the search would have gone on without merging.
        result.assert_valid();
        assert!(!result.to_string().contains("no states were merged"), "{way}: {result}");

        for value in 1..=2 {
            let test = test.clone().always("it differs", move |nodes| nodes[0].last.get() != value);
            assert_fails(&test, Bounds::default().operations(1).timers(2), "it differs");
        }
    }
}

#[derive(Debug, Default)]
struct Ticker<const JITTER_MS: u64>;

#[maelstrom::node]
impl<const JITTER_MS: u64> Ticker<JITTER_MS> {
    #[every(200ms, jitter = Duration::from_millis(JITTER_MS))]
    fn tick(&self) {}

    #[rpc]
    fn ping(&self) {}

    #[rpc]
    async fn insist(&self, ctx: &Context<Self>) {
        let _ = ctx.peer(ctx.id()).ping().timeout(DELAY).retries(1).await;
    }

    #[rpc]
    async fn pause(&self, ctx: &Context<Self>) {
        ctx.sleep(Duration::ZERO).await;
    }
}

#[test]
fn what_has_one_time_is_listed() {
    let bounds = Bounds::default().timers(1);
    let steady = || Simulation::<Ticker<0>>::without_model().nodes(1);

    let jittered = Simulation::<Ticker<50>>::without_model().nodes(1);
    let jittered = jittered.scenario(async |cluster| Ok(cluster.client("n0").ping().await?));
    assert_verdict(&jittered.every_order(bounds), Verdict::Valid, "1 value of each jitter");

    let retrying = steady().scenario(async |cluster| Ok(cluster.client("n0").insist().await?));
    assert_verdict(&retrying.every_order(bounds), Verdict::Valid, "1 value of each jitter");

    let pausing = steady().scenario(async |cluster| Ok(cluster.client("n0").pause().await?));
    assert_verdict(&pausing.every_order(bounds), Verdict::Valid, "a task without a delay");

    let plain = steady().scenario(async |cluster| Ok(cluster.client("n0").ping().await?));
    let plain = plain.every_order(bounds).to_string();
    assert!(!plain.contains("jitter") && !plain.contains("without a delay"), "{plain}");
}

//! Tests of how waiters and durable timers enter the model checker's state fingerprints.

use std::time::Duration;

use maelstrom::{
    Context, DurableTimers, Node,
    driver_api::{RuntimeHashes, StateHash},
    engine::EngineOptions,
};
use serde_json::json;

use crate::{
    support::{Machine, SECOND},
    waiters::{Queues, take},
};

#[derive(Debug, Default, Hash)]
struct Ticker {
    timers: DurableTimers<u32>,
}

#[maelstrom::node(atomic, durable(timers(on_due = tick)))]
impl Ticker {
    #[rpc]
    fn after(&mut self, ctx: &Context<Self>, seconds: u32) {
        self.timers.after(ctx, 0, seconds * SECOND);
    }

    #[rpc]
    fn at(&mut self) {
        self.timers.at(0, 2_000 * SECOND);
    }

    #[event]
    fn tick(&mut self, ctx: &Context<Self>, key: u32) {
        self.timers.after(ctx, key, SECOND);
    }
}

fn observed<N: Node<Config = ()>>() -> Machine {
    let mut machine = Machine::with_options::<N>(EngineOptions::new(0).fingerprints(false));

    machine.engine.begin_observed_step(0, 0);
    machine
}

fn hashes(machine: &Machine) -> (StateHash, RuntimeHashes) {
    (machine.engine.hash_state(), machine.engine.hash_runtime(machine.now).unwrap())
}

#[test]
fn the_order_of_waiters_distinguishes_states() {
    let after = |order: [u32; 2]| {
        let mut machine = observed::<Queues>();
        for seconds in order {
            machine.engine.begin_observed_step(seconds.into(), 0);
            machine.send(take(0, seconds, seconds == 1));
        }
        hashes(&machine)
    };

    assert_eq!(after([1, 2]), after([1, 2]));
    assert_ne!(after([1, 2]), after([2, 1]));
}

#[test]
fn timers_distinguish_states_only_by_the_time_that_is_left() {
    let after = |seconds: u32, time| {
        let mut machine = observed::<Ticker>();
        machine.call(json!({"type": "after", "seconds": seconds}));
        machine.wait(time);
        hashes(&machine)
    };

    assert_eq!(after(1, Duration::ZERO), after(1, 5 * SECOND));
    assert_ne!(after(1, Duration::ZERO), after(2, Duration::ZERO));
    assert_ne!(after(1, Duration::ZERO), after(2, SECOND), "a restart would tell these apart");
}

#[test]
fn only_a_timer_of_the_wall_clock_counts_as_a_reading_of_the_clock() {
    for (kind, reads_clock) in [("after", false), ("at", true)] {
        let mut machine = observed::<Ticker>();
        machine.call(json!({"type": kind, "seconds": 1}));

        assert_eq!(machine.engine.step_uses().clock, reads_clock);
        assert!(!machine.engine.is_step_self_contained());
    }
}

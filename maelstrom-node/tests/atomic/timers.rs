//! Durable timers, under restarts and wrong clocks.

use std::{
    cell::RefCell,
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

use maelstrom::{
    Context, Durable, DurableTimers, Error, Result,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng, seq::IndexedRandom},
};
use serde_json::{Value, json};

use crate::support::{Machine, SECOND, quiet_panic};

const TENTH: Duration = Duration::from_millis(100);

#[derive(Default)]
struct Alarms {
    timers: DurableTimers<u32>,
    rings: Durable<usize>,
    is_broken: Durable<bool>,
    repeats: Durable<u32>,
    attempts: Vec<u64>,
}

#[maelstrom::node(atomic, durable(timers(on_due = ring), rings, is_broken, repeats), volatile(attempts))]
impl Alarms {
    #[rpc]
    fn after(&mut self, ctx: &Context<Self>, key: u32, time: Duration) {
        self.timers.after(ctx, key, time);
    }

    #[rpc]
    fn at(&mut self, key: u32, time: Duration) {
        self.timers.at(key, time);
    }

    #[rpc(reply(was_pending))]
    fn cancel(&mut self, key: u32) -> bool {
        self.timers.cancel(&key)
    }

    #[rpc]
    fn configure(&mut self, is_broken: bool, repeats: u32) {
        (*self.is_broken, *self.repeats) = (is_broken, repeats);
    }

    #[event]
    fn ring(&mut self, ctx: &Context<Self>, key: u32) -> Result<()> {
        *self.rings += 1;
        ctx.send("n2", &json!({"type": "ring", "key": key, "now": ctx.now()}));

        if key == 0 && *self.repeats > 0 {
            *self.repeats -= 1;
            self.timers.at(key, Duration::ZERO);
        }
        if key == 0 && *self.is_broken {
            self.attempts.push(ctx.now().as_secs());
            return Err(Error::abort("planned"));
        }
        Ok(())
    }
}

/// Not atomic, and shared by its handlers.
#[derive(Default)]
struct Shared {
    timers: RefCell<DurableTimers<u32>>,
    /// How the next events end. After these, they succeed.
    endings: RefCell<VecDeque<String>>,
}

#[maelstrom::node(not_atomic, async, durable(timers(on_due = ring)))]
impl Shared {
    #[rpc]
    fn after(&self, ctx: &Context<Self>, key: u32, time: Duration) {
        self.timers.borrow_mut().after(ctx, key, time);
    }

    #[rpc]
    fn plan(&self, endings: VecDeque<String>) {
        self.endings.replace(endings);
    }

    #[event]
    fn ring(&self, ctx: &Context<Self>, key: u32) -> Result<()> {
        assert!(!self.timers.borrow().is_pending(&key));
        ctx.send("n2", &json!({"type": "ring", "second": ctx.now().as_secs()}));

        let ending = self.endings.borrow_mut().pop_front().unwrap_or_default();
        if ending.starts_with("renew") {
            self.timers.borrow_mut().after(ctx, key, 100 * SECOND);
        }

        match &*ending {
            "panic" => quiet_panic(),
            "error" | "renew, error" => Err(Error::abort("planned")),
            _ => Ok(()),
        }
    }
}

/// Returns a node that is not atomic, with a timer that is due in a second.
fn shared_with(endings: &[&str]) -> Machine {
    let mut machine = Machine::new::<Shared>();

    machine.call(json!({"type": "plan", "endings": endings}));
    machine.call(set("after", 1, SECOND));
    machine
}

/// Returns the seconds at which its events run within some time.
fn rings(machine: &mut Machine, seconds: u32) -> Vec<u64> {
    machine.wait(seconds * SECOND);
    machine.sent.drain(..).map(|ring| ring["second"].as_u64().unwrap()).collect()
}

fn set(kind: &str, key: u32, time: Duration) -> Value {
    json!({"type": kind, "key": key, "time": time})
}

/// When a timer may fire.
#[derive(Debug)]
enum Expected {
    /// By the time for which the node has run.
    After {
        earliest: Duration,
        latest: Duration,
    },
    At(Duration),
}

#[test]
fn each_timer_fires_once_and_in_time_under_restarts_and_jumps_of_the_clock() {
    for seed in 0..100 {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut machine = Machine::new::<Alarms>();
        let mut pending = BTreeMap::new();
        let (mut earlier_lives, mut rings) = (Duration::ZERO, 0);

        for _ in 0..100 {
            let key = rng.random_range(0..6);
            let scale = *[TENTH, SECOND, 30 * SECOND].choose(&mut rng).unwrap();
            let time = rng.random_range(Duration::ZERO..scale);

            match rng.random_range(0..8) {
                0 | 1 => {
                    let earliest = earlier_lives + machine.now + time;
                    pending.insert(key, Expected::After { earliest, latest: earliest });
                    machine.call(set("after", key, time));
                }
                2 => {
                    pending.insert(key, Expected::At(machine.epoch + machine.now + time));
                    machine.call(set("at", key, machine.epoch + machine.now + time));
                }
                3 => assert_eq!(
                    machine.call(set("cancel", key, time))["was_pending"],
                    pending.remove(&key).is_some()
                ),
                4 => machine.set_epoch(rng.random_range(900..1_200) * SECOND),
                5 => {
                    for expected in pending.values_mut() {
                        if let Expected::After { latest, .. } = expected {
                            *latest += (machine.now / 2).clamp(TENTH, 10 * SECOND);
                        }
                    }
                    earlier_lives += machine.now;

                    // The kill loses this step, in which timers may fire.
                    machine.engine.advance(machine.now + time);
                    machine.restart();
                }
                _ => machine.wait(time),
            }

            for mut ring in machine.sent.drain(..) {
                let (key, now): (u32, Duration) =
                    serde_json::from_value(json!([ring["key"].take(), ring["now"]])).unwrap();
                rings += 1;

                match pending.remove(&key).expect("only a pending timer fires") {
                    Expected::After { earliest, latest } => {
                        assert!((earliest..=latest).contains(&(earlier_lives + now)), "seed {seed}");
                    }
                    Expected::At(time) => assert!(machine.epoch + now >= time, "seed {seed}"),
                }
            }
            assert_eq!(*machine.node::<Alarms>().rings, rings, "seed {seed}");
        }

        machine.wait(1_000 * SECOND);
        assert_eq!(machine.sent.len(), pending.len(), "seed {seed}");
        assert_eq!(machine.engine.deadline(), None);
    }
}

#[test]
fn frequent_restarts_at_most_double_a_delay() {
    for life in [3, 15, 50, 99, 101, 150, 199, 790, 2_000].map(Duration::from_millis) {
        let mut machine = Machine::new::<Alarms>();
        machine.call(set("after", 1, 3 * SECOND));

        for _ in 0..6_000_u128.div_ceil(life.as_millis()) {
            machine.wait(life);
            machine.restart();
        }
        assert_eq!(machine.sent.len(), 1, "{life:?}");
    }
}

#[test]
fn a_jump_of_the_wall_clock_is_noticed_within_ten_seconds_without_writes() {
    let mut machine = Machine::new::<Alarms>();
    machine.call(set("at", 1, 9_000 * SECOND));
    machine.batches.clear();
    machine.wait(100 * SECOND);
    assert_eq!((machine.engine.deadline(), machine.batches.len()), (Some(110 * SECOND), 0));

    machine.set_epoch(9_000 * SECOND);
    machine.engine.advance(110 * SECOND);
    machine.flush();
    assert_eq!(machine.sent.len(), 1);
}

#[test]
fn a_node_without_timers_that_can_fire_is_idle() {
    let mut machine = Machine::new::<Alarms>();
    for request in [
        set("after", 1, SECOND),
        set("cancel", 1, SECOND),
        set("after", 2, Duration::MAX),
        set("at", 3, Duration::MAX),
    ] {
        machine.call(request);
    }

    machine.batches.clear();
    machine.wait(100 * SECOND);
    machine.call(set("cancel", 1, SECOND));
    machine.restart();
    assert_eq!((machine.engine.deadline(), machine.batches.len()), (None, 0));
}

#[test]
fn a_failed_event_comes_again_after_growing_pauses_and_delays_no_other() {
    let mut machine = Machine::new::<Alarms>();
    machine.call(json!({"type": "configure", "is_broken": true, "repeats": 0}));
    machine.call(set("after", 0, SECOND));
    machine.call(set("after", 1, SECOND));

    machine.wait(200 * SECOND);
    assert_eq!(machine.node::<Alarms>().attempts, [1, 2, 4, 8, 16, 32, 64, 128, 192]);
    assert_eq!(machine.sent, [json!({"type": "ring", "key": 1, "now": SECOND})]);

    // A new timer does not inherit the pause.
    machine.call(set("after", 0, SECOND));
    machine.wait(SECOND);
    machine.call(json!({"type": "configure", "is_broken": false, "repeats": 0}));
    machine.wait(SECOND);
    assert_eq!((*machine.node::<Alarms>().rings, machine.engine.deadline()), (2, None));
}

#[test]
fn an_event_may_set_its_timer_to_the_same_time_without_blocking_input() {
    let mut machine = Machine::new::<Alarms>();
    machine.call(json!({"type": "configure", "is_broken": false, "repeats": 600}));
    machine.receive(set("at", 0, Duration::ZERO));

    machine.engine.advance(Duration::ZERO);
    assert_eq!(*machine.node::<Alarms>().rings, 256);

    machine.wait(Duration::ZERO);
    assert_eq!(*machine.node::<Alarms>().rings, 601);
}

#[test]
fn without_atomic_a_failed_event_comes_again_after_the_same_pauses() {
    for ending in ["error", "panic"] {
        let mut machine = shared_with(&[ending; 8]);

        assert_eq!(rings(&mut machine, 500), [1, 2, 4, 8, 16, 32, 64, 128, 192]);
        assert_eq!(machine.engine.deadline(), None);
    }
}

#[test]
fn without_atomic_a_failed_timer_stays_stored_and_fires_after_a_restart() {
    let mut machine = shared_with(&["error"; 8]);
    assert_eq!(rings(&mut machine, 20), [1, 2, 4, 8, 16]);
    assert_eq!(machine.disk.get(r#"$map/"timers"/1"#).unwrap().as_str(), r#"["running",1000000000]"#);

    for expected in [&[0][..], &[]] {
        machine.restart();
        assert_eq!(rings(&mut machine, 500), expected);
    }
}

#[test]
fn without_atomic_a_timer_that_is_set_again_keeps_its_time_and_inherits_no_pause() {
    assert_eq!(rings(&mut shared_with(&["error", "renew", "error"]), 500), [1, 2, 102, 103]);
    assert_eq!(rings(&mut shared_with(&["error", "renew, error", "error"]), 500), [1, 2, 102, 103]);

    let mut machine = shared_with(&["error"; 4]);
    assert_eq!(rings(&mut machine, 5), [1, 2, 4]);
    machine.call(set("after", 1, 10 * SECOND));
    assert_eq!(rings(&mut machine, 500), [15, 16]);
}

#[test]
fn timers_are_stored_as_documented() {
    let mut machine = Machine::new::<Alarms>();
    machine.call(set("after", 1, 3 * SECOND));
    machine.call(set("at", 2, 2_000 * SECOND));
    machine.wait(SECOND);

    let stored = |part, key| machine.disk.part(part).get(key).unwrap().as_str();
    assert_eq!(stored("", r#"$map/"timers"/1"#), r#"["running",3000000000]"#);
    assert_eq!(stored("", r#"$map/"timers"/2"#), r#"["unix",2000000000000]"#);
    assert_eq!(stored("$clock", "nanos"), "512000000");
}

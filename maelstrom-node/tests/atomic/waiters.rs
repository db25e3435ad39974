//! Tests of `until` and `until_entry`.

use std::{cell::Cell, collections::BTreeMap, rc::Rc};

use maelstrom::{
    DurableMap, Error, Handle, Result,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
};
use serde_json::{Value, json};

use crate::support::{Machine, SECOND, keyed, quiet_panic};

#[derive(Debug, Default)]
pub(crate) struct Queues {
    jobs: DurableMap<u8, u32>,
    others: DurableMap<u8, u32>,
    tests: Rc<Cell<usize>>,
}

#[maelstrom::node(atomic, durable(jobs, others), volatile(tests))]
impl Queues {
    /// This handler is `async`, so it needs free capacity beside the waiting handlers.
    #[rpc]
    async fn add(node: &Handle<Self>, queue: u8, count: u32, fails: bool) -> Result<()> {
        node.until(SECOND, |_| true).await;
        node.with(|queues| *queues.jobs.entry(queue).or_default() += count);

        if fails { Err(Error::abort("planned")) } else { Ok(()) }
    }

    #[rpc]
    fn assign(&mut self, counts: [u32; 3]) {
        self.jobs = (0..).zip(counts).collect();
    }

    #[rpc]
    fn add_other(&mut self, queue: u8) {
        *self.others.entry(queue).or_default() += 1;
    }

    #[rpc(reply(has_job))]
    async fn take(node: &Handle<Self>, queue: u8, seconds: u32, by_entry: bool) -> bool {
        let has_job = if by_entry {
            node.until_entry(seconds * SECOND, |queues| &queues.jobs, queue, |count| count > Some(&0)).await
        } else {
            node.until(seconds * SECOND, move |queues| queues.jobs.get(&queue) > Some(&0)).await
        };

        if has_job {
            node.with(|queues| *queues.jobs.get_mut(&queue).unwrap() -= 1);
        }
        has_job
    }

    #[rpc]
    async fn count_tests(node: &Handle<Self>) {
        let tests = node.with(|queues| Rc::clone(&queues.tests));
        let condition = move |count: Option<&u32>| {
            tests.update(|tests| tests + 1);
            count.is_some_and(|count| *count > 1 && quiet_panic())
        };

        node.until_entry(SECOND, |queues| &queues.jobs, 0, condition).await;
    }
}

pub(crate) fn take(queue: usize, seconds: u32, by_entry: bool) -> Value {
    json!({"type": "take", "queue": queue, "seconds": seconds, "by_entry": by_entry})
}

fn add(queue: usize, count: u32, fails: bool) -> Value {
    json!({"type": "add", "queue": queue, "count": count, "fails": fails})
}

struct Waiter {
    request: Value,
    id: u64,
    queue: usize,
    seconds: u32,
    waited: u32,
}

#[test]
fn each_job_goes_to_the_oldest_waiter_also_after_restarts() {
    for seed in 0..60 {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut machine = Machine::new::<Queues>();
        let (mut jobs, mut waiters, mut answered) = ([0; 3], Vec::<Waiter>::new(), 0);

        for step in 0..100 {
            let queue = rng.random_range(0..3);

            match rng.random_range(0..12) {
                0..6 => {
                    let seconds = rng.random_range(1..4);
                    let request = keyed(&step.to_string(), &take(queue, seconds, rng.random()));
                    waiters.push(Waiter {
                        id: machine.send(request.clone()),
                        request,
                        queue,
                        seconds,
                        waited: 0,
                    });
                }
                6..9 => {
                    let (count, fails) = (rng.random_range(0..4), rng.random());
                    jobs[queue] += if fails { 0 } else { count };
                    machine.call(add(queue, count, fails));
                }
                9 => {
                    jobs = jobs.map(|_| rng.random_range(0..2));
                    machine.call(json!({"type": "assign", "counts": jobs}));
                }
                10 => {
                    machine.wait(SECOND);
                    for waiter in &mut waiters {
                        waiter.waited += 1;
                    }
                }
                _ => {
                    machine.restart();
                    for waiter in &mut waiters {
                        (waiter.id, waiter.waited) = (machine.send(waiter.request.clone()), 0);
                    }
                }
            }

            let mut expected = BTreeMap::new();
            for waiter in &waiters {
                let has_job = jobs[waiter.queue] > 0;
                jobs[waiter.queue] -= u32::from(has_job);

                if has_job || waiter.waited == waiter.seconds {
                    expected.insert(waiter.id, json!({"type": "take_ok", "has_job": has_job}));
                }
            }
            waiters.retain(|waiter| !expected.contains_key(&waiter.id));
            answered += expected.len();

            assert_eq!(std::mem::take(&mut machine.replies), expected, "seed {seed}, step {step}");
            assert_eq!(machine.stored_keys(), answered);
        }
    }
}

#[test]
fn only_a_committed_write_of_its_entry_tests_a_condition() {
    let mut machine = Machine::new::<Queues>();
    machine.send(json!({"type": "count_tests"}));
    machine.node::<Queues>().tests.take();

    let other_map = json!({"type": "add_other", "queue": 0});
    for (request, tests) in
        [(add(1, 1, false), 0), (other_map, 0), (add(0, 1, true), 0), (add(0, 1, false), 1)]
    {
        machine.call(request);
        assert_eq!(machine.node::<Queues>().tests.take(), tests);
    }
}

#[test]
fn a_condition_that_panics_fails_only_its_own_request() {
    let mut machine = Machine::new::<Queues>();
    let id = machine.send(json!({"type": "count_tests"}));

    assert_eq!(machine.call(add(0, 2, false))["type"], "add_ok");
    assert_eq!(machine.replies[&id]["code"], 13);
}

#[test]
fn too_many_waiters_keep_out_only_further_waiters() {
    let mut large = take(0, 9, true);
    large["padding"] = "x".repeat(1 << 20).into();

    for (request, room) in [(take(0, 9, true), 50_000), (large, 31)] {
        let mut machine = Machine::new::<Queues>();
        let ids: Vec<u64> = (0..room).map(|_| machine.receive(request.clone())).collect();
        assert_eq!(machine.call(keyed("k", &request))["code"], 11);

        assert_eq!(machine.call(add(0, 1, false))["type"], "add_ok");
        machine.send(keyed("k", &request));
        assert_eq!(machine.replies, [(ids[0], json!({"type": "take_ok", "has_job": true}))].into());
    }
}

//! Tests that polls that change nothing cost a few tests of conditions each, and no change goes unnoticed.

use std::{cell::Cell, time::Duration};

use maelstrom::{Durable, Error, Handle, Result, rand::RngExt};
use serde_json::{Value, json};

use super::service::Service;

const POLLS: usize = 200;
const LIMIT: Duration = Duration::from_secs(1);

thread_local! {
    static TESTS: Cell<usize> = const { Cell::new(0) };
}

#[derive(Default)]
struct Queue {
    jobs: Durable<Vec<u8>>,
}

#[maelstrom::node(atomic, durable(jobs))]
impl Queue {
    #[rpc]
    fn add(&mut self) {
        self.jobs.push(7);
    }

    #[rpc(reply(job))]
    fn try_take(&mut self) -> Option<u8> {
        self.jobs.pop()
    }

    #[rpc(reply(job))]
    async fn take(node: &Handle<Self>, looks_first: bool, fails: bool) -> Result<Option<u8>> {
        if looks_first && let Some(job) = node.with(Self::try_take) {
            return Ok(Some(job));
        }

        node.until(LIMIT, |queue| counted(!queue.jobs.is_empty())).await;
        let job = node.with(Self::try_take);

        if fails && job.is_none() { Err(Error::abort("no job")) } else { Ok(job) }
    }
}

#[derive(Default)]
struct Gate {
    is_open: bool,
}

#[maelstrom::node(atomic, volatile(is_open))]
impl Gate {
    #[rpc]
    async fn open(node: &Handle<Self>) {
        node.until(LIMIT, |gate| !gate.is_open).await;
        node.with(|gate| gate.is_open = true);
    }

    #[rpc]
    async fn wait(node: &Handle<Self>, limit: Duration, opens: bool) {
        node.until(limit, |gate| counted(gate.is_open)).await;
        node.with(|gate| gate.is_open |= opens);
    }
}

fn counted(holds: bool) -> bool {
    TESTS.set(TESTS.get() + 1);
    holds
}

fn wait(limit: Duration, opens: bool) -> Value {
    json!({"type": "wait", "limit": limit, "opens": opens})
}

fn assert_polls_end_cheaply(service: &mut Service) {
    service.rig.run(1_100);
    assert_eq!(service.rig.replies.len(), POLLS);

    let tests = TESTS.take();
    assert!(tests <= 10 * POLLS, "{tests} tests");
}

#[test]
fn idle_polls_cost_a_few_tests_each_and_a_job_wakes_the_oldest_at_once() {
    for mut service in Service::cases::<Queue>(2) {
        let mut polls = Vec::new();

        for _ in 0..POLLS {
            let [looks_first, fails, tries]: [bool; 3] = service.rng.random();
            polls.push(service.send(json!({"type": "take", "looks_first": looks_first, "fails": fails})));

            if tries {
                service.call(json!({"type": "try_take"}));
            }
        }

        service.call(json!({"type": "add"}));
        assert_eq!(service.rig.replies[&polls[0]]["job"], 7);
        assert_polls_end_cheaply(&mut service);
    }
}

#[test]
fn polls_that_time_out_are_cheap_beside_volatile_fields_too() {
    for mut service in Service::cases::<Gate>(1) {
        for _ in 0..POLLS {
            service.send(wait(LIMIT, false));
        }
        assert_polls_end_cheaply(&mut service);
    }
}

#[test]
fn a_volatile_change_wakes_at_once_unless_a_poll_among_many_has_timed_out() {
    let open = json!({"type": "open"});
    let poll = wait(LIMIT, true);

    for (waiters, request, delay_ms) in [(40, &open, 0), (16, &poll, 0), (40, &poll, 1_000)] {
        for mut service in Service::cases::<Gate>(1) {
            for _ in 0..waiters {
                service.send(wait(60 * LIMIT, false));
            }

            service.call(request.clone());
            service.rig.run(delay_ms);
            assert_eq!(service.rig.replies.len(), waiters);
        }
    }
}

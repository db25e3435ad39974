//! A job queue with long polls, delayed jobs and dead letters.
//!
//! A worker claims a job for [`LEASE`]. Unless the worker acknowledges it in that time, the job becomes ready again. After
//! [`MAX_ATTEMPTS`] it becomes a dead letter instead.

use std::time::Duration;

use maelstrom::{Context, Durable, DurableMap, DurableTimers, Error, Handle, Result};
use maelstrom_replicated::Replicated;
use serde::{Deserialize, Serialize};

const LEASE: Duration = Duration::from_secs(2);
const MAX_ATTEMPTS: u32 = 3;
const PAGE_SIZE: usize = 1_000;
/// An earlier time is a delay, or has the wrong unit.
const YEAR_2000_UNIX_MS: u64 = 946_684_800_000;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Job {
    id: u64,
    payload: String,
    attempts: u32,
}

#[derive(Debug, Default)]
struct Queue {
    ready: DurableMap<u64, Job>,
    /// The delayed and the claimed jobs.
    hidden: DurableMap<u64, Job>,
    dead: DurableMap<u64, Job>,
    timers: DurableTimers<u64>,
    last_id: Durable<u64>,
}

#[maelstrom::node(atomic, durable(ready, hidden, dead, timers(on_due = show), last_id))]
impl Queue {
    #[rpc(reply(id))]
    fn enqueue(&mut self, payload: String, at_unix_ms: Option<u64>) -> Result<u64> {
        if at_unix_ms.is_some_and(|time| (1..YEAR_2000_UNIX_MS).contains(&time)) {
            return Err(Error::malformed_request("`at_unix_ms` has to be a Unix time in milliseconds"));
        }

        *self.last_id += 1;
        let job = Job { id: *self.last_id, payload, attempts: 0 };

        if let Some(time) = at_unix_ms {
            self.timers.at(job.id, Duration::from_millis(time));
            self.hidden.insert(job.id, job);
        } else {
            self.ready.insert(job.id, job);
        }
        Ok(*self.last_id)
    }

    /// Waits for at most one lease, so that workers that have left cost a job only one attempt.
    #[rpc(reply(job))]
    async fn claim(node: &Handle<Self>, ctx: &Context<Self>, wait_ms: u64) -> Option<Job> {
        let limit = Duration::from_millis(wait_ms).min(LEASE);
        node.until(limit, |queue| !queue.ready.is_empty()).await;

        node.with(|queue| {
            let (id, mut job) = queue.ready.pop_first()?;
            job.attempts += 1;

            queue.hidden.insert(id, job.clone());
            queue.timers.after(ctx, id, LEASE);
            Some(job)
        })
    }

    #[rpc]
    fn ack(&mut self, id: u64, attempt: u32) -> Result<()> {
        self.timers.cancel(&id);

        match self.hidden.remove(&id) {
            Some(job) if attempt > 0 && job.attempts == attempt => Ok(()),
            _ => Err(Error::precondition_failed("the lease has ended")),
        }
    }

    #[rpc(reply(jobs))]
    fn dead_letters(&self, from: u64) -> Vec<Job> {
        self.dead.range(from..).take(PAGE_SIZE).map(|(_, job)| job.clone()).collect()
    }

    #[event]
    fn show(&mut self, id: u64) {
        let job = self.hidden.remove(&id).expect("each timer has a job");
        let jobs = if job.attempts < MAX_ATTEMPTS { &mut self.ready } else { &mut self.dead };
        jobs.insert(id, job);
    }

    #[invariant]
    fn each_hidden_job_has_a_timer(&self) -> bool {
        self.hidden.keys().eq(self.timers.keys())
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Replicated<Queue>>()
}

#[cfg(test)]
mod tests {
    use std::{cell::RefCell, collections::BTreeMap};

    use maelstrom::{
        Call, ErrorCode, Node, NodeId, Part,
        future::{try_join, try_join_all},
        rand::{RngExt, seq::IndexedRandom},
        testing::{TestNode, json},
    };
    use maelstrom_workbench::{ScenarioError, Simulation, TestCluster, nemesis::Nemesis};

    use super::*;

    const JOBS: u64 = 8;
    const WORKING_TIME: Duration = Duration::from_secs(50);

    #[test]
    fn the_queue_is_sound() {
        Simulation::<Queue>::derived().find(50).assert_valid();
        Simulation::<Replicated<Queue>>::derived().find(3).assert_valid();
    }

    /// What the workers have seen.
    #[derive(Default)]
    struct Work {
        /// When each attempt at each job was asked for, and when it was received.
        claims: BTreeMap<(u64, u32), (Duration, Duration)>,
        done: Vec<u64>,
    }

    fn any_member<N: Node>(cluster: &TestCluster<N>) -> QueueClient<'_, NodeId> {
        cluster.client_as::<Queue>(cluster.nodes().choose(&mut cluster.rng()).expect("there are nodes"))
    }

    fn retried<T, S>(call: Call<T, S>) -> Call<T, S> {
        call.timeout(LEASE / 4).at_most_once().retries(100)
    }

    async fn produce<N: Node>(cluster: &TestCluster<N>) -> Result<()> {
        for id in 1..=JOBS {
            let time = (id % 2 == 0).then_some(0);
            assert_eq!(retried(any_member(cluster).enqueue("mail".into(), time)).await?, id);
            cluster.sleep(LEASE / 4).await;
        }
        Ok(())
    }

    /// Half of the jobs take longer than their lease.
    async fn consume<N: Node>(cluster: &TestCluster<N>, work: &RefCell<Work>) -> Result<()> {
        while cluster.now() < WORKING_TIME {
            let asked_at = cluster.now();
            let Some(Job { id, attempts, .. }) = retried(any_member(cluster).claim(400)).await? else {
                continue;
            };

            let earlier = work.borrow_mut().claims.insert((id, attempts), (asked_at, cluster.now()));
            assert_eq!(earlier, None, "two workers have the same attempt");

            if cluster.rng().random() {
                cluster.sleep(LEASE * 5 / 4).await;
            }
            match retried(any_member(cluster).ack(id, attempts)).await {
                Ok(()) => work.borrow_mut().done.push(id),
                Err(error) if error.code() == ErrorCode::PreconditionFailed => {
                    assert!(cluster.now() >= asked_at + LEASE, "a lease has ended early");
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    async fn each_job_ends_once<N: Node>(cluster: TestCluster<N>) -> Result<(), ScenarioError> {
        let work = RefCell::default();
        try_join(produce(&cluster), try_join_all((0..4).map(|_| consume(&cluster, &work)))).await?;

        let Work { claims, mut done } = work.take();
        for (&(id, attempt), &(asked_at, _)) in &claims {
            let next = claims.get(&(id, attempt + 1));
            assert!(
                next.is_none_or(|&(_, received_at)| received_at >= asked_at + LEASE),
                "two leases overlap"
            );
        }

        done.extend(retried(any_member(&cluster).dead_letters(0)).await?.iter().map(|job| job.id));
        done.sort_unstable();
        assert_eq!(done, (1..=JOBS).collect::<Vec<_>>(), "a job has not ended once");
        Ok(())
    }

    fn under_faults<N: Node<Config = ()>>(nodes: usize) -> Simulation<N> {
        Simulation::<N>::without_model()
            .nodes(nodes)
            .scenario(each_job_ends_once)
            .nemeses([Nemesis::kills(), Nemesis::wrong_clocks()].map(|fault| fault.interval(LEASE)))
            .time_limit(2 * WORKING_TIME)
    }

    #[test]
    fn each_job_ends_once_under_kills_and_wrong_clocks() {
        under_faults::<Queue>(1).seeds(0..5).run().assert_valid();
        under_faults::<Replicated<Queue>>(3).seeds(0..2).run().assert_valid();
    }

    #[derive(Debug, Default)]
    struct Forgiving {
        queue: Part<Queue>,
    }

    #[maelstrom::node(atomic, extends(queue: Queue))]
    impl Forgiving {
        /// The planted bug: a late `ack` succeeds. Nothing is undone then, so another worker's claim is gone.
        #[rpc(overrides = queue)]
        fn ack(&mut self, id: u64, attempt: u32) {
            self.queue.borrow_mut().ack(id, attempt).ok();
        }
    }

    #[test]
    fn the_same_test_finds_a_queue_that_accepts_a_late_ack() {
        let report = under_faults::<Forgiving>(1).seeds(0..5).run();
        let reasons = report.first_failure().expect("the bug is found").explanations().concat();

        assert!(reasons.contains("a job has not ended once"), "{reasons}");
    }

    #[test]
    fn workers_that_have_left_cost_a_job_one_attempt() -> Result<()> {
        let mut node = TestNode::<Queue>::new("n0", ["n0"]);
        for _ in 0..MAX_ATTEMPTS {
            node.start_request("c1", json!({"type": "claim", "wait_ms": 60_000}));
        }

        node.advance(LEASE / 100);
        let id = node.run(async |queue| queue.enqueue("mail".into(), None).await)?;
        node.advance(10 * LEASE);

        assert_eq!(node.state().ready[&id].attempts, 1);
        Ok(())
    }
}

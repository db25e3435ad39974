//! A node that runs jobs: trees of tokio operations whose duration is known.

use std::{
    collections::HashSet,
    pin::Pin,
    sync::Arc,
    time::{Duration, SystemTime},
};

use maelstrom::{Context, Result};
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_tokio::Remote;
use maelstrom_workbench::Simulation;
use serde::{Deserialize, Serialize};
use tokio::{
    sync::{Mutex, Notify, broadcast, mpsc, watch},
    task::{JoinSet, spawn_blocking, yield_now},
    time::{Instant, interval, sleep, timeout},
};

/// Much longer than what tokio's rounding and the network add to a job.
pub(crate) const UNIT: Duration = Duration::from_millis(200);

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Job {
    Sleep(u32),
    Ticks(u32),
    /// A sleep on the node's own executor.
    NodeSleep(u32),
    /// A sleep in `spawn_blocking`.
    BlockingSleep(u32),
    Yield,
    /// An unbiased `select!` among branches that are all ready.
    Choose,
    /// Tasks that one value wakes.
    Wake,
    /// Draws and reads clocks in `spawn_blocking`.
    Blocking,
    Store,
    Panic,
    PanicBlocking,
    CaughtPanic,
    /// In the `Drop` of an aborted task.
    PanicOnAbort,
    Sequence(Vec<Job>),
    Spawned(Vec<Job>),
    /// Spawned, and one at a time.
    Locked(Vec<Job>),
    Timeout(u32, Box<Job>),
    AtPeer(Box<Job>),
}

#[derive(Debug, Default)]
pub(crate) struct Worker;

#[maelstrom::node(tokio)]
impl Worker {
    /// Returns all that the job has seen.
    #[rpc(reply(seen))]
    pub(crate) async fn in_handler(ctx: &Context<Self>, job: Job) -> Vec<String> {
        run(Remote::new(ctx), job).await
    }

    #[rpc(reply(seen))]
    pub(crate) async fn in_task(ctx: &Context<Self>, job: Job) -> Result<Vec<String>> {
        tokio::spawn(run(Remote::new(ctx), job)).await.map_err(maelstrom::Error::crash)
    }

    /// Nobody awaits the task.
    #[rpc]
    pub(crate) fn detach(&self, ctx: &Context<Self>, job: Job) {
        tokio::spawn(run(Remote::new(ctx), job));
    }

    #[rpc(reply(count))]
    pub(crate) fn stored(&self, ctx: &Context<Self>) -> u64 {
        ctx.storage().log_len()
    }
}

pub(crate) fn workers() -> Simulation<Worker> {
    Simulation::<Worker>::without_model().intercept(ClocksAndEntropy).nodes(2).client_timeout(1_000 * UNIT)
}

impl Job {
    pub(crate) fn draw(random: &mut fastrand::Rng, depth: u32) -> Self {
        let units = random.u32(1..4);
        let kind = if depth == 0 { random.u8(..9) } else { random.u8(6..15) };
        let mut child = || Self::draw(random, depth - 1);

        match kind {
            0 => Self::Sleep(units),
            1 => Self::Ticks(units),
            2 => Self::NodeSleep(units),
            3 => Self::Yield,
            4 => Self::Store,
            5 => Self::Wake,
            6 => Self::Choose,
            7 => Self::Blocking,
            8 => Self::BlockingSleep(units),
            9 | 13 => Self::Sequence(vec![child(), child()]),
            10 => Self::Spawned(vec![child(), child(), child()]),
            11 => Self::Locked(vec![child(), child()]),
            12 => Self::Timeout(units, Box::new(child())),
            _ => Self::AtPeer(Box::new(child())),
        }
    }

    pub(crate) fn units(&self) -> u32 {
        match self {
            Self::Sleep(units) | Self::Ticks(units) | Self::NodeSleep(units) | Self::BlockingSleep(units) => {
                *units
            }
            Self::Sequence(jobs) | Self::Locked(jobs) => jobs.iter().map(Self::units).sum(),
            Self::Spawned(jobs) => jobs.iter().map(Self::units).max().unwrap(),
            Self::Timeout(units, job) => job.units().min(*units),
            Self::AtPeer(job) => job.units(),
            _ => 0,
        }
    }

    /// Replaces a leaf that is certain to run.
    pub(crate) fn plant(&mut self, random: &mut fastrand::Rng, leaf: Self) {
        match self {
            Self::Sequence(jobs) | Self::Spawned(jobs) | Self::Locked(jobs) => {
                let index = random.usize(..jobs.len());
                jobs[index].plant(random, leaf);
            }
            Self::AtPeer(job) => job.plant(random, leaf),
            _ => *self = leaf,
        }
    }
}

fn run(node: Remote<Worker>, job: Job) -> Pin<Box<dyn Future<Output = Vec<String>> + Send>> {
    Box::pin(async move {
        let start = Instant::now();
        let mut seen = Vec::new();

        match job {
            Job::Sleep(units) => sleep(units * UNIT).await,
            Job::Ticks(units) => {
                let mut ticks = interval(UNIT);
                for _ in 0..=units {
                    ticks.tick().await;
                }
            }
            Job::NodeSleep(units) => node.call(|ctx| ctx.sleep(units * UNIT)).await,
            Job::BlockingSleep(units) => {
                spawn_blocking(move || std::thread::sleep(units * UNIT)).await.unwrap();
            }
            Job::Yield => yield_now().await,
            Job::Choose => seen.push(choose().await),
            Job::Wake => seen.push(wake().await),
            Job::Blocking => seen.extend(draw_blocking().await),
            Job::Store => seen.push(node.with(|ctx| ctx.storage().append(&0)).unwrap().to_string()),
            Job::Panic => panic!("out of luck"),
            Job::PanicBlocking => drop(spawn_blocking(|| panic!("out of luck")).await),
            Job::CaughtPanic => drop(std::panic::catch_unwind(|| panic!("out of luck"))),
            Job::PanicOnAbort => {
                let bomb = Bomb;
                let task = tokio::spawn(async move {
                    std::future::pending::<()>().await;
                    drop(bomb);
                });
                task.abort();
                let _ = task.await;
            }
            Job::Sequence(jobs) => {
                for job in jobs {
                    seen.extend(run(node.clone(), job).await);
                }
            }
            Job::Spawned(jobs) => {
                let tasks: JoinSet<_> = jobs.into_iter().map(|job| run(node.clone(), job)).collect();
                seen = tasks.join_all().await.concat();
            }
            Job::Locked(jobs) => {
                let node = Arc::new(Mutex::new(node));
                let locked = |job| {
                    let node = Arc::clone(&node);
                    async move {
                        let guard = node.lock().await;
                        run(guard.clone(), job).await
                    }
                };
                seen = jobs.into_iter().map(locked).collect::<JoinSet<_>>().join_all().await.concat();
            }
            Job::Timeout(units, job) => {
                seen = timeout(units * UNIT, run(node, *job)).await.unwrap_or_default();
            }
            Job::AtPeer(job) => {
                let call =
                    node.call(|ctx| ctx.peer(ctx.others().next().unwrap()).in_task(*job).timeout(500 * UNIT));
                seen = call.await.unwrap_or_default();
            }
        }

        seen.push(format!("{:?}", start.elapsed()));
        seen
    })
}

struct Bomb;

impl Drop for Bomb {
    fn drop(&mut self) {
        panic!("out of luck");
    }
}

async fn choose() -> String {
    let mut choices = String::new();
    for _ in 0..16 {
        choices.push(tokio::select! { () = async {} => 'a', () = async {} => 'b', () = async {} => 'c' });
    }
    choices
}

/// Returns the order in which the waiters of three kinds of channel run.
async fn wake() -> String {
    let (order, mut woken) = mpsc::channel(1);
    let (watched, broadcast, notify) =
        (watch::Sender::new(()), broadcast::Sender::new(1), Arc::new(Notify::new()));

    for name in 'a'..='h' {
        let (order, notify) = (order.clone(), Arc::clone(&notify));
        let (mut watched, mut broadcast) = (watched.subscribe(), broadcast.subscribe());
        tokio::spawn(async move {
            tokio::select! { _ = watched.changed() => {}, _ = broadcast.recv() => {}, () = notify.notified() => {} }
            order.send(name).await
        });
    }
    drop(order);

    yield_now().await;
    watched.send_replace(());
    let _ = broadcast.send(());
    notify.notify_waiters();

    let mut names = String::new();
    while let Some(name) = woken.recv().await {
        names.push(name);
    }
    names
}

async fn draw_blocking() -> Vec<String> {
    let draw = || {
        let shuffled: HashSet<u8> = (0..8).collect();
        format!("{shuffled:?} {} {:?} {:?}", fastrand::u64(..), SystemTime::now(), std::time::Instant::now())
    };

    let mut closures = JoinSet::new();
    closures.spawn_blocking(draw);
    closures.spawn_blocking(draw);

    let nested = spawn_blocking(move || spawn_blocking(draw)).await.unwrap().await.unwrap();
    [closures.join_all().await, vec![nested]].concat()
}

//! Differential tests: generated programs observe the same in plain tokio, in a handler and in a task. What they see follows
//! from the order of their events, so the speed of the machine does not matter.

use std::{
    future::poll_fn,
    pin::Pin,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering::SeqCst},
        mpsc as std_mpsc,
    },
    task::Poll,
    thread,
    time::Duration,
};

use maelstrom::{Context, Handle, Result};
use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::Simulation;
use serde::{Deserialize, Serialize};
use tokio::{
    runtime::Builder,
    sync::{Semaphore, mpsc, oneshot, watch},
    task::{coop::consume_budget, spawn_blocking, yield_now},
    time::{sleep, timeout},
};

pub(crate) fn trials() -> Vec<test_support::Trial> {
    test_support::trials![
        any_program_sees_what_it_sees_in_plain_tokio,
        every_kind_of_handler_yields_like_a_task
    ]
}

const MOMENT: Duration = Duration::from_millis(1);

/// What a loop awaits. None has to wait.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
enum Ready {
    Lock,
    Permit,
    ClosedChannel,
    ClosedWatch,
    Budget,
    Yield,
    SelfWake,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Program {
    /// Spends some of its budget, and counts the rounds until another task has run.
    CountRounds(u8, Ready),
    PollForSleep(Ready),
    PollForClosure(Ready),
    TimeOutLoop(Ready),
    TimeOutClosure,
    /// Each closure sleeps until the one that began after it has ended.
    Overtake(u8),
    /// A closure sleeps with a lock, which another closure or the caller wants.
    Contend {
        in_closure: bool,
    },
    /// A closure waits for the caller, with a time-out.
    Receive {
        is_sent: bool,
    },
    Sequence(Vec<Program>),
    /// The second is spawned.
    Beside(Box<Program>, Box<Program>),
}

impl Ready {
    const ALL: [Self; 7] = [
        Self::Lock,
        Self::Permit,
        Self::ClosedChannel,
        Self::ClosedWatch,
        Self::Budget,
        Self::Yield,
        Self::SelfWake,
    ];

    async fn rounds_until(self, is_done: impl Fn() -> bool) -> u32 {
        let (lock, permits) = (tokio::sync::Mutex::new(()), Semaphore::new(1));
        let mut channel = mpsc::channel::<()>(1).1;
        let mut watched = watch::channel(()).1;

        let mut rounds = 0;
        while !is_done() {
            match self {
                Self::Lock => drop(lock.lock().await),
                Self::Permit => drop(permits.acquire().await),
                Self::ClosedChannel => assert!(channel.recv().await.is_none()),
                Self::ClosedWatch => assert!(watched.changed().await.is_err()),
                Self::Budget => consume_budget().await,
                Self::Yield => yield_now().await,
                Self::SelfWake => wake_self().await,
            }
            rounds += 1;
        }
        rounds
    }

    async fn rounds_until_end_of(self, task: tokio::task::JoinHandle<()>) -> u32 {
        self.rounds_until(|| task.is_finished()).await
    }

    async fn rounds_until_yield(self) -> u32 {
        self.rounds_until_end_of(tokio::spawn(async {})).await
    }
}

impl Program {
    fn draw(random: &mut fastrand::Rng, depth: u32) -> Self {
        let ready = random.choice(Ready::ALL).unwrap();
        let kind = if depth == 0 { random.u8(..10) } else { random.u8(10..12) };
        let mut child = || Self::draw(random, depth - 1);

        match kind {
            0..3 => Self::CountRounds(random.u8(..), ready),
            3 => Self::PollForSleep(ready),
            4 => Self::PollForClosure(ready),
            5 => Self::TimeOutLoop(ready),
            6 => Self::TimeOutClosure,
            7 => Self::Overtake(random.u8(2..6)),
            8 => Self::Contend { in_closure: random.bool() },
            9 => Self::Receive { is_sent: random.bool() },
            10 => Self::Sequence(vec![child(), child()]),
            _ => Self::Beside(Box::new(child()), Box::new(child())),
        }
    }

    fn run(self) -> Pin<Box<dyn Future<Output = Vec<u32>> + Send>> {
        Box::pin(async move {
            match self {
                Self::CountRounds(spent, ready) => {
                    // What is left of the budget depends on whether a closure was faster than its caller.
                    yield_now().await;
                    for _ in 0..spent {
                        consume_budget().await;
                    }
                    vec![ready.rounds_until_yield().await]
                }
                Self::PollForSleep(ready) => {
                    vec![ready.rounds_until_end_of(tokio::spawn(sleep(MOMENT))).await.min(1)]
                }
                Self::PollForClosure(ready) => {
                    ready.rounds_until_end_of(spawn_blocking(|| thread::sleep(MOMENT))).await;
                    Vec::new()
                }
                Self::TimeOutLoop(ready) => {
                    vec![timeout(MOMENT, ready.rounds_until(|| false)).await.is_err().into()]
                }
                Self::TimeOutClosure => time_out_closure().await,
                Self::Overtake(count) => overtake(count.into()).await,
                Self::Contend { in_closure } => vec![contend(in_closure).await],
                Self::Receive { is_sent } => receive(is_sent).await.into_iter().collect(),
                Self::Sequence(programs) => {
                    let mut seen = Vec::new();
                    for program in programs {
                        seen.extend(program.run().await);
                    }
                    seen
                }
                Self::Beside(own, other) => {
                    let other = tokio::spawn(other.run());
                    [own.run().await, other.await.unwrap()].concat()
                }
            }
        })
    }
}

async fn wake_self() {
    let mut has_yielded = false;
    let once = poll_fn(|cx| {
        if std::mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    });
    once.await;
}

fn sleep_until(is_done: impl Fn() -> bool) {
    while !is_done() {
        thread::sleep(MOMENT);
    }
}

async fn time_out_closure() -> Vec<u32> {
    let is_released = Arc::new(AtomicBool::new(false));
    let shared = Arc::clone(&is_released);
    let mut closure = spawn_blocking(move || sleep_until(|| shared.load(SeqCst)));

    let has_elapsed = timeout(2 * MOMENT, &mut closure).await.is_err();
    is_released.store(true, SeqCst);
    vec![has_elapsed.into(), closure.await.is_ok().into()]
}

async fn overtake(count: u32) -> Vec<u32> {
    let ended = Arc::new(Mutex::new(vec![count]));
    let start = |index| {
        let ended = Arc::clone(&ended);
        spawn_blocking(move || {
            sleep_until(|| ended.lock().unwrap().contains(&(index + 1)));
            ended.lock().unwrap().push(index);
        })
    };

    for closure in (0..count).map(start).collect::<Vec<_>>() {
        closure.await.unwrap();
    }
    ended.lock().unwrap().clone()
}

async fn contend(in_closure: bool) -> u32 {
    let value = Arc::new(Mutex::new(0));
    let (locking, locked) = oneshot::channel();

    let shared = Arc::clone(&value);
    spawn_blocking(move || {
        let mut value = shared.lock().unwrap();
        locking.send(()).unwrap();
        thread::sleep(MOMENT);
        *value = 7;
    });
    locked.await.unwrap();

    let read = move || *value.lock().unwrap();
    if in_closure { spawn_blocking(read).await.unwrap() } else { read() }
}

async fn receive(is_sent: bool) -> Option<u32> {
    let (sender, receiver) = std_mpsc::channel();
    let patience = if is_sent { Duration::from_secs(3_600) } else { MOMENT };
    let closure = spawn_blocking(move || receiver.recv_timeout(patience).ok());

    if is_sent {
        sleep(MOMENT).await;
        sender.send(9).unwrap();
    }
    closure.await.unwrap()
}

#[derive(Debug, Default)]
struct Runner;

#[maelstrom::node(tokio)]
impl Runner {
    #[rpc(reply(seen))]
    async fn in_handler(&self, program: Program) -> Vec<u32> {
        program.run().await
    }

    #[rpc(reply(seen))]
    async fn in_task(&self, program: Program) -> Vec<u32> {
        tokio::spawn(program.run()).await.unwrap()
    }
}

/// Counts rounds from the first poll on.
#[derive(Debug)]
struct Counting {
    in_init: u32,
}

#[maelstrom::node(tokio)]
impl Counting {
    #[init]
    async fn new(ready: Ready) -> Self {
        Self { in_init: ready.rounds_until_yield().await }
    }

    #[rpc(reply(rounds))]
    fn in_init(&self) -> u32 {
        self.in_init
    }

    #[rpc(reply(rounds))]
    async fn in_handler(ready: Ready) -> u32 {
        ready.rounds_until_yield().await
    }

    #[rpc(reply(rounds))]
    async fn with_handle(_node: &Handle<Self>, ready: Ready) -> u32 {
        ready.rounds_until_yield().await
    }

    #[rpc(reply(rounds))]
    async fn in_spawned(ctx: &Context<Self>, ready: Ready) -> Result<u32> {
        ctx.spawn(async move |_: Handle<Self>, _| Ok(ready.rounds_until_yield().await)).await
    }
}

fn in_plain_tokio<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> T {
    let runtime = Builder::new_current_thread().enable_time().build().unwrap();
    runtime.block_on(runtime.spawn(work)).unwrap()
}

fn any_program_sees_what_it_sees_in_plain_tokio() {
    for seed in 0..crate::generated::cases() / 16 {
        let program = Program::draw(&mut fastrand::Rng::with_seed(seed), 2);
        let expected = in_plain_tokio(program.clone().run());

        let simulation = Simulation::<Runner>::without_model().intercept(ClocksAndEntropy).nodes(1);
        let simulation = simulation.check_determinism().scenario(async move |cluster| {
            let node = cluster.client("n0");
            assert_eq!(node.in_handler(program.clone()).await?, expected, "in a handler: {program:?}");
            assert_eq!(node.in_task(program.clone()).await?, expected, "in a task: {program:?}");
            Ok(())
        });

        let problems = simulation.run_seed(seed).problems;
        assert!(problems.is_empty(), "seed {seed}: {problems:?}");
    }
}

fn every_kind_of_handler_yields_like_a_task() {
    for ready in Ready::ALL {
        let expected = in_plain_tokio(ready.rounds_until_yield());

        let simulation = Simulation::<Counting>::without_model().config(move |_| ready).nodes(1);
        let simulation = simulation.intercept(ClocksAndEntropy).scenario(async move |cluster| {
            let node = cluster.client("n0");
            let rounds = [
                node.in_init().await?,
                node.in_handler(ready).await?,
                node.with_handle(ready).await?,
                node.in_spawned(ready).await?,
            ];

            assert_eq!(rounds, [expected; 4], "{ready:?}");
            Ok(())
        });

        simulation.run().assert_valid();
    }
}

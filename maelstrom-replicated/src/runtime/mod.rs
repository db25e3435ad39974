//! openraft's `AsyncRuntime`, on the executor, the clock and the random numbers of a node.

mod channels;
mod clock;
mod current;
mod signal;
mod watch;

use std::{pin::Pin, time::Duration};

use maelstrom::{
    future::{Either, FutureExt, LocalBoxFuture, Map, Select, select},
    oneshot,
    rand::{Rng, SeedableRng, rngs::SmallRng},
};
use openraft::rt::{AsyncRuntime, Instant as _};

use self::{
    channels::{Channels, Lock},
    clock::Instant,
    current::current,
};
pub(crate) use self::{
    clock::Clock,
    current::{Entered, quietly, spawn, within},
    signal::Signal,
};

#[derive(Debug)]
pub(crate) struct Runtime;

type Sleep = LocalBoxFuture<'static, ()>;
type Race<F> = Select<Pin<Box<F>>, Sleep>;

impl AsyncRuntime for Runtime {
    type JoinError = oneshot::Canceled;
    type JoinHandle<T: 'static> = oneshot::Receiver<T>;
    type Sleep = Sleep;
    type Instant = Instant;
    type TimeoutError = &'static str;
    type Timeout<R, F: Future<Output = R>> =
        Map<Race<F>, fn(<Race<F> as Future>::Output) -> Result<R, &'static str>>;
    type ThreadLocalRng = SmallRng;
    type Mpsc = Channels;
    type Watch = Channels;
    type Oneshot = Channels;
    type Mutex<T: 'static> = Lock<T>;

    fn spawn<F: Future<Output: 'static> + 'static>(work: F) -> oneshot::Receiver<F::Output> {
        let (sender, receiver) = oneshot::channel();

        spawn(&current(), quietly(Box::pin(work.map(|value| drop(sender.send(value))))));
        receiver
    }

    fn sleep(time: Duration) -> Sleep {
        Self::sleep_until(Instant::now() + time)
    }

    fn sleep_until(deadline: Instant) -> Sleep {
        current().sleep_until(deadline).boxed_local()
    }

    fn timeout<R, F: Future<Output = R>>(time: Duration, work: F) -> Self::Timeout<R, F> {
        select(Box::pin(work), Self::sleep(time)).map(|first| match first {
            Either::Left((value, _)) => Ok(value),
            Either::Right(_) => Err("timed out"),
        })
    }

    fn timeout_at<R, F: Future<Output = R>>(deadline: Instant, work: F) -> Self::Timeout<R, F> {
        Self::timeout(deadline - Instant::now(), work)
    }

    fn is_panic(_: &oneshot::Canceled) -> bool {
        // Nothing cancels a single task.
        true
    }

    fn thread_rng() -> SmallRng {
        SmallRng::seed_from_u64(current().node.rng().next_u64())
    }

    fn new(_threads: usize) -> Self {
        Self
    }

    fn block_on<F: Future<Output = T>, T>(&mut self, work: F) -> T {
        current::run_in_virtual_time(work)
    }
}

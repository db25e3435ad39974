//! `spawn_blocking` in a simulation: its closures take turns with the node, and sleep in virtual time.
//!
//! Tokio runs them on the threads of its pool, which would race with virtual time. So each `worker` waits at a gate. At the end
//! of a turn the node lends its step to one after the other, until that one's closure has returned or *pauses*: it sleeps, or
//! waits for what a paused closure may have, such as a lock.
//!
//! So only one blocking thread runs at a time, while the node's thread waits. `maelstrom-deterministic` intercepts the sleeps
//! and locks of these threads, and passes them to this module.

mod mailbox;
mod worker;

use std::{
    cell::{Cell, RefCell},
    fmt,
    rc::Rc,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use maelstrom::driver_api::{
    TokioLimitation, is_silenced,
    own_time::{Activity, Wait},
};
use maelstrom_deterministic::__private::{SuspendedStep, ThreadWait, WaitEnd};
use tokio::runtime::{Builder, RuntimeMetrics};

pub(crate) use self::worker::Pool;
use self::{
    mailbox::{Mailbox, SECOND},
    worker::{Order, Pause, Progress, Report},
};

/// Tokio takes a thread at the gate for a busy one, and starts another for each closure. So its own limit is too high.
const MAX_THREADS: usize = 64;
/// A closure may run this long, besides waiting for a processor. After that, it seems to wait for a task.
const MAX_TIME: Duration = Duration::from_secs(10);
/// A paused closure waits this long in real time for any turn of the node. After that, the test seems to wait for the closure.
const MAX_STANDSTILL: Duration = Duration::from_secs(30);
/// A wait for a lock is real for this long, since another run may have it for a moment, as with that of standard output.
const CONTENTION_TIME: Duration = Duration::from_millis(20);
/// The resolution of tokio's timers.
const TIMER_TICK: Duration = Duration::from_millis(1);
/// The number of pauses that closures get to finish at the end of their node. Those that need more go on in real time.
const MAX_FINAL_PAUSES: usize = 256;

thread_local! {
    /// The gate of the node whose tasks run on this thread.
    static GUARDING: RefCell<Option<Rc<Gate>>> = const { RefCell::new(None) };
}

/// The node's side of the gate. Dropping it lets all threads pass for good.
pub(crate) struct Gate {
    pool: Arc<Pool>,
    metrics: RuntimeMetrics,
    /// The threads between two closures. The last one is taken first, since a closure can tell them by their hash keys.
    idle: RefCell<Vec<Orders>>,
    paused: RefCell<Vec<(Pause, Orders)>>,
    /// Whether a closure has run since the last round began, and so may have woken another.
    has_run: Cell<bool>,
    /// All that the node has started, with those of the pool.
    started_threads: Cell<usize>,
    limitations: RefCell<Vec<TokioLimitation>>,
}

/// Until it is dropped, paused closures go on whenever this thread blocks.
pub(crate) struct Guard(());

type Orders = Arc<Mailbox<Order>>;

/// Why a node can't be simulated.
enum Refusal {
    StuckClosure,
    Standstill,
}

impl Pool {
    /// Returns `None` in real time, where closures run beside the node as usual.
    pub(crate) fn if_simulated(builder: &mut Builder) -> Option<Arc<Self>> {
        with_step(|_| ())?;

        builder.max_blocking_threads(MAX_THREADS);
        Some(Arc::default())
    }
}

impl Gate {
    pub(crate) fn new(pool: Arc<Pool>, metrics: RuntimeMetrics) -> Rc<Self> {
        Rc::new(Self {
            pool,
            metrics,
            idle: RefCell::default(),
            paused: RefCell::default(),
            has_run: Cell::new(false),
            started_threads: Cell::new(0),
            limitations: RefCell::default(),
        })
    }

    /// Keeps a task from waiting for ever for a lock that a paused closure has.
    pub(crate) fn guard(self: &Rc<Self>) -> Guard {
        if !self.paused.borrow().is_empty() {
            GUARDING.set(Some(Rc::clone(self)));
            ThreadWait::set_scheduler(Some(|wait| GUARDING.with_borrow(|gate| gate.as_ref()?.block(wait))));
        }
        Guard(())
    }

    /// Continues the closures whose pause is over, and begins those that are queued. Returns whether any has run.
    ///
    /// # Panics
    /// If they can't take turns with the node. That is not a failure of the node, so it ends the test.
    pub(crate) fn end_turn(&self) -> bool {
        self.pool.turns.fetch_add(1, Ordering::Relaxed);
        self.continue_paused();
        self.begin_queued();

        if let Some(refusal) = self.pool.refusal.get() {
            panic!("the node can't be simulated: {refusal} (docs/guide/tokio.md)");
        }
        self.has_run.get()
    }

    /// Returns the limitations since the last call.
    pub(crate) fn take_limitations(&self) -> Vec<TokioLimitation> {
        let started = with_step(SuspendedStep::take_started_threads).unwrap_or(0);
        self.started_threads.set(self.started_threads.get() + started);

        let mut limitations = self.limitations.take();
        if self.started_threads.get() > self.metrics.num_blocking_threads() {
            limitations.push(TokioLimitation::Thread);
        }
        limitations
    }

    /// Returns the time until a closure can run.
    pub(crate) fn idle_time(&self) -> Option<Duration> {
        let can_begin = self.metrics.blocking_queue_depth() > 0 && self.has_free_thread();
        if can_begin { Some(Duration::ZERO) } else { self.shortest_pause() }
    }

    /// Lets the paused closures finish at once, in their order. A thread can't be killed.
    pub(crate) fn finish(&self) {
        // A wait with a time-out is usually for a channel, which closes only when the tasks are dropped.
        let can_finish = |(pause, _): &(Pause, _)| !pause.can_be_woken || pause.until.is_none();

        for _ in 0..MAX_FINAL_PAUSES {
            let Some(time) = self.shortest_pause().filter(|_| self.paused.borrow().iter().any(can_finish))
            else {
                return;
            };
            self.skip(time);
        }
    }

    /// Blocks the node's thread as in a program: its clock advances, and only closures run.
    fn block(&self, wait: &ThreadWait<'_>) -> Option<WaitEnd> {
        let is_woken_within = wait.is_woken_within?;
        let mut left = wait.timeout.unwrap_or(Duration::MAX);
        let mut real_time = CONTENTION_TIME.min(left);

        while !is_woken_within(std::mem::take(&mut real_time)) {
            if left.is_zero() {
                return Some(WaitEnd::TimedOut);
            }

            let time = self.shortest_pause().or(wait.timeout)?.min(left);
            left = left.saturating_sub(time);
            self.skip(time);
        }
        Some(WaitEnd::Woken)
    }

    fn skip(&self, time: Duration) {
        with_step(|step| step.pass(time));
        self.continue_paused();
    }

    fn shortest_pause(&self) -> Option<Duration> {
        let paused = self.paused.borrow();
        if self.has_run.get() && paused.iter().any(|(pause, _)| pause.can_be_woken) {
            return Some(Duration::ZERO);
        }

        let until = paused.iter().filter_map(|(pause, _)| pause.until).min()?;
        with_step(|step| until.saturating_sub(step.now()))
    }

    fn has_free_thread(&self) -> bool {
        self.paused.borrow().len() < self.metrics.num_blocking_threads()
    }

    fn continue_paused(&self) {
        self.has_run.set(false);
        self.paused.borrow_mut().sort_by_key(|(pause, _)| pause.until);

        let count = self.paused.borrow().len();
        for _ in 0..count {
            let (pause, orders) = self.paused.borrow_mut().remove(0);

            if pause.can_be_woken || with_step(|step| pause.is_due(step.now())) == Some(true) {
                self.lend_step(&orders);
            } else {
                self.paused.borrow_mut().push((pause, orders));
            }
        }
    }

    fn begin_queued(&self) {
        for _ in 0..self.metrics.blocking_queue_depth() {
            if !self.has_free_thread() {
                return self.limitations.borrow_mut().push(TokioLimitation::FullPool);
            }

            let idle = self.idle.borrow_mut().pop();
            self.lend_step(idle.as_deref().unwrap_or(&self.pool.first_orders));
        }
    }

    fn lend_step(&self, orders: &Mailbox<Order>) {
        if self.pool.refusal.get().is_some() {
            return;
        }
        let Some(step) = SuspendedStep::take() else { return };

        let start = step.now();
        let are_others_paused = !self.paused.borrow().is_empty();
        orders.put(Order { step, is_silenced: is_silenced(), are_others_paused });

        let Some(Report { step, orders, progress }) = self.await_report() else {
            self.pool.refusal.get_or_init(|| Refusal::StuckClosure);
            return;
        };

        if step.now().saturating_sub(start) >= TIMER_TICK {
            self.limitations.borrow_mut().push(TokioLimitation::SpinningClosure);
        }
        step.resume();
        self.note(progress, orders);
    }

    fn await_report(&self) -> Option<Report> {
        let mut wait = Wait::default();

        while wait.time() < MAX_TIME {
            if let Ok(report) = self.pool.reports.take() {
                return Some(report);
            }
            wait.add(SECOND, &|| Activity::of(self.pool.running.lock().ok()?.as_ref()?));
        }
        None
    }

    fn note(&self, progress: Progress, orders: Orders) {
        if !matches!(progress, Progress::StillPaused(_)) {
            self.has_run.set(true);
        }

        match progress {
            Progress::Finished { is_of_files } => {
                self.limitations.borrow_mut().extend(is_of_files.then_some(TokioLimitation::Files));
                self.idle.borrow_mut().push(orders);
            }
            Progress::Paused(pause) | Progress::StillPaused(pause) => {
                self.paused.borrow_mut().push((pause, orders));
            }
        }
    }
}

impl Drop for Gate {
    fn drop(&mut self) {
        self.pool.has_ended.store(true, Ordering::Relaxed);
        self.pool.first_orders.close();

        let paused = self.paused.take().into_iter().map(|(_, orders)| orders);
        paused.chain(self.idle.take()).for_each(|orders| orders.close());
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        ThreadWait::set_scheduler(None);
        GUARDING.set(None);
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::StuckClosure => write!(
                f,
                "a closure of `spawn_blocking` has not returned within {} s. In a simulation, tasks and other \
                 closures wait for it unless it sleeps, so it must not wait for them, as `blocking_recv` and \
                 `block_on` do",
                MAX_TIME.as_secs()
            ),
            Self::Standstill => write!(
                f,
                "it has had no step for {} s while a closure of `spawn_blocking` slept. If a property or a status \
                 needs a lock that the closure has, use `try_lock` there",
                MAX_STANDSTILL.as_secs()
            ),
        }
    }
}

/// Calls `access` with this thread's step, if it has one.
fn with_step<T>(access: impl FnOnce(&mut SuspendedStep) -> T) -> Option<T> {
    let mut step = SuspendedStep::take()?;
    let result = access(&mut step);

    step.resume();
    Some(result)
}

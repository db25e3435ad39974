//! A thread of tokio's pool in a simulation. It runs only while it has the node's step.

use std::{
    cell::{Cell, OnceCell},
    fs,
    panic::Location,
    path::{Path, PathBuf},
    sync::{
        Arc, Mutex, OnceLock, PoisonError,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use maelstrom_deterministic::__private::{SuspendedStep, ThreadWait, WaitEnd};

use super::{
    CONTENTION_TIME, MAX_STANDSTILL, Refusal,
    mailbox::{Mailbox, Missing, SECOND},
    with_step,
};
use crate::panics::Panics;

thread_local! {
    static WORKER: OnceCell<Worker> = const { OnceCell::new() };
}

/// What a node shares with all threads of its pool.
#[derive(Default)]
pub(crate) struct Pool {
    /// For any thread that has not run yet. Those are all alike.
    pub(super) first_orders: Mailbox<Order>,
    pub(super) reports: Mailbox<Report>,
    /// The folder in `/proc` of the thread that has the step.
    pub(super) running: Mutex<Option<PathBuf>>,
    /// The number of the node's turns.
    pub(super) turns: AtomicU64,
    pub(super) has_ended: AtomicBool,
    pub(super) refusal: OnceLock<Refusal>,
}

/// Lets a thread go on with its closure, or begin the next one.
pub(super) struct Order {
    pub(super) step: SuspendedStep,
    pub(super) is_silenced: bool,
    pub(super) are_others_paused: bool,
}

pub(super) struct Report {
    pub(super) step: SuspendedStep,
    pub(super) orders: Arc<Mailbox<Order>>,
    pub(super) progress: Progress,
}

#[derive(Clone, Copy)]
pub(super) enum Progress {
    Finished { is_of_files: bool },
    Paused(Pause),
    StillPaused(Pause),
}

#[derive(Clone, Copy)]
pub(super) struct Pause {
    /// The node's time at which it ends.
    pub(super) until: Option<Duration>,
    pub(super) can_be_woken: bool,
}

struct Worker {
    pool: Arc<Pool>,
    orders: Arc<Mailbox<Order>>,
    folder: Option<PathBuf>,
    are_others_paused: Cell<bool>,
}

impl Pool {
    /// Holds a new thread until it is to begin a closure.
    pub(crate) fn enlist_this_thread(self: &Arc<Self>) {
        WORKER.with(|worker| {
            let worker = worker.get_or_init(|| Worker {
                pool: Arc::clone(self),
                orders: Arc::default(),
                folder: fs::canonicalize("/proc/thread-self").ok(),
                are_others_paused: Cell::new(false),
            });
            worker.await_order(&self.first_orders, Duration::MAX);
        });

        ThreadWait::set_scheduler(Some(|wait| WORKER.try_with(|worker| worker.get()?.pause(wait)).ok()?));
    }

    /// Holds this thread, if it is enlisted, until it is to begin another closure.
    pub(crate) fn finish_closure(spawned_at: &Location<'_>) {
        WORKER.with(|worker| {
            if let Some(worker) = worker.get() {
                let is_of_files = is_in_tokio_fs(Path::new(spawned_at.file()));
                worker.report(Progress::Finished { is_of_files }, Duration::MAX);
            }
        });
    }
}

impl Worker {
    /// Lets the node go on during a wait of the closure.
    fn pause(&self, wait: &ThreadWait<'_>) -> Option<WaitEnd> {
        // A wait without a timeout may be for a thread outside the simulation, which virtual time would leave
        // behind.
        if wait.timeout.is_none() && !self.are_others_paused.get() {
            return None;
        }

        let is_woken_within = |time| wait.is_woken_within.is_some_and(|is_woken| is_woken(time));
        if is_woken_within(wait.timeout.unwrap_or(Duration::MAX).min(CONTENTION_TIME)) {
            return Some(WaitEnd::Woken);
        }

        let start = with_step(|step| step.now())?;
        let until = wait.timeout.map(|timeout| start.saturating_add(timeout));
        let pause = Pause { until, can_be_woken: wait.is_woken_within.is_some() };

        self.report(Progress::Paused(pause), MAX_STANDSTILL);
        while let Some(now) = with_step(|step| step.now())
            && !is_woken_within(Duration::ZERO)
        {
            if pause.is_due(now) {
                return Some(WaitEnd::TimedOut);
            }
            self.report(Progress::StillPaused(pause), MAX_STANDSTILL);
        }
        Some(WaitEnd::Woken)
    }

    /// Returns the step to the node if this thread has it, and waits for the next.
    fn report(&self, progress: Progress, idle_timeout: Duration) {
        if let Some(step) = SuspendedStep::take() {
            self.pool.reports.put(Report { step, orders: Arc::clone(&self.orders), progress });
            self.await_order(&self.orders, idle_timeout);
        }
    }

    /// Returns without a step if the node has ended, or has had no turn for the time `idle_timeout`.
    fn await_order(&self, orders: &Mailbox<Order>, idle_timeout: Duration) {
        let turns = || self.pool.turns.load(Ordering::Relaxed);
        let mut standstill = Duration::ZERO;

        while standstill < idle_timeout {
            let earlier_turns = turns();
            match orders.take() {
                Ok(order) => return self.follow(order),
                Err(Missing::Empty) if !self.pool.has_ended.load(Ordering::Relaxed) => {}
                Err(Missing::Empty | Missing::Closed) => return,
            }
            standstill = if turns() == earlier_turns { standstill + SECOND } else { Duration::ZERO };
        }

        self.pool.refusal.get_or_init(|| Refusal::Standstill);
    }

    fn follow(&self, order: Order) {
        self.pool.running.lock().unwrap_or_else(PoisonError::into_inner).clone_from(&self.folder);
        self.are_others_paused.set(order.are_others_paused);
        Panics::set_quiet(order.is_silenced);
        order.step.resume();
    }
}

impl Pause {
    pub(super) fn is_due(self, now: Duration) -> bool {
        self.until.is_some_and(|until| until <= now)
    }
}

/// The package's folder has the version in a registry, and none if it is vendored.
fn is_in_tokio_fs(source: &Path) -> bool {
    let module = source.ancestors().find(|folder| folder.ends_with("src/fs"));
    let package = module.and_then(|module| module.ancestors().nth(2)?.file_name()?.to_str());

    package.is_some_and(|name| name == "tokio" || name.starts_with("tokio-1."))
}

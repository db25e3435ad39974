//! `spawn_blocking` in a simulation: its closures take turns with the node, and continue its step.
//!
//! Tokio runs them on a thread of its pool, which would race with virtual time. So the pool has one thread, and that waits at a
//! gate. At the end of a turn the node queues another wait, opens the gate, and waits itself until the thread is there.

use std::{
    fs,
    path::PathBuf,
    sync::{
        Arc, Mutex, OnceLock, PoisonError,
        mpsc::{self, Receiver, RecvTimeoutError, Sender},
    },
    time::Duration,
};

use maelstrom::__private::own_time::{Activity, Wait};
use maelstrom_deterministic::__private::SuspendedStep;
use tokio::runtime::{Builder, Handle};

use crate::panics::Panics;

/// The closures of one turn may take this long, besides waiting for a processor. After that, they seem to wait for a task.
const MAX_TIME: Duration = Duration::from_secs(10);
const SECOND: Duration = Duration::from_secs(1);

/// The node's side of the gate. Dropping it lets the thread pass for good.
pub(crate) struct Gate {
    opening: Sender<Opening>,
    returned: Receiver<SuspendedStep>,
    entrance: Arc<Entrance>,
}

/// The side of the blocking thread.
pub(crate) struct Entrance {
    opening: Mutex<Receiver<Opening>>,
    returned: Sender<SuspendedStep>,
    /// The thread's folder in `/proc`, once it has started.
    folder: OnceLock<Option<PathBuf>>,
}

struct Opening {
    step: SuspendedStep,
    is_silenced: bool,
}

impl Gate {
    /// Returns `None` in real time, where closures run beside the node as usual.
    pub(crate) fn if_simulated() -> Option<Self> {
        SuspendedStep::take()?.resume();

        let (opening, opened) = mpsc::channel();
        let (returning, returned) = mpsc::channel();
        let entrance =
            Arc::new(Entrance { opening: Mutex::new(opened), returned: returning, folder: OnceLock::new() });

        Some(Self { opening, returned, entrance })
    }

    /// Returns where the pool's thread has to wait when it starts.
    pub(crate) fn install(&self, builder: &mut Builder) -> Arc<Entrance> {
        builder.max_blocking_threads(1);
        Arc::clone(&self.entrance)
    }

    /// Runs the closures that are queued, in their order.
    ///
    /// # Panics
    /// If they do not return. That is no failure of the node, so it ends the test.
    pub(crate) fn run_queued(&self, runtime: &Handle) {
        let entrance = Arc::clone(&self.entrance);
        runtime.spawn_blocking(move || entrance.wait());

        let step = SuspendedStep::take().expect("a simulated node runs in steps");
        let opening = Opening { step, is_silenced: maelstrom::__private::is_silenced() };
        self.opening.send(opening).expect("the gate keeps its entrance");

        // Second by second, so that the time for which the process is suspended counts as one.
        let mut wait = Wait::default();
        while wait.time() < MAX_TIME {
            match self.returned.recv_timeout(SECOND) {
                Ok(step) => return step.resume(),
                Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => {}
            }
            wait.add(SECOND, &|| Activity::of(self.entrance.folder.get()?.as_ref()?));
        }

        panic!(
            "the node can't be simulated: a closure of `spawn_blocking` has not returned within {} s. In a \
             simulation, tasks and other closures wait for it, so it must not wait for them, as `blocking_recv` and \
             `block_on` do",
            MAX_TIME.as_secs()
        );
    }
}

impl Entrance {
    /// Returns the step to the node if this thread has it, and waits for the next.
    pub(crate) fn wait(&self) {
        self.folder.get_or_init(|| fs::canonicalize("/proc/thread-self").ok());

        if let Some(step) = SuspendedStep::take() {
            // The node may have given up waiting.
            let _ = self.returned.send(step);
        }

        if let Ok(opening) = self.opening.lock().unwrap_or_else(PoisonError::into_inner).recv() {
            Panics::set_quiet(opening.is_silenced);
            opening.step.resume();
        }
    }
}

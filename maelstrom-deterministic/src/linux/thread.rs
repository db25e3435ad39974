//! Threads that take turns with their owner. They are there for their thread-local values, not for concurrency.

use std::{
    cell::OnceCell,
    marker::PhantomData,
    mem,
    panic::{self, AssertUnwindSafe},
    sync::{Arc, Condvar, Mutex, PoisonError},
    thread::{self, JoinHandle},
    time::Duration,
};

use maelstrom::driver_api::own_time::{Helper, thread_cpu_time};

use super::budget::CountedThread;

/// The size of the stack of a main thread, on which a node runs as a program. Only what is used takes memory.
const STACK_BYTES: usize = 8 << 20;
/// A thread tells its CPU time once in this many turns, and at its end, since that takes a system call.
const TURNS_PER_READING: u64 = 16;

thread_local! {
    /// A thread's locals are destroyed in the reverse order of their first use, and it uses this one before any work.
    static LAST_LOCAL: OnceCell<ExitGate> = const { OnceCell::new() };
}

/// The threads of one node. The newest runs the owner's work while the owner waits. None ends before all do.
pub(super) struct BorrowedThreads {
    /// Oldest first. There is at least one.
    threads: Vec<BorrowedThread>,
    /// The threads' locals may share an `Rc` with the owner's values, or point into its locals, so the owner must not change.
    _not_send: PhantomData<*const ()>,
}

struct BorrowedThread {
    handoff: Arc<Handoff>,
    handle: JoinHandle<()>,
    /// Counts this thread's work towards its owner's budgets.
    helper: Helper,
    _counted: CountedThread,
}

/// What a thread and its owner pass to each other. A channel would wake them by `unpark`, which the work could notice.
#[derive(Default)]
struct Handoff {
    turn: Mutex<Option<Turn>>,
    passed: Condvar,
}

enum Turn {
    Work(Work),
    DestroyLocals,
    Exit,
    /// The answer to `Work` and to `DestroyLocals`, now and then with the thread's CPU time.
    Done(thread::Result<()>, Option<Duration>),
}

/// Holds a thread between the destructors of its locals and its exit, which frees their memory.
struct ExitGate(Arc<Handoff>);

/// A closure of the owner, without its lifetime.
struct Work(&'static mut dyn FnMut());

// SAFETY: the closure may reach values that are not `Send`. Such a value relies on what one thread gives it, and the owner
// and its threads together give the same:
//
// 1. No access is concurrent, as `Rc` and `RefCell` need. A thread runs code that can reach such values, the destructors
//    of its locals included, only while the owner is blocked in `run` or `drop` for that one thread. The mutex or the
//    join orders the accesses. The owner is not `Send`, so the same holds among all threads of one owner.
// 2. A pointer into the locals of one of these threads stays valid, as `ThreadRng` of `rand` 0.7 needs. No local is
//    destroyed before `drop`, which the engine reaches after it has dropped the node's state, tasks, events and
//    configuration. What is left then is in the threads' own locals, and all their destructors run before the memory of
//    any is freed. A program's caller can share values with the node, so there `drop` is never reached (`program.rs`).
//    What else leaves a node is `Send`: messages, records, errors and the payloads of panics.
// 3. A pointer into the owner's locals stays valid, since these threads run only while the owner waits for them.
//
// Two things are beyond this, since a test reads nodes on its own thread; `docs/guide/determinism.md` names them. Code that
// reads a node there could move a pointer out of it, into a `thread_local!` or another node. And a type could assume
// without a check that the locals of the current thread are those of the thread that made it. The argument also needs the
// engine as the owner, and not another caller of the hidden `Interceptor::spawn`.
unsafe impl Send for Work {}

impl BorrowedThreads {
    /// Starts the first thread.
    pub(super) fn spawn() -> Self {
        Self { threads: vec![BorrowedThread::spawn()], _not_send: PhantomData }
    }

    /// Starts a thread for all further work.
    pub(super) fn switch_to_new(&mut self) {
        self.threads.push(BorrowedThread::spawn());
    }

    pub(super) fn count(&self) -> usize {
        self.threads.len()
    }

    /// Calls `work` on the newest thread, and waits for it. Its panic continues here.
    pub(super) fn run(&mut self, work: &mut dyn FnMut()) {
        let thread = self.threads.last().expect("there is at least one thread");

        // SAFETY: this only extends the lifetime. The thread has given up the reference when it passes `Done`, and this
        // function neither returns nor unwinds before it has taken that.
        let work = unsafe { mem::transmute::<&mut dyn FnMut(), &'static mut dyn FnMut()>(work) };

        if let Err(panic) = thread.ask(Turn::Work(Work(work))) {
            panic::resume_unwind(panic);
        }
    }
}

impl Drop for BorrowedThreads {
    fn drop(&mut self) {
        // Newest first, as on a single thread.
        for thread in self.threads.iter().rev() {
            // A destructor that panics aborts the process.
            let _ = thread.ask(Turn::DestroyLocals);
        }

        for thread in self.threads.drain(..).rev() {
            thread.handoff.pass(Turn::Exit);
            // Panics of the work were passed on already.
            let _ = thread.handle.join();
        }
    }
}

impl BorrowedThread {
    /// Starts a thread, which inherits the capture of a test's output.
    fn spawn() -> Self {
        let handoff = Arc::<Handoff>::default();
        let shared = Arc::clone(&handoff);

        // Messages of panics show the name, which is that of the test.
        let name = thread::current().name().unwrap_or("node").to_owned();
        let handle = thread::Builder::new().name(name).stack_size(STACK_BYTES).spawn(move || serve(shared));
        let handle = handle.unwrap_or_else(|error| panic!("the thread of a node can't be started: {error}"));

        Self { handoff, handle, helper: Helper::default(), _counted: CountedThread::new() }
    }

    /// Passes a turn to the thread, and waits for its answer.
    fn ask(&self, turn: Turn) -> thread::Result<()> {
        self.handoff.pass(turn);
        let Turn::Done(result, cpu_time) = self.handoff.take(|turn| matches!(turn, Turn::Done(..))) else {
            unreachable!("only an answer is taken")
        };

        if let Some(cpu_time) = cpu_time {
            self.helper.charge(cpu_time);
        }
        result
    }
}

impl Drop for ExitGate {
    fn drop(&mut self) {
        self.0.pass(Turn::Done(Ok(()), Some(thread_cpu_time())));
        self.0.take(|turn| matches!(turn, Turn::Exit));
    }
}

impl Handoff {
    fn pass(&self, turn: Turn) {
        *self.turn.lock().unwrap_or_else(PoisonError::into_inner) = Some(turn);
        self.passed.notify_one();
    }

    /// Waits for a turn that is meant for this thread.
    fn take(&self, is_mine: fn(&Turn) -> bool) -> Turn {
        let mut turn = self.turn.lock().unwrap_or_else(PoisonError::into_inner);
        loop {
            if let Some(turn) = turn.take_if(|turn| is_mine(turn)) {
                return turn;
            }
            turn = self.passed.wait(turn).unwrap_or_else(PoisonError::into_inner);
        }
    }
}

fn serve(handoff: Arc<Handoff>) {
    LAST_LOCAL.with(|gate| {
        gate.get_or_init(|| ExitGate(Arc::clone(&handoff)));
    });

    let mut turns = 0_u64;
    while let Turn::Work(Work(work)) = handoff.take(|turn| !matches!(turn, Turn::Done(..))) {
        let result = panic::catch_unwind(AssertUnwindSafe(work));

        turns += 1;
        handoff.pass(Turn::Done(result, turns.is_multiple_of(TURNS_PER_READING).then(thread_cpu_time)));
    }
}

//! For hosts: the state machine that runs a node, without doing any I/O.
//!
//! Programs use [`run`](crate::run), and tests a [`TestNode`](crate::testing::TestNode). This module is for other
//! hosts, such as a simulation.

// `interception.rs` runs the steps of a node through an `Interceptor`, and `observation.rs` tells the model checker what they
// have used. `status.rs` asks a node for its status. `coverage.rs` lists the handlers that a node declares.
// `links.rs` sends and receives reliable messages. `embedded.rs` drives tokio within a node.

mod backlog;
pub(crate) mod cluster_startup;
mod coverage;
mod debug_text;
pub(crate) mod embedded;
pub(crate) mod event_fields;
mod fingerprint;
mod input;
pub(crate) mod interception;
mod lifecycle;
mod links;
pub(crate) mod observation;
mod options;
mod output;
mod runtime;
mod stable_hasher;
mod status;
mod stopwatch;
mod tasks;

use std::{
    cell::RefCell,
    fmt,
    panic::{AssertUnwindSafe, catch_unwind},
    rc::Rc,
    str::Utf8Error,
    sync::Arc,
    time::Duration,
};

use smol_str::format_smolstr;

#[doc(hidden)]
pub use self::coverage::{DeclaredHandler, UnrunHandlers};
#[doc(hidden)]
pub use self::interception::{Interception, NodeThread, Surroundings};
#[doc(hidden)]
pub use self::observation::{RuntimeHashes, StateHash, StepUses};
#[doc(hidden)]
pub use self::status::StatusWatch;
use self::{embedded::Embedding, links::Links};
pub(crate) use self::{fingerprint::KeptValue, options::Waker, runtime::Runtime};
pub use self::{
    interception::Interceptor,
    options::EngineOptions,
    output::{Failure, LogLine, Output, OutputLine},
    stopwatch::{BlockingHandler, Stopwatch},
};
use crate::{
    context::{Context, InjectedEvents, Injector, Shared, Timers},
    error::Result,
    logging::Scope,
    node::Node,
    part,
    storage::{Owner, Storage},
    task::Executor,
    wire::{NodeId, RawMessage},
};

/// Runs one node as a deterministic state machine.
///
/// Its host passes in input and the time, which counts from zero, and takes the output. The engine has no clock, random
/// source or thread of its own. A host
/// - calls [`receive`](Self::receive) for each line of input, and [`advance`](Self::advance) at the
///   [`deadline`](Self::deadline);
/// - after each step calls [`take_output`](Self::take_output), makes the [stored](crate::storage) records durable, and
///   then sends the messages.
///
/// ```
/// use std::time::Duration;
/// use maelstrom::engine::{Engine, EngineOptions, Output};
///
/// #[derive(Default)]
/// struct Echo;
///
/// #[maelstrom::node]
/// impl Echo {
///     #[rpc(reply(echo))]
///     fn echo<'m>(&self, echo: &'m str) -> &'m str { echo }
/// }
///
/// let mut engine = Engine::<Echo>::new((), EngineOptions::new(7));
/// let (mut output, now) = (Output::default(), Duration::ZERO);
/// engine.receive(now, br#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#);
/// engine.receive(now, br#"{"src":"c1","dest":"n1","body":{"type":"echo","msg_id":2,"echo":"hi"}}"#);
/// engine.take_output(&mut output);
/// assert_eq!(
///     output.messages().last().unwrap().1,
///     r#"{"src":"n1","dest":"c1","body":{"type":"echo_ok","echo":"hi","msg_id":1,"in_reply_to":2}}"#,
/// );
/// ```
pub struct Engine<N: Node> {
    shared: Rc<Shared<N>>,
    timers: Rc<Timers<N::Event>>,
    phase: Phase<N>,
    /// `None` until `init` has been handled, and while it is lent to tasks. The box makes lending cheap.
    state: Option<Box<N::State>>,
    storage_owner: Option<Owner>,
    /// The input lines that arrived before `init` was handled, with their numbers.
    queue: Vec<(u64, Box<str>)>,
    /// Contexts only queue tasks for it, and never own it.
    executor: Executor,
    pub(crate) lines_received: u64,
    outcome: Option<Result<()>>,
    /// Only a node that runs tokio has one.
    embedding: Option<Box<Embedding>>,
    /// Only a node whose calls to the system are intercepted has one. It is the last field, so that its threads outlive
    /// all that may point into their locals.
    sandbox: Option<Box<interception::Sandbox>>,
}

enum Phase<N: Node> {
    AwaitingInit(N::Config),
    /// `#[init]` is pending.
    Initializing {
        state: TaskResult<N::State>,
        ctx: Context<N>,
    },
    Running,
    /// The input has ended, and tasks may finish.
    ShuttingDown {
        result: TaskResult<()>,
        deadline: Duration,
    },
    Stopped,
}

/// The result of a task, once it has completed.
type TaskResult<T> = Rc<RefCell<Option<Result<T>>>>;

impl<N: Node> Engine<N> {
    /// Returns an engine that waits for `init`.
    pub fn new(config: N::Config, mut options: EngineOptions) -> Self {
        let storage_owner = options.storage_owner.take();
        let embedding = Embedding::of::<N>(options.seed);
        let timers = Rc::new(Timers::new(Rc::new(Runtime::new(options))));
        let shared = Shared::new(&timers);
        Self {
            executor: Executor::new(Arc::clone(&shared.runtime.waker)),
            shared,
            timers,
            lines_received: 0,
            phase: Phase::AwaitingInit(config),
            state: None,
            storage_owner,
            queue: Vec::new(),
            outcome: None,
            embedding,
            sandbox: None,
        }
    }

    /// Handles one line of input, with or without its newline. A line of more than 64 MiB is logged and ignored, so a
    /// host need not read more of it.
    pub fn receive(&mut self, now: Duration, line: &[u8]) {
        self.receive_line(now, line, str::from_utf8(line));
    }

    /// Like [`receive`](Self::receive), without checking again that the line is UTF-8.
    pub fn receive_str(&mut self, now: Duration, line: &str) {
        self.receive_line(now, line.as_bytes(), Ok(line));
    }

    fn receive_line(&mut self, now: Duration, line: &[u8], text: Result<&str, Utf8Error>) {
        if self.sandbox.is_some() {
            return self.in_sandbox(now, |engine| engine.receive_line(now, line, text));
        }
        if self.is_outside_embedded() {
            return self
                .in_embedded(Some(self.lines_received), |engine| engine.receive_line(now, line, text));
        }
        let _logging = Scope::enter(&self.shared.runtime);
        self.runtime().set_now(now);
        let number = self.lines_received;
        self.lines_received += 1;
        if let Some(fingerprints) = self.runtime().fingerprints()
            && !fingerprints.observation.is_active()
        {
            *self.runtime().rng().borrow_mut() = fingerprints.rng_for(line);
        }
        self.handle_line(number, line, text);
    }

    fn handle_line(&mut self, number: u64, line: &[u8], text: Result<&str, Utf8Error>) {
        if self.outcome.is_some() {
            return;
        }
        let previous = self.runtime().handled.replace(Some(number));
        let mut message = RawMessage::empty();
        if let Some(text) = self.runtime().read_line(line, text, &mut message) {
            self.handle_message(&mut message, number, text);
            self.begin_handlers();
        }
        self.run_tasks();
        self.runtime().handled.set(previous);
    }

    /// Advances the clock, and handles timers that are due and injected events. New ones for the same time are left for
    /// the next call, so that input is not blocked.
    pub fn advance(&mut self, now: Duration) {
        if self.sandbox.is_some() {
            return self.in_sandbox(now, |engine| engine.advance(now));
        }
        if self.is_outside_embedded() {
            return self.in_embedded(None, |engine| engine.advance(now));
        }
        let _logging = Scope::enter(&self.shared.runtime);
        self.runtime().set_now(now);
        if self.outcome.is_some() {
            return;
        }

        if let Phase::Running = self.phase {
            if self.runtime().uses_injectors.get() {
                self.handle_injected_events();
            }
            let next_id = self.timers.next_id();
            while let Some(event) = self.timers.pop_due(next_id) {
                self.handle_event(event);
            }
        }
        self.runtime().sleepers.wake(now);
        self.runtime().time_out_batches();
        self.run_tasks();
    }

    fn handle_injected_events(&mut self) {
        while let Some(event) = self.shared.inbox.pop() {
            self.handle_event(event);
        }
        for events in self.runtime().part_events() {
            events.deliver();
        }
    }

    /// Handles an event immediately.
    pub fn inject(&mut self, now: Duration, event: N::Event) {
        if self.is_outside_embedded() {
            return self.in_embedded(None, |engine| engine.inject(now, event));
        }
        let _logging = Scope::enter(&self.shared.runtime);
        self.runtime().set_now(now);
        self.handle_event(event);
        self.run_tasks();
    }

    /// Sets the node's wall clock, which a simulation may make wrong: the Unix time at the engine's time zero, as in
    /// [`EngineOptions::unix_epoch`]. Only [`Context::unix_time`] and [`Context::ulid`] use it; timers,
    /// [`Context::now`] and log lines do not.
    pub fn set_unix_epoch(&mut self, unix_epoch: Duration) {
        self.runtime().unix_epoch.set(unix_epoch);
    }

    /// Replaces the seed of the node's random generator, so that a simulation can continue a run in another way.
    pub fn reseed(&mut self, seed: u64) {
        self.runtime().rng().replace(rand::SeedableRng::seed_from_u64(seed));
        if let Some(sandbox) = &mut self.sandbox {
            sandbox.reseed(seed);
        }
    }

    /// Moves the output since the last call into `output`, whose previous content is dropped.
    pub fn take_output(&mut self, output: &mut Output) {
        self.runtime().take_output(output);
    }

    /// Returns the size of the messages in the output, in bytes.
    pub fn output_len(&self) -> usize {
        self.runtime().output.borrow().bytes.len()
    }

    /// Returns the approximate size of the records in the output, in bytes.
    pub(crate) fn writes_len(&self) -> usize {
        self.runtime().output.borrow().writes_len
    }

    /// Returns when to call [`advance`](Self::advance) next, if nothing is received before.
    pub fn deadline(&self) -> Option<Duration> {
        if self.outcome.is_some() {
            return None;
        }
        if self.executor.is_ready() {
            return Some(self.runtime().now());
        }
        let pending = self.runtime().sleepers.deadline().into_iter().chain(self.runtime().startup.deadline());
        let pending = pending.chain(self.runtime().links.deadline(self.runtime().now()));
        let embedding = self.embedding.as_ref().filter(|_| self.is_outside_embedded());
        let pending = pending.chain(embedding.and_then(|embedding| embedding.deadline(self.runtime().now())));
        match &self.phase {
            Phase::Running if self.has_injected_events() => Some(self.runtime().now()),
            Phase::Running => pending.chain(self.timers.deadline()).min(),
            Phase::ShuttingDown { deadline, .. } => pending.chain([*deadline]).min(),
            Phase::Initializing { .. } => pending.min(),
            Phase::AwaitingInit(_) | Phase::Stopped => None,
        }
    }

    /// Returns how the node ended, or `None` if it has not: after [`shutdown`](Self::shutdown), which may take up to a
    /// second, or with an error if `#[init]` failed.
    pub fn outcome(&self) -> Option<&Result<()>> {
        self.outcome.as_ref()
    }

    /// Returns the node's name, or `None` before `init`.
    pub fn id(&self) -> Option<&NodeId> {
        self.runtime().id()
    }

    /// Returns the node's state, or `None` before `init` has been handled.
    pub fn state(&self) -> Option<&N::State> {
        self.state.as_deref()
    }

    /// Returns the node's state as text, if it implements [`Debug`](fmt::Debug) and `init` has been handled.
    pub fn debug_state(&self) -> Option<String> {
        Some(format!("{:?}", N::debug(self.state()?)?))
    }

    /// Like [`state`](Self::state), mutable.
    pub fn state_mut(&mut self) -> Option<&mut N::State> {
        self.state.as_deref_mut()
    }

    /// Returns the node's storage. Writes count as the node's own.
    pub fn storage(&self) -> Storage<'_> {
        self.runtime().storage()
    }

    /// Returns a handle for other threads to inject events.
    pub fn injector(&self) -> Injector<N::Event> {
        self.shared.injector()
    }

    /// Returns whether another thread may inject an event or wake a task. If not, a host need not wait for its waker.
    pub fn has_injectors(&self) -> bool {
        self.shared.has_injectors()
            || self.runtime().part_events().iter().any(|events| events.has_injectors())
            || !self.executor.tasks.is_empty()
            || self.is_outside_embedded()
    }

    fn has_injected_events(&self) -> bool {
        self.runtime().uses_injectors.get()
            && (!self.shared.inbox.is_empty() || self.runtime().has_part_events())
    }

    /// Returns the context for a message from `sender`; `request` is its `msg_id` if it expects a reply.
    pub(crate) fn context(&self, sender: NodeId, request: Option<u64>) -> Context<N> {
        Context::new(&self.shared, sender, request)
    }

    pub(crate) fn runtime(&self) -> &Runtime {
        &self.shared.runtime
    }

    fn handle_message(&mut self, message: &mut RawMessage<'_>, number: u64, line: &str) {
        if let Some(in_reply_to) = message.body.in_reply_to {
            self.runtime().calls.complete(in_reply_to, message, line);
            if let Some(fingerprints) = self.runtime().fingerprints() {
                fingerprints.replied(in_reply_to);
            }
            return;
        }
        if message.kind() == "init" {
            self.handle_init(message);
            return;
        }
        self.runtime().finish_startup();
        match (&self.phase, self.state.as_deref_mut()) {
            (Phase::Running, Some(state)) if Links::handles(message.kind()) => {
                let shared = &self.shared;
                let mut handle =
                    |message: &mut RawMessage<'_>, bytes| Self::dispatch(shared, state, message, bytes);
                shared.runtime.receive_on_link(message, &mut handle);
            }
            (Phase::Running, Some(state)) => Self::dispatch(&self.shared, state, message, line.len()),
            (Phase::AwaitingInit(_) | Phase::Initializing { .. }, _) => self.enqueue(message, number, line),
            (Phase::Running | Phase::ShuttingDown { .. } | Phase::Stopped, _) => {}
        }
    }

    /// Runs the handler of a message, whose text has this length.
    #[inline]
    fn dispatch(shared: &Rc<Shared<N>>, state: &mut N::State, message: &mut RawMessage<'_>, bytes: usize) {
        shared.runtime.handled_bytes.set(bytes);
        let ctx = Context::new(shared, message.src.clone(), message.body.msg_id);
        let result = catch_unwind(AssertUnwindSafe(|| part::receive::<N>(state, &ctx, message)));
        ctx.finish(result, &|| format!("handling `{}` from {}", message.kind(), message.src));
        shared.runtime.handler_returned(format_args!("`{}`", message.kind()));
    }

    /// Keeps a message until `init` has been handled, if there is room.
    fn enqueue(&mut self, message: &RawMessage<'_>, number: u64, line: &str) {
        if self.runtime().admit_before_init(message, line.len()) {
            self.queue.push((number, line.into()));
        }
    }

    fn handle_event(&mut self, event: N::Event) {
        let (Phase::Running, Some(state)) = (&self.phase, self.state.as_deref_mut()) else { return };
        // The handler takes the event.
        let name = format_smolstr!("{event:?}");
        self.shared.runtime.mix(&name);
        let ctx = Context::new(&self.shared, self.shared.runtime.identity().id.clone(), None);
        let result = catch_unwind(AssertUnwindSafe(|| N::event(state, &ctx, event)));
        ctx.finish(result, &|| format!("handling the event {name}"));
        self.runtime().handler_returned(EventName(&name));
        self.begin_handlers();
    }

    fn stop(&mut self, outcome: Result<()>) {
        // The locals of a task may use its handle when they are dropped.
        self.shared.place.lend(&mut self.state, || {
            self.executor.tasks.clear();
            self.shared.runtime.clear_tasks();
        });
        self.shared.inbox.close();
        self.runtime().part_events().iter().for_each(|events| events.close());
        self.outcome = Some(outcome);
    }

    /// Drops the node's state, its tasks and its timers.
    fn release(&mut self) {
        let _logging = Scope::enter(&self.shared.runtime);
        // Contexts, timers and injectors that outlive the engine must not keep anything of the node alive.
        self.stop(Ok(()));
        self.phase = Phase::Stopped;
        self.state = None;
        self.timers.clear();
    }
}

impl<N: Node> Drop for Engine<N> {
    fn drop(&mut self) {
        self.release_in_sandbox();
    }
}

impl<N: Node> fmt::Debug for Engine<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Engine")
            .field("id", &self.id())
            .field("now", &self.runtime().now())
            .field("deadline", &self.deadline())
            .field("tasks", &self.executor.tasks.len())
            .field("calls", &self.runtime().calls.len())
            .field("sleepers", &self.runtime().sleepers.len())
            .field("outcome", &self.outcome)
            .finish_non_exhaustive()
    }
}

/// Names the handler of an event, given its `Debug` text. Observers seldom ask for the name.
struct EventName<'e>(&'e str);

impl fmt::Display for EventName<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let variant = self.0.split(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap_or_default();
        write!(f, "the event `{variant}`")
    }
}

//! Tests of a single node in process, without a network, a clock or threads.
//!
//! A [`TestNode`] runs a node on the same engine as a program does. The test sends requests, reads replies and sent
//! messages, and advances the time. A panic in a handler makes the test panic.
//!
//! ```
//! use std::{collections::BTreeSet, time::Duration};
//! use maelstrom::{Context, testing::{TestNode, json}};
//!
//! #[derive(Default)]
//! struct Gossip { seen: BTreeSet<u64> }
//!
//! #[maelstrom::node]
//! impl Gossip {
//!     #[rpc]
//!     fn broadcast(&mut self, message: u64) { self.seen.insert(message); }
//!
//!     #[message]
//!     fn gossip(&mut self, seen: &BTreeSet<u64>) { self.seen.extend(seen); }
//!
//!     #[every(300ms)]
//!     fn spread(&self, ctx: &Context<Self>) { ctx.peers(ctx.others()).gossip(&self.seen); }
//! }
//!
//! let mut node = TestNode::<Gossip>::new("n1", ["n1", "n2"]);
//! let reply = node.request(json!({"type": "broadcast", "message": 7})).unwrap();
//! assert_eq!(reply, json!({"type": "broadcast_ok"}));
//!
//! node.advance(Duration::from_millis(300));
//! let sent = node.sent();
//! assert_eq!(sent[0].dest, "n2");
//! assert_eq!(sent[0].body.payload, json!({"type": "gossip", "seen": [7]}));
//! ```
//!
//! [`TestNode::run`] does the same in the node's own types, without JSON. Handlers are ordinary methods, so a test can
//! also call them directly. [`TestNode::context`] returns a context for them.

mod participant;

use std::{fmt, panic::resume_unwind, pin::pin, task::Poll, time::Duration};

use serde::Serialize;
pub use serde_json::{Value, json};

pub use self::participant::Participant;
use crate::{
    __private::Embedded,
    context::{Context, Injector},
    engine::{Engine, EngineOptions, Failure, LogLine, Output},
    error::{Error, Result},
    node::Node,
    storage::{Batch, Storage},
    wire::{Body, Message, NodeId},
};

/// The sender of [`TestNode::request`].
const CLIENT: &str = "c1";

/// The time cannot advance if the engine's deadline has not changed after this many steps.
const MAX_STEPS_AT_ONE_TIME: u32 = 10_000;

/// A node in process.
pub struct TestNode<N: Node> {
    engine: Engine<N>,
    /// Incremented at each restart.
    seed: u64,
    next_msg_id: u64,
    output: Output,
    writes: Batch,
    sent: Vec<Message<Value>>,
    replies: Vec<Message<Value>>,
    logs: Vec<LogLine>,
    /// `None` if a failure makes the test panic.
    failures: Option<Vec<Failure>>,
    caller: Option<Caller>,
}

/// The client of [`TestNode::run`], while it runs.
struct Caller {
    id: NodeId,
    /// The messages to it, as text: a [`Value`] would round large integers.
    inbox: Vec<String>,
}

/// A request sent with [`TestNode::start_request`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestId(u64);

impl<N: Node<Config = ()>> TestNode<N> {
    /// Returns a node after `init`, in a cluster of these nodes.
    ///
    /// # Panics
    /// If `#[init]` fails.
    pub fn new<I>(id: impl Into<NodeId>, node_ids: I) -> Self
    where
        I: IntoIterator,
        I::Item: Into<NodeId>,
    {
        Self::with_seed((), 0, id, node_ids)
    }

    /// Crashes and restarts the node. Only its [storage](Self::storage) survives. It handles `init` again if it did so
    /// before. The engine's time starts at zero again, but the wall clock continues.
    ///
    /// ```
    /// # use maelstrom::{Context, Result, testing::{TestNode, json}};
    /// # struct Counter { total: u64 }
    /// # #[maelstrom::node]
    /// # impl Counter {
    /// #     #[init]
    /// #     fn new(ctx: &Context<Self>) -> Result<Self> {
    /// #         Ok(Counter { total: ctx.storage().get("total")?.unwrap_or_default() })
    /// #     }
    /// #     #[rpc(reply(total))]
    /// #     fn add(&mut self, ctx: &Context<Self>, delta: u64) -> Result<u64> {
    /// #         self.total += delta;
    /// #         ctx.storage().put("total", &self.total)?;
    /// #         Ok(self.total)
    /// #     }
    /// # }
    /// let mut node = TestNode::<Counter>::new("n1", ["n1"]);
    /// node.request(json!({"type": "add", "delta": 5})).unwrap();
    /// node.restart();
    /// assert_eq!(node.state().total, 5);
    /// ```
    ///
    /// # Panics
    /// If `#[init]` fails.
    pub fn restart(&mut self) {
        self.restart_with(());
    }
}

impl<N: Node> TestNode<N> {
    /// Like [`new`](TestNode::new), with a configuration for `#[init]`, and a seed for the node's random generator.
    ///
    /// # Panics
    /// If `#[init]` fails.
    pub fn with_seed<I>(config: N::Config, seed: u64, id: impl Into<NodeId>, node_ids: I) -> Self
    where
        I: IntoIterator,
        I::Item: Into<NodeId>,
    {
        let mut node = Self::before_handshake(config, seed);
        node.init(&id.into(), node_ids.into_iter().map(Into::into).collect());
        node
    }

    /// Like [`restart`](TestNode::restart), with a configuration for `#[init]`.
    ///
    /// # Panics
    /// If `#[init]` fails.
    pub fn restart_with(&mut self, config: N::Config) {
        self.collect_output();
        let runtime = self.engine.runtime();
        let identity = runtime.id().cloned().map(|id| (id, runtime.identity().node_ids.clone()));
        // With the same seed, the node would draw the same ids again.
        self.seed = self.seed.wrapping_add(1);
        let options = EngineOptions::new(self.seed)
            .unix_epoch(runtime.unix_time())
            .stored(self.storage().snapshot().clone());
        self.engine = Engine::new(config, options);
        if let Some((id, node_ids)) = identity {
            self.init(&id, node_ids);
        }
    }

    fn init(&mut self, id: &NodeId, node_ids: Vec<NodeId>) {
        if let Err(error) = self.request(json!({"type": "init", "node_id": id, "node_ids": node_ids})) {
            panic!("`init` failed: {error:?}");
        }
    }

    /// Returns a node before `init`, with this seed for its random generator.
    ///
    /// # Panics
    /// If the node runs tokio, which only a simulation can give a virtual clock.
    pub fn before_handshake(config: N::Config, seed: u64) -> Self {
        if let Some(embedded) = Embedded::of::<N>() {
            let remedy = "a `TestNode` can't do that, so use a `Simulation` with a `scenario`";
            panic!("{}", embedded.without_interception(remedy));
        }

        Self {
            engine: Engine::new(config, EngineOptions::new(seed)),
            seed,
            next_msg_id: 1,
            output: Output::default(),
            writes: Batch::default(),
            sent: Vec::new(),
            replies: Vec::new(),
            logs: Vec::new(),
            failures: None,
            caller: None,
        }
    }

    /// Collects panics and messages that cannot be serialized for [`failures`](Self::failures). By default the test
    /// panics.
    #[must_use]
    pub fn allow_failures(mut self) -> Self {
        self.failures = Some(Vec::new());
        self
    }

    /// Runs a client that calls the node in its own types, and returns the client's result. Time advances while the
    /// client waits.
    ///
    /// ```
    /// # use maelstrom::testing::TestNode;
    /// # #[derive(Default)]
    /// # struct Counter { total: u64 }
    /// # #[maelstrom::node]
    /// # impl Counter {
    /// #     #[rpc(reply(total))]
    /// #     fn add(&mut self, delta: u64) -> u64 { self.total += delta; self.total }
    /// # }
    /// let mut node = TestNode::<Counter>::new("n1", ["n1"]);
    /// let total = node.run(async |counter| {
    ///     counter.add(3).await?;
    ///     counter.add(4).await
    /// });
    /// assert_eq!(total.unwrap(), 7);
    /// ```
    ///
    /// No other node answers meanwhile: test a handler that waits for one with [`start_request`](Self::start_request)
    /// and [`answer`](Self::answer), or in a simulated cluster.
    ///
    /// # Panics
    /// Before `init`, and in a livelock: see [`advance`](Self::advance).
    pub fn run<T>(&mut self, client: impl AsyncFnOnce(N::Client<'_, NodeId>) -> T) -> T {
        let node = self.engine.id().cloned().expect("`init` has named the node");
        // A new name for each client, so that none gets a late reply to another.
        let id = NodeId::from(format!("c{}", self.next_msg_id));
        self.next_msg_id += 1;
        let (mut engine, ctx) = Participant::start(&id, std::slice::from_ref(&node), EngineOptions::new(0));
        engine.advance(self.now());
        let mut client = pin!(client(ctx.peer_as::<N>(node)));
        let mut output = Output::default();
        self.caller = Some(Caller { id, inbox: Vec::new() });

        loop {
            let result = Participant::poll(client.as_mut());
            engine.take_output(&mut output);
            if result.is_ready() {
                // What the client's last messages cause is left for `sent`.
                self.caller = None;
            }
            output.messages().for_each(|(_, line)| self.receive_line(line));
            if let Poll::Ready(result) = result {
                return result;
            }
            let replies =
                self.caller.as_mut().map(|caller| std::mem::take(&mut caller.inbox)).unwrap_or_default();
            if replies.is_empty() {
                let deadlines = self.engine.deadline().into_iter().chain(engine.deadline());
                let next = deadlines.min().expect("a client waits for a reply or for a time");
                self.advance(next.saturating_sub(self.now()));
                engine.advance(self.now());
            }
            for line in replies {
                engine.receive(self.now(), line.as_bytes());
            }
        }
    }

    /// Sends a request from a client, and returns the payload of the reply.
    ///
    /// # Errors
    /// An error reply.
    ///
    /// # Panics
    /// If the node does not reply immediately: use [`start_request`](Self::start_request) for handlers that wait.
    pub fn request(&mut self, payload: impl Serialize) -> Result<Value> {
        let request = self.start_request(CLIENT, payload);
        self.reply(request).expect("no reply yet: use `start_request` and `reply` for a handler that waits")
    }

    /// Sends a request from any node or client. [`reply`](Self::reply) returns its reply.
    pub fn start_request(&mut self, from: impl Into<NodeId>, payload: impl Serialize) -> RequestId {
        let id = self.next_msg_id;
        self.next_msg_id += 1;
        self.deliver(from.into(), Some(id), payload);
        RequestId(id)
    }

    /// Removes and returns the payload of the reply to a request, or an error reply as an `Err`. Returns `None` if
    /// there is no reply yet.
    #[expect(clippy::missing_panics_doc, reason = "the node writes valid error replies")]
    pub fn reply(&mut self, request: RequestId) -> Option<Result<Value>> {
        let at = self.replies.iter().position(|reply| reply.body.in_reply_to == Some(request.0))?;
        let payload = self.replies.remove(at).body.payload;
        Some(if payload["type"] == "error" {
            Err(serde_json::from_value(payload).expect("an error reply can be deserialized"))
        } else {
            Ok(payload)
        })
    }

    /// Sends a one-way message.
    pub fn send(&mut self, from: impl Into<NodeId>, payload: impl Serialize) {
        self.deliver(from.into(), None, payload);
    }

    /// Replies to a request that the node has [`sent`](Self::sent), from its receiver.
    ///
    /// # Panics
    /// If the message is not a request: it has no `msg_id`.
    pub fn answer(&mut self, request: &Message<Value>, payload: impl Serialize) {
        let msg_id = request.body.msg_id.unwrap_or_else(|| {
            panic!("`{}` to {} is a one-way message, not a request", request.body.payload, request.dest)
        });
        let body = Body { msg_id: None, in_reply_to: Some(msg_id), payload };
        self.deliver_message(&Message { src: request.dest.clone(), dest: request.src.clone(), body });
    }

    /// Like [`answer`](Self::answer), with an error.
    ///
    /// # Panics
    /// If the message is not a request.
    pub fn answer_error(&mut self, request: &Message<Value>, error: &Error) {
        self.answer(request, error);
    }

    /// Sends a line of input, without its newline.
    pub fn receive_line(&mut self, line: impl AsRef<[u8]>) {
        self.engine.receive(self.now(), line.as_ref());
        self.collect_output();
    }

    /// Lets the node handle an event.
    pub fn inject(&mut self, event: N::Event) {
        self.engine.inject(self.now(), event);
        self.collect_output();
    }

    /// Advances the time. Timers that become due run in order, each at its own time.
    ///
    /// # Panics
    /// In a livelock: the node keeps setting timers without delay, or has a task that never waits.
    pub fn advance(&mut self, time: Duration) {
        let end = self.now() + time;
        self.run_while(|deadline, _| deadline <= end);
        self.engine.advance(end);
        self.collect_output();
    }

    /// Advances the engine from deadline to deadline, while the condition holds.
    fn run_while(&mut self, condition: impl Fn(Duration, &Engine<N>) -> bool) {
        let mut steps = 0;
        while let Some(deadline) = self.engine.deadline()
            && condition(deadline, &self.engine)
        {
            steps = if deadline > self.now() { 0 } else { steps + 1 };
            assert!(
                steps < MAX_STEPS_AT_ONE_TIME,
                "livelock at {:?}: the node keeps setting timers without delay, or has a task that never waits",
                self.now()
            );
            self.engine.advance(deadline.max(self.now()));
            self.collect_output();
        }
    }

    /// Ends the node's input, and advances the time until pending handlers have finished, at most by a second.
    ///
    /// # Errors
    /// If `#[init]` or `#[shutdown]` has failed.
    ///
    /// # Panics
    /// See [`advance`](Self::advance).
    pub fn shutdown(&mut self) -> Result<()> {
        self.engine.shutdown(self.now());
        self.collect_output();
        self.run_while(|_, engine| engine.outcome().is_none());
        self.engine.outcome().cloned().unwrap_or(Ok(()))
    }

    /// Removes and returns the messages that the node has sent, except replies to requests of the test.
    pub fn sent(&mut self) -> Vec<Message<Value>> {
        self.collect_output();
        std::mem::take(&mut self.sent)
    }

    /// Returns the node's storage, also before `init`. Writes count as the node's own.
    ///
    /// ```
    /// # use maelstrom::{Context, Result, testing::TestNode};
    /// # struct Counter { total: u64 }
    /// # #[maelstrom::node]
    /// # impl Counter {
    /// #     #[init]
    /// #     fn new(ctx: &Context<Self>) -> Result<Self> {
    /// #         Ok(Counter { total: ctx.storage().get("total")?.unwrap_or_default() })
    /// #     }
    /// #     #[rpc]
    /// #     fn ping(&self) {}
    /// # }
    /// let mut node = TestNode::<Counter>::new("n1", ["n1"]);
    /// assert_eq!(node.storage().get::<u64>("total").unwrap(), None);
    /// node.storage().put("total", &7).unwrap();
    /// node.restart();
    /// assert_eq!(node.state().total, 7);
    /// ```
    pub fn storage(&self) -> Storage<'_> {
        self.engine.storage()
    }

    /// Removes and returns the node's writes to its storage, in order.
    pub fn writes(&mut self) -> Batch {
        self.collect_output();
        std::mem::take(&mut self.writes)
    }

    /// Removes and returns the texts that the node has logged.
    pub fn logs(&mut self) -> Vec<String> {
        self.collect_output();
        std::mem::take(&mut self.logs).into_iter().map(|line| line.text).collect()
    }

    /// Removes and returns the failures, after [`allow_failures`](Self::allow_failures).
    pub fn failures(&mut self) -> Vec<Failure> {
        self.failures.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Returns the node's state.
    ///
    /// # Panics
    /// Before `init`.
    pub fn state(&self) -> &N::State {
        self.engine.state().expect("`init` has succeeded")
    }

    /// Returns the node's state, mutable.
    ///
    /// # Panics
    /// Before `init`.
    pub fn state_mut(&mut self) -> &mut N::State {
        self.engine.state_mut().expect("`init` has succeeded")
    }

    /// Returns the context of a one-way message from `sender`, for calling handlers directly. What they send through it
    /// is in [`sent`](Self::sent).
    pub fn context(&self, sender: impl Into<NodeId>) -> Context<N> {
        self.engine.context(sender.into(), None)
    }

    /// Returns a handle for other threads to inject events. The next [`advance`](Self::advance) handles them.
    pub fn injector(&self) -> Injector<N::Event> {
        self.engine.injector()
    }

    /// Returns the time since the node was started.
    pub fn now(&self) -> Duration {
        self.engine.runtime().now()
    }

    /// Returns when the next timer or pending handler is due.
    pub fn deadline(&self) -> Option<Duration> {
        self.engine.deadline()
    }

    fn deliver(&mut self, src: NodeId, msg_id: Option<u64>, payload: impl Serialize) {
        let dest = self.engine.id().cloned().unwrap_or_else(|| NodeId::from("n1"));
        self.deliver_message(&Message { src, dest, body: Body { msg_id, in_reply_to: None, payload } });
    }

    fn deliver_message(&mut self, message: &Message<impl Serialize>) {
        let line = serde_json::to_string(message).expect("the payload serializes as a JSON object");
        self.receive_line(line);
    }

    fn collect_output(&mut self) {
        self.engine.take_output(&mut self.output);
        for (dest, line) in self.output.messages() {
            if let Some(caller) = self.caller.as_mut().filter(|caller| caller.id == *dest) {
                caller.inbox.push(line.to_owned());
                continue;
            }

            let message: Message<Value> = serde_json::from_str(line).expect("the engine writes messages");
            let is_reply = message.body.in_reply_to.is_some_and(|id| id < self.next_msg_id);
            if is_reply { self.replies.push(message) } else { self.sent.push(message) }
        }
        self.writes.append(&mut self.output.writes);
        self.logs.append(&mut self.output.logs);
        for failure in self.output.failures.drain(..) {
            match (&mut self.failures, failure.panic) {
                (Some(failures), panic) => failures.push(Failure { panic, ..failure }),
                (None, Some(panic)) => resume_unwind(panic),
                (None, None) => panic!("the node failed while {}: {}", failure.doing, failure.text),
            }
        }
    }
}

impl<N: Node> fmt::Debug for TestNode<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TestNode").field("engine", &self.engine).finish_non_exhaustive()
    }
}

#[doc(hidden)]
#[deprecated(note = "use `Message { src, dest, body }`")]
pub fn message(src: impl Into<NodeId>, dest: impl Into<NodeId>, payload: Value) -> Message<Value> {
    let body = crate::Body { msg_id: None, in_reply_to: None, payload };
    Message { src: src.into(), dest: dest.into(), body }
}

pub mod rpc;

pub mod message;

/// Runs the method at a fixed interval, as in `#[every(300ms)]`. The first run is one interval after the node's start.
///
/// The interval is a whole number of `us`, `ms`, `s`, `min`, `h` or `d`. It can also be an expression of type `Duration`, such as
/// `INTERVAL` or `self.interval`, in which `self` is the node after `#[init]`.
///
/// ```
/// # use maelstrom::testing::TestNode;
/// # use std::time::Duration;
/// #[derive(Default)]
/// struct Clock { ticks: u64 }
///
/// #[maelstrom::node]
/// impl Clock {
///     #[every(300ms)]
///     fn tick(&mut self) {
///         self.ticks += 1;
///     }
/// }
///
/// let mut node = TestNode::<Clock>::new("n1", ["n1"]);
/// node.advance(Duration::from_secs(1));
/// assert_eq!(node.state().ticks, 3);
/// ```
///
/// The only option, [`jitter = 50ms`](every::jitter), delays each run by a random time. For a timer that fires once, see
/// [`#[event]`](event).
pub mod every {
    /// `jitter = 50ms` delays each run of the timer by a random time below this limit, so that nodes do not all act at the same moment. The
    /// delays do not add up.
    ///
    /// The option takes the units of the interval, or an expression of type `Duration`.
    ///
    /// ```
    /// # use maelstrom::testing::TestNode;
    /// # use std::time::Duration;
    /// # #[derive(Default)] struct Clock { ticks: u64 }
    /// #[maelstrom::node]
    /// impl Clock {
    ///     #[every(1s, jitter = 50ms)]
    ///     fn tick(&mut self) { self.ticks += 1; }
    /// }
    ///
    /// let mut node = TestNode::<Clock>::new("n1", ["n1"]);
    /// node.advance(Duration::from_millis(10_050));
    /// assert_eq!(node.state().ticks, 10);
    /// ```
    pub mod jitter {}
}

/// Handles an event that the node schedules for itself with `ctx.after(delay, event)`. For a node `Lock`, the method becomes a variant
/// of the generated enum `LockEvent`, and its parameters become the variant's fields.
///
/// ```
/// # use maelstrom::{Context, testing::TestNode};
/// # use std::{collections::BTreeSet, time::Duration};
/// #[derive(Default)]
/// struct Lock { held: BTreeSet<u64> }
///
/// #[maelstrom::node]
/// impl Lock {
///     #[rpc]
///     fn acquire(&mut self, ctx: &Context<Self>, key: u64) {
///         self.held.insert(key);
///         ctx.after(Duration::from_secs(5), LockEvent::Expire { key });
///     }
///
///     #[event]
///     fn expire(&mut self, key: u64) {
///         self.held.remove(&key);
///     }
/// }
///
/// let mut node = TestNode::<Lock>::new("n1", ["n1"]);
/// node.run(async |lock| lock.acquire(7).await).unwrap();
/// node.advance(Duration::from_secs(5));
/// assert!(node.state().held.is_empty());
/// ```
///
/// The annotation has no options. [`Context::after`](crate::Context::after) returns a
/// [`Timer`](crate::Timer), which can cancel the event. Events also come from an
/// [`Injector`](crate::Injector) or a [callback](crate::Context::callback).
pub mod event {}

/// Creates the node when the `init` message arrives. Without such a method, the node's initial state is its
/// `Default` value.
///
/// The method may take `ctx: &Context<Self>`, and a configuration by value (see [`run_with`](crate::run_with)). It returns `Self` or
/// `Result<Self>`, and may be `async`. The annotation has no options.
///
/// ```
/// # use maelstrom::{Context, testing::TestNode};
/// struct Voter { majority: usize }
///
/// #[maelstrom::node]
/// impl Voter {
///     #[init]
///     fn new(ctx: &Context<Self>) -> Self {
///         Voter { majority: ctx.node_ids().len() / 2 + 1 }
///     }
/// #   #[rpc] fn vote() {}
/// }
///
/// assert_eq!(TestNode::<Voter>::new("n1", ["n1", "n2", "n3"]).state().majority, 2);
/// ```
///
/// Until an `async` `#[init]` has returned, messages are queued, and timers and tasks do not run. An error
/// there ends the program, so retry calls to services. Do not call other nodes there: two nodes that call
/// each other in `#[init]` deadlock.
///
#[doc = include_str!("../../../docs/annotations/start.md")]
pub mod init {}

/// Runs at the end of each startup, when [durable fields](crate::Durable) have their stored values and the
/// parts have started. Use it to rebuild state from stored data.
///
/// The method runs before any message or timer is handled, and can't be `async`. If it returns an error, the
/// `init` request fails. The annotation has no options.
///
/// ```
/// # use maelstrom::{Durable, testing::TestNode};
/// #[derive(Default)]
/// struct Member { starts: Durable<u64> }
///
/// #[maelstrom::node(atomic, durable(starts))]
/// impl Member {
///     #[loaded]
///     fn count_start(&mut self) {
///         *self.starts += 1;
///     }
/// #   #[rpc] fn ping() {}
/// }
///
/// let mut node = TestNode::<Member>::new("n1", ["n1"]);
/// node.restart();
/// assert_eq!(*node.state().starts, 2);
/// ```
pub mod loaded {}

/// Runs when the node's input ends, before the program exits. It may be `async`, and never runs in a replicated service. The annotation
/// has no options.
///
/// ```
/// # use maelstrom::{Context, testing::TestNode};
/// # #[derive(Default)] struct Member;
/// #[maelstrom::node]
/// impl Member {
///     #[shutdown]
///     fn leave(&self, ctx: &Context<Self>) {
///         ctx.peers(ctx.others()).goodbye();
///     }
///
///     #[message]
///     fn goodbye() {}
/// }
///
/// let mut node = TestNode::<Member>::new("n1", ["n1", "n2"]);
/// node.shutdown().unwrap();
/// assert_eq!(node.sent()[0].body.payload["type"], "goodbye");
/// ```
///
/// When the input ends, pending calls fail at once with `timeout (0)`, because no reply can arrive. Calls made after that stay pending.
/// `#[shutdown]` runs, and unfinished handlers get one more second before they are dropped and counted in the log. The program then
/// writes its remaining output and exits with status 0, even if timers or injectors still exist.
pub mod shutdown {}

/// Handles the messages of all types that have no handler. Without such a method, a request of such a type gets `not-supported (10)`.
///
/// The method takes a [`&RawMessage<'_>`](crate::RawMessage), replies with [`Context::reply`](crate::Context::reply), and can't be
/// `async`. The annotation has no options. In the implementation of a [protocol](macro@crate::protocol), it marks a single method that
/// takes all of the protocol's requests.
///
/// ```
/// # use maelstrom::{Context, RawMessage, testing::{TestNode, json}};
/// # #[derive(Default)] struct Stub;
/// #[maelstrom::node]
/// impl Stub {
///     #[fallback]
///     fn accept(&self, ctx: &Context<Self>, message: &RawMessage<'_>) {
///         ctx.reply(&json!({"type": format!("{}_ok", message.kind())}));
///     }
/// }
///
/// let mut node = TestNode::<Stub>::new("n1", ["n1"]);
/// assert_eq!(node.request(json!({"type": "anything"})).unwrap()["type"], "anything_ok");
/// ```
pub mod fallback {}

/// Returns a short status of the node, such as `leader, term 3`, which a test's report draws on the node's timeline.
///
/// The method takes only `&self`, and returns any type with `Display`. It runs only in simulations that make a report, and under the
/// workbench's command `run`. The annotation has no options.
///
/// ```
/// #[derive(Default)]
/// struct Member { term: u64 }
///
/// #[maelstrom::node]
/// impl Member {
///     #[status]
///     fn status(&self) -> String {
///         format!("term {}", self.term)
///     }
/// #   #[rpc] fn ping() {}
/// }
///
/// assert_eq!(Member { term: 3 }.status(), "term 3");
/// ```
pub mod status {}

/// Declares an invariant: a condition that always holds for the node's state. The method takes `&self` and
/// returns a `bool`. Tests call it after each handler, and fail if it is false. A node's compiled binary
/// never calls it.
///
/// With `before: &Self`, the method also gets a clone of the node from before the handler.
/// [`with_values`](crate::with_values) adds values to the failure message. The annotation has no options.
///
/// ```should_panic
/// use maelstrom::{testing::TestNode, with_values};
///
/// #[derive(Clone, Default)]
/// struct Hall { sold: u64 }
///
/// #[maelstrom::node]
/// impl Hall {
///     #[invariant]
///     fn is_not_oversold(&self) -> bool { with_values(self.sold <= 100, self.sold) }
///
///     #[invariant]
///     fn sales_are_final(&self, before: &Self) -> bool { self.sold >= before.sold }
///
///     #[rpc]
///     fn sell(&mut self, seats: u64) { self.sold += seats; }
/// }
///
/// let mut node = TestNode::<Hall>::new("n1", ["n1"]);
/// let _ = node.run(async |hall| hall.sell(101).await);
/// // the node failed while handling `sell`: afterwards the invariant `is_not_oversold` does not hold
/// //   values: 101
/// ```
///
#[doc = include_str!("../../../docs/annotations/invariant.md")]
pub mod invariant {}

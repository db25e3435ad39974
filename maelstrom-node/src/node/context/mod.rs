//! [`Context`], through which handlers use their node.

mod any_context;
mod caller;
mod deferred_reply;
mod handle;
mod injector;
mod messages;
mod one_way;
mod spawn;
mod tasks;
mod timers;
mod until;

use std::{any::Any, convert::Infallible, fmt, marker::PhantomData, rc::Rc, time::Duration};

use rand::{Rng as _, TryRng};
use ulid::Ulid;

use self::timers::Due;
pub(crate) use self::{
    any_context::{AnyContext, Shared, WholeNode, WrapEvent},
    caller::{Callback, Caller, ForCallbacks},
    spawn::ForTasks,
    timers::{Immediate, Timers},
};
pub use self::{
    deferred_reply::{Later, Reply},
    handle::Handle,
    injector::{InjectError, Injector},
    tasks::run_with_handle,
    timers::{Every, Timer},
    until::Atomic,
};
use crate::{
    base::wire::NodeId,
    node::{any_node::shared_state, definition::Node, part::NodeState},
    shared_state::{Runtime, observed::Circumstance},
    storage::Storage,
};

/// A handler's interface to the runtime: the node's identity, clock, random generator and storage, and the
/// methods that send messages.
///
/// Handlers take it as `ctx: &Context<Self>`, or `&Context` for short. (So a type alias needs a name other than
/// `Context`.) Its methods only queue messages and events: none of them runs another handler.
///
/// The driver provides the clock and the random generator. A node that uses no other source of time or randomness behaves
/// the same in every run with the same seed.
///
/// ```
/// use maelstrom::Context;
///
/// #[derive(Default)]
/// struct Member;
///
/// #[maelstrom::node]
/// impl Member {
///     #[rpc]
///     fn announce(&self, ctx: &Context<Self>) {
///         ctx.peers(ctx.others()).hello();
///     }
///
///     #[message]
///     fn hello(&self, ctx: &Context<Self>) {
///         maelstrom::log!(ctx, "{} greets {}", ctx.sender(), ctx.id());
///     }
/// }
/// ```
///
/// | For | Use |
/// | --- | --- |
/// | names | [`id`](Self::id), [`node_ids`](Self::node_ids), [`others`](Self::others), [`sender`](Self::sender) |
/// | messages | [`peer`](Self::peer), [`peers`](Self::peers), [`later`](Self::later) |
/// | Maelstrom's services | [`seq_kv`](Self::seq_kv), [`lin_kv`](Self::lin_kv), [`lww_kv`](Self::lww_kv), [`lin_tso`](Self::lin_tso) |
/// | time and tasks | [`now`](Self::now), [`after`](Self::after), [`sleep`](Self::sleep), [`spawn`](Self::spawn) |
/// | random values | [`rng`](Self::rng), [`ulid`](Self::ulid) |
/// | stored data | [`storage`](Self::storage) |
pub struct Context<N: Node> {
    pub(crate) any: AnyContext,
    node: PhantomData<fn(N) -> N>,
}

impl<N: Node> Context<N> {
    /// Restores the node type of a context. `any` must belong to a node of this type.
    pub(crate) fn typed(any: AnyContext) -> Self {
        Self { any, node: PhantomData }
    }

    pub(crate) fn runtime(&self) -> &Rc<Runtime> {
        self.any.runtime()
    }

    fn reading(&self, circumstance: Circumstance) -> &Runtime {
        self.runtime().observed.read_circumstance.set(Some(circumstance));
        self.runtime()
    }

    /// Puts the state of this part into its cell, where its tasks find it.
    pub(crate) fn keep_state(&self, state: N::State) -> Rc<<N::State as NodeState<N>>::Cell> {
        self.any.shared.state.replace(shared_state::<N>(&state));

        let cell = Rc::new(state.into_cell());
        self.any.shared.place.keep(Rc::clone(&cell) as Rc<dyn Any>);
        cell
    }

    /// Returns the name of this node.
    #[doc(alias = "node_id", alias = "my_id")]
    pub fn id(&self) -> &NodeId {
        &self.reading(Circumstance::Names).identity().id
    }

    /// Returns the names of all nodes of the cluster, including this one, in the order of the `init` message.
    #[doc(alias = "nodes", alias = "all_nodes")]
    pub fn node_ids(&self) -> &[NodeId] {
        &self.reading(Circumstance::Names).identity().node_ids
    }

    /// Returns the names of the other nodes.
    #[doc(alias = "other_nodes", alias = "peer_ids")]
    pub fn others(&self) -> impl Iterator<Item = &NodeId> + Clone {
        // A model may ask: a single node has no others, whatever its name.
        let identity = self.runtime().identity();
        identity.node_ids.iter().filter(|id| **id != identity.id)
    }

    /// Returns the names of the nodes with this [role](NodeId::role), in order: `store0`, `store1`, … for `"store"`.
    ///
    /// For a role that no node has, such as a misspelt one, the iterator is empty and there is no warning.
    pub fn nodes_of<'c>(&'c self, role: &'c str) -> impl Iterator<Item = &'c NodeId> + Clone {
        self.node_ids().iter().filter(move |id| id.role() == role)
    }

    /// Returns whether this node was a member when its cluster was created. A node that joins a running
    /// cluster has `"joins": true` in each `init`, and the other [nodes](Self::node_ids) did not know of it
    /// when they started.
    #[doc(alias = "is_initial_member")]
    pub fn is_founder(&self) -> bool {
        self.runtime().identity().is_founder
    }

    /// Returns whether the other nodes have probably started. Delay a message that is not urgent, such as a greeting, until this is true.
    ///
    /// Maelstrom ends its test if a node sends a message to a node that has not started yet. So the runtime
    /// holds all messages back for about half a second after `init`, and this method returns false meanwhile.
    /// On a busy machine, half a second is too short. So in a program without `MAELSTROM_DATA`, which may be
    /// running under Maelstrom, this method returns false for another 3 s. The first message that the node
    /// receives after `init` ends both waits.
    pub fn is_cluster_up(&self) -> bool {
        self.runtime().is_cluster_up()
    }

    /// Returns the sender of the message being handled. For a timer or an event, that is the node itself.
    #[doc(alias = "src", alias = "source")]
    pub fn sender(&self) -> &NodeId {
        self.runtime().observed.has_read_sender.set(true);
        if self.any.sender.role() == "c" {
            self.runtime().observed.may_know_clients.set(true);
        }

        &self.any.sender
    }

    /// Returns the time since the node was started. It does not change while a handler runs, up to its next `.await`.
    pub fn now(&self) -> Duration {
        let now = self.reading(Circumstance::Clock).now();
        if let Some(fingerprints) = self.runtime().fingerprints() {
            fingerprints.time_read(now);
        }
        now
    }

    /// Returns the time since the Unix epoch by the node's wall clock, which may be wrong in a simulation. It does not
    /// change while a handler runs, up to its next `.await`.
    pub fn unix_time(&self) -> Duration {
        let time = self.reading(Circumstance::Clock).unix_time();
        if let Some(fingerprints) = self.runtime().fingerprints() {
            fingerprints.clock_read(time);
        }
        time
    }

    /// Returns the node's random generator (ChaCha8, seeded by the driver) for use with the traits of [`rand`](https://docs.rs/rand):
    /// `use maelstrom::rand::RngExt;` for `ctx.rng().random_range(150..300)`, or
    ///
    /// ```
    /// use maelstrom::{Context, Node, NodeId, rand::seq::IndexedRandom};
    ///
    /// fn any_node<N: Node>(ctx: &Context<N>) -> Option<&NodeId> {
    ///     ctx.node_ids().choose(&mut ctx.rng())
    /// }
    /// ```
    ///
    /// In a program and in a [`Host`](crate::host::Host), the generator is seeded with 256 bits from the
    /// operating system, so it is suitable for session tokens. A test seeds it from the run's seed.
    pub fn rng(&self) -> Rng<'_> {
        Rng(self.reading(Circumstance::Chance))
    }

    /// Returns a new ULID: 48 bits of time and 80 random bits. It is unique without coordination, and sorted by time.
    ///
    /// The time wraps around in the year 10889.
    pub fn ulid(&self) -> Ulid {
        let millis_of = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        let time = self.unix_time();

        let millis = match self.runtime().fingerprints() {
            None => millis_of(time),
            Some(fingerprints) if fingerprints.observation.is_active() => {
                return fingerprints.observed_ulid(millis_of(time));
            }
            Some(fingerprints) => {
                millis_of(time.saturating_sub(self.runtime().now()) + fingerprints.ulid_drawn())
            }
        };

        let mut rng = self.rng();
        let random = u128::from(rng.next_u64()) << 64 | u128::from(rng.next_u64());
        Ulid::from_parts(millis, random)
    }

    /// Returns the node's durable storage: a map and a log, which survive a crash. `#[init]` finds in it what was
    /// stored before the crash. A handler's messages are sent only after everything it has stored is durable.
    ///
    /// ```
    /// # use maelstrom::{Context, Error, NodeId, Result};
    /// struct Voter { vote: Option<(u64, NodeId)> }
    ///
    /// #[maelstrom::node]
    /// impl Voter {
    ///     #[init]
    ///     fn new(ctx: &Context<Self>) -> Result<Self> {
    ///         Ok(Voter { vote: ctx.storage().get("vote")? })
    ///     }
    ///
    ///     #[rpc]
    ///     fn vote(&mut self, ctx: &Context<Self>, term: u64) -> Result<()> {
    ///         if self.vote.as_ref().is_some_and(|(voted, _)| *voted >= term) {
    ///             return Err(Error::precondition_failed("already voted in this term"));
    ///         }
    ///         self.vote = Some((term, ctx.sender().clone()));
    ///         ctx.storage().put("vote", &self.vote)
    ///     }
    /// }
    /// ```
    ///
    /// [`Storage`] lists the guarantees.
    pub fn storage(&self) -> Storage<'_> {
        self.runtime().storage().part(&self.any.shared.location.storage)
    }

    /// Writes a line to stderr, with time and node. The macro [`log!`](crate::log) formats its arguments and calls
    /// this.
    pub fn log(&self, text: impl fmt::Display) {
        self.runtime().log(text);
    }

    /// Sets a timer, which delivers an event to this node after `delay`.
    ///
    /// ```
    /// # use std::time::Duration;
    /// # use maelstrom::{Context, testing::{TestNode, json}};
    /// #[derive(Default)]
    /// struct Door { is_open: bool }
    ///
    /// #[maelstrom::node]
    /// impl Door {
    ///     #[rpc]
    ///     fn open(&mut self, ctx: &Context<Self>) {
    ///         self.is_open = true;
    ///         ctx.after(Duration::from_secs(5), DoorEvent::Close);
    ///     }
    ///
    ///     #[event]
    ///     fn close(&mut self) { self.is_open = false; }
    /// }
    /// # let mut node = TestNode::<Door>::new("n1", ["n1"]);
    /// # node.request(json!({"type": "open"})).unwrap();
    /// # node.advance(Duration::from_secs(4));
    /// # assert!(node.state().is_open);
    /// # node.advance(Duration::from_secs(1));
    /// # assert!(!node.state().is_open);
    /// ```
    ///
    /// Without a delay, the event is handled right after the current handler, like a [`callback`](Self::callback), though in an `atomic`
    /// node as a transaction of its own. But after a chain of 16 such timers, each set by the previous one's event, the node first stores
    /// its writes, sends its messages and reads its input.
    #[doc(alias = "schedule", alias = "set_timeout", alias = "after_func")]
    pub fn after(&self, delay: Duration, event: N::Event) -> Timer {
        self.any.shared.set_timer(Due::After(delay), Box::new(event))
    }

    /// Returns a function that makes an event from a value, and delivers that event to this node immediately
    /// after the current handler. This lets a [part](crate::Part) call its owner: the owner passes the
    /// function to the part as its configuration.
    ///
    /// No other message is handled in between, and the event's writes are stored together with the handler's
    /// writes and reply.
    ///
    /// That holds for a chain of up to 100,000 callbacks that call each other. The node logs a longer chain as an endless loop. From then
    /// until it restarts, it pauses any chain after every 16 callbacks, to store its writes, send its messages and read its input. Other
    /// messages can then come in between. An [`atomic`](crate::annotations::block::node::atomic) node never pauses a chain, but undoes a handler
    /// whose chain exceeds 100,000 callbacks.
    ///
    /// ```
    /// use maelstrom::{Context, Part, testing::{TestNode, json}};
    ///
    /// /// Reports each new maximum to its owner.
    /// struct Maximum { value: u64, report: Box<dyn Fn(u64)> }
    ///
    /// #[maelstrom::node]
    /// impl Maximum {
    ///     #[init]
    ///     fn new(report: Box<dyn Fn(u64)>) -> Self { Maximum { value: 0, report } }
    ///
    ///     #[rpc]
    ///     fn add(&mut self, value: u64) {
    ///         if value > self.value {
    ///             self.value = value;
    ///             (self.report)(value);
    ///         }
    ///     }
    /// }
    ///
    /// struct Records { maximum: Part<Maximum>, records: Vec<u64> }
    ///
    /// #[maelstrom::node(parts(maximum: Maximum))]
    /// impl Records {
    ///     #[init]
    ///     fn new(ctx: &Context<Self>) -> Self {
    ///         let report = ctx.callback(|value| RecordsEvent::Record { value });
    ///         Records { maximum: Part::new(report), records: Vec::new() }
    ///     }
    ///
    ///     #[event]
    ///     fn record(&mut self, value: u64) { self.records.push(value); }
    /// }
    ///
    /// let mut node = TestNode::<Records>::new("n1", ["n1"]);
    /// for value in [3, 2, 5] {
    ///     node.request(json!({"type": "add", "value": value})).unwrap();
    /// }
    /// assert_eq!(node.state().records, [3, 5]);
    /// ```
    pub fn callback<T: 'static>(&self, event: impl Fn(T) -> N::Event + 'static) -> Box<dyn Fn(T)> {
        let (timers, wrap) = (Rc::clone(&self.any.whole().timers), self.any.wrap_event());
        Box::new(move |value| drop(timers.set(Due::AsCallback, wrap(Box::new(event(value))))))
    }

    /// Returns a handle for other threads to inject events into this node.
    pub fn injector(&self) -> Injector<N::Event> {
        self.any.shared.injector()
    }
}

/// Returns a context that belongs to no message, like that of a timer.
pub fn own_context<N: Node>(ctx: &Context<N>) -> Context<N> {
    Context::typed(ctx.any.own())
}

/// Whether two contexts are those of one node, or of one part.
pub fn is_same_node<N: Node>(one: &Context<N>, other: &Context<N>) -> bool {
    Rc::ptr_eq(&one.any.shared, &other.any.shared)
}

/// Schedules an event after the input that the driver has already read, so that one event can serve many
/// requests.
pub fn in_next_step<N: Node>(ctx: &Context<N>, event: N::Event) {
    ctx.any.shared.set_timer(Due::InNextStep, Box::new(event));
}

impl<N: Node> fmt::Debug for Context<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Not the sender or the time: the model checker has to know when a node learns those.
        f.debug_struct("Context")
            .field("id", &self.runtime().id().map_or("", NodeId::as_str))
            .finish_non_exhaustive()
    }
}

/// The random generator of a node. Made by [`Context::rng`].
pub struct Rng<'c>(&'c Runtime);

impl Rng<'_> {
    /// Passes a random number of `bits` bits to the model checker, if one is running, which may replace it. Returns the number to
    /// use.
    #[inline]
    fn observed(&self, word: u64, bits: u32) -> u64 {
        self.0.fingerprints().map_or(word, |fingerprints| fingerprints.draw(word, bits))
    }
}

impl TryRng for Rng<'_> {
    type Error = Infallible;

    #[expect(clippy::cast_possible_truncation, reason = "the word has 32 bits")]
    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        let word = self.0.rng().borrow_mut().next_u32();
        Ok(self.observed(word.into(), u32::BITS) as u32)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        let word = self.0.rng().borrow_mut().next_u64();
        Ok(self.observed(word, u64::BITS))
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        self.0.rng().borrow_mut().fill_bytes(bytes);

        // The bytes stay as they are, but count as a draw.
        self.observed(0, u64::BITS);
        self.0.mix(bytes);
        Ok(())
    }
}

impl fmt::Debug for Rng<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Rng").field(self.0.rng()).finish()
    }
}

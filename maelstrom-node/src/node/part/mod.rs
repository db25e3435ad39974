//! [`Part`], a node within another node.

mod atomic;
mod handlers;
mod kept;
mod layout;
mod listed;
mod messages;
pub(crate) mod modules;
mod overrides;
mod owner;
mod ownerless;
mod peers_only;
mod replicable;
mod start;
mod state;
pub(crate) mod text;
mod unknown_fields;
mod unlisted;

use std::{
    any::type_name,
    cell::{Cell, OnceCell, Ref, RefCell, RefMut},
    fmt,
    hash::{Hash, Hasher},
    ops::Deref,
    rc::Rc,
};

use self::unlisted::MadeParts;
pub use self::{
    handlers::{Handlers, OwnedState, SameState},
    messages::{Messages, PartKind, PartMessages},
    owner::BoundPart,
    state::NodeState,
    unlisted::UnstartedGossip,
};
pub(crate) use self::{
    kept::KeptParts,
    layout::Location,
    listed::{MergeFields, PartList},
    owner::{Member, parts, receive, shutdown, status, timers},
    ownerless::FoundData,
    start::{Started, init},
};
use crate::{
    base::{error::Result, wire::RawMessage},
    node::{
        context::{AnyContext, Context, ForTasks},
        definition::Node,
    },
};

/// A node within another node, which is its *owner*. The part is a field, which the owner declares as
/// `#[maelstrom::node(parts(field: P))]`.
///
/// It has messages, timers, events and storage of its own, and starts when the owner's `#[init]` has returned. When the owner calls a
/// method of the part, it passes the part's own context, [`ctx`](Self::ctx). [`borrow`](Part::borrow) and [`borrow_mut`](Part::borrow_mut)
/// return the part, and [`Part::detached`] returns a handle for its `async` methods.
///
/// ```
/// use maelstrom::{Context, Part, testing::{TestNode, json}};
///
/// /// Counts requests. It also runs alone.
/// #[derive(Default)]
/// struct Counter { count: u64 }
///
/// #[maelstrom::node]
/// impl Counter {
///     #[rpc(reply(count))]
///     fn count(&mut self) -> u64 { self.count += 1; self.count }
/// }
///
/// #[derive(Default)]
/// struct Echo { requests: Part<Counter> }
///
/// #[maelstrom::node(parts(requests: Counter))]
/// impl Echo {
///     #[rpc(reply(echo))]
///     fn echo<'m>(&self, echo: &'m str) -> &'m str {
///         self.requests.borrow_mut().count();
///         echo
///     }
/// }
///
/// let mut node = TestNode::<Echo>::new("n1", ["n1"]);
/// node.request(json!({"type": "echo", "echo": "hi"})).unwrap();
/// assert_eq!(node.request(json!({"type": "count"})).unwrap(), json!({"type": "count_ok", "count": 2}));
/// ```
///
#[doc = include_str!("../../../docs/part.md")]
// See `Messages::has_unlisted_field`.
#[repr(align(16))]
pub struct Part<P: Node>(Rc<Inner<P>>);

struct Inner<P: Node> {
    /// The configuration for its `#[init]`, until it is started.
    config: Cell<Option<P::Config>>,
    running: OnceCell<Running<P>>,
}

struct Running<P: Node> {
    state: Rc<<P::State as NodeState<P>>::Cell>,
    ctx: Context<P>,
    /// What the types of its messages begin with when the owner receives them.
    prefix: &'static str,
}

impl<P: Node> Part<P> {
    /// Returns a part that is started with this configuration for its `#[init]`.
    pub fn new(config: P::Config) -> Self {
        let part = Rc::new(Inner { config: Cell::new(Some(config)), running: OnceCell::new() });

        MadeParts::note(Rc::<Inner<P>>::downgrade(&part));
        Self(part)
    }

    /// Returns the part's own context, with which its owner calls its methods. It has no request to reply to.
    ///
    /// # Panics
    /// Before the owner's `#[init]` has returned.
    pub fn ctx(&self) -> &Context<P> {
        &self.running().ctx
    }

    /// Returns a context for calling the part's method, with the [`sender`](Context::sender) of the message that the owner is handling. Use
    /// it in a handler that [overrides](Self#overriding-a-message) one of the part's messages, to pass that message on. The owner's handler
    /// still sends the reply.
    ///
    /// Call it as `Part::ctx_for(&self.field, ctx)`. It is not a method, because it would hide a method of the part with the same name.
    ///
    /// # Panics
    /// Before the owner's `#[init]` has returned.
    pub fn ctx_for<N: Node>(part: &Self, owner: &Context<N>) -> Context<P> {
        Context::typed(part.ctx().any.with_sender_of(&owner.any))
    }

    /// Returns the arguments that a task of the part gets: its [`Handle`](crate::Handle), or an `Rc` if its
    /// `async` handlers take `&self`, and its context. They borrow nothing, so the owner can await the part's
    /// `async` methods with them.
    ///
    /// Call it as `Part::detached(&self.field)`. It is not a method, because it would hide a method of the part with the same name.
    ///
    /// # Panics
    /// Before the owner's `#[init]` has returned.
    pub fn detached(part: &Self) -> (<P::State as ForTasks<P>>::Node, Context<P>)
    where
        P::State: ForTasks<P>,
    {
        (<P::State as ForTasks<P>>::node(part.ctx()), part.ctx().detached())
    }

    fn running(&self) -> &Running<P> {
        self.0.running.get().unwrap_or_else(|| {
            panic!(
                "the part of type `{}` is not started: declare it with `#[maelstrom::node(parts(field: Type))]`, and use it after \
                 `#[init]`",
                type_name::<P>()
            )
        })
    }

    /// Handles a message that the owner has routed to this part. It is an associated function, because a method would shadow a
    /// method of the same name on the part's node.
    #[doc(hidden)]
    pub fn receive<N: Node>(part: &Self, ctx: &Context<N>, message: &mut RawMessage<'_>) -> Result<()> {
        let running = part.running();
        let handle = |message: &mut RawMessage<'_>| {
            running.handle_for(&ctx.any, |state, ctx| receive(state, ctx, message))
        };
        match running.prefix {
            "" => handle(message),
            prefix => message.without_prefix(prefix, handle),
        }
    }

    /// Handles an event of the owner that is one of the part.
    #[doc(hidden)]
    pub fn event<N: Node>(part: &Self, ctx: &Context<N>, event: P::Event) -> Result<()> {
        part.running().handle_for(&ctx.any, |state, ctx| P::event(state, ctx, event))
    }
}

impl<P: Node> Running<P> {
    /// Handles a message or an event of the owner in this part. If the part has not replied, the owner gets the request
    /// back, and replies to errors and panics.
    fn handle_for<R>(&self, owner: &AnyContext, handle: impl FnOnce(&mut P::State, &Context<P>) -> R) -> R {
        let ctx = Context::typed(self.ctx.any.with_request_of(owner));
        let _request = ctx.any.return_request_to(owner);

        self.with_state(|state| handle(state, &ctx))
    }

    fn with_state<R>(&self, work: impl FnOnce(&mut P::State) -> R) -> R {
        <P::State as NodeState<P>>::access(&self.state, work).expect(
            "a part cannot handle a message while its owner borrows it: end the borrow before the next `.await`",
        )
    }
}

impl<P: Node<Config = ()>> Default for Part<P> {
    fn default() -> Self {
        Self::new(())
    }
}

impl<P: Node<State = Rc<P>>> Deref for Part<P> {
    type Target = P;

    fn deref(&self) -> &P {
        &self.running().state
    }
}

impl<P: Node<State = P>> Part<P> {
    fn cell(&self) -> &RefCell<P> {
        &self.running().state
    }

    /// Borrows the part.
    ///
    /// # Panics
    /// While it is mutably borrowed, and before the owner's `#[init]` has returned.
    pub fn borrow(&self) -> Ref<'_, P> {
        self.cell().borrow()
    }

    /// Mutably borrows the part.
    ///
    /// # Panics
    /// While it is borrowed, and before the owner's `#[init]` has returned.
    pub fn borrow_mut(&self) -> RefMut<'_, P> {
        self.cell().borrow_mut()
    }
}

/// Hashes the part's node, once that has started.
///
/// # Panics
/// While it is mutably borrowed.
impl<P: Node + Hash> Hash for Part<P> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let running = self.0.running.get();
        running.is_some().hash(hasher);

        if let Some(running) = running {
            <P::State as NodeState<P>>::inspect(&running.state, |node| node.hash(hasher)).expect(
                "a part cannot be hashed while its owner borrows it: end the borrow before the next `.await`",
            );
        }
    }
}

/// Formats the part, if it implements [`Debug`](fmt::Debug).
impl<P: Node> fmt::Debug for Part<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let part = self.0.running.get();
        let formatted = part.and_then(|part| {
            <P::State as NodeState<P>>::access(&part.state, |state| Some(P::debug(state)?.fmt(f))).flatten()
        });

        // Fingerprints have to know that something is missing.
        formatted.unwrap_or_else(|| f.write_str(if f.sign_minus() { "Part(..)" } else { "Part" }))
    }
}

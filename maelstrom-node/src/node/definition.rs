//! [`Node`], the trait that `#[maelstrom::node]` implements.

use std::{fmt, hash::Hasher, pin::Pin};

use crate::{
    base::{error::Result, wire::RawMessage},
    node::{
        client::{PeerHandle, Recipients},
        context::{Context, Every},
        description::parameters::{Input, Parameter},
        event_name::EventName,
        part::{BoundPart, Messages, NodeState},
    },
};

/// A node: how it is initialized, and how it handles messages and events.
///
/// [`#[maelstrom::node]`](crate::node) implements this for an `impl` block:
///
/// ```
/// #[derive(Default)]
/// struct Echo;
///
/// #[maelstrom::node]
/// impl Echo {
///     #[rpc(reply(echo))]
///     fn echo(&self, echo: String) -> String { echo }
/// }
/// ```
///
#[doc = concat!(
    "Without the macro, a node takes about forty lines:\n\n```\n",
    include_str!("../../docs/by_hand.rs"),
    "```"
)]
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a node",
    label = "does not implement `maelstrom::Node`",
    note = "add `#[maelstrom::node]` to an `impl` block of it that has at least one handler"
)]
pub trait Node: Sized + 'static {
    /// The state that the engine passes to handlers: `Self`, or `Rc<Self>` if `async` handlers take `&self`.
    type State: NodeState<Self>;

    /// The argument of [`run_with`](crate::run_with), which [`init`](Self::init) receives. `()` if there is none.
    type Config: 'static;

    /// The events of timers and injectors. `()` if there are none.
    type Event: fmt::Debug + 'static;

    /// The return type of [`Context::peer`] and [`Context::peers`]: [`PeerHandle<'c, Self, To>`](PeerHandle), or a type
    /// that wraps it.
    type Client<'c, To: Recipients>: From<PeerHandle<'c, Self, To>>;

    /// The message types that this node handles, by which an owner routes messages to it as a part. By
    /// default it handles all types.
    #[doc(hidden)]
    const MESSAGES: &'static Messages = &Messages::UNDECLARED;

    /// Returns the parts of the node, in the order of [`MESSAGES`](Self::MESSAGES).
    #[doc(hidden)]
    fn parts(&self) -> Vec<BoundPart<Self>> {
        Vec::new()
    }

    /// Deserializes one parameter from the deserializer of a derived workload, which learns the shape of the
    /// parameter's type that way. The macro implements this function. A node that is written by hand keeps
    /// the default, since `Parameter` is not part of the public interface.
    ///
    /// # Errors
    /// If the type refuses the input.
    fn __read_parameter<'m, D: Input<'m>>(_: Parameter<'_, 'm>, _: D) -> Result<(), D::Error> {
        Ok(())
    }

    /// Handles `init`, which is then answered with `init_ok`. Until a [`MaybeFuture::Future`] has completed, messages
    /// other than replies are queued, and so are events.
    ///
    /// An error is sent to the sender of `init`, and ends the program with status 1.
    fn init(ctx: &Context<Self>, config: Self::Config) -> MaybeFuture<Self::State>;

    /// Returns the node for debugging tools such as reports, if it implements [`Debug`](fmt::Debug).
    fn debug(state: &Self::State) -> Option<&dyn fmt::Debug> {
        let _ = state;
        None
    }

    /// Returns a short status, such as `leader, term 3`, which a test's report draws on the node's timeline.
    fn status_text(node: &Self) -> Option<String> {
        let _ = node;
        None
    }

    /// Hashes the node for the model checker. Returns whether it implements [`Hash`](std::hash::Hash).
    fn hash_state(state: &Self::State, hasher: &mut dyn Hasher) -> bool {
        let _ = (state, hasher);
        false
    }

    /// Returns the recurring timers, which start after `init`.
    fn timers(&self) -> Vec<Every<Self::Event>> {
        Vec::new()
    }

    /// Handles a message that is not a reply. It may [`reply`](Context::reply).
    ///
    /// # Errors
    /// An error becomes the reply, or is logged if no reply is expected.
    fn receive(state: &mut Self::State, ctx: &Context<Self>, message: &RawMessage<'_>) -> Result<()>;

    /// Passes a message to the part with this index.
    #[doc(hidden)]
    fn receive_part(
        state: &mut Self::State,
        ctx: &Context<Self>,
        part: usize,
        message: &mut RawMessage<'_>,
    ) -> Result<()> {
        let _ = (state, ctx, message);
        unreachable!("the node has no part {part}")
    }

    /// Handles an event of a timer or an injector.
    ///
    /// # Errors
    /// An error is logged.
    fn event(state: &mut Self::State, ctx: &Context<Self>, event: Self::Event) -> Result<()>;

    /// Returns the name of an event's handler. The macro implements it. A node that is written by hand keeps the default, since
    /// `EventName` is not part of the public interface.
    fn __event_name(event: &Self::Event) -> EventName {
        EventName::by_hand(event)
    }

    /// Runs at the end of the input. After an error the program exits with status 1.
    fn shutdown(state: &mut Self::State, ctx: &Context<Self>) -> MaybeFuture<()> {
        let _ = (state, ctx);
        MaybeFuture::Ready(Ok(()))
    }
}

/// The result of [`Node::init`] and [`Node::shutdown`], or a future of it.
pub enum MaybeFuture<T> {
    /// The result.
    Ready(Result<T>),
    /// A future that returns the result.
    Future(Pin<Box<dyn Future<Output = Result<T>>>>),
}

impl<T> MaybeFuture<T> {
    pub(crate) async fn result(self) -> Result<T> {
        match self {
            Self::Ready(result) => result,
            Self::Future(future) => future.await,
        }
    }
}

impl<T> fmt::Debug for MaybeFuture<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Ready(Ok(_)) => "Ready(Ok(_))",
            Self::Ready(Err(_)) => "Ready(Err(_))",
            Self::Future(_) => "Future(_)",
        })
    }
}

/// The configuration of a node that needs none.
#[diagnostic::on_unimplemented(
    message = "the `#[init]` handler of this node needs a configuration of type `{Self}`",
    label = "no configuration is given",
    note = "for the names of this node and of all nodes, take `ctx: &Context<Self>`, and call `ctx.id()` and `ctx.node_ids()`",
    note = "for any other value, use `maelstrom::run_with` and pass the configuration"
)]
pub trait NoConfig {
    /// Returns the empty configuration.
    fn none() -> Self;
}

#[diagnostic::do_not_recommend]
impl NoConfig for () {
    fn none() {}
}

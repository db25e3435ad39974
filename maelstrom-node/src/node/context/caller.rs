//! [`Caller`], the node or part that has made a call, and the task that runs a reply callback on it.
//!
//! The type of a call does not name its caller, so that helpers and fields can hold the calls of any node. The callback's own type names
//! the node, and [`Caller::context`] checks that at run time.

use std::{
    any::{TypeId, type_name},
    iter,
    rc::{Rc, Weak},
};

use futures_util::future::{self, FutureExt};

use super::{AnyContext, Context, Shared};
use crate::{
    base::{error::Result, wire::NodeId},
    node::definition::Node,
    shared_state::{pending_calls::CallOutcome, tasks::BoxFuture},
};

pub(crate) type Callback<N> = Box<dyn FnOnce(&mut N, &Context<N>, CallOutcome) -> Result<()>>;

/// The node or part whose context has made a call. The default is for calls without a context, such as those of a `HostClient`.
#[derive(Clone, Default)]
pub(crate) struct Caller(Weak<Shared>);

impl Caller {
    pub(crate) fn of<N: Node>(ctx: &Context<N>) -> Self {
        Self(Rc::downgrade(&ctx.any.shared))
    }

    /// Returns a context with this sender for the caller, or for its nearest owner that is an `N`.
    #[track_caller]
    pub(crate) fn context<N: Node>(&self, sender: NodeId) -> Context<N> {
        let Some(shared) = self.find(TypeId::of::<N>()) else { not_called_by(type_name::<N>()) };

        let mut any = AnyContext::new(&shared, sender, None);
        any.is_of_message = false;
        Context::typed(any)
    }

    fn find(&self, node: TypeId) -> Option<Rc<Shared>> {
        iter::successors(self.0.upgrade(), |shared| shared.owner.upgrade())
            .find(|shared| shared.node_type.get() == Some(node))
    }
}

/// The state of a node that can lend itself to a reply callback.
#[diagnostic::on_unimplemented(
    message = "`on_reply` cannot lend `{N}` as `&mut`",
    label = "this callback needs exclusive access to the node",
    note = "if `async` handlers of the node take `&self`, let them take `node: &Handle<Self>`, or await the call in `ctx.spawn`",
    note = "in generic code, add the bound `{N}: Node<State = {N}>`"
)]
pub trait ForCallbacks<N: Node> {
    /// Sends a request, and starts the task that passes its reply to the callback.
    #[track_caller]
    fn start(ctx: &Context<N>, call: BoxFuture<CallOutcome>, callback: Callback<N>);
}

#[diagnostic::do_not_recommend]
impl<N: Node<State = N>> ForCallbacks<N> for N {
    fn start(ctx: &Context<N>, call: BoxFuture<CallOutcome>, callback: Callback<N>) {
        let mut call = send_now(call);

        // A retry is an effect of the task that sends it, after which an `Err` of the callback would undo nothing.
        if const { N::MESSAGES.is_atomic } {
            call = Box::pin(ctx.spawn(async move |_, _| Ok(call.await)).map(Result::flatten));
        }

        ctx.spawn(async move |node, ctx| {
            let outcome = call.await;
            node.with(|node| callback(node, &ctx, outcome))
        });
    }
}

/// Sends the first attempt of a call, so that it is in order with the handler's other messages, and within its transaction.
fn send_now(mut call: BoxFuture<CallOutcome>) -> BoxFuture<CallOutcome> {
    match (&mut call).now_or_never() {
        Some(outcome) => Box::pin(future::ready(outcome)),
        None => call,
    }
}

#[cold]
#[track_caller]
fn not_called_by(node: &str) -> ! {
    panic!(
        "the callback of `on_reply` takes a `{node}`, but the call was not made with the context of such a node, or of one of its parts: \
         make it with that node's `ctx`, or await it in a client or a scenario, which has no node"
    )
}

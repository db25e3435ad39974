//! [`send_detached`], which sends a request whose reply nobody awaits.

use std::rc::Rc;

use futures_util::FutureExt;

use crate::{
    base::wire::NodeId,
    shared_state::{Runtime, pending_calls::CallOutcome, tasks::BoxFuture},
    task,
};

/// Sends a [`Call`](crate::Call) or [`Calls`](crate::Calls) now, and does not wait for the reply. Any handler can do so. To use the
/// reply, see [`Call::on_reply`](crate::Call::on_reply).
///
/// The call goes on in the background, with its timeout and retries, until it ends or the node stops. Its value is discarded, and its
/// error is logged. An [`atomic`](crate::annotations::block::node::atomic) handler that is undone sends nothing.
///
/// The call's retries do not survive a restart or a failover. The client of a deployed service has no log in
/// which an error could appear, so await its calls instead.
///
/// ```
/// use maelstrom::{Context, testing::{TestNode, json}};
///
/// #[derive(Default)]
/// struct Replica { value: u64 }
///
/// #[maelstrom::node]
/// impl Replica {
///     #[rpc]
///     fn write(&mut self, ctx: &Context<Self>, value: u64) {
///         self.raise(value);
///         maelstrom::send_detached(ctx.peers(ctx.others()).raise(value).retries(3));
///     }
///
///     #[rpc]
///     fn raise(&mut self, value: u64) { self.value = self.value.max(value); }
/// }
///
/// let mut node = TestNode::<Replica>::new("n1", ["n1", "n2", "n3"]);
/// node.request(json!({"type": "write", "value": 7})).unwrap();
/// assert_eq!(node.sent().len(), 2);
/// ```
// As a method, it would replace one of the same name in a user's trait.
pub fn send_detached(call: impl Detach) {
    call.detach();
}

/// A request to one node or to several.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a request",
    label = "expected a call, such as `ctx.peer(id).read()`",
    note = "a `#[message]` is sent at once, and any other future runs in `ctx.spawn(async move |node, ctx| …)`"
)]
pub trait Detach {
    /// Sends the request without waiting for its reply.
    fn detach(self);
}

/// Sends the first attempt of a call, and leaves the rest to a task.
pub(super) fn start(runtime: &Rc<Runtime>, to: NodeId, reply: BoxFuture<CallOutcome>) {
    let log = Rc::clone(runtime);
    let mut call = Box::pin(reply.map(move |result| {
        if let Err(error) = result {
            log.warn(format_args!("a detached call to {to} failed: {error}"));
        }
    }));

    // This poll keeps the request in order with the handler's other messages, and within its transaction.
    if (&mut call).now_or_never().is_none() {
        let owner = Rc::clone(runtime);
        runtime.on_commit(move |_| task::queue(&owner, call));
    }
}

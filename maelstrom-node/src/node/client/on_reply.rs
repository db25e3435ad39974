//! [`Call::on_reply`] and [`Calls::on_reply`], which pass a reply to a callback that can change the node.

use std::{cell::RefCell, rc::Rc};

use super::{Call, Calls, reply::Shape};
use crate::{
    base::error::{Error, Result},
    node::{
        context::{Callback, Context, ForCallbacks},
        definition::Node,
    },
};

impl<T: 'static, S: Shape<T> + 'static, E: From<Error> + 'static> Call<T, S, E> {
    /// Sends the request now, and runs `callback` once, when the reply arrives or the call fails. Any handler can do so.
    ///
    #[doc = include_str!("../../../docs/on_reply.md")]
    // rustc quotes the bound of `F`, with its comment, if the closure borrows something. It advises the name of the first type parameter
    // for a closure outside the macro's blocks.
    #[track_caller]
    #[doc(alias = "callback", alias = "then")]
    pub fn on_reply<YourNode, F, R>(self, callback: F)
    where
        F: FnOnce(&mut YourNode, &Context<YourNode>, Result<T, E>) -> R + 'static, // use its own `ctx`, and clone what else it needs
        YourNode: Node<State: ForCallbacks<YourNode>>,
        R: CallbackResult,
    {
        let ctx = self.caller.context::<YourNode>(self.to.clone());
        let (from, expected, reply) = self.into_reply();

        let callback: Callback<YourNode> = Box::new(move |node, ctx, outcome| {
            callback(node, ctx, expected.result(ctx.runtime(), &from, outcome)).into_result()
        });
        YourNode::State::start(&ctx, reply, callback);
    }
}

impl<T: 'static, S: Shape<T> + 'static, E: From<Error> + 'static> Calls<T, S, E> {
    /// Sends the requests now, and runs `callback` once for each node, when its reply arrives or its call fails. In the callback,
    /// [`ctx.sender()`](Context::sender) is that node.
    ///
    /// Each run is independent of the others, also if one fails or panics. See [`Call::on_reply`] for the details.
    ///
    /// ```
    /// use std::collections::BTreeSet;
    /// use maelstrom::{Context, NodeId};
    ///
    /// #[derive(Default)]
    /// struct Monitor { alive: BTreeSet<NodeId> }
    ///
    /// #[maelstrom::node]
    /// impl Monitor {
    ///     #[rpc]
    ///     fn ping(&self) {}
    ///
    ///     #[every(5s)]
    ///     fn probe(&self, ctx: &Context<Self>) {
    ///         ctx.peers(ctx.others()).ping().on_reply(|node, ctx, reply| {
    ///             match reply {
    ///                 Ok(()) => node.alive.insert(ctx.sender().clone()),
    ///                 Err(_) => node.alive.remove(ctx.sender()),
    ///             };
    ///         });
    ///     }
    /// }
    /// ```
    #[track_caller]
    #[doc(alias = "callback", alias = "then")]
    pub fn on_reply<YourNode, F, R>(mut self, callback: F)
    where
        F: FnMut(&mut YourNode, &Context<YourNode>, Result<T, E>) -> R + 'static, // use its own `ctx`, and clone what else it needs
        YourNode: Node<State: ForCallbacks<YourNode>>,
        R: CallbackResult,
    {
        self.unsent.disarm();
        let shared = Rc::new((RefCell::new(callback), self.expected));

        for from in self.to {
            let ctx = self.request.caller.context::<YourNode>(from.clone());
            let reply = Box::pin(self.request.clone().send(from.clone()));

            let shared = Rc::clone(&shared);
            let callback: Callback<YourNode> = Box::new(move |node, ctx, outcome| {
                let (callback, expected) = &*shared;
                callback.borrow_mut()(node, ctx, expected.result(ctx.runtime(), &from, outcome)).into_result()
            });
            YourNode::State::start(&ctx, reply, callback);
        }
    }
}

/// What a reply callback returns.
#[diagnostic::on_unimplemented(
    message = "the callback of `on_reply` returns `{Self}`, but must return `()` or `maelstrom::Result<()>`",
    label = "nobody receives this callback's value",
    note = "to discard a value, end the callback's last expression with `;`",
    note = "a callback cannot be `async`: for a further call, use `on_reply` again, or await both calls in `ctx.spawn`"
)]
pub trait CallbackResult {
    /// Returns the result of the callback's task.
    fn into_result(self) -> Result<()>;
}

#[diagnostic::do_not_recommend]
impl CallbackResult for () {
    fn into_result(self) -> Result<()> {
        Ok(())
    }
}

// With only this error type, a callback that uses `?` needs no annotation.
#[diagnostic::do_not_recommend]
impl CallbackResult for Result<()> {
    fn into_result(self) -> Result<()> {
        self
    }
}

/// Accepts a callback that never returns, such as one whose body is `todo!()`.
#[diagnostic::do_not_recommend]
impl CallbackResult for ! {
    fn into_result(self) -> Result<()> {
        self
    }
}

/// What the client's method for a `#[message]` returns. The macro imports this trait where it sees a callback, so that rustc explains
/// why there is no reply.
pub trait OneWayMessage: Sized {
    /// Cannot be called, because no type implements `HasReply`.
    fn on_reply<N: Node, R>(self, _: impl FnOnce(&mut N, &Context<N>, Result<()>) -> R)
    where
        Self: HasReply,
    {
    }
}

impl OneWayMessage for () {}

/// Covers the client methods of reliable messages, which return a `Result<()>`.
impl OneWayMessage for Result<()> {}

/// The bound that words the error of [`OneWayMessage::on_reply`].
#[diagnostic::on_unimplemented(
    message = "`on_reply` needs a request that has not been awaited, and a one-way `#[message]` has no reply",
    label = "no reply will come",
    note = "to get a reply, declare the handler with `#[rpc]` in place of `#[message]`"
)]
pub trait HasReply {}

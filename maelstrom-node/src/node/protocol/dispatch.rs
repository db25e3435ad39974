//! Dispatches a protocol's message to the method that implements it.
//!
//! The protocol decodes the message and encodes the reply. The implementation runs the user's method in between, so only it
//! knows whether that is `async`. No types pass between them: `signature` compares those, so a mistake is reported only there.

#![allow(missing_docs, clippy::missing_errors_doc, reason = "only generated code uses it")]
#![expect(missing_debug_implementations, reason = "these values are never kept")]

use std::any::Any;

use serde::Serialize;

use super::generated::Declares;
use crate::{
    base::{error::Result, wire::RawMessage},
    node::{context::Context, definition::Node},
};

/// The number of the method with `#[fallback]`.
pub const FALLBACK: u64 = 0;

/// Replies with what a method has returned, or returns its error.
pub(crate) type Respond<N, R> = fn(&Context<N>, R) -> Result<()>;

/// The methods of a node, as its protocol sees them.
pub struct Dispatch<'d, N: Node> {
    pub state: &'d mut N::State,
    pub ctx: &'d Context<N>,
    pub has_fallback: bool,
    pub run: fn(&mut N::State, &Context<N>, Request<'_>) -> Result<()>,
}

/// A decoded message.
pub struct Request<'r> {
    pub method: u64,
    contents: &'r mut dyn Any,
}

impl<N: Node> Dispatch<'_, N> {
    pub fn call<A: 'static, R: 'static>(
        self,
        method: u64,
        arguments: A,
        respond: Respond<N, R>,
    ) -> Result<()> {
        (self.run)(self.state, self.ctx, Request { method, contents: &mut Some((arguments, respond)) })
    }

    pub fn fall_back<P: Serialize + 'static>(self, request: P) -> Result<()> {
        self.call(FALLBACK, (request,), |ctx, reply: Result<P>| {
            ctx.send_reply(&reply?);
            Ok(())
        })
    }
}

impl Request<'_> {
    #[allow(clippy::missing_panics_doc, reason = "with other types, the node does not compile")]
    pub fn open<N: Node, A: 'static, R: 'static>(self) -> (A, Respond<N, R>) {
        self.contents.downcast_mut().and_then(Option::take).expect("the method has the protocol's signature")
    }
}

/// Notes that a `#[fallback]` runs in place of the protocol's method for this message.
pub fn fallback_runs<N: Node, P: Declares + ?Sized>(ctx: &Context<N>, message: &RawMessage<'_>) {
    if let Some(handled) = P::DECLARED.own(message.kind()) {
        ctx.any.handler_runs(handled.method);
    }
}

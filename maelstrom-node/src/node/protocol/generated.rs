//! Support code for the expansion of `#[maelstrom::protocol]` and its implementations. It is exported from
//! `__private`.

#![allow(missing_docs, clippy::missing_errors_doc, reason = "only generated code uses it")]

use serde::{Deserializer, de};

use super::dispatch::Respond;
use super::{Protocol, payload::text_of_body};
pub use super::{
    dispatch::{Dispatch, FALLBACK, Request, fallback_runs},
    implementation::{check_complete, check_fallback, check_method},
    signature::{Signature, declared},
};
use crate::{
    base::{
        error::{Error, Result},
        wire::{RawMessage, RawPayload},
    },
    node::{
        client::Recipients,
        context::{Context, Later},
        definition::Node,
        description,
        description::parameters::{Input, Parameter},
        part::Messages,
    },
};

/// The part of a [`Protocol`] that users do not need.
pub trait Declares {
    /// The receiver type of the `PeerHandle` within the protocol's client. It stands in for `dyn Kv`, which is not `Sized`.
    type Receiver;

    const DECLARED: &'static Messages;

    fn __read_parameter<'m, D: Input<'m>>(_: Parameter<'_, 'm>, _: D) -> Result<(), D::Error> {
        Ok(())
    }
}

/// Implemented by the client of a node that lists the protocol `P`. The trait's name is a sentence because it is the only text
/// that rustc shows when a protocol's method is called through a bound or a `dyn`.
#[allow(non_camel_case_types, reason = "it is a sentence")]
pub trait is_a_client__call_protocols_on_ctx_peer_or_on_a_concrete_node<
    'c,
    P: Protocol + ?Sized,
    To: Recipients,
>
{
    fn client(&self) -> P::Client<'c, To>;
}

/// Reads a message or a reply of a protocol. `None` if it has none of this type.
type Read<P> = fn(&RawPayload<'_>) -> Result<Option<P>>;

/// A node whose `impl` of the protocol `P` has the attribute.
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no handlers for this protocol",
    label = "not implemented",
    note = "implement it, with the attribute: `#[maelstrom::handlers] impl … for {Self} {{ … }}`"
)]
pub trait Implements<P: ?Sized>: Node {
    fn signature(method: &str) -> description::declared::Signature;

    fn receive(state: &mut Self::State, ctx: &Context<Self>, message: &RawMessage<'_>) -> Result<()>;

    fn run(state: &mut Self::State, ctx: &Context<Self>, request: Request<'_>) -> Result<()>;
}

/// A node whose `protocols(…)` names `P`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` implements this protocol, but would not get its messages",
    label = "not listed",
    note = "list it on the node: `#[maelstrom::node(protocols(…))] impl {Self} {{ … }}`"
)]
pub trait Lists<P: ?Sized> {}

pub const fn require_listed<N: Lists<P>, P: ?Sized>() {}

pub fn respond_later<N: Node, R: 'static>(ctx: &Context<N>, later: Later<R>, respond: Respond<N, R>) {
    ctx.respond_later(later, respond);
}

pub fn flat_reply<T: de::DeserializeOwned>(payload: &RawPayload<'_>) -> Result<T> {
    payload.returned()
}

pub fn deserialize<'de, D: Deserializer<'de>, P>(deserializer: D, read: Read<P>) -> Result<P, D::Error> {
    let body = text_of_body(deserializer)?;

    match read_body(&body, read) {
        Ok(Ok(payload)) => Ok(payload),
        Ok(Err(error)) => Err(de::Error::custom(format_args!("it is the error reply \"{error}\""))),
        Err(error) => Err(de::Error::custom(error.text())),
    }
}

pub fn from_reply<P>(body: &[u8], read: Read<P>) -> Result<P> {
    // Not a definite error: the request may have been served.
    read_body(body, read).map_err(|error| Error::crash(format_args!("invalid reply: {}", error.text())))?
}

/// Deserializes a body as a message or a reply of the protocol. Returns `Ok(Err(…))` for a valid error reply, and `Err` for a
/// body that is malformed or has an unknown type.
fn read_body<P>(body: &[u8], read: Read<P>) -> Result<Result<P>> {
    let payload: RawPayload<'_> = serde_json::from_slice(body)?;

    match (read(&payload)?, payload.kind()) {
        (Some(known), _) => Ok(Ok(known)),
        (None, "error") => Ok(Err(payload.parse()?)),
        (None, "") => Err(payload.not_supported()),
        (None, kind) => Err(Error::not_supported(format_args!("the protocol has no message `{kind}`"))),
    }
}

//! The requests that the operations of a history have sent.
//!
//! An operation is one request, whose type is its function, unless its last entry says otherwise.
//!
//! The evidence for a verdict and the lists of errors count these requests, not the operations.

use super::{Kind, Operation};
use crate::Value;

/// The name of the extra field that lists the types of the requests that an operation has sent so far, in order.
pub const REQUEST_TYPES: &str = "request-types";

/// A request that a node was to answer.
#[derive(Clone, Copy, Debug)]
pub struct SentRequest<'h> {
    /// The request's message type.
    pub name: &'h str,
    /// The request's outcome. If it did not succeed, its error is that of the operation.
    pub kind: Kind,
}

/// Returns the requests of the operation with this last entry. An error ends an operation, so all but the last have succeeded.
pub fn sent_requests(end: &Operation) -> impl Iterator<Item = SentRequest<'_>> {
    let (last, earlier) = match end.further.get(REQUEST_TYPES).and_then(Value::as_list) {
        Some([earlier @ .., last]) => (last.as_str(), earlier),
        None if !end.is_one_way() && !is_act_of_client(end) => (Some(end.f.as_str()), &[][..]),
        _ => (None, &[][..]),
    };

    let earlier = earlier.iter().filter_map(Value::as_str).map(|name| SentRequest { name, kind: Kind::Ok });
    earlier.chain(last.map(|name| SentRequest { name, kind: end.kind }))
}

/// Whether an operation is a Kafka client's crash or seek to the beginning, which sends no request. This is for histories without
/// [`REQUEST_TYPES`], such as Maelstrom's. A real request called `crash` is not mistaken for one, as it never ends without both a
/// reply and an error.
fn is_act_of_client(end: &Operation) -> bool {
    let has_crashed = end.f == "crash" && end.kind == Kind::Info && end.error.is_none();
    has_crashed || end.further.contains_key("seek-to-beginning?")
}

//! The message that carries a key.
//!
//! ```text
//! {"type":"$once","key":"order-17","request":{"type":"add","delta":5},"msg_id":3}
//! ```
//!
//! It wraps its request, because a node that knows no keys ignores a further field, and would run each attempt. It refuses an
//! unknown type.

use std::borrow::Cow;

use serde::{Serialize, Serializer};

use crate::{
    error::{Error, ErrorCode, Result},
    limits::MAX_NAME_BYTES,
    reliable::{ACKNOWLEDGEMENT, BATCH},
    wire::{PayloadSerializer, RawPayload},
};

/// The type of a request with a key.
pub const KEYED: &str = "$once";

/// The errors that may be about one attempt only. Any other definite error is the stored reply, and so holds for all attempts.
pub const REFUSALS: [ErrorCode; 4] = [
    ErrorCode::NodeNotFound,
    ErrorCode::NotSupported,
    ErrorCode::TemporarilyUnavailable,
    ErrorCode::MalformedRequest,
];

const MAX_KEY_BYTES: usize = 255;

pub(crate) struct KeyedRequest<'m> {
    pub(crate) key: Cow<'m, str>,
    pub(crate) request: RawPayload<'m>,
}

/// Checks the length of a key.
///
/// # Errors
/// Code 12 if it is empty or too long.
pub fn check_key(key: &str) -> Result<()> {
    match key.len() {
        1..=MAX_KEY_BYTES => Ok(()),
        bytes => Err(Error::malformed_request(format_args!(
            "an idempotency key has 1 to {MAX_KEY_BYTES} bytes, but this one has {bytes}"
        ))),
    }
}

/// Whether a reply says that nothing has happened, and that a retry may succeed. If it were stored, none could.
pub(crate) fn is_unavailable(reply: &RawPayload<'_>) -> bool {
    let unavailable = ErrorCode::TemporarilyUnavailable.number();
    reply.kind() == "error" && reply.field::<i64>("code").is_ok_and(|code| code == unavailable)
}

impl<'m> KeyedRequest<'m> {
    pub(crate) fn read(payload: &RawPayload<'m>) -> Result<Self> {
        let key = payload.str_field("key")?;
        check_key(&key)?;

        let request: RawPayload<'m> = payload.field("request")?;
        match request.kind() {
            // No `#[fallback]` expects what the runtime handles itself.
            kind @ ("init" | KEYED | BATCH | ACKNOWLEDGEMENT) => {
                Err(Error::malformed_request(format_args!("`{kind}` can't have an idempotency key")))
            }
            kind if kind.len() > MAX_NAME_BYTES => Err(Error::malformed_request(format_args!(
                "`{KEYED}`: the field `request`: its type has more than {MAX_NAME_BYTES} bytes"
            ))),
            _ => Ok(Self { key, request }),
        }
    }
}

impl Serialize for KeyedRequest<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let payload = PayloadSerializer::new(serializer, KEYED);
        payload.field("key", &self.key).field("request", &self.request).end()
    }
}

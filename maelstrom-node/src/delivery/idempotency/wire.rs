//! The wire format of a request with an idempotency key.
//!
//! ```text
//! {"type":"$once","key":"order-17","request":{"type":"add","delta":5},"msg_id":3}
//! ```
//!
//! The keyed message wraps the request. If the key were only an extra field, a node without support for keys
//! would ignore it, and run every attempt. Such a node rejects the wrapper's unknown type instead. A
//! [numbered](super::sessions) key is a pair, such as `["c7",12]`.

use core::fmt::NumBuffer;
use std::{borrow::Cow, rc::Rc};

use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::{
    base::{
        error::{Error, ErrorCode, Result},
        limits::MAX_NAME_BYTES,
        wire::{PayloadSerializer, RawPayload},
    },
    delivery::reliable::{ACKNOWLEDGEMENT, BATCH},
};

/// The type of a request with a key.
pub const KEYED: &str = "$once";

/// The error codes that may refer to a single attempt of a keyed call. Any other definite error is the stored reply, and so holds
/// for all attempts.
pub const REFUSALS: [ErrorCode; 4] = [
    ErrorCode::NodeNotFound,
    ErrorCode::NotSupported,
    ErrorCode::TemporarilyUnavailable,
    ErrorCode::MalformedRequest,
];

/// The number of retries that may wait for one handler. Each gets a copy of its reply.
pub const MAX_RETRIES_PER_KEY: usize = 16;

pub(crate) const MAX_KEY_BYTES: usize = 255;
const FOLLOW_UP: &str = "follow_up";
/// The separator between the session and the number in the plain form of a key.
pub(super) const NUMBER_SIGN: &str = "#";

pub(crate) struct KeyedRequest<'m> {
    pub(crate) key: Key<'m>,
    pub(crate) request: RawPayload<'m>,
}

/// The field `key` of a request.
#[derive(Debug)]
#[non_exhaustive]
pub enum Key<'k> {
    /// A key that is a single string. It is treated as chosen by the caller, since nothing in the string can
    /// prove that it was generated.
    Plain(Cow<'k, str>),
    /// A plain key that serves only one call, as its message says with `"generated":true`.
    Generated(Cow<'k, str>),
    /// A key that replaces the earlier ones of its session.
    Numbered {
        /// The session's name.
        session: Cow<'k, str>,
        /// The number of the call.
        number: u64,
    },
    /// A key in its plain form, sent by an attempt that only asks for the reply to an earlier attempt. Such an attempt starts no
    /// handler that could write, so it is safe however late it arrives. It is written `{"follow_up":KEY}`, which a node that
    /// knows only plain keys refuses.
    FollowUp(Cow<'k, str>),
}

/// Checks the length of a key.
///
/// # Errors
/// Code 12 if it is empty or too long.
pub(crate) fn check_key(key: &str) -> Result<()> {
    match key.len() {
        1..=MAX_KEY_BYTES => Ok(()),
        bytes => Err(Error::malformed_request(format_args!(
            "an idempotency key has 1 to {MAX_KEY_BYTES} bytes, but this one has {bytes}"
        ))),
    }
}

/// Whether a reply is error 11, which says that nothing has happened and that a retry may succeed. Such a
/// reply must not be stored, or every retry would get it too.
pub(crate) fn is_unavailable(reply: &RawPayload<'_>) -> bool {
    let unavailable = ErrorCode::TemporarilyUnavailable.number();
    reply.kind() == "error" && reply.field::<i64>("code").is_ok_and(|code| code == unavailable)
}

impl<'k> Key<'k> {
    fn read(payload: &RawPayload<'k>) -> Result<Self> {
        let begins_with = |sign| payload.texts().any(|(name, json)| name == "key" && json.starts_with(sign));
        let key = if begins_with('[') {
            let (session, number) = payload.field("key")?;
            Self::Numbered { session, number }
        } else if begins_with('{')
            && let Some(text) = payload.field::<Value>("key")?[FOLLOW_UP].as_str()
        {
            Self::FollowUp(text.to_owned().into())
        } else if payload.text("generated") == Some("true") {
            Self::Generated(payload.str_field("key")?)
        } else {
            Self::Plain(payload.str_field("key")?)
        };

        key.check()?;
        Ok(key)
    }

    pub(crate) fn check(&self) -> Result<()> {
        let (Self::Plain(text)
        | Self::Generated(text)
        | Self::FollowUp(text)
        | Self::Numbered { session: text, .. }) = self;
        check_key(text)
    }

    /// Returns the string under which the key's entry is stored.
    pub fn plain_form(&self) -> Rc<str> {
        match self {
            Self::Plain(text) | Self::Generated(text) | Self::FollowUp(text) => (**text).into(),
            Self::Numbered { session, number } => {
                [session, NUMBER_SIGN, number.format_into(&mut NumBuffer::new())].concat().into()
            }
        }
    }
}

impl Serialize for Key<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Plain(text) | Self::Generated(text) => text.serialize(serializer),
            Self::Numbered { session, number } => (session, number).serialize(serializer),
            Self::FollowUp(text) => serializer.collect_map([(FOLLOW_UP, text)]),
        }
    }
}

impl<'m> KeyedRequest<'m> {
    pub(crate) fn read(payload: &RawPayload<'m>) -> Result<Self> {
        let key = Key::read(payload)?;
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
        let mut payload = PayloadSerializer::new(serializer, KEYED).field("key", &self.key);

        if matches!(self.key, Key::Generated(_)) {
            payload = payload.field("generated", &true);
        }
        payload.field("request", &self.request).end()
    }
}

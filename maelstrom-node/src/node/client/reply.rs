//! The shapes of replies, which tell a [`Call`](crate::Call) which fields of the reply hold its value.

use serde::de::DeserializeOwned;

use super::call_error::convert_reply;
use crate::{
    base::{
        error::{Error, Result},
        wire::{Decode, NodeId, RawPayload},
    },
    shared_state::{Runtime, pending_calls::CallOutcome},
};

/// Reads a `T` from a reply of this shape.
#[diagnostic::on_unimplemented(
    message = "`{T}` cannot be deserialized from a reply",
    label = "this call returns a `{T}`",
    note = "if that type is `!`, the call needs a type annotation, as in `let sum: u64 = …` or `read::<u64>(key)`",
    note = "otherwise derive or implement `serde::Deserialize` for its type, without lifetimes"
)]
pub trait Shape<T> {
    /// Reads the value.
    ///
    /// # Errors
    /// Code 12 if a field is missing or has the wrong type.
    fn read(&self, reply: &RawPayload<'_>) -> Result<T>;

    /// Reads the value that a handler returned, of which `type` is no part.
    #[doc(hidden)]
    fn read_returned(&self, reply: &RawPayload<'_>) -> Result<T> {
        self.read(reply)
    }
}

/// A reply without fields.
#[derive(Clone, Copy, Debug)]
pub struct Empty;

/// A reply whose fields are those of the value.
#[derive(Clone, Copy, Debug)]
pub struct Flat;

/// A reply with the value in this field.
#[derive(Clone, Copy, Debug)]
pub struct Field(pub &'static str);

/// A reply with the elements of a tuple in these fields.
#[derive(Clone, Copy, Debug)]
pub struct Fields<const K: usize>(pub [&'static str; K]);

/// The reply that a call expects.
pub(crate) enum Expected<S> {
    /// A payload of any type.
    Any(S),
    /// A payload of this type.
    Payload(&'static str, S),
    /// The return value of a handler, in a payload of this type.
    Returned(&'static str, S),
}

impl<S> Expected<S> {
    /// Returns the result of a call to the node `from`. A reply that can't be read is also logged, since
    /// callers often treat all errors like a timeout.
    pub(super) fn result<T, E: From<Error>>(
        &self,
        runtime: &Runtime,
        from: &NodeId,
        outcome: CallOutcome,
    ) -> Result<T, E>
    where
        S: Shape<T>,
    {
        match outcome {
            Ok(reply) => self
                .read(from, &reply.payload())
                .inspect_err(|error| runtime.warn(error.text()))
                .map_err(E::from),
            Err(error) => Err(convert_reply(error, runtime, from)),
        }
    }

    fn read<T>(&self, from: &NodeId, reply: &RawPayload<'_>) -> Result<T>
    where
        S: Shape<T>,
    {
        let value = match self {
            Self::Payload(kind, _) | Self::Returned(kind, _) if reply.kind() != *kind => {
                Err(Error::crash(format_args!("expected `{kind}`, found `{}`", reply.kind())))
            }
            Self::Any(shape) | Self::Payload(_, shape) => shape.read(reply),
            Self::Returned(_, shape) => shape.read_returned(reply),
        };

        // Not a definite error: the request was served.
        value.map_err(|error| Error::crash(format_args!("invalid reply from {from}: {}", error.text())))
    }
}

impl Shape<()> for Empty {
    fn read(&self, _: &RawPayload<'_>) -> Result<()> {
        Ok(())
    }
}

#[diagnostic::do_not_recommend]
impl<T: DeserializeOwned> Shape<T> for Flat {
    fn read(&self, reply: &RawPayload<'_>) -> Result<T> {
        reply.parse()
    }

    fn read_returned(&self, reply: &RawPayload<'_>) -> Result<T> {
        reply.returned()
    }
}

#[diagnostic::do_not_recommend]
impl<T: for<'m> Decode<'m>> Shape<T> for Field {
    fn read(&self, reply: &RawPayload<'_>) -> Result<T> {
        reply.field(self.0)
    }
}

macro_rules! tuples {
    ($($count:literal: $($name:ident $index:tt),+;)+) => {$(
        #[diagnostic::do_not_recommend]
        impl<$($name: for<'m> Decode<'m>),+> Shape<($($name,)+)> for Fields<$count> {
            fn read(&self, reply: &RawPayload<'_>) -> Result<($($name,)+)> {
                Ok(($(reply.field::<$name>(self.0[$index])?,)+))
            }
        }
    )+};
}

tuples! {
    1: A 0;
    2: A 0, B 1;
    3: A 0, B 1, C 2;
    4: A 0, B 1, C 2, D 3;
    5: A 0, B 1, C 2, D 3, E 4;
    6: A 0, B 1, C 2, D 3, E 4, F 5;
    7: A 0, B 1, C 2, D 3, E 4, F 5, G 6;
    8: A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7;
    9: A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8;
    10: A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8, J 9;
    11: A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8, J 9, K 10;
    12: A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8, J 9, K 10, L 11;
}

//! Support code for the generated `Deserialize` of a node's payload enum. It is exported from `__private`.

#![allow(missing_docs, clippy::missing_errors_doc, reason = "only generated code uses it")]

use std::{any::type_name, borrow::Cow, collections::BTreeMap, marker::PhantomData};

use serde::{Deserialize, Deserializer, de};

use crate::{
    base::{
        error::{Error, Result},
        wire::{FieldText, RawPayload},
    },
    node::part::Messages,
};

/// Deserializes the return value of a handler. rustc picks an inherent function of this type if `T` can be deserialized, and
/// otherwise the fallback in [`Unreadable`].
#[expect(missing_debug_implementations, reason = "it has no values")]
pub struct Returned<T>(PhantomData<T>);

pub trait Unreadable<T> {
    fn field(payload: &RawPayload<'_>, name: &str) -> Result<T> {
        refuse_field(payload, name)
    }

    fn borrowed_field(payload: &RawPayload<'_>, name: &str) -> Result<T> {
        refuse_field(payload, name)
    }

    fn flat(payload: &RawPayload<'_>) -> Result<T> {
        refuse_flat(payload)
    }
}

impl<T> Unreadable<T> for Returned<T> {}

impl<T: de::DeserializeOwned> Returned<T> {
    pub fn field(payload: &RawPayload<'_>, name: &str) -> Result<T> {
        payload.field(name)
    }

    pub fn flat(payload: &RawPayload<'_>) -> Result<T> {
        payload.returned()
    }
}

impl<'m, T: Deserialize<'m>> Returned<T> {
    pub fn borrowed_field(payload: &RawPayload<'m>, name: &str) -> Result<T> {
        payload.field(name)
    }
}

/// Reads an enum that borrows nothing, from any deserializer. `read` returns `None` for an unknown type.
pub fn owned<'de, D: Deserializer<'de>, P>(
    deserializer: D,
    block: &Messages,
    read: impl FnOnce(&RawPayload<'_>) -> Result<Option<P>>,
) -> Result<P, D::Error> {
    let body = text_of_body(deserializer)?;
    let payload = serde_json::from_slice(&body).map_err(de::Error::custom)?;

    read_known(&payload, block, read)
}

/// Reads an enum that borrows from JSON text.
pub fn borrowed<'de, D: Deserializer<'de>, P>(
    deserializer: D,
    block: &Messages,
    read: impl FnOnce(&RawPayload<'de>) -> Result<Option<P>>,
) -> Result<P, D::Error> {
    read_known(&RawPayload::deserialize(deserializer)?, block, read)
}

pub fn detached(text: Cow<'_, str>) -> Cow<'static, str> {
    Cow::Owned(text.into_owned())
}

pub fn refuse_field<T>(payload: &RawPayload<'_>, name: &str) -> Result<T> {
    Err(unreadable::<T>(payload, &format!("the field `{name}`")))
}

pub fn refuse_flat<T>(payload: &RawPayload<'_>) -> Result<T> {
    Err(unreadable::<T>(payload, "the reply"))
}

/// Returns the body as JSON text. Fields are decoded from their text, which a `Value` or a reader does not
/// provide.
pub(super) fn text_of_body<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
    let fields = BTreeMap::<String, FieldText>::deserialize(deserializer)?;
    serde_json::to_vec(&fields).map_err(de::Error::custom)
}

fn read_known<'m, P, E: de::Error>(
    payload: &RawPayload<'m>,
    block: &Messages,
    read: impl FnOnce(&RawPayload<'m>) -> Result<Option<P>>,
) -> Result<P, E> {
    let known = block.check_fields(payload).and_then(|()| read(payload));
    let known = known.and_then(|known| known.ok_or_else(|| unknown_type(payload, block)));

    known.map_err(|error| E::custom(error.text()))
}

#[cold]
fn unknown_type(payload: &RawPayload<'_>, block: &Messages) -> Error {
    let kind = payload.kind();
    let advice = match kind {
        "" => return payload.not_supported(),
        "init" | "error" => ": read it as a `RawMessage`",
        _ if block.parts.iter().any(|part| part.has_handler(kind)) => {
            ": it is in the enum of a part, a module or a protocol"
        }
        _ => "",
    };

    Error::not_supported(format_args!("the payload enum of `{}` has no `{kind}`{advice}", block.name))
}

#[cold]
fn unreadable<T>(payload: &RawPayload<'_>, what: &str) -> Error {
    Error::malformed_request(format_args!(
        "`{}`: {what} can't be read as `{}`: let its handler return an owned type with `Deserialize`",
        payload.kind(),
        type_name::<T>()
    ))
}

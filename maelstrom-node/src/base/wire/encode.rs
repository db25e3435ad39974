//! Serialization of payloads: the `type` first, then the fields.

#![expect(clippy::inline_always, reason = "the names of fields are constants only where they are written")]

use std::fmt;

use serde::{
    Serialize, Serializer,
    ser::{Error, SerializeMap},
};

use super::{RawJson, lossless::LosslessSerializer, split::SplitJson};

/// The fields of a body that Maelstrom's protocol uses.
pub(super) const RESERVED: [&str; 3] = ["type", "msg_id", "in_reply_to"];

/// What the `serialize_with` function of a parameter writes to.
type FieldSerializer<'s> = LosslessSerializer<&'s mut serde_json::Serializer<Vec<u8>>>;

/// A type that can be serialized into a message: every [`serde::Serialize`].
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be serialized into a message",
    label = "does not implement `serde::Serialize`",
    note = "add `#[derive(serde::Serialize)]` to the type, or to the types it contains",
    note = "a type parameter needs the bounds `serde::Serialize + serde::de::DeserializeOwned`"
)]
pub trait Encode: Serialize {}

#[diagnostic::do_not_recommend]
impl<T: Serialize + ?Sized> Encode for T {}

/// Serializes a payload as a JSON object: its `type`, then its fields in the given order. The first error is returned
/// by [`end`](Self::end).
///
/// ```
/// use maelstrom::PayloadSerializer;
///
/// struct Gossip<'a> { seen: &'a [u64] }
///
/// impl serde::Serialize for Gossip<'_> {
///     fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
///         PayloadSerializer::new(serializer, "gossip").field("seen", self.seen).end()
///     }
/// }
/// assert_eq!(serde_json::to_string(&Gossip { seen: &[1, 2] }).unwrap(), r#"{"type":"gossip","seen":[1,2]}"#);
/// ```
#[must_use = "the payload is complete after `end`"]
pub struct PayloadSerializer<S: Serializer>(Result<S::SerializeMap, S::Error>);

impl<S: Serializer> PayloadSerializer<S> {
    /// Begins an object with this `type`.
    #[inline(always)]
    pub fn new(serializer: S, kind: &str) -> Self {
        Self(serializer.serialize_map(None)).field("type", &Constant(kind))
    }

    /// Adds a field.
    #[inline(always)]
    pub fn field<T: Encode + ?Sized>(self, name: &'static str, value: &T) -> Self {
        let Self(Ok(mut map)) = self else { return self };

        if let Err(error) = map.serialize_key(&Constant(name)) {
            return Self(Err(error));
        }
        Self(map.serialize_value(value).map(|()| map))
    }

    /// Adds the fields of a struct or the entries of a map. Any other value is an error, as is a field named `type`,
    /// `msg_id` or `in_reply_to`.
    pub fn fields<T: Encode + ?Sized>(self, value: &T) -> Self {
        self.and(|map| serialize_fields(map, value, &RESERVED))
    }

    /// Adds a field with its own encoding.
    #[doc(hidden)]
    pub fn field_with(
        self,
        name: &'static str,
        serialize: impl FnOnce(FieldSerializer<'_>) -> serde_json::Result<()>,
    ) -> Self {
        // A closure cannot be generic over serializers, so the value takes a detour through JSON text.
        self.and(|map| {
            let mut json = serde_json::Serializer::new(Vec::new());
            serialize(LosslessSerializer::custom(&mut json)).map_err(Error::custom)?;

            let text = json.into_inner();
            let value: RawJson<'_> = serde_json::from_slice(&text).map_err(Error::custom)?;
            map.serialize_entry(name, &value)
        })
    }

    /// Calls `add`, unless what it adds is skipped.
    #[doc(hidden)]
    pub fn unless(self, is_skipped: bool, add: impl FnOnce(Self) -> Self) -> Self {
        if is_skipped { self } else { add(self) }
    }

    /// Ends the object.
    ///
    /// # Errors
    /// The first error of the serializer or of a value.
    #[inline]
    pub fn end(self) -> Result<S::Ok, S::Error> {
        self.0.and_then(SerializeMap::end)
    }

    #[inline]
    pub(super) fn and(self, write: impl FnOnce(&mut S::SerializeMap) -> Result<(), S::Error>) -> Self {
        Self(self.0.and_then(|mut map| write(&mut map).map(|()| map)))
    }
}

impl<S: Serializer> fmt::Debug for PayloadSerializer<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PayloadSerializer").finish_non_exhaustive()
    }
}

/// A string to serialize that is usually a constant, so that the check for characters that need escaping is done at compile time.
struct Constant<'s>(&'s str);

impl Serialize for Constant<'_> {
    #[inline(always)]
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.0)
    }
}

/// Adds the fields of a struct or the entries of a map to an open object. A field with a `reserved` name is an error.
pub(super) fn serialize_fields<M: SerializeMap>(
    map: &mut M,
    value: &(impl Serialize + ?Sized),
    reserved: &[&str],
) -> Result<(), M::Error> {
    let json = SplitJson::of(value).map_err(Error::custom)?;
    let fields =
        json.fields().map_err(|_| Error::custom("the value has no named fields: use a struct or a map"))?;

    for (name, value) in fields {
        check_unreserved(&name, reserved)?;
        map.serialize_entry(&name, &value)?;
    }
    Ok(())
}

pub(super) fn check_unreserved<E: Error>(name: &str, reserved: &[&str]) -> Result<(), E> {
    if reserved.contains(&name) {
        return Err(E::custom(format_args!(
            "the field `{name}` is reserved by Maelstrom's protocol: rename it"
        )));
    }
    Ok(())
}

/// A payload of any type, which fails to serialize if the ids of its message would overwrite one of its fields.
/// Generated payloads need no such check.
pub(crate) struct WithoutIds<P> {
    pub(crate) payload: P,
    /// The message's own `in_reply_to`, which the payload may repeat.
    pub(crate) in_reply_to: Option<u64>,
}

impl<P: Serialize> Serialize for WithoutIds<P> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let json = SplitJson::of(&self.payload).map_err(Error::custom)?;

        // A name that can't be read could hide an id. Values other than objects are refused when they become a body.
        let fields = json.whole().get().starts_with('{').then(|| json.fields());
        let fields = fields.transpose().map_err(Error::custom)?;

        for (name, value) in fields.unwrap_or_default() {
            let is_repeated =
                name == "in_reply_to" && self.in_reply_to.is_some_and(|id| value.get().parse() == Ok(id));
            if !is_repeated && value.get() != "null" {
                check_unreserved(&name, &["msg_id", "in_reply_to"])?;
            }
        }
        json.whole().serialize(serializer)
    }
}

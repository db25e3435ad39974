//! The text of a JSON value, in which every key is ordinary.

use std::{fmt, marker::PhantomData};

use serde::{
    Deserialize, Deserializer,
    de::{Error as _, MapAccess, Unexpected, Visitor},
};

/// The special struct name for which `serde_json` hands over the raw text of a value. Its own `RawValue` is not used, because it
/// refuses an object that has this name as its first key.
const RAW_VALUE: &str = "$serde_json::private::RawValue";

/// The text of one valid JSON value, as a `&str` or a `String`.
#[derive(Clone, Copy)]
pub(crate) struct RawText<T>(pub(crate) T);

struct TextVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Deserialize<'de> for RawText<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_newtype_struct(RAW_VALUE, TextVisitor(PhantomData))
    }
}

impl<'de, T: Deserialize<'de>> Visitor<'de> for TextVisitor<T> {
    type Value = RawText<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any valid JSON value")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        match map.next_key::<&str>()? {
            Some(RAW_VALUE) => map.next_value().map(RawText),
            _ => Err(A::Error::invalid_type(Unexpected::Map, &self)),
        }
    }
}

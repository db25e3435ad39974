//! Unparsed JSON text, in which every key is ordinary.
//!
//! Use these types for users' data. `serde_json` reserves the key [`RAW_VALUE`]: its `RawValue` refuses an object that begins
//! with that key, and its `Value` reads such an object as something else. With the feature `arbitrary_precision`, `Value` reserves
//! a second key. Any client can put these keys into a map.

use std::{collections::BTreeMap, fmt, sync::Arc};

use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{self, IgnoredAny, IntoDeserializer, MapAccess, Visitor},
    ser::SerializeStruct,
};
use serde_json::{Error, Value};

use super::{
    decode::CowStr,
    readable::MAX_LEVELS,
    skip::after_value,
    text::{RAW_VALUE, may_have_reserved_key},
};

/// The borrowed text of one valid JSON value, without white space around it. It is serialized unchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RawJson<'j>(&'j str);

/// An owned [`RawJson`]. Cloning it does not copy the text.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct OwnedJson(Arc<str>);

impl<'j> RawJson<'j> {
    /// JSON's `null`.
    pub const NULL: Self = Self("null");

    /// Checks the syntax of a text.
    ///
    /// # Errors
    /// If the text is not exactly one JSON value.
    pub fn parse(text: &'j str) -> Result<Self, Error> {
        if after_value(text.as_bytes()) != Some(&[]) {
            serde_json::from_str::<IgnoredAny>(text)?;
        }
        Ok(Self(text.trim_ascii()))
    }

    /// Wraps a text that the runtime has already scanned, or has just written.
    #[inline]
    pub(crate) fn from_valid(text: &'j str) -> Self {
        Self(text)
    }

    /// Returns the text.
    #[inline]
    pub fn get(self) -> &'j str {
        self.0
    }

    /// Parses the text into a `Value` that has exactly its keys. They are sorted, also if `serde_json` has the feature `preserve_order`.
    ///
    /// # Errors
    /// If a `Value` can't hold one of its numbers or strings, or it is nested too deeply.
    pub fn to_value(self) -> Result<Value, Error> {
        let mut value = self.to_value_within(MAX_LEVELS)?;
        value.sort_all_objects();
        Ok(value)
    }

    fn to_value_within(self, levels: usize) -> Result<Value, Error> {
        let may_have_reserved_key = may_have_reserved_key(self.0);
        let inner = |json: Self| match levels.checked_sub(1) {
            Some(levels) => json.to_value_within(levels),
            None => Err(de::Error::custom("recursion limit exceeded")),
        };

        match self.0.as_bytes() {
            [b'[', ..] if may_have_reserved_key => Vec::deserialize(self)?.into_iter().map(inner).collect(),
            [b'{', ..] if may_have_reserved_key => {
                let fields = BTreeMap::<String, Self>::deserialize(self)?;
                fields.into_iter().map(|(key, json)| Ok((key, inner(json)?))).collect()
            }
            _ => Value::deserialize(self),
        }
    }
}

impl OwnedJson {
    /// Serializes a value with `serde_json`.
    ///
    /// # Errors
    /// If the value cannot be serialized as JSON.
    pub fn of<T: Serialize + ?Sized>(value: &T) -> Result<Self, Error> {
        serde_json::to_string(value).map(|text| Self(text.into()))
    }

    /// Borrows the value.
    #[inline]
    pub fn as_raw(&self) -> RawJson<'_> {
        RawJson(&self.0)
    }

    /// Returns the text.
    #[inline]
    pub fn get(&self) -> &str {
        &self.0
    }
}

impl From<RawJson<'_>> for OwnedJson {
    fn from(json: RawJson<'_>) -> Self {
        Self(json.0.into())
    }
}

impl fmt::Display for RawJson<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }
}

impl Serialize for RawJson<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut wrapper = serializer.serialize_struct(RAW_VALUE, 1)?;
        wrapper.serialize_field(RAW_VALUE, self.0)?;
        wrapper.end()
    }
}

impl Serialize for OwnedJson {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.as_raw().serialize(serializer)
    }
}

impl<'de: 'j, 'j> Deserialize<'de> for RawJson<'j> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_newtype_struct(RAW_VALUE, TextVisitor(Self))
    }
}

impl<'de> Deserialize<'de> for OwnedJson {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let wrap = |text: CowStr<'de>| Self(text.0.into());
        deserializer.deserialize_newtype_struct(RAW_VALUE, TextVisitor(wrap))
    }
}

/// Takes the text of a value that `serde_json` has skipped, and so checked. The text arrives as the only entry of a map.
struct TextVisitor<T, J>(fn(T) -> J);

impl<'de, T: Deserialize<'de>, J> Visitor<'de> for TextVisitor<T, J> {
    type Value = J;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any valid JSON value")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<J, A::Error> {
        match map.next_key::<&str>()? {
            Some(RAW_VALUE) => map.next_value().map(self.0),
            _ => Err(de::Error::invalid_type(de::Unexpected::Map, &self)),
        }
    }
}

macro_rules! leave_to_serde_json {
    ($($method:ident($($name:ident: $ty:ty),*))+) => {$(
        fn $method<V: Visitor<'j>>(self, $($name: $ty,)* visitor: V) -> Result<V::Value, Error> {
            serde_json::Deserializer::from_str(self.0).$method($($name,)* visitor)
        }
    )+};
}

/// The name of a type, variant or field.
type Name = &'static str;

impl<'j> Deserializer<'j> for RawJson<'j> {
    type Error = Error;

    leave_to_serde_json! {
        deserialize_any() deserialize_ignored_any() deserialize_identifier() deserialize_bool() deserialize_char()
        deserialize_i8() deserialize_i16() deserialize_i32() deserialize_i64() deserialize_i128()
        deserialize_u8() deserialize_u16() deserialize_u32() deserialize_u64() deserialize_u128()
        deserialize_f32() deserialize_f64()
        deserialize_str() deserialize_string() deserialize_bytes() deserialize_byte_buf()
        deserialize_option() deserialize_unit() deserialize_unit_struct(name: Name) deserialize_newtype_struct(name: Name)
        deserialize_seq() deserialize_tuple(len: usize) deserialize_tuple_struct(name: Name, len: usize)
        deserialize_map() deserialize_struct(name: Name, fields: &'static [Name])
        deserialize_enum(name: Name, variants: &'static [Name])
    }
}

impl<'j> IntoDeserializer<'j, Error> for RawJson<'j> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

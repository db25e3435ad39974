//! Values whose fields are those of a message: replies without `reply(…)`, and parameters with `flatten`.
//!
//! A value that fields cannot express, such as a unit variant, travels whole in a *spare field*, whose name
//! begins with `$`.

use std::collections::BTreeSet;

use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{self, DeserializeOwned, Visitor, value::Error as ValueError},
    forward_to_deserialize_any,
    ser::{Error as _, SerializeMap},
};
use serde_json::value::RawValue;

use super::{
    Encode, PayloadSerializer, RawPayload,
    decode::{CowStr, absent_field},
    encode::{RESERVED, check_unreserved, split_fields},
    to_json,
};
use crate::base::error::Error;

/// The spare field of a reply.
const SPARE_OF_REPLY: &str = "$value";

/// Returns whether a message without fields is read as a type's `null` rather than its `{}`, if it can be read.
pub(crate) type EmptyIsNull = fn() -> Option<bool>;

/// The place of a flattened value among the fields of its message.
#[derive(Clone, Copy, Debug)]
pub struct Place<'p> {
    /// The name of its spare field.
    pub spare: &'static str,
    /// The fields that belong to other parameters.
    pub taken: &'p [&'p [&'static str]],
}

/// The names that the flattened values of a message have written so far.
#[derive(Debug, Default)]
pub struct Written(BTreeSet<String>);

impl Place<'_> {
    fn is_taken(self, name: &str) -> bool {
        self.taken.iter().any(|names| names.contains(&name))
    }
}

impl<S: Serializer> PayloadSerializer<S> {
    /// Adds the value that a handler returned.
    #[doc(hidden)]
    pub fn returned<T: Encode + ?Sized>(self, value: &T, empty_is_null: EmptyIsNull) -> Self {
        self.and(|map| {
            let json = to_json(value).map_err(S::Error::custom)?;

            for (CowStr(name), value) in fields_of(&json, SPARE_OF_REPLY, empty_is_null) {
                if RESERVED.contains(&&*name) {
                    return Err(reserved_in_reply(&name));
                }
                map.serialize_entry(&name, value)?;
            }
            Ok(())
        })
    }

    /// Adds a parameter with `flatten`.
    #[doc(hidden)]
    pub fn flattened<T>(self, value: &T, place: Place<'_>, written: &mut Written) -> Self
    where
        T: Encode + DeserializeOwned,
    {
        self.and(|map| {
            let json = to_json(value).map_err(S::Error::custom)?;

            for (CowStr(name), value) in fields_of(&json, place.spare, empty_is_null::<T>) {
                check_unreserved(&name, &RESERVED)?;
                if place.is_taken(&name) || !written.0.insert(name.to_string()) {
                    let problem = format_args!("the flattened field `{name}` belongs to another parameter");
                    return Err(S::Error::custom(problem));
                }
                map.serialize_entry(&name, value)?;
            }
            Ok(())
        })
    }
}

impl RawPayload<'_> {
    /// Reads the value that a handler returned.
    pub(crate) fn returned<T: DeserializeOwned>(&self) -> Result<T, Error> {
        self.gather(SPARE_OF_REPLY, |_| true)
    }

    /// Reads a parameter with `flatten`.
    #[doc(hidden)]
    pub fn flattened<T: DeserializeOwned>(&self, place: Place<'_>) -> Result<T, Error> {
        match declared_names::<T>() {
            [] => self.gather(place.spare, |name| !place.is_taken(name)),
            own => self.gather(place.spare, |name| own.contains(&name)),
        }
    }

    fn gather<T: DeserializeOwned>(&self, spare: &str, is_own: impl Fn(&str) -> bool) -> Result<T, Error> {
        if self.get(spare).is_some() {
            return self.field(spare);
        }

        // Only the parser of JSON text reads integer keys, enums and raw values.
        let mut object = Vec::new();
        let fields = self.iter().filter(|(name, _)| is_own(name));
        serde_json::Serializer::new(&mut object).collect_map(fields)?;

        let value = if object == b"{}" { read_empty() } else { serde_json::from_slice(&object) };
        value.map_err(|error| self.malformed("", &String::from_utf8_lossy(&object), &error))
    }
}

/// Returns the fields of a value, or the spare field if they would not be read as that value.
fn fields_of<'j>(
    json: &'j RawValue,
    spare: &'static str,
    empty_is_null: EmptyIsNull,
) -> Vec<(CowStr<'j>, &'j RawValue)> {
    let is_null = json.get() == "null";
    let fields = split_fields(json).filter(|fields| match fields[..] {
        [] => empty_is_null().is_none_or(|reads_null| reads_null == is_null),
        _ => fields.iter().all(|(name, _)| name.0 != spare),
    });

    fields.unwrap_or_else(|| vec![(CowStr(spare.into()), json)])
}

/// The field is often the tag of an enum, which its author can't rename.
#[cold]
fn reserved_in_reply<E: serde::ser::Error>(name: &str) -> E {
    E::custom(format_args!(
        "the field `{name}` is reserved by Maelstrom's protocol: put the returned value into a field of the reply, as with \
         `#[rpc(reply(value))]`"
    ))
}

/// Reads a value from no fields: `None`, an empty map or struct, or a unit.
fn read_empty<T: Deserialize<'static>>() -> serde_json::Result<T> {
    absent_field()
        .or_else(|_| serde_json::from_str("{}"))
        .or_else(|missing_field| serde_json::from_str("null").map_err(|_| missing_field))
}

/// See [`EmptyIsNull`].
pub(crate) fn empty_is_null<T: Serialize + Deserialize<'static>>() -> Option<bool> {
    let value = read_empty::<T>().ok()?;
    Some(to_json(&value).ok()?.get() == "null")
}

/// Returns the names of a struct's fields or of an enum's variants. Types that take any name declare none.
pub fn declared_names<T: DeserializeOwned>() -> &'static [&'static str] {
    let mut names = DeclaredNames(&[]);
    // This always fails, after the type has said what it expects.
    let _ = T::deserialize(&mut names);
    names.0
}

struct DeclaredNames(&'static [&'static str]);

impl<'de> Deserializer<'de> for &mut DeclaredNames {
    type Error = ValueError;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, ValueError> {
        Err(de::Error::custom("no value"))
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ValueError> {
        visitor.visit_some(self)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &str,
        visitor: V,
    ) -> Result<V::Value, ValueError> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ValueError> {
        self.0 = fields;
        self.deserialize_any(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ValueError> {
        self.deserialize_struct(name, variants, visitor)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit unit_struct
        seq tuple tuple_struct map identifier ignored_any
    }
}

//! Serialization of flattened values, whose fields become fields of the message: replies without `reply(…)`,
//! and parameters with `flatten`.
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

use super::{
    Encode, PayloadSerializer, RawPayload,
    decode::absent_field,
    encode::{RESERVED, check_unreserved},
    field_path,
    split::{Fields, SplitJson},
    to_text,
};
use crate::base::{error::Error, error_origin::Origin};

/// The name of the field that holds a reply's whole value if that value can't be flattened into fields, as with a unit variant.
const SPARE_OF_REPLY: &str = "$value";

/// A function that returns whether a type reads a message without fields as `null` (true) or as `{}` (false). It returns `None`
/// if the type can't read such a message.
pub(crate) type EmptyIsNull = fn() -> Option<bool>;

/// Describes where a flattened value goes among the fields of its message.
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
            let json = SplitJson::of(value).map_err(S::Error::custom)?;

            for (name, value) in fields_of(&json, SPARE_OF_REPLY, empty_is_null) {
                if RESERVED.contains(&&*name) {
                    return Err(reserved_in_reply(&name));
                }
                map.serialize_entry(&name, &value)?;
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
            let json = SplitJson::of(value).map_err(S::Error::custom)?;

            for (name, value) in fields_of(&json, place.spare, empty_is_null::<T>) {
                check_unreserved(&name, &RESERVED)?;
                if place.is_taken(&name) || !written.0.insert(name.to_string()) {
                    let problem = format_args!("the flattened field `{name}` belongs to another parameter");
                    return Err(S::Error::custom(problem));
                }
                map.serialize_entry(&name, &value)?;
            }
            Ok(())
        })
    }
}

impl RawPayload<'_> {
    /// Reads the value that a handler returned.
    pub(crate) fn returned<T: DeserializeOwned>(&self) -> Result<T, Error> {
        self.gather(SPARE_OF_REPLY, &|_| true, |json, error| self.malformed("", json, error))
    }

    /// Reads a parameter with `flatten`.
    #[doc(hidden)]
    pub fn flattened<T: DeserializeOwned>(&self, place: Place<'_>) -> Result<T, Error> {
        let own = declared_names::<T>();
        let is_own = |name: &str| if own.is_empty() { !place.is_taken(name) } else { own.contains(&name) };

        self.gather(place.spare, &is_own, |json, error| {
            self.malformed_flattened(json, error, own, serde_json::from_str::<T>("{}").err().as_ref())
        })
    }

    /// Returns the error for a `flatten` parameter that can't be deserialized. `own` are the fields that its type declares. A
    /// tagged enum declares none, so the name of its tag is taken from `error_of_empty`, the type's error for an empty object.
    #[cold]
    fn malformed_flattened(
        &self,
        json: &str,
        error: &serde_json::Error,
        own: &[&'static str],
        error_of_empty: Option<&serde_json::Error>,
    ) -> Error {
        let is_nested = !field_path("", json, error).is_empty();
        let tags =
            RESERVED.into_iter().filter(|name| error_of_empty.is_some_and(|error| is_missing(name, error)));
        let missing = own.iter().copied().chain(tags).find(|name| !is_nested && is_missing(name, error));

        match missing {
            Some(name) if RESERVED.contains(&name) => reserved_in_parameter(self.kind(), name),
            _ => self
                .malformed("", json, error)
                .with_origin(missing.map(|name| Origin::MissingFlattenedField { name })),
        }
    }

    fn gather<T: DeserializeOwned>(
        &self,
        spare: &str,
        is_own: &dyn Fn(&str) -> bool,
        malformed: impl FnOnce(&str, &serde_json::Error) -> Error,
    ) -> Result<T, Error> {
        if self.text(spare).is_some() {
            return self.field(spare);
        }

        // Only the parser of JSON text reads integer keys, enums and raw values.
        let object = to_text(&OwnFields { payload: self, is_own })?;

        let value = if object == "{}" { read_empty() } else { serde_json::from_str(&object) };
        value.map_err(|error| malformed(&object, &error))
    }
}

/// The fields of a payload that belong to one value. They are serialized as an object.
struct OwnFields<'p> {
    payload: &'p RawPayload<'p>,
    is_own: &'p dyn Fn(&str) -> bool,
}

impl Serialize for OwnFields<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.payload.raw_fields().filter(|(name, _)| (self.is_own)(name)))
    }
}

/// Returns the fields with which a flattened value is sent. These are the value's own fields, unless they would not deserialize
/// to the same value. In that case the whole value goes into a single field named `spare`.
fn fields_of<'j>(json: &'j SplitJson, spare: &'static str, empty_is_null: EmptyIsNull) -> Fields<'j> {
    let is_null = json.whole().get() == "null";
    let fields = json.fields().ok().filter(|fields| match fields[..] {
        [] => empty_is_null().is_none_or(|reads_null| reads_null == is_null),
        _ => fields.iter().all(|(name, _)| name != spare),
    });

    fields.unwrap_or_else(|| Fields::from_iter([(spare.into(), json.whole())]))
}

/// Returns the error for a reserved field name in a reply. The field is often the tag of an enum, which its
/// author can't rename.
#[cold]
fn reserved_in_reply<E: serde::ser::Error>(name: &str) -> E {
    E::custom(format_args!(
        "the field `{name}` is reserved by Maelstrom's protocol: put the returned value into a field of the reply, as with \
         `#[rpc(reply(value))]`"
    ))
}

fn reserved_in_parameter(kind: &str, name: &str) -> Error {
    let fix = match name {
        "type" => {
            "it selects the handler, so write a handler for each variant, or use another name, as in `#[serde(tag = \"kind\")]`"
        }
        _ => "the runtime matches requests and replies, so remove the field",
    };
    Error::malformed_request(format_args!(
        "`{kind}`: the field `{name}` is reserved by Maelstrom's protocol, so a flattened parameter never gets it: {fix}"
    ))
}

/// Returns whether an error is the one that serde makes for this missing field. `serde_json` has no kinds of errors to compare.
fn is_missing(name: &'static str, error: &serde_json::Error) -> bool {
    error.to_string().starts_with(&<serde_json::Error as de::Error>::missing_field(name).to_string())
}

/// Deserializes a value from a message without fields. That works for `None`, an empty map or struct, and a unit.
fn read_empty<T: Deserialize<'static>>() -> serde_json::Result<T> {
    absent_field()
        .or_else(|_| serde_json::from_str("{}"))
        .or_else(|missing_field| serde_json::from_str("null").map_err(|_| missing_field))
}

/// See [`EmptyIsNull`].
pub(crate) fn empty_is_null<T: Serialize + Deserialize<'static>>() -> Option<bool> {
    let value = read_empty::<T>().ok()?;
    Some(to_text(&value).ok()? == "null")
}

/// Returns the names of a struct's fields or of an enum's variants. Types that take any name declare none.
pub fn declared_names<T: DeserializeOwned>() -> &'static [&'static str] {
    declared_type::<T>().names
}

/// Returns the names of the fields or variants that a type passes to its deserializer.
pub(crate) fn declared_type<T: DeserializeOwned>() -> DeclaredType {
    let mut declared = DeclaredType::default();
    // This always fails, after the type has said what it expects.
    let _ = T::deserialize(&mut declared);
    declared
}

/// The names in a struct or an enum.
#[derive(Debug, Default)]
pub struct DeclaredType {
    /// The names of the fields or variants, as [`declared_names`] returns them.
    pub(crate) names: &'static [&'static str],
    /// The name of a struct. With `#[serde(tag = "…")]`, the struct writes this name in a field that it does not declare.
    pub(crate) struct_name: Option<&'static str>,
}

impl<'de> Deserializer<'de> for &mut DeclaredType {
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
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ValueError> {
        *self = DeclaredType { names: fields, struct_name: Some(name) };
        self.deserialize_any(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ValueError> {
        self.names = variants;
        self.deserialize_any(visitor)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit unit_struct
        seq tuple tuple_struct map identifier ignored_any
    }
}

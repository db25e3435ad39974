//! Finds the objects that a user's `serde_json::Value` can hold, but can't read again: those whose first key is [`RAW_VALUE`], or
//! [`NUMBER`] if `serde_json` has the feature `arbitrary_precision`.
//!
//! Such a key is ordinary in any other type, so the text alone does not decide. A `Value` sorts its keys, so a client can send the
//! key in second place, and have it written first.

use std::{any::type_name, sync::LazyLock};

use serde::{
    Serialize, Serializer,
    ser::{self, Error as _},
};
use serde_json::{Error, Result, Value};

use super::{
    RawJson,
    text::{RAW_VALUE, RESERVED_PREFIX, may_have_reserved_key, raw_value},
};

/// The key of the map in which `serde_json` passes a number of arbitrary precision.
const NUMBER: &str = "$serde_json::private::Number";

/// Whether some crate of this build has enabled `arbitrary_precision`. Only then can a `Value` hold a number beyond `f64`.
static IS_NUMBER_RESERVED: LazyLock<bool> = LazyLock::new(|| "1e999".parse::<Value>().is_ok());

/// Fails if `value`, whose JSON is `json`, contains a `Value` that would be read as something else.
///
/// # Errors
/// The error names the key, and a type that can hold it.
pub fn refuse_reserved_key<T: Serialize + ?Sized>(value: &T, json: &[u8]) -> Result<()> {
    let has_key =
        json.len() > RAW_VALUE.len() && memchr::memmem::find(json, RESERVED_PREFIX.as_bytes()).is_some();

    if has_key { value.serialize(Search) } else { Ok(()) }
}

/// Fails if valid JSON contains an object that begins with a reserved key, in any spelling.
pub(super) fn refuse_reserved_key_in(json: &str) -> Result<()> {
    if !json.starts_with(['[', '{']) || !may_have_reserved_key(json) {
        return Ok(());
    }

    // A `RawValue` refuses exactly these objects.
    if raw_value(json).is_err() {
        return Err(reserved_key_error(RAW_VALUE));
    }
    if *IS_NUMBER_RESERVED && json.parse::<Value>().ok() != RawJson::from_valid(json).to_value().ok() {
        return Err(reserved_key_error(NUMBER));
    }
    Ok(())
}

#[cold]
fn reserved_key_error(key: &str) -> Error {
    Error::custom(format_args!(
        "a `serde_json::Value` can't read an object that begins with the key `{key}`: use a `BTreeMap` or a string"
    ))
}

/// A serializer that writes nothing, and only visits each map.
struct Search;

struct MapSearch {
    is_at_start: bool,
}

/// The name of a type, variant or field.
type Name = &'static str;

macro_rules! methods {
    ($($method:ident($($ty:ty),*))+ => $result:ty = $value:expr) => {$(
        fn $method(self, $(_: $ty),*) -> Result<$result> {
            Ok($value)
        }
    )+};
}

impl Serializer for Search {
    type Ok = ();
    type Error = Error;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = MapSearch;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    methods! {
        serialize_bool(bool) serialize_char(char) serialize_str(&str) serialize_bytes(&[u8])
        serialize_i8(i8) serialize_i16(i16) serialize_i32(i32) serialize_i64(i64) serialize_i128(i128)
        serialize_u8(u8) serialize_u16(u16) serialize_u32(u32) serialize_u64(u64) serialize_u128(u128)
        serialize_f32(f32) serialize_f64(f64)
        serialize_none() serialize_unit() serialize_unit_struct(Name) serialize_unit_variant(Name, u32, Name)
        => () = ()
    }

    methods! {
        serialize_seq(Option<usize>) serialize_tuple(usize) serialize_tuple_struct(Name, usize)
        serialize_tuple_variant(Name, u32, Name, usize)
        serialize_struct(Name, usize) serialize_struct_variant(Name, u32, Name, usize)
        => Self = Self
    }

    methods! { serialize_map(Option<usize>) => MapSearch = MapSearch { is_at_start: true } }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<()> {
        value.serialize(self)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: Name, value: &T) -> Result<()> {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: Name,
        _: u32,
        _: Name,
        value: &T,
    ) -> Result<()> {
        value.serialize(self)
    }
}

macro_rules! compounds {
    ($($compound:ident::$method:ident($($key:ty)?))+) => {$(
        impl ser::$compound for Search {
            type Ok = ();
            type Error = Error;

            fn $method<T: Serialize + ?Sized>(&mut self, $(_: $key,)? value: &T) -> Result<()> {
                value.serialize(Self)
            }

            fn end(self) -> Result<()> {
                Ok(())
            }
        }
    )+};
}

compounds! {
    SerializeSeq::serialize_element() SerializeTuple::serialize_element()
    SerializeTupleStruct::serialize_field() SerializeTupleVariant::serialize_field()
    SerializeStruct::serialize_field(Name) SerializeStructVariant::serialize_field(Name)
}

impl ser::SerializeMap for MapSearch {
    type Ok = ();
    type Error = Error;

    fn serialize_entry<K: Serialize + ?Sized, V: Serialize + ?Sized>(
        &mut self,
        key: &K,
        value: &V,
    ) -> Result<()> {
        // The standard library's maps pass `&Value` here, so a `BTreeMap<String, Value>` may have the key.
        let begins_value = std::mem::take(&mut self.is_at_start) && type_name::<V>() == type_name::<Value>();

        if begins_value
            && let Ok(Value::String(key)) = serde_json::to_value(key)
            && (key == RAW_VALUE || (key == NUMBER && *IS_NUMBER_RESERVED))
        {
            return Err(reserved_key_error(&key));
        }
        value.serialize(Search)
    }

    fn serialize_key<T: Serialize + ?Sized>(&mut self, _: &T) -> Result<()> {
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<()> {
        value.serialize(Search)
    }

    fn end(self) -> Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::json;

    use super::*;

    /// `.ci/soak json` runs this test with `arbitrary_precision`, and all other runs are without it.
    #[test]
    fn the_key_of_numbers_is_refused_only_where_a_value_would_be_read_as_another() {
        let key_after_another = json!({"#": 1.5, NUMBER: "1.5"});

        for value in
            [json!({NUMBER: "1.5"}), json!([{"a": {NUMBER: "x"}}]), key_after_another, json!([NUMBER, 1.5])]
        {
            let text = value.to_string();
            let is_readable = text.parse::<Value>().is_ok_and(|read| read == value);

            assert_eq!(refuse_reserved_key(&value, text.as_bytes()).is_ok(), is_readable, "{text}");
            assert_eq!(refuse_reserved_key_in(&text).is_ok(), is_readable, "{text}");
            assert_eq!(RawJson::from_valid(&text).to_value().unwrap(), value);
        }

        let map = BTreeMap::from([(NUMBER, json!("1.5"))]);
        refuse_reserved_key(&map, &serde_json::to_vec(&map).unwrap()).unwrap();
    }
}

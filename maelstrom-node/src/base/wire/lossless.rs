//! Lossless serialization: rejects the values that `serde_json` would silently turn into `null`, and adds a
//! suggested fix to the error for an invalid map key.

#![allow(clippy::inline_always, reason = "the names of fields have to reach the writer as constants")]

use std::{any::type_name, fmt};

use serde::{
    Serialize, Serializer,
    ser::{self, Error as _},
};

/// A wrapper that serializes like its value, but fails for values that would be read back as something else:
/// infinity, NaN, or `Some(None)`.
pub(crate) struct Lossless<'v, T: ?Sized> {
    value: &'v T,
    null: Null,
}

/// The serializer of [`Lossless`], and also that of the elements of a sequence, map or struct.
#[derive(Debug)]
pub struct LosslessSerializer<S> {
    inner: S,
    null: Null,
}

/// How a `null` at the current position would be deserialized.
#[derive(Clone, Copy, Debug)]
enum Null {
    /// As the value that was written.
    Itself,
    /// As `None`, although this position is within a `Some` of the named type.
    OuterNone(&'static str),
    /// A user's own function deserializes this value and all values nested in it, so the meaning of `null` is up to that
    /// function.
    Custom,
}

impl<'v, T: ?Sized> Lossless<'v, T> {
    pub(crate) fn new(value: &'v T) -> Self {
        Self { value, null: Null::Itself }
    }
}

impl<T: Serialize + ?Sized> Serialize for Lossless<'_, T> {
    #[inline(always)]
    fn serialize<S: Serializer>(&self, inner: S) -> Result<S::Ok, S::Error> {
        self.value.serialize(LosslessSerializer { inner, null: self.null })
    }
}

impl<S> LosslessSerializer<S> {
    /// Returns a serializer for a field with its own encoding, which may well distinguish `Some(None)` from
    /// `None`.
    pub(super) fn custom(inner: S) -> Self {
        Self { inner, null: Null::Custom }
    }
}

impl Null {
    /// Returns the meaning of `null` within brackets or braces at this position.
    #[inline]
    fn nested(self) -> Self {
        match self {
            Self::Custom => Self::Custom,
            Self::Itself | Self::OuterNone(_) => Self::Itself,
        }
    }

    #[inline]
    fn check<E: ser::Error>(self) -> Result<(), E> {
        match self {
            Self::Itself | Self::Custom => Ok(()),
            Self::OuterNone(content) => Err(E::custom(format_args!(
                "JSON cannot tell this `Some` of a `{content}` from `None`, since both are `null`: use an enum"
            ))),
        }
    }
}

macro_rules! forward_scalars {
    ($($method:ident($ty:ty))+) => {$(
        #[inline(always)]
        fn $method(self, value: $ty) -> Result<S::Ok, S::Error> {
            self.inner.$method(value)
        }
    )+};
}

macro_rules! check_floats {
    ($($method:ident($ty:ty))+) => {$(
        fn $method(self, value: $ty) -> Result<S::Ok, S::Error> {
            if !value.is_finite() {
                return Err(S::Error::custom(format_args!("JSON cannot carry the number {value}")));
            }

            self.inner.$method(value)
        }
    )+};
}

macro_rules! open_compounds {
    ($($method:ident($($name:ident: $ty:ty),+) -> $compound:ident;)+) => {$(
        type $compound = LosslessSerializer<S::$compound>;

        #[inline(always)]
        fn $method(self, $($name: $ty),+) -> Result<Self::$compound, S::Error> {
            Ok(LosslessSerializer { inner: self.inner.$method($($name),+)?, null: self.null.nested() })
        }
    )+};
}

/// The name of a type, variant or field.
type Name = &'static str;

impl<S: Serializer> Serializer for LosslessSerializer<S> {
    type Ok = S::Ok;
    type Error = S::Error;

    forward_scalars! {
        serialize_bool(bool) serialize_char(char) serialize_str(&str) serialize_bytes(&[u8])
        serialize_i8(i8) serialize_i16(i16) serialize_i32(i32) serialize_i64(i64) serialize_i128(i128)
        serialize_u8(u8) serialize_u16(u16) serialize_u32(u32) serialize_u64(u64) serialize_u128(u128)
    }

    check_floats! { serialize_f32(f32) serialize_f64(f64) }

    open_compounds! {
        serialize_seq(len: Option<usize>) -> SerializeSeq;
        serialize_tuple(len: usize) -> SerializeTuple;
        serialize_tuple_struct(name: Name, len: usize) -> SerializeTupleStruct;
        serialize_tuple_variant(name: Name, index: u32, variant: Name, len: usize) -> SerializeTupleVariant;
        serialize_map(len: Option<usize>) -> SerializeMap;
        serialize_struct(name: Name, len: usize) -> SerializeStruct;
        serialize_struct_variant(name: Name, index: u32, variant: Name, len: usize) -> SerializeStructVariant;
    }

    #[inline]
    fn serialize_none(self) -> Result<S::Ok, S::Error> {
        self.null.check()?;
        self.inner.serialize_none()
    }

    #[inline]
    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        let null = match self.null {
            Null::Custom => Null::Custom,
            Null::Itself | Null::OuterNone(_) => Null::OuterNone(type_name::<T>()),
        };

        self.inner.serialize_some(&Lossless { value, null })
    }

    #[inline]
    fn serialize_unit(self) -> Result<S::Ok, S::Error> {
        // `Some(Value::Null)` asks for JSON's `null` by name, as in the read of a key that a client set to it.
        let is_json = matches!(self.null, Null::OuterNone(content) if content.contains("serde_json::"));
        if !is_json {
            self.null.check()?;
        }

        self.inner.serialize_unit()
    }

    fn serialize_unit_struct(self, name: Name) -> Result<S::Ok, S::Error> {
        self.null.check()?;
        self.inner.serialize_unit_struct(name)
    }

    #[inline]
    fn serialize_unit_variant(self, name: Name, index: u32, variant: Name) -> Result<S::Ok, S::Error> {
        self.inner.serialize_unit_variant(name, index, variant)
    }

    #[inline]
    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        name: Name,
        value: &T,
    ) -> Result<S::Ok, S::Error> {
        self.inner.serialize_newtype_struct(name, &Lossless { value, null: self.null })
    }

    #[inline]
    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        name: Name,
        index: u32,
        variant: Name,
        value: &T,
    ) -> Result<S::Ok, S::Error> {
        let value = Lossless { value, null: self.null.nested() };
        self.inner.serialize_newtype_variant(name, index, variant, &value)
    }

    fn collect_str<T: fmt::Display + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        self.inner.collect_str(value)
    }
}

macro_rules! compounds {
    ($($compound:ident: $($method:ident($($key:ident)?)),+;)+) => {$(
        impl<S: ser::$compound> ser::$compound for LosslessSerializer<S> {
            type Ok = S::Ok;
            type Error = S::Error;

            $(
                #[inline(always)]
                fn $method<T: Serialize + ?Sized>(&mut self, $($key: Name,)? value: &T) -> Result<(), S::Error> {
                    self.inner.$method($($key,)? &Lossless { value, null: self.null })
                }
            )+

            #[inline(always)]
            fn end(self) -> Result<S::Ok, S::Error> {
                self.inner.end()
            }
        }
    )+};
}

compounds! {
    SerializeSeq: serialize_element();
    SerializeTuple: serialize_element();
    SerializeTupleStruct: serialize_field();
    SerializeTupleVariant: serialize_field();
    SerializeStruct: serialize_field(key);
    SerializeStructVariant: serialize_field(key);
}

impl<S: ser::SerializeMap> ser::SerializeMap for LosslessSerializer<S> {
    type Ok = S::Ok;
    type Error = S::Error;

    #[inline(always)]
    fn serialize_key<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), S::Error> {
        let key = Lossless { value, null: self.null };
        self.inner.serialize_key(&key).map_err(|error| with_remedy(error, type_name::<T>()))
    }

    #[inline(always)]
    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), S::Error> {
        self.inner.serialize_value(&Lossless { value, null: self.null })
    }

    #[inline(always)]
    fn end(self) -> Result<S::Ok, S::Error> {
        self.inner.end()
    }
}

/// Adds a suggested fix to the error for a map key that JSON can't represent. Only its text distinguishes
/// that error from one of the key's own `Serialize`.
#[cold]
fn with_remedy<E: ser::Error>(error: E, key_type: &str) -> E {
    if error.to_string() != "key must be a string" {
        return error;
    }

    E::custom(format_args!(
        "{error}, not a `{}`: wrap the map in `maelstrom::Pairs`, or give its field `#[serde(with = \"maelstrom::pairs\")]`",
        key_type.trim_start_matches('&')
    ))
}

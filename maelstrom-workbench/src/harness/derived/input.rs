//! A probing `Deserializer` for a parameter's type, whose error reveals what the type expects instead of the
//! given input.

use std::{
    collections::BTreeMap,
    error::Error,
    fmt,
    sync::{Mutex, PoisonError},
};

use maelstrom::driver_api::{RAW_VALUE, parameters};
use serde::{
    Deserializer,
    de::{
        self, DeserializeSeed, EnumAccess, Expected, IntoDeserializer, Unexpected, VariantAccess, Visitor,
        value::{MapDeserializer, SeqDeserializer},
    },
    forward_to_deserialize_any,
};

use crate::Value;

pub(super) type Names = &'static [&'static str];

/// The input from which a type is deserialized: JSON, or a special input that reveals the type's shape.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Input<'v> {
    Value(&'v Value),
    /// The key of an object, which is also read as a number.
    Key(&'v str),
    List(&'v [Input<'v>]),
    /// An object as pairs of a key and a value. A key may occur more than once.
    Object(&'v [(Input<'v>, Input<'v>)]),
    /// No value. Reading it fails with what the type has asked for.
    Question,
}

/// Why a type has not read an input.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Refusal {
    /// Deserialization has reached an [`Input::Question`], and the type has asked for this.
    Asked(Asked),
    MissingField(&'static str),
    DuplicateField(&'static str),
    UnknownVariant(Names),
    /// The type has read this number of elements, and expects a different number.
    Length(usize),
    Other(String),
}

/// What a type asks a deserializer for.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Asked {
    Struct(Names),
    Enum(Names),
    Tuple(usize),
    Unit,
    Other,
}

impl<'v> parameters::Input<'v> for Input<'v> {
    /// Returns a leaked `'static` copy of this input, from a cache. Only shape inference needs such copies. It gives a type the
    /// same inputs in each run, so their number is bounded.
    fn into_static(self) -> impl Deserializer<'static, Error = Refusal> {
        static COPIES: Mutex<BTreeMap<String, Input<'static>>> = Mutex::new(BTreeMap::new());

        let mut copies = COPIES.lock().unwrap_or_else(PoisonError::into_inner);
        *copies.entry(format!("{self:?}")).or_insert_with(|| self.leak())
    }
}

impl<'v> Input<'v> {
    fn leak(self) -> Input<'static> {
        match self {
            Self::Value(value) => Input::Value(Box::leak(Box::new(value.clone()))),
            Self::Key(text) => Input::Key(text.to_owned().leak()),
            Self::List(elements) => {
                Input::List(Vec::leak(elements.iter().map(|element| element.leak()).collect()))
            }
            Self::Object(entries) => Input::Object(Vec::leak(
                entries.iter().map(|(key, value)| (key.leak(), value.leak())).collect(),
            )),
            Self::Question => Input::Question,
        }
    }

    fn read_as<V: Visitor<'v>>(self, asked: Asked, visitor: V) -> Result<V::Value, Refusal> {
        match self {
            Self::Question => Err(Refusal::Asked(asked)),
            Self::Value(Value::Null) => visitor.visit_unit(),
            Self::Value(Value::Bool(value)) => visitor.visit_bool(*value),
            Self::Value(Value::Integer(number)) => {
                visit_integer(number.as_i128().unwrap_or(i128::MAX), visitor)
            }
            Self::Value(Value::Float(number)) => visitor.visit_f64(*number),
            Self::Value(Value::String(text)) => visitor.visit_borrowed_str(text),
            Self::Key(text) => visitor.visit_borrowed_str(text),
            Self::Value(Value::List(_)) | Self::List(_) => {
                SeqDeserializer::new(self.elements().into_iter()).deserialize_any(visitor)
            }
            Self::Value(Value::Object(_)) | Self::Object(_) => {
                visitor.visit_map(MapDeserializer::new(self.entries().into_iter()))
            }
        }
    }

    fn read_integer<V: Visitor<'v>>(self, visitor: V) -> Result<V::Value, Refusal> {
        if let Self::Key(text) = self
            && let Ok(number) = text.parse()
        {
            return visit_integer(number, visitor);
        }
        self.deserialize_any(visitor)
    }

    fn elements(self) -> Vec<Self> {
        match self {
            Self::Value(Value::List(elements)) => elements.iter().map(Self::Value).collect(),
            Self::List(elements) => elements.to_vec(),
            _ => Vec::new(),
        }
    }

    fn entries(self) -> Vec<(Self, Self)> {
        match self {
            Self::Value(Value::Object(fields)) => {
                fields.iter().map(|(name, value)| (Self::Key(name), Self::Value(value))).collect()
            }
            Self::Object(entries) => entries.to_vec(),
            _ => Vec::new(),
        }
    }
}

fn visit_integer<'v, V: Visitor<'v>>(number: i128, visitor: V) -> Result<V::Value, Refusal> {
    match (u64::try_from(number), i64::try_from(number)) {
        (Ok(number), _) => visitor.visit_u64(number),
        (_, Ok(number)) => visitor.visit_i64(number),
        _ => visitor.visit_i128(number),
    }
}

macro_rules! integers {
    ($($method:ident)+) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refusal> {
            self.read_integer(visitor)
        }
    )+};
}

impl<'de> Deserializer<'de> for Input<'de> {
    type Error = Refusal;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refusal> {
        self.read_as(Asked::Other, visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refusal> {
        if matches!(self, Self::Value(Value::Null)) { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        name: &str,
        visitor: V,
    ) -> Result<V::Value, Refusal> {
        // A raw value takes any JSON, so it makes no difference which text it gets.
        if name == RAW_VALUE && !matches!(self, Self::Question) {
            return Input::Object(&[(Input::Key(RAW_VALUE), Input::Key("null"))]).deserialize_any(visitor);
        }
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Refusal> {
        self.read_as(Asked::Unit, visitor)
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Refusal> {
        self.read_as(Asked::Unit, visitor)
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Refusal> {
        self.read_as(Asked::Tuple(length), visitor)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _: &str,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, Refusal> {
        self.read_as(Asked::Tuple(length), visitor)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        fields: Names,
        visitor: V,
    ) -> Result<V::Value, Refusal> {
        self.read_as(Asked::Struct(fields), visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &str,
        variants: Names,
        visitor: V,
    ) -> Result<V::Value, Refusal> {
        let variant = match (self, &self.entries()[..]) {
            (Self::Key(_) | Self::Value(Value::String(_)), _) => Variant { name: self, content: None },
            (_, &[(name, content)]) => Variant { name, content: Some(content) },
            _ => return self.read_as(Asked::Enum(variants), visitor),
        };
        visitor.visit_enum(variant)
    }

    integers! {
        deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64 deserialize_i128
        deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64 deserialize_u128
    }

    forward_to_deserialize_any! {
        bool f32 f64 char str string bytes byte_buf seq map identifier ignored_any
    }
}

impl<'de> IntoDeserializer<'de, Refusal> for Input<'de> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

struct Variant<'v> {
    name: Input<'v>,
    content: Option<Input<'v>>,
}

impl<'v> Variant<'v> {
    fn content(self) -> Result<Input<'v>, Refusal> {
        self.content.ok_or_else(|| de::Error::invalid_type(Unexpected::UnitVariant, &"a variant with data"))
    }
}

impl<'de> EnumAccess<'de> for Variant<'de> {
    type Error = Refusal;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self), Refusal> {
        Ok((seed.deserialize(self.name)?, self))
    }
}

impl<'de> VariantAccess<'de> for Variant<'de> {
    type Error = Refusal;

    fn unit_variant(self) -> Result<(), Refusal> {
        self.content.map_or(Ok(()), de::Deserialize::deserialize)
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Refusal> {
        seed.deserialize(self.content()?)
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Refusal> {
        self.content()?.read_as(Asked::Tuple(length), visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, fields: Names, visitor: V) -> Result<V::Value, Refusal> {
        self.content()?.read_as(Asked::Struct(fields), visitor)
    }
}

impl de::Error for Refusal {
    fn custom<T: fmt::Display>(text: T) -> Self {
        Self::Other(text.to_string())
    }

    fn invalid_length(length: usize, _: &dyn Expected) -> Self {
        Self::Length(length)
    }

    fn unknown_variant(_: &str, variants: Names) -> Self {
        Self::UnknownVariant(variants)
    }

    fn missing_field(field: &'static str) -> Self {
        Self::MissingField(field)
    }

    fn duplicate_field(field: &'static str) -> Self {
        Self::DuplicateField(field)
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Asked(_) => f.write_str("a value is missing"),
            Self::MissingField(field) => write!(f, "the field `{field}` is missing"),
            Self::DuplicateField(field) => write!(f, "the field `{field}` is there twice"),
            Self::UnknownVariant(variants) => write!(f, "the variants are {}", variants.join(", ")),
            Self::Length(length) => write!(f, "invalid length {length}"),
            Self::Other(text) => f.write_str(text),
        }
    }
}

impl Error for Refusal {}

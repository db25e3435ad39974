//! Deserialization of the deltas of `#[derive(Merge)]` structs, which have the form `{"field": delta}`.

use std::{fmt, marker::PhantomData};

use serde::{
    Deserializer,
    de::{EnumAccess, Error as _, VariantAccess, Visitor},
};

use super::decode::CowStr;

/// An enum with a variant for each field of a struct.
pub trait FieldDelta: Sized {
    /// The name of the enum.
    const NAME: &'static str;
    /// The names of the fields.
    const FIELDS: &'static [&'static str];

    /// Reads the delta of a field, if there is such a field.
    fn read<'de, A: VariantAccess<'de>>(field: &str, delta: A) -> Option<Result<Self, A::Error>>;
}

/// Deserializes such an enum.
///
/// # Errors
///
/// If the field is unknown, or its delta is malformed.
pub fn read_field_delta<'de, T: FieldDelta, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
    deserializer.deserialize_enum(T::NAME, T::FIELDS, FieldVisitor(PhantomData))
}

struct FieldVisitor<T>(PhantomData<T>);

impl<'de, T: FieldDelta> Visitor<'de> for FieldVisitor<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object with one field")
    }

    fn visit_enum<A: EnumAccess<'de>>(self, access: A) -> Result<T, A::Error> {
        let (CowStr(field), delta) = access.variant()?;
        T::read(&field, delta).unwrap_or_else(|| Err(A::Error::unknown_field(&field, T::FIELDS)))
    }
}

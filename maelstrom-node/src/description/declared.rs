//! What annotations declare about messages. Generated code makes constants of these types.

#![allow(missing_docs, reason = "only generated code uses it")]

use std::marker::PhantomData;

/// The lines of a doc comment.
pub type Docs = &'static [&'static str];

/// A type of message that has a handler.
#[derive(Debug)]
pub struct Handled {
    /// A method with aliases handles several types.
    pub method: &'static str,
    pub docs: Docs,
    pub message: Shape,
    pub reply: Option<Shape>,
    /// The `detail` of its error replies, with `typed_error`.
    pub detail: Option<Field>,
    pub is_reliable: bool,
    /// The part that would otherwise get the message.
    pub overrides: Option<&'static str>,
}

/// The body of a message.
#[derive(Debug)]
pub struct Shape {
    pub kind: &'static str,
    pub fields: &'static [Field],
}

#[derive(Debug)]
pub struct Field {
    /// A flattened value uses it only if it has no fields of its own.
    pub name: &'static str,
    pub aliases: &'static [&'static str],
    pub docs: Docs,
    pub presence: Presence,
    /// The type as a person would write it in Rust.
    pub ty: &'static str,
    pub schema: SchemaSource,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    Required,
    Optional,
    /// Its own fields are those of the message.
    Flattened,
}

/// Makes the schema of a field, if its type has one and is what decides its encoding.
#[derive(Debug)]
pub struct SchemaSource(
    #[cfg(feature = "schemars")] pub(super) Option<fn(&mut schemars::SchemaGenerator) -> schemars::Schema>,
);

/// Finds the [`SchemaSource`] of `T`. rustc takes the inherent constant if its impl applies, and otherwise that of
/// [`WithoutSchema`].
#[expect(missing_debug_implementations, reason = "it has no values")]
pub struct SchemaOf<T: ?Sized>(PhantomData<T>);

pub trait WithoutSchema {
    const SOURCE: SchemaSource = SchemaSource::NONE;
}

impl<T: ?Sized> WithoutSchema for SchemaOf<T> {}

#[cfg(feature = "schemars")]
impl<T: schemars::JsonSchema + ?Sized> SchemaOf<T> {
    pub const SOURCE: SchemaSource = SchemaSource(Some(schemars::SchemaGenerator::subschema_for::<T>));
}

impl SchemaSource {
    #[cfg(feature = "schemars")]
    pub const NONE: Self = Self(None);
    #[cfg(not(feature = "schemars"))]
    pub const NONE: Self = Self();
}

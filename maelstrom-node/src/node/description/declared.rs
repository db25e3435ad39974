//! The types that describe a node's messages as its annotations declare them. Generated code defines
//! constants of these types.

#![allow(missing_docs, reason = "only generated code uses it")]

use std::marker::PhantomData;

use serde::{Serialize, de::DeserializeOwned};

use crate::{
    base::wire::{DeclaredType, declared_type},
    storage::unknown_fields::{RoundTrip, round_trip},
};

/// The lines of a doc comment.
pub(crate) type Docs = &'static [&'static str];

/// Returns the names of a type's fields or variants, or none if it takes any name.
pub(crate) type InnerNames = fn() -> DeclaredType;

/// The inner names of a field that is not flattened.
pub const NO_NAMES: InnerNames = DeclaredType::default;
/// The `round_trip` of a field whose value is not searched for unknown fields.
pub const NO_ROUND_TRIP: Option<RoundTrip> = None;

/// A type of message that has a handler.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent options of an annotation")]
pub struct Handled {
    /// The name of the handler's method. A method with aliases handles several types.
    pub method: &'static str,
    pub docs: Docs,
    pub message: Shape,
    pub reply: Option<Shape>,
    /// The `detail` of its error replies, with `typed_error`.
    pub detail: Option<Field>,
    pub is_reliable: bool,
    pub signature: Signature,
    pub is_deprecated: bool,
    /// Whether its own annotation has `peers_only`. `Messages::refuses_clients` knows the other marks.
    pub is_peers_only: bool,
    /// Whether its own annotation has `deny_unknown_fields`.
    pub denies_unknown_fields: bool,
    /// The part that would otherwise get the message.
    pub overrides: Option<&'static str>,
}

/// What the signature of a handler says about its effects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signature {
    /// The handler takes `&self` and no context, and replies at once.
    Read,
    /// The handler takes `&self` and the context, replies at once, and can have no effect through the
    /// context.
    ReadOfContext,
    /// The handler takes `&self` and the context, and replies at once, but may store or send something
    /// through the context.
    ReadWithContext,
    /// The handler takes `&mut self`, and replies at once.
    Write,
    /// The handler may wait or has no reply, or its signature is not known.
    Other,
}

/// The body of a message.
#[derive(Debug)]
pub struct Shape {
    pub kind: &'static str,
    pub fields: &'static [Field],
}

#[derive(Debug)]
pub struct Field {
    /// The field's name on the wire. A flattened value uses this name only if it has no fields of its own.
    pub name: &'static str,
    /// The field's name in Rust.
    pub ident: &'static str,
    pub aliases: &'static [&'static str],
    pub docs: Docs,
    pub presence: Presence,
    pub inner_names: InnerNames,
    /// The function that finds the unknown fields within the value, in a request over HTTP.
    pub round_trip: Option<RoundTrip>,
    /// Returns the name of the field's type. Unlike the macro, this function sees through aliases and type
    /// parameters.
    pub type_name: fn() -> &'static str,
    pub has_own_encoding: bool,
    pub schema: SchemaSource,
}

/// Whether a field is required, optional or flattened into its message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    /// The message must have the field.
    Required,
    /// The message may omit the field.
    Optional,
    /// The fields of the value are fields of the message itself.
    Flattened,
}

/// Makes the schema of a field, if its type has one.
#[derive(Debug)]
pub struct SchemaSource(
    #[cfg(feature = "schemars")] pub(super) Option<fn(&mut schemars::SchemaGenerator) -> schemars::Schema>,
);

/// Provides compile-time facts about `T` by specialisation: rustc picks an inherent constant of this type if its impl applies to
/// `T`, and otherwise the default in [`AnyType`].
#[expect(missing_debug_implementations, reason = "it has no values")]
pub struct TypeOf<T: ?Sized>(PhantomData<T>);

pub trait AnyType {
    const PRESENCE: Presence = Presence::Required;
    const INNER_NAMES: InnerNames = NO_NAMES;
    const ROUND_TRIP: Option<RoundTrip> = NO_ROUND_TRIP;

    #[cfg(feature = "schemars")]
    const SCHEMA: SchemaSource = SchemaSource(None);
    #[cfg(not(feature = "schemars"))]
    const SCHEMA: SchemaSource = SchemaSource();
}

impl<T: ?Sized> AnyType for TypeOf<T> {}

impl<T: DeserializeOwned> TypeOf<T> {
    pub const INNER_NAMES: InnerNames = declared_type::<T>;
}

impl<T: Serialize + DeserializeOwned> TypeOf<T> {
    pub const ROUND_TRIP: Option<RoundTrip> = Some(round_trip::<T>);
}

impl<T: Serialize + DeserializeOwned> TypeOf<[T]> {
    pub const ROUND_TRIP: Option<RoundTrip> = Some(round_trip::<Vec<T>>);
}

impl<T> TypeOf<Option<T>> {
    pub const PRESENCE: Presence = Presence::Optional;
}

#[cfg(feature = "schemars")]
impl<T: schemars::JsonSchema + ?Sized> TypeOf<T> {
    pub const SCHEMA: SchemaSource = SchemaSource(Some(schemars::SchemaGenerator::subschema_for::<T>));
}

impl Handled {
    /// Returns whether the handler lacks `reply(…)` for a type that never has fields, such as a number or a list. The macro refuses that
    /// unless an alias or a type parameter hides the type.
    pub(crate) fn returns_unnamed_value(&self) -> bool {
        let Some(Shape { fields: [field], .. }) = &self.reply else { return false };
        field.presence == Presence::Flattened && has_no_fields((field.type_name)())
    }
}

impl Field {
    /// Returns its type without paths and references, as in `Option<Entry>`.
    pub(super) fn shown_type(&self) -> String {
        let is_in_path = |c: char| c.is_alphanumeric() || c == '_' || c == ':';
        let pieces = (self.type_name)().split_inclusive(|c| !is_in_path(c));
        let name: String =
            pieces.filter_map(|piece| piece.rsplit("::").next()).filter(|piece| *piece != "&").collect();

        if self.has_own_encoding { format!("{name} in its own encoding") } else { name }
    }
}

/// Returns whether the type with this name is a scalar, a string or a list, or an `Option` of one.
fn has_no_fields(type_name: &str) -> bool {
    const TYPES: [&str; 24] = [
        "bool", "char", "f32", "f64", "i8", "i16", "i32", "i64", "i128", "isize", "u8", "u16", "u32", "u64",
        "u128", "usize", "str", "String", "Vec", "VecDeque", "BTreeSet", "HashSet", "NodeId", "Ulid",
    ];
    let (path, arguments) = type_name.split_once('<').unwrap_or((type_name, ""));

    match path.trim_start_matches('&').rsplit("::").next().unwrap_or_default() {
        "Option" => has_no_fields(arguments.trim_end_matches('>')),
        name => TYPES.contains(&name),
    }
}

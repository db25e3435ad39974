//! Facts about where an [`Error`](super::error::Error) arose, from which the runtime makes log lines and advice.
//!
//! They stay within the node: they are not serialized, and neither `Display` nor `Debug` shows them. So they change no message, no stored
//! reply and no fingerprint.

use smol_str::SmolStr;

use crate::base::wire::NodeId;

#[derive(Clone)]
pub(crate) enum Origin {
    /// A call has timed out, or has got an error reply. `kind` is the type of its request.
    Request { kind: SmolStr, to: NodeId },
    /// A message lacks the field of a parameter.
    MissingField { name: SmolStr, expected: ExpectedValue },
    /// A message lacks a field of a struct that is a parameter with `flatten`.
    MissingFlattenedField { name: &'static str },
    /// A field has a list, a number or a Boolean where its type has an enum.
    NoEnumVariant,
}

/// What a parameter's type has asked the deserializer for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ExpectedValue {
    String,
    /// A struct with these fields.
    Struct(&'static [&'static str]),
    /// A map, or any value. An enum with a tag, and a struct with a flattened field, ask for these too.
    Object,
    Other,
}

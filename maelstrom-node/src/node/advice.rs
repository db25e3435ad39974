//! Advice for a node's author when a message is refused because of a likely mistake in its handler's declaration.
//!
//! The caller of a service can't follow such advice, and saved traces have the bytes of the messages between nodes. So an error reply has the
//! advice only if it goes to the client of a test. In all other cases the advice is a hint in the log.

use std::fmt;

use crate::{
    base::{
        error::{Error, ErrorCode},
        error_origin::{ExpectedValue, Origin},
        wire::{RawMessage, RawPayload},
    },
    delivery::http::distance,
    node::{
        description::declared::{Field, Handled, Presence},
        part::Messages,
    },
    shared_state::{Runtime, hints::Hint},
};

/// The names of parameters that may be meant as the whole body.
const NAMES_OF_BODY: [&str; 9] =
    ["args", "body", "message", "msg", "params", "payload", "req", "request", "rpc"];

/// A likely mistake. Its `Display` has the fix.
enum Advice<'a> {
    /// The parameter stands for something that a method of the context returns.
    UseContext { parameter: &'a str, meaning: &'static str, method: &'static str },
    /// The parameter stands for the whole body.
    Flatten { parameter: &'a str },
    /// The parameter's type has an enum where the message has a list, a number or a Boolean, which can't be a variant.
    ReplaceEnum,
    /// The message has the field `expected` under the name `arrived`. `attribute` is `field` for a parameter, and `serde` within a struct.
    RenameField { expected: &'a str, arrived: &'a str, attribute: &'static str },
    /// The node has a handler for a type like the one that has arrived.
    RenameHandler { method: &'a str, handled: String, arrived: &'a str },
    /// A part has a handler for the type that has arrived, after its prefix.
    AddPrefix { method: &'a str, handled: String },
}

/// Returns the error with which a message has failed, after adding or logging any advice about it.
#[cold]
pub(super) fn advise(
    runtime: &Runtime,
    messages: &Messages,
    message: &RawMessage<'_>,
    error: Error,
) -> Error {
    let Some(advice) = Advice::of(messages, &message.body.payload, &error) else { return error };

    let identity = runtime.identity();
    let is_for_author = !message.expects_reply() || identity.is_under_test() && message.src.role() == "c";

    if is_for_author && !advice.may_be_typo() {
        return error.with_advice(advice);
    }
    runtime.hint(&Hint::Advice { kind: message.kind().into(), advice: advice.to_string() });
    error
}

impl<'a> Advice<'a> {
    fn of(messages: &Messages, payload: &'a RawPayload<'_>, error: &Error) -> Option<Self> {
        let handled = || messages.handler_of(payload.kind());

        match error.origin() {
            Some(Origin::MissingField { name, expected }) => {
                let handled = handled()?;
                let field = handled.message.fields.iter().find(|field| field.name == name)?;
                Self::for_parameter(field, *expected, &unread_fields(handled, payload))
            }
            Some(Origin::MissingFlattenedField { name }) => {
                Self::rename_field(name, &unread_fields(handled()?, payload), "serde")
            }
            Some(Origin::NoEnumVariant) => handled().map(|_| Self::ReplaceEnum),
            None if error.code() == ErrorCode::NotSupported
                && handled().is_none()
                && !messages.has_fallback_anywhere() =>
            {
                Self::rename_handler(messages, "", payload.kind())
            }
            Some(Origin::Request { .. }) | None => None,
        }
    }

    fn for_parameter(field: &'static Field, expected: ExpectedValue, unread: &[&'a str]) -> Option<Self> {
        let parameter = field.name;
        let is_body = match expected {
            ExpectedValue::Struct(names) => names.iter().any(|name| unread.contains(name)),
            ExpectedValue::Object => NAMES_OF_BODY.contains(&field.name) && !unread.is_empty(),
            ExpectedValue::String | ExpectedValue::Other => false,
        };
        if is_body {
            return Some(Self::Flatten { parameter });
        }

        Self::rename_field(field.name, unread, "field").or_else(|| {
            // A `cas` has a `from` too, which is a value.
            let (meaning, method) = match (field.name, expected) {
                ("src" | "sender", _) | ("from" | "source" | "client" | "peer", ExpectedValue::String) => {
                    ("the message's sender", "sender")
                }
                ("dest" | "node_id", _) => ("this node's id", "id"),
                ("node_ids", _) => ("the ids of all nodes", "node_ids"),
                _ => return None,
            };
            Some(Self::UseContext { parameter, meaning, method })
        })
    }

    fn rename_field(expected: &'a str, unread: &[&'a str], attribute: &'static str) -> Option<Self> {
        let arrived = unread.iter().find(|name| is_similar(expected, name))?;
        Some(Self::RenameField { expected, arrived, attribute })
    }

    fn rename_handler(messages: &Messages, prefix: &str, arrived: &'a str) -> Option<Self> {
        let own = messages.handled.iter().find_map(|Handled { method, message, .. }| {
            let handled = format!("{prefix}{}", message.kind);

            if message.kind == arrived {
                return Some(Self::AddPrefix { method, handled });
            }
            // The option `name` has no prefix.
            let arrived = arrived.strip_prefix(prefix)?;
            is_similar(message.kind, arrived).then_some(Self::RenameHandler { method, handled, arrived })
        });

        own.or_else(|| {
            let mut parts = messages.parts.iter();
            parts.find_map(|part| {
                Self::rename_handler(part.messages, &format!("{prefix}{}", part.prefix), arrived)
            })
        })
    }

    /// Returns whether the mistake could just as well be a typo of the sender. The error already has the name
    /// that the sender used.
    fn may_be_typo(&self) -> bool {
        match self {
            Self::UseContext { .. } | Self::Flatten { .. } | Self::ReplaceEnum => false,
            Self::RenameField { expected, arrived, .. } => !differs_in_style(expected, arrived),
            Self::RenameHandler { .. } | Self::AddPrefix { .. } => true,
        }
    }
}

impl fmt::Display for Advice<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UseContext { parameter, meaning, method } => write!(
                f,
                "Each parameter is a field of the body. If `{parameter}` is meant to be {meaning}, remove it, and call `ctx.{method}()`"
            ),
            Self::Flatten { parameter } => write!(
                f,
                "Each parameter is a field of the body. If `{parameter}` is meant to be the whole body, mark it `#[field(flatten)]`"
            ),
            Self::ReplaceEnum => f.write_str(
                "The parameter has an enum there, which serde reads only from a string or an object. For a list such as `[\"r\", 1, null]`, \
                 use a tuple, as in `(String, u64, Option<u64>)`",
            ),
            Self::RenameField { expected, arrived, attribute } => {
                let rename = format_args!("`#[{attribute}(rename = {arrived:?})]`");
                write!(f, "The handler reads `{expected}`, but the message has `{}`: ", arrived.escape_debug())?;

                if *arrived == camel_case(expected) {
                    write!(f, "use `rename_all = \"camelCase\"` for all fields, or {rename} for this one")
                } else {
                    write!(f, "correct one of these names, or use {rename}")
                }
            }
            Self::AddPrefix { method, handled } => {
                write!(f, "The method `{method}` of a part handles `{handled}`: send that type, or remove the part's prefix")
            }
            Self::RenameHandler { method, handled, arrived } => write!(
                f,
                "The method `{method}` handles `{handled}`: correct one of these names, or add `name = {arrived:?}` to its annotation"
            ),
        }
    }
}

/// Returns the fields of a message that no parameter of its handler reads.
fn unread_fields<'p>(handled: &Handled, payload: &'p RawPayload<'_>) -> Vec<&'p str> {
    let reads = |field: &Field, name: &str| match field.presence {
        Presence::Flattened => (field.inner_names)().names.contains(&name),
        Presence::Required | Presence::Optional => field.name == name || field.aliases.contains(&name),
    };
    let names = payload.texts().map(|(name, _)| name);

    names.filter(|name| !handled.message.fields.iter().any(|field| reads(field, name))).collect()
}

/// Returns whether a name from the input differs from a declared one only in its case style, or by a typo.
fn is_similar(declared: &str, arrived: &str) -> bool {
    // Short names differ by one letter without being related, as `get` and `set` do.
    let max_typos = match declared.len() {
        0..4 => 0,
        4..8 => 1,
        _ => 2,
    };

    // The limit on the length bounds the time for any input.
    arrived.len() <= 2 * declared.len()
        && (differs_in_style(declared, arrived) || distance(declared, arrived) <= max_typos)
}

fn differs_in_style(one: &str, other: &str) -> bool {
    let letters = |name: &str| name.replace(['_', '-'], "").to_lowercase();
    letters(one) == letters(other)
}

fn camel_case(snake_case: &str) -> String {
    let mut words = snake_case.split('_');
    let mut name = words.next().unwrap_or_default().to_owned();

    for word in words {
        let mut letters = word.chars();
        name.extend(letters.next().map(|first| first.to_ascii_uppercase()));
        name.extend(letters);
    }
    name
}

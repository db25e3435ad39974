//! A compile-time check that a handler with `overrides` is compatible with the callers of the part's handler
//! that it replaces.
//!
//! An overriding handler passes its message on by calling the part's method. Such a call is type-checked, and lets the
//! handler change both the request and the reply.

use super::{
    Messages, PartMessages,
    text::{Text, contains, is_equal},
};
use crate::node::description::declared::{Field, Handled, Presence, Shape};

/// A handler of a part, at any depth.
struct Original {
    handled: &'static Handled,
    /// The node or block that has it.
    messages: &'static Messages,
    /// The length of the prefixes that its type has at the owner.
    prefix_len: usize,
}

/// Fails unless each handler of `owner` that overrides one of `part` is compatible with it.
#[track_caller]
pub(super) const fn check(owner: &Messages, part: &PartMessages) {
    let mut i = 0;
    while i < owner.handled.len() {
        if part.is_overridden_by(&owner.handled[i]) {
            check_handler(owner, &owner.handled[i], part);
        }
        i += 1;
    }
}

#[track_caller]
const fn check_handler(owner: &Messages, handled: &Handled, part: &PartMessages) {
    let kind = handled.message.kind;
    let about = Text::new("`").push(kind).push("` overrides nothing in the part `").push(part.name);
    let Some(original) = find(part, kind) else {
        about.push("`: use the name of one of its messages, or remove `overrides`").fail()
    };

    let callers = Text::new("the callers of `").push(kind).push("` in the part `").push(part.name).push("` ");
    let expected = annotation(original.handled);
    if !is_equal(expected.as_str(), annotation(handled).as_str()) {
        callers.push("expect ").push(expected.as_str()).push(": annotate this handler in the same way").fail()
    }

    let mut i = 0;
    while i < handled.message.fields.len() {
        let field = &handled.message.fields[i];
        if matches!(field.presence, Presence::Required) && !always_has(&original.handled.message, field) {
            let about = callers.push("do not always send `").push(field.name);
            about.push("`: use the part's name for it, or give it a default").fail()
        }
        i += 1;
    }

    let mut i = 0;
    while i < original.handled.message.fields.len() {
        check_field(
            &callers,
            &original.handled.message.fields[i],
            &original.handled.message,
            &handled.message,
        );
        i += 1;
    }

    // The owner must override all aliases of the handler too. Otherwise a caller could bypass the owner.
    let prefix = kind.split_at(original.prefix_len).0;
    let mut i = 0;
    while i < original.messages.handled.len() {
        let other = &original.messages.handled[i];
        let alias = Text::new(prefix).push(other.message.kind);

        if is_equal(other.method, original.handled.method) && owner.own(alias.as_str()).is_none() {
            let about = Text::new("the part `").push(part.name).push("` also takes `").push(kind);
            about.push("` under another name: add `alias = \"").push(other.message.kind).push("\"`").fail()
        }
        i += 1;
    }
}

/// Fails if the overriding message `own` takes the field `sent` of the `original` message, but not under every name and alias
/// that callers may send. Leaving the field out entirely is allowed.
///
/// Only a loss that the names prove is refused. What a type, an encoding or a flattened value reads is not known here.
#[track_caller]
const fn check_field(callers: &Text, sent: &Field, original: &Shape, own: &Shape) {
    if is_flattened(sent) || has_flattened(own) {
        return;
    }
    let Some(field) = counterpart(own, sent, original) else { return };

    let mut i = 0;
    while i <= sent.aliases.len() {
        let name = if i == 0 { sent.name } else { sent.aliases[i - 1] };
        if reader(own, name).is_none() {
            let about = callers.push("may send `").push(field.ident).push("` as `").push(name);
            about.push("`: add `#[field(alias = \"").push(name).push("\")]`").fail()
        }
        i += 1;
    }
}

/// Returns the field of `own` that corresponds to the field `sent` of `original`. Fields are matched by their names on the wire,
/// or else by their names in Rust.
const fn counterpart(own: &Shape, sent: &Field, original: &Shape) -> Option<&'static Field> {
    if let Some(field) = reader(own, sent.name) {
        return Some(field);
    }

    let mut rest = own.fields;
    while let [field, later @ ..] = rest {
        let may_read_another = has_flattened(original) || reader(original, field.name).is_some();
        let is_namesake = is_equal(field.ident, sent.ident) && !may_read_another;

        if is_read_as(field.name, sent) || is_namesake {
            return Some(field);
        }
        rest = later;
    }
    None
}

/// Returns the field of a message that reads this name.
const fn reader(message: &Shape, name: &str) -> Option<&'static Field> {
    let mut rest = message.fields;
    while let [field, later @ ..] = rest {
        if is_read_as(name, field) {
            return Some(field);
        }
        rest = later;
    }
    None
}

const fn has_flattened(message: &Shape) -> bool {
    let mut rest = message.fields;
    while let [field, later @ ..] = rest {
        if is_flattened(field) {
            return true;
        }
        rest = later;
    }
    false
}

const fn is_flattened(field: &Field) -> bool {
    matches!(field.presence, Presence::Flattened)
}

/// Returns whether each message of this shape has a field, as far as that is known.
const fn always_has(message: &Shape, wanted: &Field) -> bool {
    let mut i = 0;
    while i < message.fields.len() {
        match message.fields[i].presence {
            Presence::Flattened => return true,
            Presence::Required if is_read_as(message.fields[i].name, wanted) => return true,
            Presence::Required | Presence::Optional => i += 1,
        }
    }
    false
}

const fn is_read_as(name: &str, field: &Field) -> bool {
    contains(field.aliases, name) || is_equal(field.name, name)
}

const fn find(part: &PartMessages, kind: &str) -> Option<Original> {
    let Some(kind) = part.strip_prefix(kind) else { return None };
    let (messages, prefix_len) = (part.messages, part.prefix.len());

    if let Some(handled) = messages.own(kind) {
        return Some(Original { handled, messages, prefix_len });
    }

    let mut i = 0;
    while i < messages.parts.len() {
        if let Some(inner) = find(&messages.parts[i], kind) {
            return Some(Original { prefix_len: prefix_len + inner.prefix_len, ..inner });
        }
        i += 1;
    }
    None
}

/// Returns the parts of a handler's declaration that callers rely on, formatted as an annotation.
const fn annotation(handled: &Handled) -> Text {
    let Some(reply) = &handled.reply else {
        return Text::new(if handled.is_reliable { "`#[message(reliable)]`" } else { "`#[message]`" });
    };
    let mut text = Text::new("`#[rpc(reply = \"").push(reply.kind).push("\"");
    let mut value = "";

    let mut i = 0;
    while i < reply.fields.len() {
        if matches!(reply.fields[i].presence, Presence::Flattened) {
            value = " with a returned struct";
        } else {
            text = text.push(if i == 0 { ", reply(" } else { ", " }).push(reply.fields[i].name);
            text = text.push(if i + 1 == reply.fields.len() { ")" } else { "" });
        }
        i += 1;
    }

    text.push(if handled.detail.is_some() { ", typed_error" } else { "" }).push(")]`").push(value)
}

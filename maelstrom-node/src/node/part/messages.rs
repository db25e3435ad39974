//! The table of the message types that a node handles. It routes a message to the part that handles it, and
//! detects at compile time that two parts handle the same type.
//!
//! The macro generates one constant, `Messages`, for each node and protocol. The routing to parts, the checks for conflicts and
//! overrides, a search's coverage of handlers and `describe` all read this constant. It also says whether the handlers need
//! tokio.

use std::{any::Any, time::Duration};

use super::{
    atomic, layout, overrides,
    text::{Text, is_equal},
};
use crate::{
    node::{
        any_node::UnstartedNode,
        checks::generated::Invariant,
        description::declared::{Docs, Handled, Signature},
        durable::{
            generated::{Listed, LoadedHook},
            version::Migration,
        },
    },
    shared_state::embedded::Embedded,
};

/// The types of messages that a node and its parts handle.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent options of an annotation")]
pub struct Messages {
    /// The name of the node or the protocol.
    pub name: &'static str,
    /// The doc comment of its block.
    pub docs: Docs,
    /// The path of its block's file, in which a derived test looks for literals.
    pub file: &'static str,
    /// The messages that have a handler in the node itself.
    pub handled: &'static [Handled],
    /// Whether the node itself handles all other types.
    pub has_fallback: bool,
    /// Whether its block has `peers_only`, which includes its parts.
    pub is_peers_only: bool,
    /// Whether its block has `deny_unknown_fields`, which includes its parts too.
    pub denies_unknown_fields: bool,
    /// The messages of its parts.
    pub parts: &'static [PartMessages],
    /// The methods of the node itself that handle messages, events and timers. `None` if it is written by hand.
    pub handlers: Option<&'static [&'static str]>,
    /// The async runtime that these methods need.
    pub embedded: Option<&'static Embedded>,
    /// The durable fields of the node itself.
    pub durable: &'static [Listed],
    /// Whether the node itself lists a volatile field.
    pub has_volatile: bool,
    /// Whether a handler that fails is undone.
    pub is_atomic: bool,
    /// The version of its stored data.
    pub version: u32,
    /// The entries of `convert(…)`, in ascending order of their versions.
    pub migrations: &'static [Migration],
    /// How long the node keeps the idempotency keys that callers choose, or zero without that option.
    pub idempotency_ttl: Duration,
    /// The node's `#[loaded]` method.
    pub loaded: Option<LoadedHook>,
    /// The `#[invariant]` methods of the node itself.
    pub invariants: &'static [Invariant],
    /// The size of the node's type, which is used to detect fields that the annotation does not list. It is zero if rustc has
    /// checked that the annotation lists all fields.
    pub unchecked_size: usize,
    /// The messages of the node that it replicates.
    pub wrapped: Option<&'static Messages>,
    /// Creates the replicated node that `wrapped` describes, from this node's configuration.
    pub make_wrapped: Option<MakeNode>,
}

type MakeNode = fn(Box<dyn Any>) -> UnstartedNode;

/// The types of messages that a part handles.
#[derive(Debug)]
pub struct PartMessages {
    /// The field of the owner.
    pub name: &'static str,
    /// What the types begin with when the owner receives them.
    pub prefix: &'static str,
    /// The types without the prefix.
    pub messages: &'static Messages,
    /// The part's relation to its owner.
    pub kind: PartKind,
    /// Whether its owner lists it in `peers_only(…)`.
    pub is_peers_only: bool,
    /// Whether it is a field that gossips, and is declared as `durable`.
    pub is_durable_gossip: bool,
    /// For a protocol of an atomic node, how the method of this name is implemented.
    pub signature: fn(&str) -> Signature,
}

/// The kinds of things that handle some of a node's messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartKind {
    /// Another node.
    Node,
    /// Another node, whose data is stored where it would be without its owner.
    Extended,
    /// The node within a field that gossips.
    Gossip,
    /// A module with handlers of the node itself.
    Module,
    /// A protocol that the node itself implements.
    Protocol,
}

impl PartKind {
    /// Returns whether it has a state and a storage of its own.
    pub(crate) const fn is_node(self) -> bool {
        matches!(self, Self::Node | Self::Extended | Self::Gossip)
    }
}

impl Messages {
    /// The messages of a node without the macro.
    pub(crate) const UNDECLARED: Self = Self {
        name: "a node",
        docs: &[],
        file: "",
        handled: &[],
        has_fallback: true,
        is_peers_only: false,
        denies_unknown_fields: false,
        parts: &[],
        handlers: None,
        embedded: None,
        durable: &[],
        has_volatile: false,
        is_atomic: false,
        version: 0,
        migrations: &[],
        idempotency_ttl: Duration::ZERO,
        loaded: None,
        invariants: &[],
        unchecked_size: 0,
        wrapped: None,
        make_wrapped: None,
    };

    /// Returns the async runtime that the node itself or one of its parts needs.
    pub(crate) const fn embedded_anywhere(&self) -> Option<&'static Embedded> {
        let mut embedded = self.embedded;

        let mut i = 0;
        while embedded.is_none() && i < self.parts.len() {
            embedded = self.parts[i].messages.embedded_anywhere();
            i += 1;
        }
        embedded
    }

    /// Returns the longest `idempotency_ttl` of the node and its parts, which share their keys.
    pub(crate) const fn longest_idempotency_ttl(&self) -> Duration {
        let (mut longest, mut parts) = (self.idempotency_ttl, self.parts);

        while let [part, rest @ ..] = parts {
            let ttl = part.messages.longest_idempotency_ttl();
            if ttl.as_nanos() > longest.as_nanos() {
                longest = ttl;
            }
            parts = rest;
        }
        longest
    }

    /// Returns whether the node itself or one of its parts gets whole messages.
    pub(crate) fn has_fallback_anywhere(&self) -> bool {
        self.has_fallback || self.parts.iter().any(|part| part.messages.has_fallback_anywhere())
    }

    /// Returns whether the node or one of its parts has a handler for this type, other than a fallback.
    pub fn handles(&self, kind: &str) -> bool {
        self.own(kind).is_some() || self.parts.iter().any(|part| part.has_handler(kind))
    }

    /// Returns the handler that the node or one of its parts has for this type, other than a fallback.
    pub(crate) fn handler_of(&self, kind: &str) -> Option<&'static Handled> {
        let of_part = |part: &PartMessages| part.messages.handler_of(part.strip_prefix(kind)?);
        self.own(kind).or_else(|| self.parts.iter().find_map(of_part))
    }

    /// Returns whether a handler of the node or of its parts [returns an unnamed value](Handled::returns_unnamed_value).
    pub(crate) fn has_unnamed_values(&self) -> bool {
        self.handled.iter().any(Handled::returns_unnamed_value)
            || self.parts.iter().any(|part| part.messages.has_unnamed_values())
    }

    /// Returns whether the node itself or one of its parts has a durable field or a version.
    pub(crate) fn has_durable_anywhere(&self) -> bool {
        !self.durable.is_empty()
            || self.version > 0
            || self.parts.iter().any(|part| part.messages.has_durable_anywhere())
    }

    /// Returns whether the node itself or one of its parts has an invariant.
    pub fn has_invariant_anywhere(&self) -> bool {
        !self.invariants.is_empty() || self.parts.iter().any(|part| part.messages.has_invariant_anywhere())
    }

    /// Returns the index of the part that handles messages of this type. A part with a handler for the type comes first.
    /// Otherwise, among the parts with a matching `#[fallback]`, the one with the longest prefix is chosen.
    pub fn part_for(&self, kind: &str) -> Option<usize> {
        // A part has it too if the node overrides it.
        if self.handled.iter().any(|handled| handled.message.kind == kind) {
            return None;
        }

        let with_handler = self.parts.iter().position(|part| part.has_handler(kind));
        if with_handler.is_some() {
            return with_handler;
        }

        let with_fallback = self.parts.iter().enumerate().filter(|(_, part)| part.has_fallback(kind));
        with_fallback.max_by_key(|(_, part)| part.prefix.len()).map(|(index, _)| index)
    }

    /// Fails if the node itself, or a part before the one with this index, handles a type that this one handles, too. If the
    /// node has type parameters, that is when it is used:
    ///
    /// ```compile_fail
    /// use maelstrom::{Part, testing::TestNode};
    ///
    /// #[derive(Default)]
    /// struct Register;
    ///
    /// #[maelstrom::node]
    /// impl Register {
    ///     #[rpc]
    ///     fn read(&self) {}
    /// }
    ///
    /// #[derive(Default)]
    /// struct Cache<T> { register: Part<Register>, value: T }
    ///
    /// #[maelstrom::node(parts(register: Register))] // With `Register as "register."` it compiles.
    /// impl<T: Default + 'static> Cache<T> {
    ///     #[rpc]
    ///     fn read(&self) {}
    /// }
    ///
    /// TestNode::<Cache<u64>>::new("n1", ["n1"]);
    /// ```
    #[track_caller]
    pub const fn check_part(&self, index: usize) {
        let part = &self.parts[index];
        let own = Self { parts: &[], ..*self };
        atomic::check(self, part);
        layout::check(part);
        overrides::check(&own, part);
        check_pair(None, &own, part);

        let mut i = 0;
        while i < index {
            check_pair(Some(&self.parts[i]), self.parts[i].messages, part);
            i += 1;
        }
    }

    /// Returns the node's own handler of this name.
    pub(crate) const fn with_method(&self, method: &str) -> Option<&'static Handled> {
        let mut rest = self.handled;
        while let [handled, later @ ..] = rest {
            if is_equal(handled.method, method) {
                return Some(handled);
            }
            rest = later;
        }
        None
    }

    /// Returns the handler that the node itself has for a type.
    pub(crate) const fn own(&self, kind: &str) -> Option<&'static Handled> {
        let mut i = 0;
        while i < self.handled.len() {
            if is_equal(self.handled[i].message.kind, kind) {
                return Some(&self.handled[i]);
            }
            i += 1;
        }
        None
    }
}

impl PartMessages {
    const fn describe(&self) -> Text {
        let (kind, name) = match self.kind {
            PartKind::Node | PartKind::Extended | PartKind::Gossip => ("the part `", self.name),
            PartKind::Module => ("the module `", self.name),
            PartKind::Protocol => ("the protocol `", self.messages.name),
        };
        Text::new(kind).push(name).push("`")
    }

    pub(super) const fn is_overridden_by(&self, handled: &Handled) -> bool {
        matches!(handled.overrides, Some(part) if is_equal(part, self.name))
    }

    /// Removes the prefix of the part from a type that has it.
    pub(super) const fn strip_prefix<'k>(&self, kind: &'k str) -> Option<&'k str> {
        match kind.split_at_checked(self.prefix.len()) {
            Some((prefix, kind)) if is_equal(prefix, self.prefix) => Some(kind),
            _ => None,
        }
    }

    pub(crate) const fn has_handler(&self, kind: &str) -> bool {
        let Some(kind) = self.strip_prefix(kind) else { return false };
        if self.messages.own(kind).is_some() {
            return true;
        }

        let parts = self.messages.parts;
        let mut i = 0;
        while i < parts.len() {
            if parts[i].has_handler(kind) {
                return true;
            }
            i += 1;
        }
        false
    }

    const fn has_fallback(&self, kind: &str) -> bool {
        let Some(kind) = self.strip_prefix(kind) else { return false };
        has_fallback(self.messages, kind)
    }
}

/// Fails if `part` handles a message type that `messages` also handles. `messages` belongs to the part `earlier`, or to the owner
/// if that is `None`.
#[track_caller]
const fn check_pair(earlier: Option<&PartMessages>, messages: &Messages, part: &PartMessages) {
    let (other, prefix) = match earlier {
        Some(earlier) => (earlier.describe(), earlier.prefix),
        None => (Text::new("this node"), ""),
    };

    let common = common_type(&Text::new(prefix), messages, part);
    let what = match &common {
        Some(kind) => Text::new("`").push(kind.as_str()).push("`"),
        None if has_fallback(messages, "")
            && has_fallback(part.messages, "")
            && is_equal(prefix, part.prefix) =>
        {
            Text::new("all other messages")
        }
        None if matches!(earlier, Some(earlier) if earlier.kind.is_node()) => return,
        None => return check_methods(&other, messages, part),
    };

    let text = Text::new("both ").push(other.as_str()).push(" and ").push(part.describe().as_str());
    let text = text.push(" handle ").push(what.as_str());
    let prefixable = match earlier {
        _ if part.kind.is_node() => part.name,
        Some(earlier) if earlier.kind.is_node() => earlier.name,
        _ => text.push(": remove one of the handlers").fail(),
    };

    let text = text.push(": give the part a prefix, as in `").push(prefixable);
    let text = text.push(": … as \"").push(prefixable).push(".\"`");
    if earlier.is_none() && common.is_some() {
        text.push(", or replace its handler with the option `overrides = ").push(prefixable).push("`").fail()
    }
    text.fail()
}

/// Fails if `part` is a protocol, and one of its methods has the same name as a handler in `messages`, which belongs to the same
/// node.
#[track_caller]
const fn check_methods(other: &Text, messages: &Messages, part: &PartMessages) {
    let mut rest = part.messages.handled;

    while let (PartKind::Protocol, [handled, later @ ..]) = (part.kind, rest) {
        if messages.with_method(handled.method).is_some() {
            let text = Text::new("both ").push(other.as_str()).push(" and ").push(part.describe().as_str());
            let text = text.push(" have a method `").push(handled.method);
            let text = text.push("`: rename one, and keep its type on the wire, as in `name = \"");
            text.push(handled.message.kind).push("\"`, or implement the protocol in a part").fail()
        }
        rest = later;
    }
}

/// Returns a message type that both `messages` and `part` handle, if there is one. `prefix` is prepended to the types in
/// `messages`.
const fn common_type(prefix: &Text, messages: &Messages, part: &PartMessages) -> Option<Text> {
    let mut i = 0;
    while i < messages.handled.len() {
        let kind = prefix.push(messages.handled[i].message.kind);
        if part.has_handler(kind.as_str()) && !part.is_overridden_by(&messages.handled[i]) {
            return Some(kind);
        }
        i += 1;
    }
    let mut i = 0;
    while i < messages.parts.len() {
        let inner = &messages.parts[i];
        if let Some(kind) = common_type(&prefix.push(inner.prefix), inner.messages, part) {
            return Some(kind);
        }
        i += 1;
    }
    None
}

/// Returns whether a `#[fallback]` of a node or its parts handles messages of this type.
const fn has_fallback(messages: &Messages, kind: &str) -> bool {
    let mut i = 0;
    while i < messages.parts.len() {
        if messages.parts[i].has_fallback(kind) {
            return true;
        }
        i += 1;
    }
    messages.has_fallback
}

//! Compile-time checks that a node can be replicated.

use super::{Messages, Part, PartKind, text::Text};
use crate::node::{any_node::UnstartedNode, definition::Node, participant::Participant};

impl Messages {
    /// Returns the messages of a node that replicates `S`, and has the configuration of `S`. It gets every message as it is, and passes it on.
    ///
    /// # Panics
    /// At compile time, if `S` can't be replicated.
    #[must_use]
    pub const fn replicating<S: Node>() -> Self {
        S::MESSAGES.check_replicable();

        Self {
            name: S::MESSAGES.name,
            wrapped: Some(S::MESSAGES),
            make_wrapped: Some(|config| {
                UnstartedNode::new::<S>(*config.downcast().expect("it is the configuration of `S`"))
            }),
            ..Self::UNDECLARED
        }
    }

    /// Returns what users see of a node: the messages of the node within, if it is a wrapper.
    pub const fn declared(&self) -> &Self {
        match self.wrapped {
            Some(inner) => inner,
            None => self,
        }
    }

    /// Returns why this node can't be model checked, if it is replicated.
    pub fn refusal_of_model_check(&self) -> Option<String> {
        let name = self.wrapped?.name;

        Some(format!(
            "`Replicated<{name}>` can't be model checked. It behaves like one `{name}` with a disk, so check a single bare node, \
             with kills: `.nodes(1).every_order(Bounds::default().kills(1))`"
        ))
    }

    const fn check_replicable(&self) {
        if self.handlers.is_none() {
            self.refuse("it is not declared with `#[maelstrom::node]`, so its fields are unknown");
        }
        if self.embedded.is_some() {
            self.refuse("it runs tokio");
        }

        let mut handled = self.handled;
        while let [first, rest @ ..] = handled {
            if first.is_reliable {
                self.refuse(
                    "it has a `#[message(reliable)]`: use an `#[rpc]`, and call it with `at_most_once`",
                );
            }
            handled = rest;
        }

        let mut parts = self.parts;
        while let [part, rest @ ..] = parts {
            if matches!(part.kind, PartKind::Gossip) {
                self.refuse("it has a field that gossips: make that field durable instead");
            }
            part.messages.check_replicable();
            parts = rest;
        }

        if self.has_unlisted_field() {
            self.refuse(
                "each of its fields has to be listed in `durable(…)`, or in `volatile(…)` if a failover may reset it. Add the \
                 option `volatile()`, and the compiler names the missing fields",
            );
        }
    }

    /// Whether the node or a part may have a field that is neither durable nor declared as volatile.
    pub(crate) fn has_unlisted_field_anywhere(&self) -> bool {
        self.handlers.is_none()
            || self.has_unlisted_field()
            || self
                .parts
                .iter()
                .any(|part| part.kind.is_node() && part.messages.has_unlisted_field_anywhere())
    }

    /// Whether the node may have a field that its annotation does not list. The macro can't see the fields,
    /// so this compares sizes: any field that holds data adds to the node's size.
    ///
    /// Durable fields and parts are aligned like a `u128`. So a node has no padding between them, which would look like a field.
    pub(super) const fn has_unlisted_field(&self) -> bool {
        self.unchecked_size > self.listed_size()
    }

    const fn listed_size(&self) -> usize {
        let (mut size, mut fields, mut parts) = (0, self.durable, self.parts);

        while let [field, rest @ ..] = fields {
            size += field.size;
            fields = rest;
        }
        while let [part, rest @ ..] = parts {
            if part.kind.is_node() {
                size += size_of::<Part<Participant>>();
            }
            parts = rest;
        }
        size
    }

    const fn refuse(&self, reason: &str) {
        Text::new("`").push(self.name).push("` can't be replicated: ").push(reason).fail()
    }
}

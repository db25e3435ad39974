//! Checks and queries for the option `atomic` across a node's parts, modules and protocols.

use std::collections::BTreeSet;

use super::{Messages, PartKind, PartMessages, text::Text};
use crate::node::description::declared::Signature;

impl Messages {
    /// Fails if the node has a field that would silently keep the changes of a failed handler.
    #[track_caller]
    pub const fn check_atomic_fields(&self) {
        if self.has_unlisted_field() {
            let fix = "` has to be listed in `durable(…)`, or in `volatile(…)` if it need not be undone. Add the option \
                       `volatile()`, and the compiler names the missing fields";
            Text::new("each field of the atomic node `").push(self.name).push(fix).fail()
        }
    }

    /// Returns whether the node itself or one of its parts lists a volatile field.
    pub fn has_volatile_anywhere(&self) -> bool {
        self.has_volatile || self.parts.iter().any(|part| part.messages.has_volatile_anywhere())
    }

    /// Returns the types for which the node ignores an idempotency key.
    pub fn reads(&self) -> BTreeSet<String> {
        if !self.is_atomic {
            return BTreeSet::new();
        }
        self.kinds_after("").into_iter().filter(|kind| self.is_read(kind)).collect()
    }

    /// Returns the types that the node and its parts handle, each behind a prefix.
    pub(crate) fn kinds_after(&self, prefix: &str) -> Vec<String> {
        let own = self.handled.iter().map(|handled| format!("{prefix}{}", handled.message.kind));
        let of_part = |part: &PartMessages| part.messages.kinds_after(&format!("{prefix}{}", part.prefix));

        own.chain(self.parts.iter().flat_map(of_part)).collect()
    }

    /// Returns whether a type goes to a synchronous `#[rpc]` that takes `&self` and no context.
    pub(crate) fn is_read(&self, kind: &str) -> bool {
        self.signature(kind) == Signature::Read
    }

    pub(crate) fn signature(&self, kind: &str) -> Signature {
        match self.handled.iter().find(|handled| handled.message.kind == kind) {
            Some(handled) => handled.signature,
            None => self.part_for(kind).map_or(Signature::Other, |index| self.parts[index].signature(kind)),
        }
    }
}

impl PartMessages {
    fn signature(&self, kind: &str) -> Signature {
        let Some(kind) = self.strip_prefix(kind) else { return Signature::Other };
        if self.kind != PartKind::Protocol {
            return self.messages.signature(kind);
        }

        let request = self.messages.own(kind).filter(|handled| handled.reply.is_some());
        request.map_or(Signature::Other, |handled| (self.signature)(handled.method))
    }
}

/// Fails unless a part and its owner are either both `atomic` or both not. They share their transactions, and the code of each
/// relies on whether failed handlers are rolled back.
#[track_caller]
pub(super) const fn check(owner: &Messages, part: &PartMessages) {
    if !matches!(part.kind, PartKind::Node | PartKind::Extended) || owner.is_atomic == part.messages.is_atomic
    {
        return;
    }

    let (with, without) = if owner.is_atomic { (owner, part.messages) } else { (part.messages, owner) };
    let about = Text::new("a node and its parts are undone together, but only `").push(with.name);
    about.push("` is `atomic`: add that option to `").push(without.name).push("`").fail()
}

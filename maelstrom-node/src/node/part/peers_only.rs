//! Determines which message types are only for peers. Both the engine and `describe` use this module.

use super::{Messages, PartMessages};

impl Messages {
    /// Returns whether a message type is marked `peers_only` anywhere on the route to its handler, or to a
    /// handler that this one overrides.
    pub(crate) fn refuses_clients(&self, kind: &str) -> bool {
        if let Some(handled) = self.own(kind) {
            let mut overridden = self.parts.iter().filter(|part| part.is_overridden_by(handled));
            return self.is_peers_only
                || handled.is_peers_only
                || overridden.any(|part| part.refuses_clients(kind));
        }

        match self.part_for(kind) {
            Some(index) => self.is_peers_only || self.parts[index].refuses_clients(kind),
            None => self.is_peers_only && self.has_fallback,
        }
    }

    /// Returns whether anything in the node or its parts is marked `peers_only`.
    pub(crate) fn has_peers_only(&self) -> bool {
        self.is_peers_only
            || self.handled.iter().any(|handled| handled.is_peers_only)
            || self.parts.iter().any(|part| part.is_peers_only || part.messages.has_peers_only())
    }
}

impl PartMessages {
    fn refuses_clients(&self, kind: &str) -> bool {
        self.strip_prefix(kind).is_some_and(|kind| self.is_peers_only || self.messages.refuses_clients(kind))
    }
}

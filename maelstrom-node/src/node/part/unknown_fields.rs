//! Which fields a message may have, with `deny_unknown_fields` or over HTTP. The engine and the descriptions all ask here.
//!
//! Like `peers_only`, the option applies to a message that meets it on the way to its handler, or to a handler that this one overrides.

use smallvec::SmallVec;

use super::{Messages, PartKind};
use crate::{
    base::{
        error::{Error, Result},
        limits::shortened,
        wire::RawPayload,
    },
    node::description::declared::{Field, Presence},
};

type Names = SmallVec<&'static str, 16>;

/// What the handlers of one message type declare.
#[derive(Default)]
struct Known {
    names: Names,
    denies_others: bool,
    /// Whether a flattened value, such as a map, gets all other fields.
    takes_others: bool,
}

impl Messages {
    /// Returns whether anything in the node or its parts has the option.
    pub(crate) const fn denies_unknown_fields_anywhere(&self) -> bool {
        let mut denies = self.denies_unknown_fields;

        let mut handled = self.handled;
        while let [first, rest @ ..] = handled {
            denies |= first.denies_unknown_fields;
            handled = rest;
        }

        let mut parts = self.parts;
        while let [part, rest @ ..] = parts {
            denies |= part.messages.denies_unknown_fields_anywhere();
            parts = rest;
        }
        denies
    }

    /// Fails if a message has a field that its handler denies.
    pub(crate) fn check_fields(&self, payload: &RawPayload<'_>) -> Result<()> {
        let Some(allowed) = self.allowed_fields(payload.kind()) else { return Ok(()) };

        match payload.first_unknown(&allowed) {
            Some(name) => Err(unknown_field(payload.kind(), name, &allowed)),
            None => Ok(()),
        }
    }

    /// Returns the fields that a message type may have besides those of the runtime, or `None` if it may have any.
    pub(crate) fn allowed_fields(&self, kind: &str) -> Option<Names> {
        self.fields_of(kind, Known::default())
    }

    /// Returns the same for a request over HTTP, which needs no option.
    pub(crate) fn fields_over_http(&self, kind: &str) -> Option<Names> {
        self.fields_of(kind, Known { denies_others: true, ..Known::default() })
    }

    fn fields_of(&self, kind: &str, mut known: Known) -> Option<Names> {
        let has_handler = self.add_known(kind, &mut known);

        (has_handler && known.denies_others && !known.takes_others).then_some(known.names)
    }

    /// Returns whether the type has a handler.
    fn add_known(&self, kind: &str, known: &mut Known) -> bool {
        let own = self.own(kind);
        if let Some(handled) = own {
            known.denies_others |= handled.denies_unknown_fields;
            handled.message.fields.iter().for_each(|field| known.add(field));
        }

        // An override may leave out fields that the part's callers still send. The packets of gossip may grow with any release.
        let mut has_handler = own.is_some();
        for part in self.parts.iter().filter(|part| part.kind != PartKind::Gossip) {
            has_handler |= part.strip_prefix(kind).is_some_and(|kind| part.messages.add_known(kind, known));
        }

        known.denies_others |= has_handler && self.denies_unknown_fields;
        has_handler
    }
}

impl Known {
    fn add(&mut self, field: &Field) {
        if field.presence == Presence::Flattened {
            let names = (field.inner_names)();
            self.takes_others |= names.is_empty();
            self.names.extend(names);
        } else {
            self.names.push(field.name);
            self.names.extend(field.aliases);
        }
    }
}

/// Begins like serde's error, which the test of an upgrade recognises.
#[cold]
fn unknown_field(kind: &str, name: &str, allowed: &[&str]) -> Error {
    let mut quoted: Vec<String> = allowed.iter().map(|name| format!("`{name}`")).collect();
    quoted.sort_unstable();
    quoted.dedup();

    let expected = match &quoted[..] {
        [] => "there are no fields".to_owned(),
        [only] => format!("expected {only}"),
        several => format!("expected one of {}", several.join(", ")),
    };
    Error::malformed_request(format_args!("`{kind}`: unknown field `{}`, {expected}", shortened(name)))
}

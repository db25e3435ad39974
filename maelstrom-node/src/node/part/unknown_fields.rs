//! Determines which fields a message may have, with `deny_unknown_fields` or over HTTP. The engine and all
//! protocol descriptions use this module.
//!
//! Like `peers_only`, the option applies to a message that meets it on the way to its handler, or to a handler that this one overrides.

use smallvec::SmallVec;

use super::{Messages, PartKind};
use crate::{
    base::{
        error::{Error, Result},
        limits::shortened,
        wire::{DeclaredType, RawPayload},
    },
    delivery::http::{self, TAG_PREFIX},
    node::description::declared::{Field, Presence},
};

type Names = SmallVec<&'static str, 16>;

/// The fields that the handlers of one message type declare.
#[derive(Default)]
struct Known {
    names: Names,
    /// The names of the flattened structs, which are the values of their tags.
    tag_values: Vec<&'static str>,
    /// The parameters of the handler that runs, which may override others.
    parameters: Option<&'static [Field]>,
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
        let known = self.known(payload.kind());
        if !known.denies_others || !known.is_closed() {
            return Ok(());
        }

        match payload.unknown_fields(&known.names).find(|(_, value)| !known.is_tag(value)) {
            Some((name, _)) => Err(unknown_field(payload.kind(), name, &known.names)),
            None => Ok(()),
        }
    }

    /// Fails if a request over HTTP has a field that its handler does not read, at any depth.
    pub(crate) fn check_fields_over_http(&self, payload: &RawPayload<'_>) -> Result<()> {
        let known = self.known(payload.kind());
        if known.is_closed() {
            http::check_fields(payload, &known.for_servers())?;
        }

        let parameters = known.parameters.unwrap_or_default();
        let takes_others =
            |field: &&Field| field.presence == Presence::Flattened && (field.inner_names)().names.is_empty();

        for field in parameters {
            let Some(round_trip) = field.round_trip else { continue };
            let check =
                |name: &str, text: &str| http::check_nested_fields(payload.kind(), name, text, round_trip);

            if let Some(name) =
                field.aliases.iter().chain([&field.name]).find(|name| payload.text(name).is_some())
                && (field.presence != Presence::Flattened || name.starts_with('$'))
            {
                check(name, payload.text(name).unwrap_or_default())?;
            } else if takes_others(&field) {
                // If two parameters get the same fields, neither has to read them all.
                if parameters.iter().filter(takes_others).count() == 1 {
                    let others =
                        payload.unknown_fields(&known.names).filter(|(_, value)| !known.is_tag(value));
                    check("", &object_of(others))?;
                }
            } else if field.presence == Presence::Flattened {
                let names = (field.inner_names)().names;
                check("", &object_of(payload.texts().filter(|(name, _)| names.contains(name))))?;
            }
        }
        Ok(())
    }

    /// Returns the fields that a message type may have besides those of the runtime, or `None` if it may have any.
    #[cfg(feature = "schemars")]
    pub(crate) fn allowed_fields(&self, kind: &str) -> Option<Names> {
        let known = self.known(kind);
        (known.denies_others && known.is_closed()).then_some(known.names)
    }

    /// Returns what a server needs to [check](http::check_fields) a request over HTTP, or `None` if only the node can check it.
    pub(crate) fn fields_over_http(&self, kind: &str) -> Option<Vec<String>> {
        let known = self.known(kind);
        known.is_closed().then(|| known.for_servers())
    }

    fn known(&self, kind: &str) -> Known {
        let mut known = Known::default();

        self.add_known(kind, &mut known);
        known
    }

    /// Adds to `known` the fields that the node's and its parts' handlers for the type `kind` declare. Returns whether there is
    /// such a handler.
    fn add_known(&self, kind: &str, known: &mut Known) -> bool {
        let own = self.own(kind);
        if let Some(handled) = own {
            known.denies_others |= handled.denies_unknown_fields;
            known.parameters.get_or_insert(handled.message.fields);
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
    /// Whether the type has a handler, and that handler names all of its fields.
    fn is_closed(&self) -> bool {
        self.parameters.is_some() && !self.takes_others
    }

    fn is_tag(&self, value: &str) -> bool {
        value
            .strip_prefix('"')
            .and_then(|name| name.strip_suffix('"'))
            .is_some_and(|name| self.tag_values.contains(&name))
    }

    fn for_servers(&self) -> Vec<String> {
        let tags = self.tag_values.iter().map(|name| format!("{TAG_PREFIX}\"{name}\""));
        self.names.iter().map(|name| (*name).to_owned()).chain(tags).collect()
    }

    fn add(&mut self, field: &Field) {
        if field.presence == Presence::Flattened {
            let DeclaredType { names, struct_name } = (field.inner_names)();
            self.tag_values.extend(struct_name);
            self.takes_others |= names.is_empty();
            self.names.extend(names);
        } else {
            self.names.push(field.name);
            self.names.extend(field.aliases);
        }
    }
}

/// Joins names and texts of values.
fn object_of<'f>(fields: impl Iterator<Item = (&'f str, &'f str)>) -> String {
    let fields: Vec<String> =
        fields.map(|(name, text)| format!("{}:{text}", serde_json::Value::from(name))).collect();
    format!("{{{}}}", fields.join(","))
}

/// Returns the error for an unknown field. It begins like serde's error, which the test of an upgrade
/// recognises.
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

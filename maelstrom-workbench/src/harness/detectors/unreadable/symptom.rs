//! Recognises the error texts and log lines which show that a node can't deserialize something.
//!
//! The runtime has no typed [notice](maelstrom::driver_api::notice::Notice) for these errors, and most of them arrive within a message,
//! possibly through several nodes. So the texts are a stable interface, which `docs/formats.md` lists. It is the same for engines in this
//! process, for programs of the last release, and for programs in other languages.

use maelstrom_check::__private::without_position;

/// Why a message or a value can't be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Flaw {
    /// No handler has its type.
    UnknownType,
    /// A reply has another type than this one.
    ReplyType { expected: String },
    /// The field with this path is absent.
    Missing { field: String },
    /// A value is wrong. The path is empty if it is the whole, or unknown.
    Invalid { field: String, reason: String },
}

/// A message that can't be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct BadMessage<'t> {
    /// The message's type, without the prefix of a part.
    pub(super) kind: &'t str,
    pub(super) flaw: Flaw,
}

/// How serde's errors begin that concern the fields of a message as a whole.
const SERDE_ERRORS: [&str; 5] =
    ["missing field", "unknown ", "invalid ", "duplicate field", "data did not match"];

/// How serde's errors begin that another version causes by adding to a type.
const ADDITIONS: [&str; 3] = ["unknown variant", "unknown field", "data did not match any variant"];

/// Reads the error with which the runtime refuses a message.
pub(super) fn refusal(text: &str) -> Option<BadMessage<'_>> {
    if let Some(rest) = text.strip_prefix("this node has no handler for ") {
        return Some(BadMessage { kind: quoted(rest)?.0, flaw: Flaw::UnknownType });
    }

    let (kind, rest) = quoted(text)?;
    let rest = rest.strip_prefix(": ")?;
    // A handler's own error may begin with its name, too.
    let is_of_decoding =
        rest.starts_with("the field `") || SERDE_ERRORS.iter().any(|it| rest.starts_with(it));
    is_of_decoding.then(|| BadMessage { kind, flaw: flaw(rest) })
}

/// Finds a refusal of an unknown type in an error that was caused by it, and returns the type.
pub(super) fn unknown_type_within(text: &str) -> Option<&str> {
    let start = text.find("this node has no handler for ")?;
    refusal(&text[start..]).map(|refused| refused.kind)
}

/// Reads the log line of a one-way message that was refused. Returns its sender and its whole type as well.
pub(super) fn dropped(line: &str) -> Option<(&str, &str, BadMessage<'_>)> {
    let (kind, rest) = quoted(line.strip_prefix("failed while handling ")?)?;
    let (sender, error) = rest.strip_prefix(" from ")?.split_once(": ")?;
    let text =
        error.strip_prefix("not-supported (10): ").or(error.strip_prefix("malformed-request (12): "))?;

    refusal(text).filter(|refused| kind.ends_with(refused.kind)).map(|refused| (sender, kind, refused))
}

/// Finds the error of a reply that can't be read, and returns its sender as well.
pub(super) fn bad_reply(text: &str) -> Option<(&str, BadMessage<'_>)> {
    let (sender, rest) = text.split_once("invalid reply from ")?.1.split_once(": ")?;
    let Some(rest) = rest.strip_prefix("expected ") else { return Some((sender, refusal(rest)?)) };

    let (expected, rest) = quoted(rest)?;
    let (kind, _) = quoted(rest.strip_prefix(", found ")?)?;
    Some((sender, BadMessage { kind, flaw: Flaw::ReplyType { expected: expected.to_owned() } }))
}

/// Finds the error of a stored value that can't be read, and returns a description of its place.
pub(super) fn bad_value(text: &str) -> Option<(String, Flaw)> {
    let (context, reason) = text.split_once("JSON error: ")?;
    let place = if let Some((before, _)) = context.rsplit_once("\" from the storage") {
        format!("the stored value \"{}\"", before.rsplit_once("reading \"")?.1)
    } else {
        let (before, _) = context.rsplit_once(" of the stored log")?;
        format!("entry {} of its stored log", before.rsplit_once("reading entry ")?.1)
    };

    let field = context.rsplit_once(": the field ").and_then(|(_, rest)| quoted(rest));
    let reason = without_position(reason);
    Some((place, flaw_at(field.map_or("", |(field, _)| field), reason)))
}

/// Reads the log line of a gossiped delta that can't be read. Returns the name of its field as well.
pub(super) fn bad_delta(line: &str) -> Option<(&str, Flaw)> {
    let (field, rest) = quoted(line.strip_prefix("gossip of ")?)?;
    let reason = rest.strip_prefix(": a delta can't be read, and is kept for other versions: ")?;

    // Release 17ff5426 can't read the declaration of a default. It keeps that delta and passes it on, which is all that it has to do.
    (!reason.contains("$default {")).then(|| (field, flaw_at("", without_position(reason))))
}

impl Flaw {
    /// Whether the writer only has a variant or a field that the reader lacks.
    pub(super) fn is_addition(&self) -> bool {
        matches!(self, Self::Invalid { reason, .. } if ADDITIONS.iter().any(|it| reason.starts_with(it)))
    }
}

fn flaw(text: &str) -> Flaw {
    match text.strip_prefix("the field ").and_then(quoted) {
        Some((field, rest)) if rest.starts_with(" is missing") => Flaw::Missing { field: field.to_owned() },
        Some((field, rest)) => flaw_at(field, rest.trim_start_matches([':', ' '])),
        None => flaw_at("", text),
    }
}

/// Returns the flaw that serde has found at a path.
fn flaw_at(path: &str, reason: &str) -> Flaw {
    match reason.strip_prefix("missing field ").and_then(quoted) {
        Some((name, _)) if path.is_empty() => Flaw::Missing { field: name.to_owned() },
        Some((name, _)) => Flaw::Missing { field: format!("{path}.{name}") },
        None => Flaw::Invalid { field: path.to_owned(), reason: reason.to_owned() },
    }
}

/// Splits a text that begins with a name in backticks into the name and the rest.
fn quoted(text: &str) -> Option<(&str, &str)> {
    text.strip_prefix('`')?.split_once('`')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn missing(field: &str) -> Flaw {
        Flaw::Missing { field: field.to_owned() }
    }

    /// The current texts are tested with real nodes, in `tests/library/timed/compatibility.rs`.
    #[test]
    fn the_texts_of_release_34b5fda_are_understood() {
        let line = "failed while handling `log.add` from n2: malformed-request (12): `add`: the field `entry`: \
                    missing field `term`";
        assert_eq!(
            dropped(line),
            Some(("n2", "log.add", BadMessage { kind: "add", flaw: missing("entry.term") }))
        );

        let error = "reading \"a: b\" from the storage in /data/storage.wal: JSON error: missing field `term` at line \
                     1 column 9";
        assert_eq!(bad_value(error), Some(("the stored value \"a: b\"".to_owned(), missing("term"))));
    }

    #[test]
    fn a_declared_default_that_release_17ff5426_cannot_read_is_no_symptom() {
        let line = |reason: &str| {
            format!("gossip of `cart`: a delta can't be read, and is kept for other versions: {reason}")
        };

        for (reason, is_symptom) in [
            (r#"invalid type: string "$default {\"path\":[],\"value\":\"0\"}", expected a map"#, false),
            (r#"unknown variant `$default {"path":[],"value":"0"}`, expected `Add`"#, false),
            (r#"invalid type: string "two", expected a map"#, true),
        ] {
            assert_eq!(bad_delta(&line(reason)).is_some(), is_symptom, "{reason}");
        }
    }

    #[test]
    fn errors_of_handlers_are_no_symptoms() {
        for error in [
            "malformed-request (12): an item needs a name",
            "malformed-request (12): `add`: the amount has to be positive",
            "not-supported (10): this node has no handler for `other`",
            "abort (14): `add`: the field `x` is missing",
        ] {
            assert_eq!(dropped(&format!("failed while handling `add` from n2: {error}")), None, "{error}");
        }
        assert_eq!(bad_value("storing \"pairs\": JSON error: key must be a string"), None);
    }
}

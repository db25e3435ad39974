//! Describes a message or a stored value that a node could not deserialize, and how to fix that.

use std::fmt;

use super::symptom::Flaw;
use crate::{
    base::history::without_numbers,
    harness::record::{Diagnostic, DiagnosticKind, Severity},
};

/// Something that a node could not read.
#[derive(Clone, Debug)]
pub(crate) struct Finding {
    pub(crate) severity: Severity,
    /// The node, with its version.
    pub(super) reader: String,
    pub(super) subject: Subject,
    pub(super) flaw: Flaw,
}

/// What could not be read. Senders have their versions.
#[derive(Clone, Debug)]
pub(super) enum Subject {
    OneWay {
        kind: String,
        sender: String,
    },
    Request {
        kind: String,
        sender: String,
    },
    Reply {
        kind: String,
        sender: String,
    },
    /// A change of the gossiped field with this name.
    Delta {
        field: String,
    },
    /// `before` is the version that the node had before its present one.
    Stored {
        place: String,
        before: Option<String>,
    },
}

impl Finding {
    /// Returns what findings share that have the same fix, whatever their nodes and values.
    pub(crate) fn cause(&self) -> String {
        let subject = match &self.subject {
            Subject::OneWay { kind, .. } | Subject::Request { kind, .. } | Subject::Reply { kind, .. } => {
                kind.clone()
            }
            Subject::Delta { field } => field.clone(),
            Subject::Stored { place, .. } => without_numbers(place),
        };

        match &self.flaw {
            Flaw::UnknownType | Flaw::ReplyType { .. } => subject,
            Flaw::Missing { field } => format!("{subject} lacks {}", without_numbers(field)),
            Flaw::Invalid { field, reason } => {
                let variant = if reason.starts_with("unknown variant") { reason } else { "" };
                format!("{subject} has {} {variant}", without_numbers(field))
            }
        }
    }

    /// Whether it is about a request of an unknown type.
    pub(crate) fn is_refusal(&self) -> bool {
        matches!((&self.flaw, &self.subject), (Flaw::UnknownType, Subject::Request { .. }))
    }

    /// Whether a stored value has another JSON type than its reader expects, as after a change to `Pairs` or `Bytes`.
    pub(crate) fn is_of_stored_form(&self) -> bool {
        matches!(
            (&self.flaw, &self.subject),
            (Flaw::Invalid { reason, .. }, Subject::Stored { .. }) if reason.starts_with("invalid type")
        )
    }

    pub(crate) fn with_severity(self, severity: Severity) -> Self {
        Self { severity, ..self }
    }

    pub(crate) fn to_warning(&self) -> Diagnostic {
        Diagnostic::new(DiagnosticKind::UnseenError, self.to_string())
    }

    fn remedy(&self) -> String {
        let advice = match (&self.flaw, &self.subject) {
            (flaw, Subject::Delta { .. }) if flaw.is_addition() => {
                "the node keeps it and passes it on, but sees it only in a version that can read it"
            }
            (Flaw::Invalid { .. }, Subject::Delta { .. }) => {
                "a delta can't be read as another type: keep the type, and add another field beside it"
            }
            (Flaw::UnknownType, Subject::OneWay { .. }) => {
                "if nodes may ignore it, mark it `#[message(optional)]`, or give them a `#[fallback]`; if it was \
                 renamed, let both sides read both names with `#[message(alias = \"…\")]`"
            }
            (Flaw::UnknownType, _) => {
                "let the sender handle the error `not-supported`; if the request was renamed, let both sides read \
                 both names with `#[rpc(alias = \"…\")]`"
            }
            (Flaw::ReplyType { .. }, _) => "keep the type of the reply, with `#[rpc(reply = \"…\")]`",
            (Flaw::Missing { .. }, Subject::OneWay { .. } | Subject::Request { .. }) => {
                "make the field an `Option`, or give it a default, with `#[field(default)]` on a parameter and \
                 `#[serde(default)]` in a type; if it was renamed, add `alias = \"…\"` there"
            }
            (Flaw::Missing { .. }, _) => {
                "make the field an `Option`, or give it `#[serde(default)]`; if it was renamed, add \
                 `#[serde(alias = \"…\")]`"
            }
            (Flaw::Invalid { reason, .. }, _) if reason.starts_with("unknown variant") => {
                "write a new variant only once all versions can read it; if it was renamed, add \
                 `#[serde(alias = \"…\")]`"
            }
            (Flaw::Invalid { reason, .. }, _) if reason.starts_with("unknown field") => {
                "remove `#[serde(deny_unknown_fields)]` before a field is added"
            }
            (Flaw::Invalid { .. }, _) => {
                "keep the type of a field, and add another one with a `default`; or read both forms, with \
                 `deserialize_with`"
            }
        };

        match self.subject {
            Subject::Stored { before: Some(_), .. } => {
                format!("{advice}; a migration has to read old data with its old type")
            }
            _ => advice.to_owned(),
        }
    }
}

/// Formats a finding as two lines: what happened, and what to do.
impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} can't read ", self.reader)?;
        match &self.subject {
            Subject::OneWay { kind, sender } => write!(f, "the message `{kind}` from {sender}"),
            Subject::Request { kind, sender } => write!(f, "the request `{kind}` from {sender}"),
            Subject::Reply { kind, sender } => write!(f, "the reply `{kind}` from {sender}"),
            Subject::Delta { field } => write!(f, "a delta of the gossiped field `{field}`"),
            Subject::Stored { place, before: Some(before) } => write!(f, "{place} after running as {before}"),
            Subject::Stored { place, before: None } => f.write_str(place),
        }?;

        match &self.flaw {
            Flaw::UnknownType => f.write_str(": it has no handler for this type"),
            Flaw::ReplyType { expected } => write!(f, ": it expects `{expected}`"),
            Flaw::Missing { field } => write!(f, ": the field `{field}` is missing"),
            Flaw::Invalid { field, reason } if field.is_empty() => write!(f, ": {reason}"),
            Flaw::Invalid { field, reason } => write!(f, ": the field `{field}`: {reason}"),
        }?;

        if self.is_refusal() && self.severity == Severity::Invalid {
            f.write_str(", and the sender passed that error on to a client")?;
        }
        write!(f, "\n{}", self.remedy())
    }
}

//! Diagnostics: everything that the workbench reports about a run or a test, from a crash to a remark.
//!
//! A diagnostic has a [kind](DiagnosticKind) for logic and a text for people, so a better wording changes no verdict.
//! There are two exceptions. `read_back.rs` parses the texts in folders that were stored without kinds. `story` shortens
//! texts for printing: it leaves out a client's address, and does not repeat the text of an error.

mod kind;
mod of_run;

use std::{fmt, time::Duration};

use serde::{Deserialize, Deserializer, Serialize};

pub(crate) use self::kind::TRAFFIC_STOPS;
pub use self::kind::{DiagnosticKind, Limit, TimerState};

/// Something that the workbench has found, such as an anomaly, a panic, missing evidence or a fault without effect.
///
/// [`Run::diagnostics`](crate::Run::diagnostics) lists those of a run. `docs/guide/verdicts.md` explains
/// each kind that makes a test invalid or unknown.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Diagnostic {
    /// The message for people. Its wording can change in any release.
    pub text: String,
    /// The effect on the verdict.
    #[serde(default)]
    pub severity: Severity,
    /// The time since the beginning of the run, or zero if no single moment shows it. In a [`Reason`](super::Reason) it
    /// is by the history's clock, like all times there.
    #[serde(with = "crate::base::history::nanos")]
    pub time: Duration,
    #[doc(hidden)]
    #[serde(flatten, deserialize_with = "kind_or_untyped")]
    pub kind: DiagnosticKind,
    /// The node that has crashed, failed or stopped answering, if that is what was found.
    #[serde(rename = "node", default, skip_serializing_if = "Option::is_none")]
    pub(crate) failed_node: Option<String>,
}

/// The effect of a [`Diagnostic`] on the verdict, in ascending order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Severity {
    /// Background information, which is printed only where it explains something else.
    Note,
    /// A warning, which is printed but does not change the verdict.
    Warning,
    /// Nothing wrong was found, but the evidence for a valid verdict is missing.
    Unknown,
    /// An operation or a step shows wrong behaviour.
    #[default]
    Invalid,
}

impl Diagnostic {
    /// The words with which the texts of some kinds begin. Folders that were stored without kinds rely on these.
    pub(crate) const DOES_NOT_REPEAT: &str = "this run does not repeat: ";
    pub(crate) const FELL_BEHIND: &str = "the run fell behind";
    pub(crate) const UNSEEN_ERROR: &str = "error at ";
    pub(crate) const WITHOUT_LOAD: &str = "the rate is 0, so the run shows only that the nodes start, send well-formed messages and do not crash";

    /// Creates a diagnostic with the severity of its kind.
    #[doc(hidden)]
    pub fn new(kind: DiagnosticKind, text: impl Into<String>) -> Self {
        Self { text: text.into(), severity: kind.severity(), time: Duration::ZERO, kind, failed_node: None }
    }

    /// Creates a warning on which no logic depends.
    #[doc(hidden)]
    pub fn remark(text: impl ToString) -> Self {
        Self::new(DiagnosticKind::Remark, text.to_string())
    }

    /// Returns the name of its kind, such as `anomaly` or `crash`, as `results.json` has it.
    pub fn kind_name(&self) -> &'static str {
        self.kind.name()
    }

    pub(crate) fn at(self, time: Duration) -> Self {
        Self { time, ..self }
    }

    pub(crate) fn with_severity(self, severity: Severity) -> Self {
        Self { severity, ..self }
    }

    pub(crate) fn of_hollow_property(text: String) -> Self {
        Self::new(DiagnosticKind::HollowProperty, text)
    }

    pub(crate) fn one_way_change() -> Self {
        Self::new(DiagnosticKind::OneWayChange, "a node has met stored data that only a newer version writes")
    }

    /// Returns the text for an invariant that `#[loaded]` has broken.
    pub(crate) fn broken_by_loaded(invariant: &str) -> String {
        format!(
            "`#[loaded]` has broken the invariant `{invariant}`, whose `before` had the stored data. \
             `.allow_loaded_to_break({invariant:?})` accepts that"
        )
    }

    /// Returns the first line of its text, and the rest.
    pub(crate) fn headline_and_details(&self) -> (&str, &str) {
        self.text.split_at(self.text.find('\n').unwrap_or(self.text.len()))
    }
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// Deserializes a kind, or `Untyped` if there is none. Earlier releases have stored no kind, and a later one may store a kind
/// that this one lacks.
fn kind_or_untyped<'de, D: Deserializer<'de>>(deserializer: D) -> Result<DiagnosticKind, D::Error> {
    Ok(Option::deserialize(deserializer)?.unwrap_or(DiagnosticKind::Untyped(String::new())))
}

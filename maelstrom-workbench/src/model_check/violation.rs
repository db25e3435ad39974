//! The kinds of violations that the model checker can find in a state.

use std::{fmt, rc::Rc, time::Duration};

use super::participant::Failure;
use crate::{
    base::history::without_numbers,
    harness::{properties::PropertyViolation, record::DiagnosticKind},
};

#[derive(Clone)]
pub(crate) enum Violation {
    /// The history is invalid. Its checker says why once the trace is recorded.
    History {
        /// Whether a service gave a final operation its most stale answer.
        has_stale_answers: bool,
    },
    /// The trace is invalid whatever its history says.
    Defect(Defect),
}

#[derive(Clone)]
pub(crate) enum Defect {
    /// A participant has failed. The string is its name, if it is a node.
    Participant(Rc<Failure>, Option<String>),
    Property(Rc<PropertyViolation>),
    DuringRecovery(Box<Defect>),
    DuringWarmUp {
        defect: Box<Defect>,
        time: Duration,
    },
}

impl Defect {
    pub(crate) fn kind(&self) -> DiagnosticKind {
        match self {
            Self::Participant(failure, _) => match &**failure {
                Failure::Engine(failure) => DiagnosticKind::of_failure(failure, &failure.to_string()),
                Failure::SetupFailed(text) => DiagnosticKind::ScenarioFailure(without_numbers(text)),
                other => DiagnosticKind::NodeFailure(without_numbers(&other.to_string())),
            },
            Self::Property(violation) => violation.kind(),
            Self::DuringRecovery(defect) | Self::DuringWarmUp { defect, .. } => defect.kind(),
        }
    }

    pub(crate) fn failed_node(&self) -> Option<String> {
        match self {
            Self::Participant(_, node) => node.clone(),
            Self::Property(_) => None,
            Self::DuringRecovery(defect) | Self::DuringWarmUp { defect, .. } => defect.failed_node(),
        }
    }
}

impl From<Defect> for Violation {
    fn from(defect: Defect) -> Self {
        Self::Defect(defect)
    }
}

impl From<PropertyViolation> for Defect {
    fn from(violation: PropertyViolation) -> Self {
        Self::Property(Rc::new(violation))
    }
}

impl fmt::Display for Defect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Participant(failure, _) => failure.fmt(f),
            Self::Property(violation) => violation.fmt(f),
            Self::DuringRecovery(defect) => {
                write_with_time(f, defect, "after the last step, without further faults")
            }
            Self::DuringWarmUp { defect, time } => {
                let time =
                    format!("in the warm-up, at {:.3} s, without clients and faults", time.as_secs_f64());
                write_with_time(f, defect, &time)
            }
        }
    }
}

/// Writes a defect, with `time` appended to its first line, since further lines contain advice.
fn write_with_time(f: &mut fmt::Formatter<'_>, defect: &Defect, time: &str) -> fmt::Result {
    let text = defect.to_string();
    let (headline, advice) = text.split_at(text.find('\n').unwrap_or(text.len()));
    write!(f, "{headline} ({time}){advice}")
}

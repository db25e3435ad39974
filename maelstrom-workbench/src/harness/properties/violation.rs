//! Property violations: which property does not hold, and since when.

use std::{error::Error, fmt, sync::Arc, time::Duration};

use super::When;
use crate::{
    base::layout::NodeChange,
    harness::{
        checker::format,
        record::{DiagnosticKind, HistoryClock},
    },
};

/// What has happened just before properties are evaluated.
#[derive(Clone, Copy)]
pub(crate) enum Moment<'m> {
    /// The nodes have started.
    Start,
    /// A step of a node, with its description: "n1 handled `vote` from n2".
    Step(&'m dyn Fn() -> String),
    /// The last step of a trace, which is printed with the violation.
    EndOfTrace,
    /// A timed run has ended.
    End,
    /// A fault of a node, with the names of all nodes.
    Fault(&'m NodeFault, &'m [String]),
    /// Anything else, such as a sync of a disk. No node has another state.
    Other(&'m dyn Fn() -> String),
}

/// A fault that properties can see.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum NodeFault {
    Kill(Vec<usize>),
    Restart(Vec<usize>),
    Change(NodeChange, usize),
}

/// A property that does not hold when it has to.
#[derive(Clone, Debug)]
pub(crate) struct PropertyViolation {
    pub(super) name: Arc<str>,
    pub(super) kind: ViolationKind,
    /// The event after which the property stopped holding. `None` for a liveness property that never held,
    /// and for traffic that does not stop.
    pub(super) after: Option<Cause>,
    /// What the property has [said](super::with_values) about it, or else the states of the nodes.
    pub(super) values: Option<Box<str>>,
}

/// A [`Moment`] that is kept.
#[derive(Clone, Debug)]
pub(super) enum Cause {
    EndOfTrace,
    Described(String),
}

#[derive(Clone, Debug)]
pub(super) enum ViolationKind {
    /// An assumption does not hold. That only ends the run, and is not a failure.
    Assumption,
    Invariant,
    /// A liveness property does not hold. `since` is when it stopped holding, which is unknown in a trace.
    Liveness {
        since: Option<Duration>,
    },
    /// The replicas have not converged. The text says how they differ.
    Divergence(String),
    /// The traffic has not stopped. The text describes the messages that go on.
    Traffic(String),
    Panic {
        when: When,
        location: Box<str>,
        message: Box<str>,
        /// The members whose states the property did not get, because they were not up.
        unseen: Vec<String>,
    },
}

impl Moment<'_> {
    pub(super) fn is_step(self) -> bool {
        matches!(self, Self::Step(_) | Self::EndOfTrace)
    }
}

impl NodeFault {
    fn describe(&self, names: &[String]) -> String {
        let subject = |nodes: &[usize]| {
            let nodes: Vec<String> = nodes.iter().map(|node| names[*node].clone()).collect();
            with_was(&nodes)
        };

        match self {
            Self::Kill(nodes) => format!("{} killed", subject(nodes)),
            Self::Restart(nodes) => format!("{} restarted", subject(nodes)),
            Self::Change(change, node) => format!("{} {}", names[*node], change.past_tense()),
        }
    }
}

impl PropertyViolation {
    pub(crate) fn kind(&self) -> DiagnosticKind {
        let name = Arc::clone(&self.name);

        match self.kind {
            ViolationKind::Liveness { .. }
            | ViolationKind::Divergence(_)
            | ViolationKind::Panic { when: When::Eventually, .. } => {
                DiagnosticKind::Liveness(name.to_string())
            }
            ViolationKind::Traffic(_) => DiagnosticKind::Traffic,
            _ => DiagnosticKind::Property(name.to_string()),
        }
    }

    /// Returns the name of the assumption, if it is one that does not hold.
    pub(crate) fn assumption(&self) -> Option<&Arc<str>> {
        matches!(self.kind, ViolationKind::Assumption).then_some(&self.name)
    }

    pub(super) fn showing(self, values: Option<String>) -> Self {
        Self { values: values.map(Into::into), ..self }
    }

    /// Returns a copy whose cause is the described `step`, if its cause was the end of a trace.
    pub(crate) fn in_step(&self, step: String) -> Self {
        match self.after {
            Some(Cause::EndOfTrace) => Self { after: Some(Cause::Described(step)), ..self.clone() },
            _ => self.clone(),
        }
    }
}

impl From<Moment<'_>> for Cause {
    fn from(moment: Moment<'_>) -> Self {
        Self::Described(match moment {
            Moment::EndOfTrace => return Self::EndOfTrace,
            Moment::End => "the last step".to_owned(),
            Moment::Start => "the start of the nodes".to_owned(),
            Moment::Step(describe) | Moment::Other(describe) => describe(),
            Moment::Fault(fault, names) => fault.describe(names),
        })
    }
}

impl PropertyViolation {
    /// Returns its text, with any time by this clock.
    pub(crate) fn describe(&self, clock: HistoryClock) -> String {
        let headline = self.headline(clock);

        match &self.values {
            Some(values) => format!("{headline}\n{values}"),
            None => headline,
        }
    }

    fn headline(&self, clock: HistoryClock) -> String {
        let name = &self.name;
        let after = match &self.after {
            Some(Cause::EndOfTrace) => "the last step",
            Some(Cause::Described(text)) => text,
            None => "",
        };

        match &self.kind {
            ViolationKind::Assumption => format!("the assumption \"{name}\" did not hold after {after}"),
            ViolationKind::Invariant => format!("the invariant \"{name}\" is violated after {after}"),
            ViolationKind::Panic { location, message, unseen, .. } if unseen.is_empty() => {
                format!("\"{name}\" panicked at {location}, after {after}: {message}")
            }
            ViolationKind::Panic { location, message, unseen, .. } => {
                let unseen = with_was(unseen);
                format!("\"{name}\" panicked at {location}, after {after}, while {unseen} not up: {message}")
            }
            ViolationKind::Liveness { .. } if self.after.is_none() => {
                format!("the liveness property \"{name}\" does not hold at the end, and never did")
            }
            ViolationKind::Liveness { since: None } => {
                format!(
                    "the liveness property \"{name}\" does not hold at the end, although there were no more faults"
                )
            }
            // The time of the problem follows, which is the end of the run.
            ViolationKind::Liveness { since: Some(time) } => format!(
                "the liveness property \"{name}\" does not hold at the end: it stopped holding {}, after {after}, and \
                 never held again before the run ended",
                clock.read(*time)
            ),
            ViolationKind::Divergence(finding) | ViolationKind::Traffic(finding) => {
                format!("the liveness property \"{name}\" does not hold: {finding}")
            }
        }
    }
}

/// Formats a violation of an invariant or in a trace, whose text has no time.
impl fmt::Display for PropertyViolation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.describe(HistoryClock::default()))
    }
}

impl Error for PropertyViolation {}

/// Returns `n0 was`, or `n0 and n1 were`.
fn with_was(nodes: &[String]) -> String {
    format!("{} {}", format::list(nodes, "and"), if nodes.len() == 1 { "was" } else { "were" })
}

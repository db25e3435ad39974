//! The list of behaviours that the conformance test checks, and the result of one check.

use std::io;

use super::{context::CheckContext, encoding, errors, handshake, load, output, replies};

pub(super) struct Behaviour {
    pub(super) name: &'static str,
    /// What a node must do.
    pub(super) what: &'static str,
    /// The consequence in Maelstrom if a node does not.
    pub(super) otherwise: &'static str,
    /// What must work before this can be checked.
    pub(super) needs: Needs,
    pub(super) check: fn(&mut CheckContext<'_>) -> Checked,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Needs {
    Nothing,
    /// The node answers `init`.
    Handshake,
    /// The node answers some request, which shows whether it is still running.
    Answers,
    /// The node survives an unknown message.
    SurvivesUnknown,
    /// The workload sets up nodes.
    SetUp,
    /// There is a workload.
    Workload,
    /// The node answers the requests of the workload.
    WorkloadAnswers,
    /// The workload is `echo`, and the node answers.
    Echo,
}

/// The result of a check: `Ok` if the node conforms, and there is nothing more to say.
pub(super) type Checked = Result<(), Observed>;

#[derive(Debug)]
pub(super) enum Observed {
    /// The node conforms, with a remark.
    Remark(String),
    /// The node does not conform, in this way.
    Failed(String),
    /// The node deviates in a way that makes no difference in Maelstrom.
    Note(String),
    /// Not checked, for this reason.
    Untried(&'static str),
    /// The check does not apply to this workload.
    NotApplicable,
    /// No further check is possible.
    Io(io::Error),
}

impl From<io::Error> for Observed {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

/// Fails with a description unless the node conforms.
pub(super) fn ensure(conforms: bool, otherwise: impl FnOnce() -> String) -> Checked {
    if conforms { Ok(()) } else { Err(Observed::Failed(otherwise())) }
}

/// All behaviours, in the order of their checks: later ones use results of earlier ones.
pub(super) fn all() -> impl Iterator<Item = &'static Behaviour> {
    let groups: [&[Behaviour]; 6] = [
        handshake::BEHAVIOURS,
        replies::BEHAVIOURS,
        errors::BEHAVIOURS,
        encoding::BEHAVIOURS,
        load::BEHAVIOURS,
        output::BEHAVIOURS,
    ];
    groups.into_iter().flatten()
}

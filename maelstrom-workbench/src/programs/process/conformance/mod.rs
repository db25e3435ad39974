//! Checks that a node program conforms to Maelstrom's protocol.
//!
//! It needs the feature `programs`, which is on by default.
//!
//! A node may pass one test and fail the next, since it expects JSON keys in a certain order, or crashes upon an unknown
//! request. Each such behaviour is checked separately, with a single node, and reported in one [`Finding`]. This helps
//! authors of node libraries, in any language.
//!
//! ```no_run
//! use maelstrom_workbench::{conformance::Conformance, workload::Echo};
//!
//! let report = Conformance::new("target/release/echo").workload(&Echo).run()?;
//! report.assert_conforms();
//! # Ok::<(), std::io::Error>(())
//! ```

mod behaviour;
mod context;
mod encoding;
mod errors;
mod handshake;
mod load;
mod output;
mod replies;
mod session;

use std::{ffi::OsString, fmt, io, path::PathBuf, time::Duration};

use self::context::CheckContext;
use super::{interrupt::Interrupt, locate};
use crate::{base::terminal::harmless, harness::workload::Workload};

/// A check of a node program.
///
/// Each process runs in the system's temporary directory, in a process group of its own, which is killed at the end.
/// Maelstrom's services answer the node.
#[derive(Debug)]
pub struct Conformance<'w> {
    program: PathBuf,
    arguments: Vec<OsString>,
    workload: Option<&'w dyn Workload>,
    init_timeout: Duration,
    reply_timeout: Duration,
}

/// The result of all checks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// One per behaviour, in the order of the checks.
    pub findings: Vec<Finding>,
}

/// The result of the check of one behaviour.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// A short name: `unknown-type`.
    pub name: &'static str,
    /// What a node must do.
    pub behaviour: &'static str,
    /// Whether this node does it.
    pub grade: Grade,
    /// What it did instead, or a remark.
    pub detail: Option<String>,
    /// The consequence in Maelstrom if a node does not.
    pub otherwise: &'static str,
}

/// The grade of a behaviour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Grade {
    /// The node conforms.
    Ok,
    /// The node does not conform, with consequences in Maelstrom.
    Fail,
    /// The node does not conform, but Maelstrom never relies on it.
    Note,
    /// Not checked, since another behaviour that it needs fails.
    Untried,
}

impl<'w> Conformance<'w> {
    /// Checks the program at this path. Without a workload, only the handshake and unknown messages are checked.
    pub fn new(program: impl Into<PathBuf>) -> Self {
        Self {
            program: program.into(),
            arguments: Vec::new(),
            workload: None,
            init_timeout: Duration::from_secs(10),
            reply_timeout: Duration::from_secs(5),
        }
    }

    /// Arguments for the program.
    #[must_use]
    pub fn arguments<A: Into<OsString>>(mut self, arguments: impl IntoIterator<Item = A>) -> Self {
        self.arguments.extend(arguments.into_iter().map(Into::into));
        self
    }

    /// Sets the workload that the node implements.
    #[must_use]
    pub fn workload(mut self, workload: &'w dyn Workload) -> Self {
        self.workload = Some(workload);
        self
    }

    /// Sets the timeout for all replies. The default is Maelstrom's: 10 s for `init_ok`, and 5 s for others.
    #[must_use]
    pub fn timeout(mut self, timeout: Duration) -> Self {
        (self.init_timeout, self.reply_timeout) = (timeout, timeout);
        self
    }

    /// Checks all behaviours.
    ///
    /// # Errors
    /// If the program can't be started, a pipe can't be used, or a signal interrupts the checks.
    pub fn run(&self) -> io::Result<Report> {
        self.run_with(|_| {})
    }

    /// Like [`run`](Self::run), and calls `report` with each finding at once.
    ///
    /// # Errors
    /// See [`run`](Self::run).
    pub fn run_with(&self, mut report: impl FnMut(&Finding)) -> io::Result<Report> {
        let program = locate(&self.program)?;
        // Before the first process, so that a signal leaves none behind.
        let interrupt = Interrupt::new()?;
        let findings = CheckContext::new(self, program, &interrupt).run(&mut report)?;
        Ok(Report { findings })
    }
}

impl Report {
    /// Whether no behaviour has failed.
    pub fn conforms(&self) -> bool {
        self.count(Grade::Fail) == 0
    }

    /// Counts the behaviours with this grade.
    pub fn count(&self, grade: Grade) -> usize {
        self.findings.iter().filter(|finding| finding.grade == grade).count()
    }

    /// Asserts that the node conforms.
    ///
    /// # Panics
    /// If it does not, with all failed behaviours.
    #[track_caller]
    pub fn assert_conforms(&self) {
        let failed = self.findings.iter().filter(|finding| finding.grade == Grade::Fail);
        let failed: Vec<String> = failed.map(ToString::to_string).collect();
        assert!(failed.is_empty(), "the node does not conform\n{}", harmless(&failed.join("\n")));
    }
}

/// Formats the grade and the behaviour on one line. Further lines say what the node did, and the consequence in Maelstrom.
impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let grade = match self.grade {
            Grade::Ok => "ok",
            Grade::Fail => "FAIL",
            Grade::Note => "note",
            Grade::Untried => "-",
        };
        write!(f, "{grade:<6}{:<16} {}", self.name, self.behaviour)?;
        if let Some(detail) = &self.detail {
            let not_tried = if self.grade == Grade::Untried { "not tried: " } else { "" };
            write!(f, "\n{:23}{not_tried}{detail}", "")?;
        }
        if matches!(self.grade, Grade::Fail | Grade::Note) {
            write!(f, "\n{:23}Maelstrom: {}", "", self.otherwise)?;
        }
        Ok(())
    }
}

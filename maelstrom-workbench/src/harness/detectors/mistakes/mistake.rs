//! The description of a mistake, and whether it is a problem or a warning.

use std::{collections::BTreeSet, time::Duration};

use maelstrom_check::__private::shortened_with_size;

use super::MAX_SHOWN;
use crate::{
    base::history::Kind,
    harness::{
        record::{Diagnostic, DiagnosticKind, Run},
        recorder::NumberedLine,
    },
};

/// What a node did wrong.
#[derive(Clone, Debug)]
pub(crate) struct Mistake {
    node: usize,
    /// What the node did, as the rest of a sentence: `replied without an id`.
    description: String,
    /// What to do instead. Of the mistakes with the same fix, the first is reported.
    fix: &'static str,
    /// The function (`f`) of an operation that certainly got no reply because of this mistake.
    line: Option<String>,
    /// The function of an operation that certainly got no reply because of it.
    unanswered: Option<String>,
    time: Duration,
}

impl Mistake {
    pub(crate) fn new(node: usize, description: impl Into<String>, fix: &'static str) -> Self {
        Self {
            node,
            description: description.into(),
            fix,
            line: None,
            unanswered: None,
            time: Duration::ZERO,
        }
    }

    pub(crate) fn with_line(self, line: &str) -> Self {
        self.with_shortened_line(as_written(line))
    }

    /// Like [`with_line`](Self::with_line), for a line that is already [as written](as_written).
    pub(super) fn with_shortened_line(self, line: String) -> Self {
        Self { line: Some(line), ..self }
    }

    pub(super) fn at(self, time: Duration) -> Self {
        Self { time, ..self }
    }

    /// Marks the mistake as the certain cause of an operation's timeout.
    pub(crate) fn causing_timeout(self, f: Option<String>) -> Self {
        Self { unanswered: f, ..self }
    }

    /// Returns the description and the fix, as the rest of a sentence about the node.
    pub(crate) fn advice(&self) -> String {
        format!("{}: {}", self.description, self.fix)
    }

    pub(super) fn is_same_kind(&self, other: &Self) -> bool {
        self.fix == other.fix && self.unanswered == other.unanswered
    }

    /// Whether this mistake explains why the set-up failed, or why a kind of operation never succeeded.
    fn is_fatal(&self, run: &Run, is_like_maelstrom: bool) -> bool {
        run.set_up_failed
            || !is_like_maelstrom && self.unanswered.as_ref().is_some_and(|f| !has_succeeded(f, run))
    }

    pub(crate) fn text(&self, nodes: &[String]) -> String {
        let line = self.line.as_ref().map_or_default(|line| format!("\n{line}"));
        self.sentence(nodes) + &line
    }

    /// Returns its text without the line that shows it.
    pub(crate) fn sentence(&self, nodes: &[String]) -> String {
        format!("{} {}", nodes[self.node], self.advice())
    }
}

/// Returns the first mistake with each fix: as a problem if any is fatal, and otherwise as a warning.
pub(super) fn diagnostics(mistakes: Vec<Mistake>, run: &Run, is_like_maelstrom: bool) -> Vec<Diagnostic> {
    let (mut fatal, mut others): (Vec<_>, Vec<_>) =
        mistakes.into_iter().partition(|mistake| mistake.is_fatal(run, is_like_maelstrom));

    let mut fixes = BTreeSet::new();
    fatal.retain(|mistake| fixes.insert(mistake.fix));
    others.retain(|mistake| fixes.insert(mistake.fix));

    let nodes = &run.schedule.nodes;
    let problem =
        |it: &Mistake| Diagnostic::new(DiagnosticKind::Mistake(it.fix.into()), it.text(nodes)).at(it.time);
    fatal.iter().map(problem).chain(others.iter().map(|it| Diagnostic::remark(it.text(nodes)))).collect()
}

/// Returns the beginning of a line, without the id that the network may have added.
pub(super) fn as_written(line: &str) -> String {
    let beginning = shortened_with_size(line, MAX_SHOWN);
    NumberedLine::parse(&beginning).map_or_else(|| beginning.into_owned(), |numbered| numbered.line)
}

fn has_succeeded(f: &str, run: &Run) -> bool {
    run.history.outline().operations().iter().any(|entry| entry.kind == Kind::Ok && entry.f == f)
}

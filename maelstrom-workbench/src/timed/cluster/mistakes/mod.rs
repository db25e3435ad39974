//! Mistakes in the use of the protocol, which would otherwise show as time-outs or not at all.
//!
//! A mistake is a warning, as Maelstrom tolerates it. It is a problem only where it explains why the set-up failed, or why a
//! kind of operation never succeeded.

mod messages;
mod peers;
mod replies;
mod unreadable;

use std::time::Duration;

pub(super) use self::{peers::PeerCalls, unreadable::Unreadable};
use super::{Cluster, excerpt};
use crate::{
    Value,
    base::history::{Kind, NO_REPLY, Process},
    harness::{
        nemesis::FaultKind,
        record::{Problem, ProblemKind, Warning},
        recorder::NumberedLine,
    },
};

/// The length of a message in the description of a mistake, in characters.
pub(crate) const MAX_SHOWN: usize = 300;

/// What a node did wrong.
#[derive(Clone, Debug)]
pub(crate) struct Mistake {
    node: usize,
    /// What it did, as the rest of a sentence: `replied without an id`.
    deed: String,
    /// What to do instead. Of the mistakes with the same fix, the first is reported.
    fix: &'static str,
    /// The beginning of a line that shows it.
    line: Option<String>,
    /// The function of an operation that certainly got no reply because of it.
    unanswered: Option<String>,
    time: Duration,
}

/// A node that did not answer its handshake, or let most of its operations time out.
#[derive(Clone, Debug)]
pub(crate) struct Unresponsive {
    pub(crate) node: usize,
    /// The function of the last of these operations; `None` in the handshake.
    pub(crate) f: Option<String>,
}

impl Mistake {
    pub(crate) fn new(node: usize, deed: impl Into<String>, fix: &'static str) -> Self {
        Self { node, deed: deed.into(), fix, line: None, unanswered: None, time: Duration::ZERO }
    }

    pub(crate) fn shown_by(self, line: &str) -> Self {
        Self { line: Some(as_written(line)), ..self }
    }

    /// Marks it as the certain cause of an operation's time-out.
    pub(crate) fn cause_of(self, f: Option<String>) -> Self {
        Self { unanswered: f, ..self }
    }

    /// Returns the deed and the fix, as the rest of a sentence about the node.
    pub(crate) fn advice(&self) -> String {
        format!("{}: {}", self.deed, self.fix)
    }

    fn text(&self, nodes: &[String]) -> String {
        let line = self.line.as_ref().map(|line| format!("\n{line}")).unwrap_or_default();
        format!("{} {}{line}", nodes[self.node], self.advice())
    }
}

impl Cluster<'_> {
    /// Records a mistake, unless one of its kind is known.
    pub(crate) fn mistake(&mut self, mistake: Mistake) {
        let is_same = |known: &Mistake| known.fix == mistake.fix && known.unanswered == mistake.unanswered;
        if !self.mistakes.iter().any(is_same) {
            self.mistakes.push(Mistake { time: self.now, ..mistake });
        }
    }

    /// Turns the mistakes into problems and warnings, when the run has ended.
    pub(crate) fn report_mistakes(&mut self) {
        let mut mistakes = std::mem::take(&mut self.mistakes);
        // A repeated id can also be a wrong one, which has a mistake of its own then.
        if mistakes.is_empty() {
            mistakes.extend(self.second_reply.take());
        }

        let operations = self.run.history.outline().operations();
        let never_succeeded = |f: &String| !operations.iter().any(|it| it.kind == Kind::Ok && it.f == *f);
        let is_fatal = |mistake: &Mistake| {
            self.run.set_up_failed
                || !self.config.compat && mistake.unanswered.as_ref().is_some_and(never_succeeded)
        };
        let (fatal, others): (Vec<Mistake>, Vec<Mistake>) = mistakes.into_iter().partition(is_fatal);

        let mut fixes = Vec::new();
        let mut is_new = |mistake: &&Mistake| {
            let is_new = !fixes.contains(&mistake.fix);
            fixes.push(mistake.fix);
            is_new
        };
        let nodes = &self.config.nodes;
        let problem = |mistake: &Mistake| {
            Problem::new(mistake.time, ProblemKind::Mistake(mistake.fix), mistake.text(nodes))
        };

        // The cause comes before the time-out that it led to.
        self.run.problems.splice(0..0, fatal.iter().filter(&mut is_new).map(problem));
        self.warnings
            .extend(others.iter().filter(&mut is_new).map(|mistake| Warning::remark(mistake.text(nodes))));
    }

    /// Returns the first node that seems not to answer, though it was neither killed nor paused.
    pub(crate) fn unresponsive_node(&self) -> Option<Unresponsive> {
        if let Some(node) = self.nodes.timed_out_in_handshake {
            return Some(Unresponsive { node, f: None });
        }
        if self
            .fault_kinds
            .iter()
            .any(|kind| matches!(kind, FaultKind::Kill | FaultKind::Pause | FaultKind::Node(_)))
        {
            return None;
        }

        // For each node, by how many its time-outs outnumber its replies, and the function of the last time-out.
        let mut balances: Vec<(i64, Option<&str>)> = vec![(0, None); self.config.nodes.len()];
        for completion in self.run.history.outline().operations().iter().filter(|it| it.kind != Kind::Invoke)
        {
            let Process::Client(process) = completion.process else { continue };
            let Some(node) = self.run.schedule.node_of(process) else { continue };
            let (balance, last) = &mut balances[node];

            if completion.error.as_ref().and_then(Value::as_str) == Some(NO_REPLY) {
                *balance += 1;
                *last = Some(&completion.f);
            } else {
                *balance -= 1;
            }
        }

        let node = balances.iter().position(|(balance, _)| *balance > 0)?;
        Some(Unresponsive { node, f: balances[node].1.map(str::to_owned) })
    }
}

/// Returns the beginning of a line, without the id that the network may have added.
fn as_written(line: &str) -> String {
    let beginning = excerpt(line, MAX_SHOWN);
    NumberedLine::parse(&beginning).map_or_else(|| beginning.into_owned(), |numbered| numbered.line)
}

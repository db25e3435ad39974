//! The entries of a transcript, which have to be equal in two runs: the steps of nodes and scenarios, the
//! operations that clients begin, and the end.
//!
//! Everything else that the cluster does follows from these and from the seed. Log lines, states and the texts of panics are left
//! out: they may show an address or the order of a `HashMap`, and change nothing.
//!
//! Messages and stored values are compared byte for byte, because the workbench can't tell whether the order of their
//! contents matters to the node that reads them.

use std::{
    hash::{BuildHasher, Hash, Hasher},
    time::Duration,
};

use foldhash::fast::FixedState;
use maelstrom::{driver_api::RawJson, engine::Output};
use serde::de::IgnoredAny;

use crate::{
    base::{
        envelope::Envelope,
        history::{Operation, Process},
    },
    harness::record::Run,
};

/// A step that can be compared.
pub(crate) trait Transcribed {
    fn digest(&self) -> Digest;

    fn describe(&self) -> Description;
}

/// The hash of a step of a first run, with the numbers of messages that it sent and of records that it stored. These numbers help
/// to describe a step that no rerun repeats.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Digest {
    hash: u32,
    pub(crate) messages: u16,
    pub(crate) records: u16,
}

/// A step in words.
#[derive(Clone, Debug)]
pub(crate) struct Description {
    pub(crate) actor: Actor,
    /// The time of the step, by the journal's clock.
    pub(crate) time: Duration,
    /// What has caused the step, such as "n1 handled `vote` from n2".
    pub(crate) event: String,
    /// What the step has done, such as "sent to n2: {…}".
    pub(crate) effects: Vec<String>,
}

/// The code that has made a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Actor {
    Node,
    Scenario,
    /// A load, or a workload's generator.
    Load,
    /// Properties and checkers, which end and judge a run.
    Checks,
}

/// A step of a node or of a scenario.
pub(crate) struct EngineStep<'s, F> {
    pub(crate) actor: Actor,
    pub(crate) time: Duration,
    /// Returns a description of who handled what.
    pub(crate) event: F,
    pub(crate) output: &'s Output,
    /// The node's next timer, by a clock that began at `started_at`.
    pub(crate) deadline: Option<Duration>,
    pub(crate) started_at: Duration,
    /// How a scenario has ended, if it has.
    pub(crate) outcome: Option<&'s Result<(), String>>,
}

/// The invocation of an operation, or an entry of the nemesis.
pub(crate) struct Beginning<'s> {
    pub(crate) time: Duration,
    pub(crate) operation: &'s Operation,
}

/// The end of a run that was checked.
pub(crate) struct Ending<'s>(pub(crate) &'s Run);

impl Digest {
    fn of(value: impl Hash) -> Self {
        Self { hash: fold(FixedState::default().hash_one(value)), ..Self::default() }
    }

    pub(crate) fn and(self, other: Self) -> Self {
        Self::of((self.hash, other.hash))
    }
}

impl Description {
    pub(crate) fn is_end(&self) -> bool {
        self.actor == Actor::Checks
    }
}

impl<F: Fn() -> String> Transcribed for EngineStep<'_, F> {
    #[inline]
    fn digest(&self) -> Digest {
        let Output { bytes, lines, writes, failures, .. } = self.output;
        let mut hasher = FixedState::default().build_hasher();

        hasher.write(bytes);
        self.deadline.unwrap_or(Duration::MAX).hash(&mut hasher);
        if !writes.is_empty() || !failures.is_empty() || self.outcome.is_some() {
            (writes.records(), failures.len(), self.outcome.map(Result::is_ok)).hash(&mut hasher);
        }

        let count = |count: usize| u16::try_from(count).unwrap_or(u16::MAX);
        Digest {
            hash: fold(hasher.finish()),
            messages: count(lines.len()),
            records: count(writes.records().len()),
        }
    }

    fn describe(&self) -> Description {
        let Output { writes, failures, .. } = self.output;
        let mut effects = Vec::new();

        effects.extend(failures.iter().map(ToString::to_string));
        effects
            .extend(self.outcome.map(|outcome| outcome.clone().err().unwrap_or_else(|| "ended".to_owned())));
        effects.extend(writes.records().iter().map(|record| format!("stored {record}")));
        effects.extend(self.output.messages().map(|(dest, line)| format!("sent to {dest}: {}", body(line))));
        effects.extend(
            self.deadline.map(|at| format!("had its next timer at {:?}", self.started_at.saturating_add(at))),
        );

        Description { actor: self.actor, time: self.time, event: (self.event)(), effects }
    }
}

impl Transcribed for Beginning<'_> {
    fn digest(&self) -> Digest {
        Digest::of((&self.operation.f, &self.operation.value))
    }

    fn describe(&self) -> Description {
        let Operation { process, f, value, .. } = self.operation;

        // Faults that the seed draws can't differ.
        let (actor, event) = match process {
            Process::Client(number) => (Actor::Load, format!("process {number} began an operation")),
            Process::Nemesis => (Actor::Scenario, "the scenario caused a fault".to_owned()),
        };
        Description { actor, time: self.time, event, effects: vec![format!("{f} {value}")] }
    }
}

impl Transcribed for Ending<'_> {
    fn digest(&self) -> Digest {
        let Run { duration, problems, reached, .. } = self.0;
        Digest::of((duration, problems.len(), reached, self.0.verdict() as u8))
    }

    fn describe(&self) -> Description {
        let Run { duration, problems, reached, .. } = self.0;
        let problems = problems.iter().rev().map(|problem| problem.text.clone());
        let reached = reached.iter().map(|name| format!("reached \"{name}\""));

        let mut effects: Vec<String> = problems.chain(reached).collect();
        effects.push(format!("was {}", self.0.verdict()));
        effects.push(format!("took {duration:?}"));

        Description { actor: Actor::Checks, time: *duration, event: "the run ended".to_owned(), effects }
    }
}

#[expect(clippy::cast_possible_truncation, reason = "both halves count")]
fn fold(hash: u64) -> u32 {
    (hash ^ (hash >> 32)) as u32
}

/// Returns the body of a message that an engine has written, or else all of it.
fn body(line: &str) -> &str {
    Envelope::<IgnoredAny, RawJson<'_>>::parse(line).map_or(line, |envelope| envelope.body.get())
}

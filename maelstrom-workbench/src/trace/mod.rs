//! Traces: the steps of a counterexample, of a session in the step debugger, or of a guided tour.
//!
//! A trace names nodes and messages as a person would, without ids, so it can be replayed after the node has
//! changed. [`text`] alone reads and writes its lines.

pub(crate) mod reproduce;
mod text;

use std::time::Duration;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Trace {
    /// `None` if it begins with a new cluster, and has no clients but the test's scenarios.
    pub(crate) origin: Option<Origin>,
    pub(crate) steps: Vec<Step>,
    pub(crate) captions: Vec<Caption>,
}

/// What has to be set up before the first step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// Clients follow sampled scripts.
    Sample(Sample),
    /// A timed simulation runs up to a time. `Simulation::find` may have varied its options.
    TimedRun { seed: u64, is_varied: bool, until: Duration },
}

/// Identifies one sample of client scripts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Sample {
    /// The number of operations of all clients together.
    pub(crate) operations: usize,
    pub(crate) seed: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// Something happens to a message. Delivering a client's request that is not in flight invokes it.
    Message {
        label: Label,
        fate: Fate,
        /// The number of messages in flight that have the same label and were sent earlier.
        skip: usize,
    },
    Timer {
        node: String,
    },
    Kill {
        node: String,
    },
    /// A line that is no step. It is kept, so that a replay can say which steps are possible in its place.
    Unrecognized(String),
}

/// What happens to a message in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    Delivered,
    /// A copy is delivered, and it stays in flight.
    Duplicated,
    Lost,
}

/// A message without its ids.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Label {
    pub(crate) src: String,
    pub(crate) dest: String,
    /// The `type` of its body.
    pub(crate) kind: String,
    /// The other fields as a JSON object, if there are any.
    pub(crate) fields: Option<String>,
}

/// A tour's text about the steps up to the next caption.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Caption {
    /// The number of steps before it.
    pub(crate) position: usize,
    /// A line for each paragraph.
    pub(crate) text: String,
}

impl Trace {
    pub(crate) fn new(origin: Option<Origin>, steps: Vec<Step>) -> Self {
        Self { origin, steps, captions: Vec::new() }
    }

    pub(crate) fn sample(&self) -> Option<Sample> {
        match self.origin? {
            Origin::Sample(sample) => Some(sample),
            Origin::TimedRun { .. } => None,
        }
    }
}

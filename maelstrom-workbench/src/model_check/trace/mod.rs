//! Traces: the steps of a counterexample, of a session in the step debugger, or of a guided tour.
//!
//! A trace names nodes and messages as a person would, without ids, so it can be replayed after the node has
//! changed. [`text`] alone reads and writes its lines.
//!
//! A saved trace replays only as long as these stay the same:
//!
//! - the random numbers that each `Outcome` selects, and the order in which a service draws;
//! - the schedule of a warm-up;
//! - for traces of version 1, also `PinnedHash`, the hashes in the engine's `probes/observation.rs`, and the bytes of messages.

pub(crate) mod reproduce;
mod text;
mod typed;

use std::{sync::Arc, time::Duration};

use crate::{
    base::{input::InputError, layout::NodeChange},
    harness::{record::Run, schedule::Schedule},
    timed::{
        config::ClusterOptions,
        strategy::{Named, PLAIN},
    },
};

/// The maximum size of a file with steps, in MiB.
pub const MAX_STEPS_FILE_MIB: u64 = 16;

/// The first character of a printed line that describes an effect of the step above it. The parser skips such lines.
pub(crate) const EFFECT_MARK: char = '↳';

/// How far beyond the end of a timed prefix a trace keeps the run's scheduled steps. The debugger offers the duplicated messages
/// that are about to arrive.
const LOOKAHEAD: Duration = Duration::from_secs(60);

/// Reads steps, and writes them as a search does. For the fuzz target.
///
/// # Errors
/// If a line is no step.
pub fn rewrite_steps(text: &str) -> Result<String, InputError> {
    Ok(text.parse::<Trace>()?.to_string())
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Trace {
    /// What is set up before the first step. `None` if the trace begins with a new cluster, and has no clients but the test's
    /// scenarios.
    pub(crate) origin: Option<Origin>,
    pub(crate) settings: Settings,
    /// The format version, or `None` if the trace's text names none.
    pub(crate) version: Option<Version>,
    pub(crate) steps: Vec<TraceStep>,
    pub(crate) captions: Vec<Caption>,
    pub(crate) lines: LineNumbers,
}

/// Where the parts of a trace are in the text from which it was read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LineNumbers {
    pub(crate) origin: Option<usize>,
    pub(crate) start_outcomes: Option<usize>,
    pub(crate) warm_up: Option<usize>,
    pub(crate) scheduled: Option<usize>,
    /// The line number of each step. Empty if the trace was not parsed from text.
    pub(crate) steps: Vec<usize>,
}

/// The version of the format, which decides what nodes and services draw.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Version {
    /// Version 1: a hash of the state and of the input seeds each step.
    V1,
    /// Version 2: each step names its [`Outcome`].
    V2,
}

/// The options of a search that change what its steps mean.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Settings {
    pub(crate) has_remote_clients: bool,
    pub(crate) has_synchronized_clocks: bool,
    /// The outcome of each node's first start. Empty if all have the first.
    pub(crate) start_outcomes: Vec<Outcome>,
    pub(crate) warm_up: Option<WarmUp>,
    /// The operations and faults of the [timed run](Origin::TimedRun). Only handwritten traces and those of earlier releases lack them.
    pub(crate) scheduled: Option<ScheduledRun>,
}

/// A timed run by its schedule. A trace contains all of it, since a seed gives another run when the search or the shrinking changes.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ScheduledRun {
    pub(crate) time_limit: Duration,
    pub(crate) schedule: Arc<Schedule>,
    pub(crate) is_shrunk: bool,
}

/// The time for which nodes run before the first step, without clients and faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct WarmUp {
    /// Whole milliseconds.
    pub(crate) time: Duration,
    /// The seed for the random draws of nodes and services during the warm-up.
    pub(crate) seed: u64,
}

/// Selects one result of a step that has several: the random numbers of a node, or the answer of a service.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Outcome(pub(crate) u16);

/// What has to be set up before the first step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// Each operation of a client is a choice.
    Enumerated,
    /// Clients follow sampled scripts.
    Sample(Sample),
    /// A timed simulation runs up to a time. The strategy and the rules of faults matter only in a trace without a
    /// [schedule](Settings::scheduled), so new traces have their defaults.
    TimedRun {
        seed: u64,
        strategy: &'static Named,
        until: Duration,
        /// Whether each caller keeps an address of its own, and a test of calls has no start-up delay. A steps file records this.
        has_own_clients: bool,
        /// Whether the run's faults were fitted to a run of a few seconds. A steps file records this.
        fits_faults: bool,
        /// Whether the run's kills took turns, if that makes a difference. A steps file records this.
        kills_take_turns: bool,
    },
}

/// Identifies one sample of client scripts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Sample {
    /// The number of operations of all clients together.
    pub(crate) operations: usize,
    pub(crate) seed: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TraceStep {
    pub(crate) event: TraceEvent,
    pub(crate) outcome: Outcome,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum TraceEvent {
    /// Something happens to a message. Delivering a client's request that is not in flight invokes it.
    Message {
        label: Label,
        fate: Fate,
        /// The number of messages in flight that have the same label and were sent earlier.
        skip: usize,
    },
    /// A node's timers fire until one has a visible effect.
    Timer {
        node: String,
    },
    NextTimer {
        node: String,
    },
    /// Like `Timer`, but the node is killed before the messages that wait for its disk have left.
    TimerAndKill {
        node: String,
    },
    Kill {
        node: String,
    },
    Change {
        node: String,
        change: NodeChange,
    },
    /// A line of an edited counterexample that is no step. It is written as it is.
    Unrecognized(String),
}

/// What happens to a message in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    Delivered,
    /// A copy of the message is delivered, and the message stays in flight.
    Duplicated,
    Lost,
    /// The receiver handles the message, and is killed before it has sent the messages that wait for its
    /// disk.
    DeliveredBeforeKill,
    /// The client stops waiting for the reply to this request, which may have arrived.
    TimedOut,
}

/// A message without its ids.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Label {
    pub(crate) src: String,
    pub(crate) dest: String,
    /// The message's [kind](crate::journal::message_kind). In a trace that was parsed from text, this may be
    /// the `type` alone.
    pub(crate) kind: String,
    /// The other fields as a JSON object, if there are any.
    pub(crate) fields: Option<String>,
}

/// A tour's text about the steps up to the next caption.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Caption {
    /// The number of steps before the caption.
    pub(crate) position: usize,
    /// The caption's text, with one line for each paragraph.
    pub(crate) text: String,
}

impl Trace {
    /// Returns a trace without steps.
    pub(crate) fn starting_at(origin: Option<Origin>) -> Self {
        Self { origin, ..Self::default() }
    }

    /// Returns a trace without steps that continues a timed run from the time `until`.
    pub(crate) fn leaving(scheduled: ScheduledRun, until: Duration, has_own_clients: bool) -> Self {
        let origin = Origin::TimedRun {
            seed: scheduled.schedule.seed,
            strategy: PLAIN,
            until,
            has_own_clients,
            fits_faults: false,
            kills_take_turns: false,
        };
        let settings = Settings { scheduled: Some(scheduled), ..Settings::default() };

        Self { origin: Some(origin), settings, ..Self::default() }
    }

    /// Returns the trace's origin if that describes client scripts, rather than a timed run.
    pub(crate) fn origin_of_scripts(&self) -> Option<Origin> {
        self.origin.filter(|origin| !matches!(origin, Origin::TimedRun { .. }))
    }
}

impl ScheduledRun {
    /// Describes a run that was made with this time limit. It leaves out the steps that come long after `until`, to keep the file small.
    pub(crate) fn of(run: &Run, time_limit: Duration, until: Duration, is_shrunk: bool) -> Self {
        let mut schedule = run.schedule.clone();

        let needed = schedule.steps.partition_point(|step| step.time <= until + LOOKAHEAD);
        if needed < schedule.steps.len() {
            schedule.end = Some(schedule.length());
            schedule.steps.truncate(needed);
        }
        Self { time_limit, schedule: Arc::new(schedule), is_shrunk }
    }

    /// Returns the options that replay the schedule, given those of the test.
    pub(crate) fn config(&self, original: &ClusterOptions) -> ClusterOptions {
        let replay = original.replaying(Schedule::clone(&self.schedule));
        ClusterOptions { time_limit: self.time_limit, seed: self.schedule.seed, ..replay }
    }
}

/// The values of a schedule are JSON, which has no NaN.
impl Eq for ScheduledRun {}

impl WarmUp {
    /// The longest warm-up. It needs a limit because each rebuilt node repeats it, and a replay has no time limit that would end it.
    pub(crate) const MAX_TIME: Duration = Duration::from_secs(600);
}

impl Outcome {
    /// The default outcome. For a service, this is the newest answer.
    pub(crate) const FIRST: Self = Self(0);
    /// The most stale answer of a service, however many it has.
    pub(crate) const STALEST: Self = Self(u16::MAX - 1);
    /// The only outcome in traces of [`Version::V1`].
    pub(crate) const V1: Self = Self(u16::MAX);
    /// The maximum number of outcomes of a step.
    pub(crate) const MAX_COUNT: u16 = Self::STALEST.0;

    /// Returns the outcome that a random number selects.
    pub(crate) fn drawn(random: u64) -> Self {
        Self(u16::try_from(random % u64::from(Self::MAX_COUNT)).expect("it is below a `u16`"))
    }
}

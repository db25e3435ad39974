//! The rules by which traces run: how the nodes start, and how their clocks relate.

use std::time::Duration;

use crate::model_check::{
    NodeIndex, Setup,
    bounds::ClientPlacement,
    hashing::PinnedHash,
    trace::{Origin, Outcome, ScheduledRun, Settings, Trace, Version, WarmUp},
};

/// The settings of a state space. No transition changes them.
pub(in crate::model_check) struct Rules {
    pub(crate) version: Version,
    /// The outcome of each node's first start. Nodes beyond the end of the list have the first outcome.
    pub(crate) start_outcomes: Vec<Outcome>,
    pub(crate) warm_up: Option<WarmUp>,
    scheduled: Option<ScheduledRun>,
    pub(crate) has_synchronized_clocks: bool,
    clock_lag: Duration,
    has_remote_clients: bool,
}

impl Rules {
    pub(super) fn new(setup: &Setup) -> Self {
        Self {
            version: Version::V2,
            start_outcomes: Vec::new(),
            warm_up: setup.warm_up(),
            scheduled: None,
            has_synchronized_clocks: setup.bounds.has_synchronized_clocks,
            clock_lag: Duration::ZERO,
            has_remote_clients: setup.bounds.clients == ClientPlacement::Remote,
        }
    }

    /// Lets the nodes start as they did in a saved trace. `version` is the format that the trace is taken to have.
    pub(crate) fn start_as(&mut self, trace: &Trace, version: Version) {
        self.version = version;
        self.start_outcomes.clone_from(&trace.settings.start_outcomes);
        self.warm_up = trace.settings.warm_up;
        self.scheduled.clone_from(&trace.settings.scheduled);
    }

    /// Makes the time of each step pass at the other nodes too, minus `lag`. With a lag above zero, their timers for the same
    /// time do not fire yet.
    pub(crate) fn synchronize_clocks(&mut self, lag: Duration) {
        self.has_synchronized_clocks = true;
        self.clock_lag = lag;
    }

    pub(crate) fn let_clocks_drift(&mut self) {
        self.has_synchronized_clocks = false;
        self.clock_lag = Duration::ZERO;
    }

    /// Returns how far synchronized clocks advance at the other nodes in a step that takes this time.
    pub(super) fn elapsed_at_others(&self, elapsed: Duration) -> Duration {
        elapsed.checked_sub(self.clock_lag).unwrap_or(elapsed)
    }

    pub(super) fn start_outcome(&self, node: NodeIndex) -> Outcome {
        let outcome = match self.warm_up {
            Some(warm_up) => seeded_outcome(warm_up.seed, node),
            None => self.start_outcomes.get(node.index()).copied().unwrap_or_default(),
        };
        self.in_version(outcome)
    }

    /// Returns `outcome`, or `Outcome::V1` if the trace has format version 1.
    #[inline]
    pub(super) fn in_version(&self, outcome: Outcome) -> Outcome {
        if self.version == Version::V1 { Outcome::V1 } else { outcome }
    }

    /// Returns a trace without steps that has these rules.
    pub(super) fn empty_trace(&self, origin: Option<Origin>) -> Trace {
        let is_varied = self.start_outcomes.iter().any(|outcome| *outcome != Outcome::FIRST);
        let settings = Settings {
            has_remote_clients: self.has_remote_clients,
            has_synchronized_clocks: self.has_synchronized_clocks,
            start_outcomes: if is_varied { self.start_outcomes.clone() } else { Vec::new() },
            warm_up: self.warm_up,
            scheduled: self.scheduled.clone(),
        };

        Trace { settings, version: Some(self.version), ..Trace::starting_at(origin) }
    }
}

/// Returns the outcome of a node's steps in a warm-up with this seed. Saved traces rely on it.
pub(super) fn seeded_outcome(seed: u64, node: NodeIndex) -> Outcome {
    Outcome::drawn(PinnedHash(seed).and(PinnedHash(node.index() as u64)).0)
}

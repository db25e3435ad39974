//! What a protocol states about itself, so that a test can be drawn whose answer is known.

use std::time::Duration;

use maelstrom::Node;
use maelstrom_workbench::{Simulation, history::History, nemesis::Targets};

use crate::verdicts::{draw::Draw, limits::Limits, subject::Subject};

/// The faults of links that keep every message, and make no copy.
pub(crate) const DELAYS: &[&str] = &["hold", "reorder", "slow"];
/// The faults of links that lose messages.
pub(crate) const LOSSES: &[&str] = &["partition", "one-way", "loss"];

/// A mistake, and the protocols that have it.
pub(crate) struct Planted {
    pub(crate) mistake: &'static str,
    pub(crate) draw: fn(&mut Draw) -> Protocol,
}

pub(crate) struct Protocol {
    pub(crate) right: Box<dyn Subject>,
    pub(crate) wrong: Box<dyn Subject>,
    pub(crate) facts: Facts,
}

pub(crate) struct Facts {
    /// The first is the test's own, and has the clients.
    pub(crate) roles: Vec<Role>,
    /// The faults under which the right protocol is right. There is at most one of each kind.
    pub(crate) tolerates: Vec<Tolerated>,
    /// How many faults it tolerates in a trace of the model checker, where nothing waits for a recovery.
    pub(crate) faults_in_a_trace: usize,
    /// Whether it is right only if delays are bounded. It then tolerates holds of up to 30 ms.
    pub(crate) needs_bounded_delays: bool,
    pub(crate) clients: Clients,
    /// The operations per second that a test may have.
    pub(crate) rates: &'static [u32],
    /// The time limit of its tests.
    pub(crate) seconds: u64,
    /// The kinds of faults of which each can show the mistake. Most tests have one of them.
    pub(crate) shown_by: &'static [&'static str],
    /// Bounds within which a timed run can show the mistake, if the model checker has such bounds.
    pub(crate) shown_within: Option<Limits>,
    /// The word with which the model checker may list what the mistake needs as sampled, or as not checked.
    pub(crate) excuse: Option<&'static str>,
    /// Whether a long delay makes timers fire that change what it does. Then a delay is more than another order.
    pub(crate) detects_failures: bool,
    /// Whether the mistake is only that nothing is served. A verdict of unknown then finds it.
    pub(crate) is_hollow: bool,
    /// Returns whether a history shows the mistake.
    pub(crate) is_evident: fn(&History) -> bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Role {
    pub(crate) name: &'static str,
    pub(crate) founders: usize,
    pub(crate) spares: usize,
    pub(crate) versions: usize,
}

/// A kind of fault, with the worst options that a protocol tolerates.
#[derive(Clone, Copy)]
pub(crate) struct Tolerated {
    /// The name of the fault on the command line.
    pub(crate) kind: &'static str,
    pub(crate) role: Option<&'static str>,
    pub(crate) targets: &'static [Targets],
    pub(crate) longest_interval: Duration,
    pub(crate) least_recovery: Duration,
}

/// Where operations come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Clients {
    Workload,
    Load,
    /// A liveness property holds only after the test's whole load, and all changes of its own nemeses. The model checker
    /// has neither.
    WholeLoad,
    Scenario,
    LoadAndScenario,
}

impl Protocol {
    /// `simulation` gets whether the mistake is planted.
    pub(crate) fn new<N: Node>(facts: Facts, simulation: impl Fn(bool) -> Simulation<N>) -> Self {
        Self { right: Box::new(simulation(false)), wrong: Box::new(simulation(true)), facts }
    }
}

impl Facts {
    /// Returns those of a protocol that tolerates nothing.
    pub(crate) fn new(own: Role, clients: Clients) -> Self {
        Self {
            roles: vec![own],
            tolerates: Vec::new(),
            faults_in_a_trace: 2,
            needs_bounded_delays: false,
            clients,
            rates: &[10, 20],
            seconds: if clients == Clients::WholeLoad { 2 } else { 1 },
            shown_by: &[],
            shown_within: None,
            excuse: None,
            detects_failures: false,
            is_hollow: false,
            is_evident: |_| false,
        }
    }
}

impl Role {
    pub(crate) fn new(name: &'static str, founders: usize) -> Self {
        Self { name, founders, spares: 0, versions: 1 }
    }
}

impl Tolerated {
    /// Returns a kind of fault with any options.
    pub(crate) fn any(kind: &'static str) -> Self {
        Self {
            kind,
            role: None,
            targets: &[Targets::One, Targets::One, Targets::Minority, Targets::Majority, Targets::All],
            longest_interval: Duration::MAX,
            least_recovery: Duration::ZERO,
        }
    }

    pub(crate) fn all(kinds: &[&[&'static str]]) -> Vec<Self> {
        kinds.concat().into_iter().map(Self::any).collect()
    }

    pub(crate) fn at(self, role: &'static str) -> Self {
        Self { role: Some(role), ..self }
    }
}

impl Clients {
    pub(crate) fn has_scenario(self) -> bool {
        matches!(self, Self::Scenario | Self::LoadAndScenario)
    }
}

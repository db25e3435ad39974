//! The bounds of a generated model check, as plain data.

use std::time::Duration;

use maelstrom_workbench::{
    Bounds, Schedule, Scheduled,
    nemesis::{Fate, Fault, FaultKind},
};

use crate::verdicts::{coverage::using, draw::Draw, protocol::Facts};

/// A larger search is left incomplete, which claims nothing. That of a wrong protocol ends at its mistake, and that of a
/// right one takes all its states.
const STATES_OF_WRONG: usize = 3_000;
const STATES_OF_RIGHT: usize = 400;

/// The most that a timed run may have, if it is to be compared with a model check.
const MAX_OPERATIONS: usize = 2;
const MAX_FAULTS: usize = 2;

/// A node keeps back the messages of its timers until its first request. After this long, its peers can seem to have failed.
const LONG_SILENCE: Duration = Duration::from_millis(500);

/// The kinds of faults that have a bound.
const BOUNDED: [&str; 8] =
    ["kill", "loss", "duplicate", "upgrade", "downgrade", "disk-loss", "join", "leave"];

#[derive(Clone, Debug)]
pub(crate) struct Limits {
    operations: usize,
    /// The kind of each fault that a trace may have.
    faults: Vec<&'static str>,
    faults_at: Option<&'static str>,
    timers: u8,
    outcomes: u8,
    states: usize,
    variation: Option<Variation>,
}

/// A further option of a model check.
#[derive(Clone, Copy, Debug)]
enum Variation {
    WarmUp,
    SynchronizedClocks,
    RemoteClients,
    MostlyWalks,
    Unreduced,
    WithoutLocalLosses,
}

impl Limits {
    pub(crate) fn new(operations: usize, faults: &[&'static str]) -> Self {
        Self {
            operations,
            faults: faults.to_vec(),
            faults_at: None,
            timers: 0,
            outcomes: 1,
            states: STATES_OF_WRONG,
            variation: None,
        }
    }

    pub(crate) fn timers(self, timers: u8) -> Self {
        Self { timers, ..self }
    }

    pub(crate) fn outcomes(self, outcomes: u8) -> Self {
        Self { outcomes, ..self }
    }

    /// Draws bounds within which the right protocol is right.
    pub(crate) fn draw(facts: &Facts, draw: &mut Draw) -> Self {
        let bounded = facts.tolerates.iter().filter(|fault| BOUNDED.contains(&fault.kind));
        let count = draw.one_of(&[0, 1, 1, 2]).min(facts.faults_in_a_trace);
        let faults = draw.some_of(bounded.collect(), count);

        let variation = draw.one_of(&[
            Variation::WarmUp,
            Variation::SynchronizedClocks,
            Variation::RemoteClients,
            Variation::MostlyWalks,
            Variation::Unreduced,
            Variation::WithoutLocalLosses,
        ]);

        Self {
            operations: draw.one_of(&[1, 1, 2]),
            faults: faults.iter().map(|fault| fault.kind).collect(),
            faults_at: faults.iter().find_map(|fault| fault.role),
            // Clocks that drift apart make any message late.
            timers: if facts.needs_bounded_delays { 0 } else { draw.one_of(&[0, 0, 1]) },
            outcomes: draw.one_of(&[1, 2]),
            states: STATES_OF_RIGHT,
            variation: draw.one_in(3).then_some(variation),
        }
    }

    /// Returns these bounds with the operations and faults of a timed run, if it is small, and has only faults that the
    /// model checker claims to cover.
    pub(crate) fn around(&self, schedule: &Schedule, facts: &Facts) -> Option<Self> {
        // That takes more timers than these bounds have.
        let first_operation = schedule.steps.iter().find(|step| !step.is_fault());
        if facts.detects_failures && first_operation.is_some_and(|step| step.time >= LONG_SILENCE) {
            return None;
        }

        let mut operations = 0;
        let mut faults = Vec::new();

        for step in &schedule.steps {
            match &step.action {
                Scheduled::Op { .. } => operations += 1,
                Scheduled::Fault(fault) => faults.extend(bounds_used_by(fault, facts)?),
            }
        }

        let is_small = operations <= MAX_OPERATIONS && faults.len() <= MAX_FAULTS;
        is_small.then(|| Self { operations: operations.max(1), faults, ..self.clone() })
    }

    pub(crate) fn bounds(&self) -> Bounds {
        let count = |kind| self.faults.iter().map(|fault| u8::from(*fault == kind)).sum();

        let mut bounds = Bounds::default();
        bounds = using!(bounds.operations(self.operations).concurrency(self.operations));
        bounds = using!(bounds.timers(self.timers).outcomes(self.outcomes));
        bounds = using!(bounds.kills(count("kill")).losses(count("loss")).duplicates(count("duplicate")));
        bounds = using!(bounds.upgrades(count("upgrade")).downgrades(count("downgrade")));
        bounds = using!(bounds.disk_losses(count("disk-loss")).joins(count("join")).leaves(count("leave")));

        // The number of states ends a search, so that a slow machine gives the same result.
        bounds = using!(bounds.states(self.states).time(Duration::from_secs(600)));

        if let Some(role) = self.faults_at {
            bounds = using!(bounds.faults_at(role));
        }

        match self.variation {
            None => bounds,
            Some(Variation::WarmUp) => using!(bounds.after(Duration::from_millis(250))),
            Some(Variation::SynchronizedClocks) => using!(bounds.synchronized_clocks()),
            Some(Variation::RemoteClients) => using!(bounds.remote_clients()),
            Some(Variation::MostlyWalks) => using!(bounds.states(20).walks(20)),
            Some(Variation::Unreduced) => using!(bounds.without_reductions()),
            Some(Variation::WithoutLocalLosses) => using!(bounds.without_local_losses()),
        }
    }
}

/// Returns the kinds of bounds that a step uses up, once for each time, or `None` if no bounds cover it.
fn bounds_used_by(fault: &Fault, facts: &Facts) -> Option<Vec<&'static str>> {
    if let Some((change, _)) = fault.node_change() {
        return Some(vec![FaultKind::Node(change).name()]);
    }

    match (fault.message_fault().map(|fault| fault.fate), fault) {
        (Some(Fate::Drop), _) => Some(vec!["loss"]),
        (Some(Fate::Copy(_)), _) => Some(vec!["duplicate"]),
        (_, Fault::Kill { nodes }) => Some(vec!["kill"; nodes.len()]),
        _ if fault.name() == "time-jump" => None,
        (_, Fault::End(_)) => Some(Vec::new()),
        _ if facts.detects_failures => None,
        // A delay is only another order.
        _ => ["hold", "pause", "reorder", "slow"].contains(&fault.kind().name()).then(Vec::new),
    }
}

//! The bounds of the model checks of [`explore`](crate::Simulation::explore): a fixed ladder, with the faults that the test declares.

use std::{fmt::Write, time::Duration};

use crate::{
    base::layout::NodeChange,
    harness::{
        checker::format,
        tolerance::{SingleFault, TraceFault},
    },
    model_check::Bounds,
};

/// The operations and the timers of each rung, and whether it has a fault. It has a check for each kind of fault then.
const LADDER: [(usize, u8, bool); 11] = [
    (2, 0, false),
    (3, 0, false),
    (2, 0, true),
    (1, 2, true),
    (2, 2, false),
    (3, 2, false),
    (1, 3, true),
    (2, 2, true),
    (1, 4, true),
    (2, 4, false),
    (1, 6, true),
];

/// The bounds of one model check, apart from its size.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Rung {
    operations: usize,
    timers: u8,
    fault: SingleFault,
}

/// What all checks of a test have in common.
#[derive(Clone, Copy, Debug)]
pub(super) struct Common {
    pub(super) warm_up: Duration,
    pub(super) has_load: bool,
    pub(super) has_timers: bool,
    /// Whether the test has versions or spare nodes, for which the default bounds allow a change.
    pub(super) has_changes: bool,
}

/// Returns the rungs for a test with these faults, the lowest first.
pub(super) fn ladder(faults: &[SingleFault], common: Common) -> Vec<Rung> {
    let faultless = [SingleFault::default()];
    let mut rungs = Vec::new();

    for (operations, timers, has_fault) in LADDER {
        let operations = if common.has_load { operations } else { 0 };
        let timers = if common.has_timers { timers } else { 0 };

        for fault in if has_fault && !faults.is_empty() { faults } else { &faultless } {
            let rung = Rung { operations, timers, fault: fault.clone() };

            // Without operations, timers and faults, nothing follows the warm-up.
            if rung != Rung::default() && !rungs.contains(&rung) {
                rungs.push(rung);
            }
        }
    }
    rungs
}

impl Rung {
    /// Returns its bounds, and the code that makes them.
    pub(super) fn bounds(&self, common: Common) -> (Bounds, String) {
        let Self { operations, timers, fault: SingleFault { steps, role } } = self;
        let mut bounds = Bounds::default().timers(*timers).after(common.warm_up).synchronized_clocks();
        let mut code = format!(
            "Bounds::default().timers({timers}).after(Duration::from_millis({})).synchronized_clocks()",
            common.warm_up.as_millis()
        );
        let mut note = |call: String| write!(code, ".{call}").expect("a string accepts everything");

        if common.has_load {
            bounds = bounds.operations(*operations);
            note(format!("operations({operations})"));
        }

        let defaults = [NodeChange::Upgrade, NodeChange::Join].map(TraceFault::Change);
        let unwanted = defaults.into_iter().filter(|fault| common.has_changes && !steps.contains(fault));
        for (fault, bound) in steps.iter().map(|fault| (*fault, 1)).chain(unwanted.map(|fault| (fault, 0))) {
            let (method, set) = method_of(fault);
            bounds = set(bounds, bound);
            note(format!("{method}({bound})"));
        }

        if steps.contains(&TraceFault::Partition) {
            bounds = bounds.without_local_losses();
            note("without_local_losses()".to_owned());
        }
        if let Some(role) = role {
            bounds = bounds.faults_at(role);
            note(format!("faults_at({role:?})"));
        }
        (bounds, code)
    }

    /// Whether each trace of another rung is one of its own.
    pub(super) fn includes(&self, other: &Self) -> bool {
        let (fault, others) = (&self.fault, &other.fault);
        let has_faults = others.steps.iter().all(|step| fault.steps.contains(step));
        let has_targets = others.steps.is_empty() || fault.role.is_none() || fault.role == others.role;

        self.operations >= other.operations && self.timers >= other.timers && has_faults && has_targets
    }

    /// Whether another rung differs at most in the kind of its faults.
    pub(super) fn is_beside(&self, other: &Self) -> bool {
        let place = |rung: &Self| (rung.operations, rung.timers, rung.fault.steps.is_empty());
        place(self) == place(other)
    }

    /// `2 operations, 2 timers and 1 kill at store`.
    pub(super) fn describe(&self) -> String {
        let counts = [(self.operations, "operation"), (self.timers.into(), "timer")];
        let faults = self.fault.steps.iter().map(|fault| (1, noun_of(*fault)));

        let events = counts.into_iter().chain(faults).filter(|(count, _)| *count > 0);
        let events: Vec<String> = events.map(|(count, noun)| format::count(count, noun)).collect();

        let role = self.fault.role.map_or_default(|role| format!(" at {role}"));
        format::list(&events, "and") + &role
    }
}

/// Returns the method of [`Bounds`] that allows a fault, with its name.
fn method_of(fault: TraceFault) -> (&'static str, fn(Bounds, u8) -> Bounds) {
    match fault {
        TraceFault::Kill => ("kills", Bounds::kills),
        TraceFault::Partition | TraceFault::Loss => ("losses", Bounds::losses),
        TraceFault::Duplicate => ("duplicates", Bounds::duplicates),
        TraceFault::Change(NodeChange::Upgrade) => ("upgrades", Bounds::upgrades),
        TraceFault::Change(NodeChange::Downgrade) => ("downgrades", Bounds::downgrades),
        TraceFault::Change(NodeChange::DiskLoss) => ("disk_losses", Bounds::disk_losses),
        TraceFault::Change(NodeChange::Join) => ("joins", Bounds::joins),
        TraceFault::Change(NodeChange::Leave) => ("leaves", Bounds::leaves),
    }
}

fn noun_of(fault: TraceFault) -> &'static str {
    match fault {
        TraceFault::Kill => "kill",
        TraceFault::Partition | TraceFault::Loss => "lost message",
        TraceFault::Duplicate => "duplicated message",
        TraceFault::Change(NodeChange::Upgrade) => "upgrade",
        TraceFault::Change(NodeChange::Downgrade) => "downgrade",
        TraceFault::Change(NodeChange::DiskLoss) => "lost disk",
        TraceFault::Change(NodeChange::Join) => "join",
        TraceFault::Change(NodeChange::Leave) => "leave",
    }
}

//! The bounds of the model checks of [`explore`](crate::Simulation::explore): a fixed ladder, with the faults that the test declares.

use std::{fmt::Write, time::Duration};

use crate::{
    base::layout::{NodeChange, role_of},
    harness::nemesis::{FaultKind, LinkFaultKind, Nemesis},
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
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Rung {
    operations: usize,
    timers: u8,
    /// Each happens at most once.
    faults: Vec<Fault>,
    /// The role that kills, disk losses and leaves hit, if not any.
    role: Option<&'static str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    Kill,
    /// One message between two nodes is lost.
    Partition,
    Loss,
    Duplicate,
    Change(NodeChange),
}

/// What all checks of a test have in common.
#[derive(Clone, Copy, Debug)]
pub(super) struct Common {
    pub(super) warm_up: Duration,
    pub(super) has_load: bool,
    /// Whether the test has versions or spare nodes, for which the default bounds allow a change.
    pub(super) has_changes: bool,
}

/// Returns the rungs for a test with these faults and nodes, the lowest first.
pub(super) fn ladder(declared: &[Nemesis], nodes: &[String], has_load: bool) -> Vec<Rung> {
    let mut faulty: Vec<Rung> =
        declared.iter().filter_map(|fault| with_fault(fault, declared, nodes)).collect();
    let faultless = [Rung { operations: 0, timers: 0, faults: Vec::new(), role: None }];
    if faulty.is_empty() {
        faulty.extend(faultless.clone());
    }

    let mut rungs = Vec::new();
    for (operations, timers, has_fault) in LADDER {
        for kind in if has_fault { &faulty[..] } else { &faultless } {
            let rung = Rung { operations: if has_load { operations } else { 0 }, timers, ..kind.clone() };
            if !rungs.contains(&rung) {
                rungs.push(rung);
            }
        }
    }
    rungs
}

/// Returns a rung with one occurrence of a fault, unless a trace could then do what the test has not declared.
fn with_fault(nemesis: &Nemesis, declared: &[Nemesis], nodes: &[String]) -> Option<Rung> {
    let role = nemesis.aimed_at();
    let targets = nodes.iter().filter(|node| role.is_none_or(|role| role_of(node) == role)).count();
    let general = |change| {
        let mut of_kind = declared.iter().filter(|other| other.kind == FaultKind::Node(change));
        of_kind.any(|other| other.aimed_at().is_none() && other.time_to_recover().is_zero())
    };
    let is_loss = |other: &Nemesis| other.kind == FaultKind::Messages(LinkFaultKind::Loss);
    let has_losses = declared.iter().any(|other| is_loss(other) && other.aimed_at().is_none());

    let faults = match nemesis.kind {
        FaultKind::Kill if nemesis.target_count(targets) > 0 => vec![Fault::Kill],
        FaultKind::Node(NodeChange::DiskLoss) => vec![Fault::Change(NodeChange::DiskLoss)],
        // A trace does not wait between two changes.
        FaultKind::Node(NodeChange::Leave)
            if general(NodeChange::Join) && nemesis.time_to_recover().is_zero() =>
        {
            vec![Fault::Change(NodeChange::Join), Fault::Change(NodeChange::Leave)]
        }
        FaultKind::Node(NodeChange::Leave) => vec![Fault::Change(NodeChange::Leave)],
        // Bounds can't aim the other faults at a role.
        _ if role.is_some() => return None,
        FaultKind::Messages(LinkFaultKind::Loss) => vec![Fault::Loss],
        FaultKind::Partition | FaultKind::OneWay if has_losses => vec![Fault::Loss],
        FaultKind::Partition | FaultKind::OneWay => vec![Fault::Partition],
        FaultKind::Messages(LinkFaultKind::Duplicate) => vec![Fault::Duplicate],
        FaultKind::Node(change @ (NodeChange::Join | NodeChange::Upgrade)) => vec![Fault::Change(change)],
        FaultKind::Node(NodeChange::Downgrade)
            if general(NodeChange::Upgrade) && general(NodeChange::Downgrade) =>
        {
            vec![Fault::Change(NodeChange::Upgrade), Fault::Change(NodeChange::Downgrade)]
        }
        _ => return None,
    };
    Some(Rung { operations: 0, timers: 0, faults, role })
}

impl Rung {
    /// Returns its bounds, and the code that makes them.
    pub(super) fn bounds(&self, common: Common) -> (Bounds, String) {
        let Self { operations, timers, .. } = *self;
        let mut bounds = Bounds::default().timers(timers).after(common.warm_up).synchronized_clocks();
        let mut code = format!(
            "Bounds::default().timers({timers}).after(Duration::from_millis({})).synchronized_clocks()",
            common.warm_up.as_millis()
        );
        let mut note = |call: String| write!(code, ".{call}").expect("a string accepts everything");

        if common.has_load {
            bounds = bounds.operations(operations);
            note(format!("operations({operations})"));
        }

        let defaults = [NodeChange::Upgrade, NodeChange::Join].map(Fault::Change);
        let unwanted =
            defaults.into_iter().filter(|fault| common.has_changes && !self.faults.contains(fault));
        for (fault, bound) in
            self.faults.iter().map(|fault| (*fault, 1)).chain(unwanted.map(|fault| (fault, 0)))
        {
            let (method, set) = fault.method();
            bounds = set(bounds, bound);
            note(format!("{method}({bound})"));
        }

        if let Some(role) = self.role {
            bounds = bounds.faults_at(role);
            note(format!("faults_at({role:?})"));
        }
        bounds.loses_by_partition = self.faults.contains(&Fault::Partition);
        (bounds, code)
    }

    /// Whether each trace of another rung is one of its own.
    pub(super) fn includes(&self, other: &Self) -> bool {
        let has_faults = other.faults.iter().all(|fault| self.faults.contains(fault));
        let has_targets = other.faults.is_empty() || self.role.is_none() || self.role == other.role;

        self.operations >= other.operations && self.timers >= other.timers && has_faults && has_targets
    }

    /// Whether another rung differs at most in the kind of its faults.
    pub(super) fn is_beside(&self, other: &Self) -> bool {
        let place = |rung: &Self| (rung.operations, rung.timers, rung.faults.is_empty());
        place(self) == place(other)
    }

    /// `operations=2, timers=2, kills=1 at store`.
    pub(super) fn describe(&self) -> String {
        let mut parts =
            Vec::from_iter((self.operations > 0).then(|| format!("operations={}", self.operations)));
        parts.push(format!("timers={}", self.timers));
        parts.extend(self.faults.iter().map(|fault| format!("{}=1", fault.method().0)));

        let role = self.role.map(|role| format!(" at {role}")).unwrap_or_default();
        parts.join(", ") + &role
    }
}

impl Fault {
    /// Returns the method of [`Bounds`] that allows it, with its name.
    fn method(self) -> (&'static str, fn(Bounds, u8) -> Bounds) {
        match self {
            Self::Kill => ("kills", Bounds::kills),
            Self::Partition | Self::Loss => ("losses", Bounds::losses),
            Self::Duplicate => ("duplicates", Bounds::duplicates),
            Self::Change(NodeChange::Upgrade) => ("upgrades", Bounds::upgrades),
            Self::Change(NodeChange::Downgrade) => ("downgrades", Bounds::downgrades),
            Self::Change(NodeChange::DiskLoss) => ("disk_losses", Bounds::disk_losses),
            Self::Change(NodeChange::Join) => ("joins", Bounds::joins),
            Self::Change(NodeChange::Leave) => ("leaves", Bounds::leaves),
        }
    }
}

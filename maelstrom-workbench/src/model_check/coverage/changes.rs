//! Reports which upgrades, disk losses and membership changes a model check has covered.

use std::{collections::BTreeSet, fmt::Write as _};

use super::Coverage;
use crate::{
    base::layout::{NodeChange, role_of},
    harness::{checker::format::count, detectors::unreadable::version_name},
    model_check::{Setup, StateSpace},
};

/// Returns the bounds of the changes that apply to a cluster, each after a comma: `, upgrades=1`.
pub(crate) fn bounds(setup: &Setup) -> String {
    let mut text = String::new();

    for change in relevant(setup).filter(|change| setup.bounds.of_change(*change) > 0) {
        let name = plural(change).replace(' ', "-");
        write!(text, ", {name}={}", setup.bounds.of_change(change)).expect("a string accepts everything");
    }
    if let Some(role) = setup.bounds.faults_at {
        write!(text, ", faults-at={role}").expect("a string accepts everything");
    }
    text
}

/// Returns a warning for each change that the bounds ask for, and that no state of a complete search has allowed.
pub(crate) fn impossible(space: &StateSpace) -> impl Iterator<Item = String> {
    let asked = NodeChange::ALL.iter().copied().filter(|change| space.setup.bounds.asks_for(*change));

    asked.filter(|change| !space.servers.rosters.was_possible(*change)).map(|change| {
        let need = match change {
            NodeChange::Upgrade => "a second version of the node",
            NodeChange::Downgrade => "an upgrade before it",
            NodeChange::DiskLoss => "a member of the role",
            NodeChange::Join => "spare nodes",
            NodeChange::Leave => {
                "three nodes of a role, or nodes that join: it keeps a majority of each role"
            }
        };
        format!("no trace has any {}, since one needs {need}", plural(change))
    })
}

impl Coverage {
    /// Adds the node changes that the search has covered. Returns the names of the changes whose bound is 0.
    pub(super) fn add_changes(&mut self, space: &StateSpace) -> Vec<String> {
        let mut excluded = Vec::new();

        for change in relevant(&space.setup) {
            match space.setup.bounds.of_change(change) {
                0 => excluded.push(plural(change).to_owned()),
                _ if !space.servers.rosters.was_possible(change) => {}
                1 => self.exhaustive.push(format!("up to 1 {}", change.name().replace('-', " "))),
                bound => self.exhaustive.push(format!("up to {bound} {}", plural(change))),
            }
        }
        excluded
    }

    /// Adds the roles that faults have spared, and the versions that no node has run.
    pub(super) fn add_roles(&mut self, space: &StateSpace) {
        let setup = &space.setup;
        if let Some(role) = setup.bounds.faults_at {
            self.add_gap(format!("faults of nodes of other roles than `{role}`"));
        }

        for (role, names) in &setup.test.config.layout.versions {
            let nodes = setup.nodes().iter().enumerate().filter(|(_, name)| role_of(name) == *role);
            let run: BTreeSet<usize> =
                nodes.flat_map(|(node, _)| space.servers.rosters.versions_run_by(node)).collect();

            let missed: Vec<String> = (0..names.len())
                .filter(|version| !run.contains(version))
                .map(|version| format!("`{}`", version_name(&setup.test.config.layout, role, version)))
                .collect();
            if !missed.is_empty() {
                let versions = count(missed.len(), "version");
                self.add_gap(format!("{versions} of `{role}` that no node ran: {}", missed.join(", ")));
            }
        }
    }
}

/// Returns the node changes that a result mentions: those that the bounds ask for, and those that suit the test's versions or
/// spare nodes.
fn relevant(setup: &Setup) -> impl Iterator<Item = NodeChange> {
    let has_versions = setup.test.config.layout.has_upgrades();
    let has_spares = !setup.test.config.layout.spare_nodes.is_empty();

    NodeChange::ALL.iter().copied().filter(move |change| {
        let is_declared = match change {
            NodeChange::Upgrade | NodeChange::Downgrade => has_versions,
            NodeChange::Join | NodeChange::Leave => has_spares,
            NodeChange::DiskLoss => has_versions || has_spares,
        };
        is_declared || setup.bounds.asks_for(*change)
    })
}

fn plural(change: NodeChange) -> &'static str {
    match change {
        NodeChange::Upgrade => "upgrades",
        NodeChange::Downgrade => "downgrades",
        NodeChange::DiskLoss => "disk losses",
        NodeChange::Join => "joins",
        NodeChange::Leave => "leaves",
    }
}

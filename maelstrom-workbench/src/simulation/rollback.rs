//! The rollbacks of a derived upgrade test.
//!
//! Some correct upgrades can't be rolled back. If one raises a `version`, the preset has no rollbacks. The others show only in a run: the
//! new version has set a new field, has moved data, or has stored a value in a new form. Such a run is repeated without its rollbacks, and
//! gets a warning. A test that adds `Nemesis::downgrades()` itself demands the rollback, and fails.

use std::sync::Arc;

use maelstrom::driver_api::wrapper::program_versions;

use super::{TestDefinition, roles::Role};
use crate::{
    base::layout::NodeChange,
    harness::{
        checker::Verdict,
        nemesis::{Fault, FaultKind},
        record::{Diagnostic, DiagnosticKind, Run},
        schedule::Scheduled,
    },
    timed::config::ClusterOptions,
};

pub(super) const DOWNGRADES: FaultKind = FaultKind::Node(NodeChange::Downgrade);

const ONE_WAY_UPGRADE: &str = "the upgrade can't be rolled back once the new version has stored its data: that version sets a field \
                               which the old one lacks, moves data, or stores a value in a new form. Such runs were repeated without \
                               rollbacks. To see the failure, add `.nemesis(Nemesis::downgrades().recovery(Duration::ZERO))`. If no \
                               rollback is planned, raise the node's `version`";

impl Role {
    /// Whether an upgrade raises the `version` of the node or of a part, whose data the previous program then refuses.
    pub(super) fn raises_version(&self) -> bool {
        let versions =
            self.versions.iter().map(|it| program_versions(it.messages.wrapped.unwrap_or(it.messages)));

        versions.collect::<Vec<_>>().array_windows().any(|[old, new]| {
            old.iter().any(|(part, version)| new.get(part).is_some_and(|later| later > version))
        })
    }
}

impl TestDefinition {
    /// Returns the options for a repetition without rollbacks, if a run has failed after a rollback that the upgrade need not support.
    pub(super) fn without_rollbacks(
        &self,
        run: &Run,
        config: &ClusterOptions,
    ) -> Option<(ClusterOptions, Diagnostic)> {
        let has_rolled_back = run.faults.changes.iter().any(|event| event.change == NodeChange::Downgrade);
        let is_optional =
            self.has_preset_fault(DOWNGRADES) && run.warning(DiagnosticKind::OneWayChange).is_some();
        if !is_optional || !has_rolled_back || run.verdict() == Verdict::Valid {
            return None;
        }

        let mut config = ClusterOptions { observer: None, ..config.clone() };
        let mut steps = config.schedule.iter().flat_map(|schedule| &schedule.steps);
        let is_rollback =
            |action: &Scheduled| matches!(action, Scheduled::Fault(Fault::Node(NodeChange::Downgrade, _)));

        // If neither a nemesis nor the schedule has a rollback, a scenario has made it, and so requires it to
        // work.
        let mut nemeses = config.nemeses.iter().chain(config.variation.during_scenarios.iter().flatten());
        if !nemeses.any(|fault| fault.kind == DOWNGRADES) && !steps.any(|step| is_rollback(&step.action)) {
            return None;
        }

        for nemeses in [&mut config.nemeses].into_iter().chain(&mut config.variation.during_scenarios) {
            nemeses.retain(|fault| fault.kind != DOWNGRADES);
        }
        if let Some(schedule) = &mut config.schedule {
            Arc::make_mut(schedule).steps.retain(|step| !is_rollback(&step.action));
        }
        Some((config, Diagnostic::new(DiagnosticKind::Gap, ONE_WAY_UPGRADE.to_owned())))
    }
}

//! Finds the faults that had no effect in any of several runs.

use crate::harness::record::{Diagnostic, DiagnosticKind, Run};

/// The warnings about unused faults and about properties with nothing to check that all runs so far have in common. If a fault
/// has no effect in only some runs, that is just bad luck.
#[derive(Debug, Default)]
pub(crate) struct UnusedFaults {
    /// The warnings that all runs have had, or `None` before the first run.
    common: Option<Vec<Diagnostic>>,
}

impl UnusedFaults {
    pub(crate) fn add(&mut self, run: &Run) {
        let common = self.common.get_or_insert_with(|| run.typed_warnings().cloned().collect());
        common.retain(|warning| run.remarks.contains(warning));
    }

    /// Whether a warning of one run is worth showing for all of them.
    pub(crate) fn confirm(&self, warning: &Diagnostic) -> bool {
        let may_be_bad_luck = matches!(
            warning.kind,
            DiagnosticKind::UnusedFault | DiagnosticKind::UnusedChange | DiagnosticKind::HollowProperty
        );
        !may_be_bad_luck || self.common.iter().flatten().any(|it| it == warning)
    }
}

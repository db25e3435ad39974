//! The diagnostics of a run. `Run::warnings` is a view of their texts, which only the methods here change.

use super::{Diagnostic, DiagnosticKind, Severity};
use crate::harness::record::Run;

impl Run {
    /// Returns all that was found in the run: its [problems](Self::problems), the objections of its checkers, and then
    /// its warnings and notes. The most severe diagnostic decides the [verdict](Self::verdict).
    pub fn diagnostics(&self) -> impl Iterator<Item = Diagnostic> {
        let objections = self.check_results.iter().filter_map(|(name, result)| {
            Some(Diagnostic::new(
                DiagnosticKind::of_check(name, result)?,
                result.explanation().unwrap_or(name),
            ))
        });
        let of_checkers = self.check_results.iter().flat_map(|(_, result)| result.warnings());

        let problems = self.problems.iter().cloned();
        problems
            .chain(objections)
            .chain(self.remarks.iter().cloned())
            .chain(of_checkers.map(Diagnostic::remark))
    }

    /// Returns its warnings, without those of its checkers.
    pub(crate) fn typed_warnings(&self) -> impl Iterator<Item = &Diagnostic> {
        self.remarks.iter().filter(|remark| remark.severity == Severity::Warning)
    }

    /// Returns its first warning or note of a kind.
    #[doc(hidden)]
    #[expect(clippy::needless_pass_by_value, reason = "callers name a variant without fields")]
    pub fn warning(&self, kind: DiagnosticKind) -> Option<&Diagnostic> {
        self.remarks.iter().find(|remark| remark.kind == kind)
    }

    /// Returns its warnings of what was not simulated or not checked.
    pub(crate) fn gaps(&self) -> impl Iterator<Item = &Diagnostic> {
        self.typed_warnings().filter(|warning| warning.kind == DiagnosticKind::Gap)
    }

    /// Returns the problem that a search has not counted, since the load that it chose may be the cause.
    pub(crate) fn discounted_problem(&self) -> Option<&Diagnostic> {
        self.remarks.iter().find(|it| it.severity == Severity::Note && it.kind.is_of_test())
    }

    /// Adds warnings or notes after the others. A more severe diagnostic becomes a warning.
    #[doc(hidden)]
    pub fn warn(&mut self, warnings: impl IntoIterator<Item = Diagnostic>) {
        for mut warning in warnings {
            warning.severity = warning.severity.min(Severity::Warning);
            if warning.severity == Severity::Warning {
                self.warnings.push(warning.text.clone());
            }
            self.remarks.push(warning);
        }
    }

    /// Adds warnings on which no logic depends.
    #[doc(hidden)]
    pub fn remark(&mut self, texts: impl IntoIterator<Item = String>) {
        self.warn(texts.into_iter().map(Diagnostic::remark));
    }

    /// Adds warnings before the others.
    #[doc(hidden)]
    pub fn warn_first(&mut self, warnings: impl IntoIterator<Item = Diagnostic>) {
        let others = self.take_warnings();
        self.warn(warnings.into_iter().chain(others));
    }

    /// Removes all its warnings and notes, and returns them.
    pub(crate) fn take_warnings(&mut self) -> Vec<Diagnostic> {
        self.warnings.clear();
        std::mem::take(&mut self.remarks)
    }

    /// Keeps only the warnings and notes that pass.
    #[doc(hidden)]
    pub fn retain_warnings(&mut self, is_kept: impl FnMut(&Diagnostic) -> bool) {
        let warnings = self.take_warnings();
        self.warn(warnings.into_iter().filter(is_kept));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warnings_with_equal_texts_keep_their_own_kinds() {
        let mut run = Run::default();

        run.warn([Diagnostic::new(DiagnosticKind::Gap, "b"), Diagnostic::new(DiagnosticKind::Stall, "b")]);
        run.warn([Diagnostic::new(DiagnosticKind::OneWayChange, "a note")]);
        run.warn_first([Diagnostic::new(DiagnosticKind::DoesNotRepeat, "a")]);
        assert_eq!(run.warnings, ["a", "b", "b"]);

        run.retain_warnings(|warning| warning.kind != DiagnosticKind::Gap);
        let left: Vec<_> = run.diagnostics().map(|it| (it.kind_name(), it.severity)).collect();

        let (warning, note) = (Severity::Warning, Severity::Note);
        assert_eq!(left, [("does-not-repeat", warning), ("stall", warning), ("one-way-change", note)]);
        assert_eq!(run.warnings, ["a", "b"]);
    }
}

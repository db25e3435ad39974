//! The warnings of a run. Users get their sentences, and logic gets their kinds.

use super::{Run, Warning, WarningKind};

impl Run {
    /// Returns its warnings, with their kinds.
    pub(crate) fn typed_warnings(&self) -> impl Iterator<Item = Warning> {
        let kind_of = |text| self.warning_kinds.get(text).copied().unwrap_or(WarningKind::Remark);
        self.warnings.iter().map(move |text| Warning { text: text.clone(), kind: kind_of(text) })
    }

    /// Returns its first warning of a kind.
    #[doc(hidden)]
    pub fn warning(&self, kind: WarningKind) -> Option<Warning> {
        self.typed_warnings().find(|warning| warning.kind == kind)
    }

    /// Returns its warnings of what was not simulated or not checked.
    pub(crate) fn gaps(&self) -> impl Iterator<Item = Warning> {
        self.typed_warnings().filter(|warning| warning.kind == WarningKind::Gap)
    }

    /// Adds warnings after the others.
    #[doc(hidden)]
    pub fn warn(&mut self, warnings: impl IntoIterator<Item = Warning>) {
        for Warning { text, kind } in warnings {
            self.warning_kinds.insert(text.clone(), kind);
            self.warnings.push(text);
        }
    }

    /// Adds warnings before the others.
    #[doc(hidden)]
    pub fn warn_first(&mut self, warnings: impl IntoIterator<Item = Warning>) {
        let others = self.warnings.len();

        self.warn(warnings);
        self.warnings.rotate_left(others);
    }

    /// Adds the warnings of its durable timers.
    pub(crate) fn warn_of_timers(&mut self) {
        let warnings: Vec<Warning> = self.timers.warnings().collect();
        self.warn(warnings);
    }

    /// Removes all its warnings, and returns them.
    pub(crate) fn take_warnings(&mut self) -> Vec<Warning> {
        let warnings = self.typed_warnings().collect();

        self.warnings.clear();
        self.warning_kinds.clear();
        warnings
    }

    /// Keeps only the warnings that pass.
    #[doc(hidden)]
    pub fn retain_warnings(&mut self, is_kept: impl FnMut(&Warning) -> bool) {
        let warnings = self.take_warnings();
        self.warn(warnings.into_iter().filter(is_kept));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warnings_keep_their_kinds_when_a_user_edits_the_list() {
        let warning = |text: &str, kind| Warning { text: text.to_owned(), kind };
        let mut run = Run::default();

        run.warn([warning("b", WarningKind::Gap), warning("c", WarningKind::Stall)]);
        run.warn_first([warning("a", WarningKind::FellBehind)]);
        assert_eq!(run.warnings, ["a", "b", "c"]);

        run.warnings[0] = "mine".to_owned();
        run.retain_warnings(|warning| warning.kind != WarningKind::Gap);

        let left: Vec<_> = run.typed_warnings().collect();
        assert_eq!(left, [Warning::remark("mine"), warning("c", WarningKind::Stall)]);
    }
}

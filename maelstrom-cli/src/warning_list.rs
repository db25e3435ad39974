//! Collects the warnings of several runs, each kind once, for the last line of a sweep or a challenge.

use std::collections::BTreeMap;

use maelstrom_workbench::{__private::DiagnosticKind, Run};

use crate::summary::count;

const FELL_BEHIND: &str = "fell-behind";

/// The kinds that matter even if only one run of many has them, with their names in the file of a sweep.
const KINDS: [(DiagnosticKind, &str); 4] = [
    (DiagnosticKind::FellBehind, FELL_BEHIND),
    (DiagnosticKind::Stall, "stall"),
    (DiagnosticKind::Gap, "gap"),
    (DiagnosticKind::LostAcknowledgement, "lost-acknowledgement"),
];

/// The warnings of several runs: for each kind, its first text and the number of runs that have it. A warning without such a kind
/// is keyed by its own text.
#[derive(Default)]
pub(crate) struct WarningList(BTreeMap<String, (String, usize)>);

/// Returns the first warning of a run for each kind that matters in any run.
pub(crate) fn by_kind(run: &Run) -> BTreeMap<String, String> {
    let warning = |(kind, name): (_, &str)| Some((name.to_owned(), run.warning(kind)?.text.clone()));
    KINDS.into_iter().filter_map(warning).collect()
}

impl WarningList {
    /// Adds the warnings of one run, by their kinds.
    pub(crate) fn add(&mut self, warnings: impl IntoIterator<Item = (String, String)>) {
        for (kind, text) in warnings {
            self.0.entry(kind).or_insert((text, 0)).1 += 1;
        }
    }

    pub(crate) fn add_texts(&mut self, texts: impl IntoIterator<Item = String>) {
        self.add(texts.into_iter().map(|text| (text.clone(), text)));
    }

    /// Adds all warnings of a run.
    pub(crate) fn add_run(&mut self, run: &Run) {
        let by_kind = by_kind(run);

        self.add_texts(run.all_warnings().into_iter().filter(|text| !by_kind.values().any(|it| it == text)));
        self.add(by_kind);
    }

    /// Returns a text of each kind, with the number of its runs.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&String, usize)> {
        self.0.values().map(|(text, runs)| (text, *runs))
    }

    /// Returns the parts of a last line: `2 warnings`, `1 run fell behind`.
    pub(crate) fn in_short(&self) -> Vec<String> {
        let all = (!self.0.is_empty()).then(|| count(self.0.len(), "warning"));
        let behind = self.0.get(FELL_BEHIND).map(|(_, runs)| format!("{} fell behind", count(*runs, "run")));

        all.into_iter().chain(behind).collect()
    }
}

#[cfg(test)]
mod tests {
    use maelstrom_workbench::Diagnostic;

    use super::*;

    #[test]
    fn each_kind_counts_once_whatever_its_texts() {
        let mut list = WarningList::default();
        assert!(list.in_short().is_empty());

        for text in ["3 s late", "5 s late"] {
            let mut run = Run::default();
            run.warn([Diagnostic::new(DiagnosticKind::FellBehind, text.to_owned())]);
            run.warn([Diagnostic::remark("nothing was read")]);
            list.add_run(&run);
        }
        assert_eq!(list.in_short(), ["2 warnings", "2 runs fell behind"]);
    }
}

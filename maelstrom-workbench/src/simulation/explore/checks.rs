//! The results of the model checks of one test, and what its pass says of them.

use std::{collections::BTreeMap, time::Duration};

use super::{ladder::Rung, objection::Objection};
use crate::{
    harness::checker::format,
    model_check::{Exploration, FailingOrder},
};

/// What the model checks of a test have shown.
#[derive(Clone, Debug, Default)]
pub(in crate::simulation) struct ModelChecks {
    /// The last check of each rung that has had one, the lowest first.
    pub(super) checks: Vec<Check>,
    /// The check after which all others had a longer recovery.
    pub(super) impatient_check: Option<Check>,
    /// Why there are no checks, or no further ones.
    pub(super) obstacle: Option<String>,
    /// What the test allows, but no rung has.
    pub(super) left_to_runs: Vec<String>,
    pub(super) warm_up: Duration,
    /// In all checks, also in the earlier ones of each rung.
    pub(super) states: usize,
}

#[derive(Clone, Debug)]
pub(in crate::simulation) struct Check {
    pub(super) rung: Rung,
    /// The call of `every_order` that repeats it.
    pub(in crate::simulation) call: String,
    pub(in crate::simulation) result: Exploration,
    /// Why its counterexample does not count, if it has such a one.
    pub(super) objection: Option<Objection>,
}

impl Check {
    pub(super) fn fails_test(&self) -> bool {
        self.result.failure.is_some() && self.objection.is_none()
    }

    fn is_complete(&self) -> bool {
        self.result.is_complete && self.result.failure.is_none() && self.result.doubt_in_brief().is_none()
    }

    /// Says why it proves nothing, although more states would not help.
    fn doubt(&self) -> Option<String> {
        let of_order =
            self.objection.map(|_| "an order fails, which a run may not be able to repeat".to_owned());
        of_order.or_else(|| self.result.doubt_in_brief().filter(|_| !self.result.is_too_large()))
    }

    fn describe_completed(&self) -> String {
        match self.result.gaps().and_then(|gaps| gaps.early_ends) {
            Some(early_ends) => format!("{}, but {early_ends}", self.rung.describe()),
            None => self.rung.describe(),
        }
    }
}

impl ModelChecks {
    pub(in crate::simulation) fn failure(&self) -> Option<&Check> {
        self.checks.iter().find(|check| check.fails_test())
    }

    /// Returns what the checks have found against the nodes, short of a failure. Each finding comes once, with its lowest rung.
    pub(in crate::simulation) fn warnings(&self, is_known: impl Fn(&str) -> bool) -> Vec<String> {
        let mut named: Vec<(Objection, &FailingOrder)> = Vec::new();
        let mut findings = BTreeMap::new();
        let mut warnings = Vec::new();

        for Check { call, result, objection, .. } in self.impatient_check.iter().chain(&self.checks) {
            if let Some((objection, failure)) = objection.zip(result.failure.as_ref())
                && !named.iter().any(|(other, earlier)| *other == objection && failure.is_like(earlier))
            {
                let reason = failure.reason.lines().next().unwrap_or_default();

                named.push((objection, failure));
                warnings.push(format!(
                    "an order fails, but does not count, since {objection}. In that order, {reason}\n  \
                     that order has ended the search of its bounds\n  repeat the search: `{call}`"
                ));
            }

            for (subject, text) in result.findings.iter().filter(|(_, text)| !is_known(text)) {
                findings.entry(subject).or_insert_with(|| format!("{text}\n  repeat the search: `{call}`"));
            }
        }

        warnings.extend(findings.into_values());
        warnings
    }

    /// Returns the lines that say what was tried, and what was not.
    pub(in crate::simulation) fn summary(&self) -> Vec<String> {
        let mut lines = Vec::new();

        if !self.checks.is_empty() {
            self.add_completed(&mut lines);
            self.add_incomplete(&mut lines);
            lines.extend(self.left_to_runs.iter().cloned());
            self.add_gaps(&mut lines);
        }
        lines.extend(self.obstacle.iter().map(|obstacle| format!("not model checked: {obstacle}")));
        lines
    }

    fn completed(&self) -> impl Iterator<Item = &Check> {
        self.checks.iter().filter(|check| check.is_complete())
    }

    /// Returns the complete checks that no other complete check includes.
    fn highest(&self) -> impl Iterator<Item = &Check> {
        self.completed().filter(|check| {
            !self.completed().any(|other| other.rung != check.rung && other.rung.includes(&check.rung))
        })
    }

    fn add_completed(&self, lines: &mut Vec<String>) {
        let highest: Vec<String> = self.highest().map(Check::describe_completed).collect();

        lines.push(format!(
            "the model checks searched {}, after a warm-up of {} ms and with one clock for all nodes",
            format::count(self.states, "state"),
            self.warm_up.as_millis()
        ));
        if !highest.is_empty() {
            lines.push(format!("tried in every order: {}", highest.join("; ")));
        } else if self.checks.iter().any(|check| check.result.is_too_large()) {
            lines.push("no model check was completed; use fewer nodes or more runs".to_owned());
        }
    }

    fn add_incomplete(&self, lines: &mut Vec<String>) {
        let too_large = self.checks.iter().filter(|check| check.result.is_too_large());
        let too_large: Vec<String> = too_large.map(|check| check.rung.describe()).collect();

        if !too_large.is_empty() {
            lines.push(format!("tried in only some orders: {}", too_large.join("; ")));
        }

        let mut by_doubt = BTreeMap::<String, Vec<String>>::new();
        for check in &self.checks {
            if let Some(doubt) = check.doubt() {
                by_doubt.entry(doubt).or_default().push(check.rung.describe());
            }
        }
        for (doubt, rungs) in by_doubt {
            lines.push(format!("tried without a verdict: {}. The reason: {doubt}", rungs.join("; ")));
        }
    }

    /// Adds what limits the claim of a complete check. A lack of evidence counts only if no such check has made up for it.
    fn add_gaps(&self, lines: &mut Vec<String>) {
        let gaps = || self.highest().filter_map(|check| check.result.gaps());
        let is_in_all = |lack: &&String| {
            self.completed().all(|check| check.result.warnings_of_evidence().any(|other| other == *lack))
        };

        let lacks = self.completed().flat_map(|check| check.result.warnings_of_evidence()).filter(is_in_all);
        let rows = [
            ("only sampled", distinct(gaps().flat_map(|gaps| gaps.sampled))),
            ("not checked", distinct(gaps().flat_map(|gaps| gaps.not_checked))),
            ("lacking evidence", distinct(lacks)),
        ];

        for (heading, items) in rows.into_iter().filter(|(_, items)| !items.is_empty()) {
            lines.push(format!("{heading} in the model checks: {}", items.join("; ")));
        }
    }
}

/// Keeps the first of equal texts.
fn distinct<'t>(texts: impl Iterator<Item = &'t String>) -> Vec<&'t str> {
    let mut kept = Vec::new();

    for text in texts.map(String::as_str) {
        if !kept.contains(&text) {
            kept.push(text);
        }
    }
    kept
}

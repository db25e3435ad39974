//! Why a run is not valid: the findings of its checkers, and the faults and other events that may have led to them.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    ops::RangeInclusive,
};

use serde::{Deserialize, Serialize};

use crate::{
    base::history::{nanos::nanos, without_numbers},
    harness::{
        checker::format::count,
        nemesis::{Effect, FaultWindows},
        possible_cause::PossibleCause,
        record::{Diagnostic, HistoryTime, MinorityActivity, Run, minority::minorities},
    },
};

/// The number of different problems that are printed. The text of a panic can have any data.
const MAX_PROBLEMS: usize = 5;

/// One reason why a run is not valid.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Reason {
    /// Something that makes a run invalid whatever its history says.
    Problem(Diagnostic),
    /// What a checker found in the history.
    Finding(String),
    /// How nodes [were changed](crate::nemesis::NodeEvent) before the failure.
    Changes(String),
    /// Which [single messages](crate::nemesis::MessageEvent) faults hit before it.
    SingleMessages(String),
    /// Nodes went on without a majority.
    WithoutMajority(MinorityActivity),
    /// A fault that the nodes in question met.
    Fault(FaultWindows),
    /// Something that may have led to the wrong result.
    PossibleCause(PossibleCause),
    /// A fault that ended before the failure shows. What nodes have agreed on may have gone wrong then.
    EarlierFault(FaultWindows),
}

impl Reason {
    /// Whether it only says which faults there were.
    pub(super) fn is_fault(&self) -> bool {
        matches!(self, Self::Fault(_) | Self::EarlierFault(_) | Self::Changes(_) | Self::SingleMessages(_))
    }
}

impl Run {
    /// Returns the reasons why it is not valid; none if it is.
    pub fn reasons(&self) -> Vec<Reason> {
        let history = &self.history;
        let results = || self.check_results.iter().map(|(_, check_result)| check_result);
        let findings = results().filter_map(|result| Some(Reason::Finding(result.explanation()?.to_owned())));
        let mut reasons: Vec<Reason> =
            self.problems.iter().map(|problem| self.clock().reason(problem)).chain(findings).collect();
        if reasons.is_empty() {
            return reasons;
        }
        let nodes: BTreeSet<&str> = results().flat_map(|result| result.evidence().nodes(history)).collect();
        let (time, needs_majority) = suspicion(self);
        reasons.extend(self.faults.summary_of_changes(*time.end()).map(Reason::Changes));
        reasons.extend(self.faults.summary_of_messages(*time.end()).map(Reason::SingleMessages));

        let faults = self.fault_windows();
        if needs_majority {
            reasons.extend(minorities(self, &faults, *time.end()).into_iter().map(Reason::WithoutMajority));
        }

        let started = self.faults.ever_members(&self.schedule.nodes, *time.end());
        let is_related = |effect| concerns(effect, &nodes) && hits(effect, &started);
        let faults = || faults.iter().filter(|fault| is_related(&fault.effect));
        reasons.extend(faults().filter_map(|fault| fault.during(&time)).map(Reason::Fault));
        reasons.extend(self.possible_causes.iter().cloned().map(Reason::PossibleCause));
        if needs_majority {
            let earlier =
                |fault: &FaultWindows| fault.filter(|_, end| end.is_some_and(|end| end < *time.start()));
            reasons.extend(faults().filter_map(earlier).map(Reason::EarlierFault));
        }
        reasons
    }

    /// Returns the [`reasons`](Self::reasons) as text, one sentence each.
    pub fn explanations(&self) -> Vec<String> {
        self.reasons().iter().map(ToString::to_string).collect()
    }
}

/// Returns the lines of these reasons. Of problems that differ only in their numbers, such as the panics of one handler, it
/// has the first, and how many there are.
pub(super) fn lines_of<'r>(reasons: impl IntoIterator<Item = &'r Reason>) -> Vec<Vec<String>> {
    let mut groups: Vec<(&Reason, usize)> = Vec::new();
    let mut group_of: BTreeMap<String, usize> = BTreeMap::new();
    let mut unlisted = 0;

    for reason in reasons {
        let group = match reason {
            Reason::Problem(problem) => {
                let pattern = without_numbers(&problem.text);
                if group_of.len() == MAX_PROBLEMS && !group_of.contains_key(&pattern) {
                    unlisted += 1;
                    continue;
                }
                *group_of.entry(pattern).or_insert(groups.len())
            }
            _ => groups.len(),
        };
        match groups.get_mut(group) {
            Some((_, further)) => *further += 1,
            None => groups.push((reason, 0)),
        }
    }

    let lines = |(reason, further): (&Reason, usize)| {
        let mut lines: Vec<String> = reason.to_string().lines().map(str::to_owned).collect();
        lines.extend((further > 0).then(|| format!("… and {further} more like that")));
        lines
    };
    let rest = (unlisted > 0).then(|| vec![format!("the report has {}", count(unlisted, "more problem"))]);
    groups.into_iter().map(lines).chain(rest).collect()
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Problem(problem) => {
                let (headline, details) = problem.headline_and_details();
                write!(f, "{headline} ({}){details}", HistoryTime::At(problem.time))
            }
            Self::Finding(text) | Self::Changes(text) | Self::SingleMessages(text) => f.write_str(text),
            Self::WithoutMajority(activity) => activity.fmt(f),
            Self::Fault(fault) => fault.fmt(f),
            Self::PossibleCause(cause) => write!(f, "{cause} (a possible cause)"),
            Self::EarlierFault(fault) => write!(f, "earlier, {fault}"),
        }
    }
}

/// Returns whether a fault can have led to a failure that concerns these nodes. If none are known, each can.
fn concerns(fault: &Effect, nodes: &BTreeSet<&str>) -> bool {
    // What a killed node has forgotten, others may have relied on.
    let node = fault.node().filter(|_| !matches!(fault, Effect::Killed(_)));
    nodes.is_empty() || node.is_none_or(|node| nodes.contains(node))
}

/// Returns whether a fault can have done anything to these nodes, which are all that have run.
fn hits(fault: &Effect, nodes: &[&String]) -> bool {
    let has_any = |group: &[String]| group.iter().any(|node| nodes.contains(&node));

    match fault {
        Effect::Partition(groups) | Effect::HeldBetween(groups) => groups.iter().all(|group| has_any(group)),
        Effect::Blocked { receiver, senders } | Effect::Held { receiver, senders } => {
            nodes.contains(&receiver) && has_any(senders)
        }
        other => other.node().is_none_or(|node| nodes.iter().any(|name| *name == node)),
    }
}

/// Returns when a failure may have begun, and whether it concerns operations for which nodes need a majority.
///
/// The time is from the beginning of the operations that show the failure, or that may be wrong, to their end, in ns. Where
/// they do not tell when it began, it is from the beginning of the run. Without such operations it ends with the last problem.
pub(super) fn suspicion(run: &Run) -> (RangeInclusive<u64>, bool) {
    let mut results = run.check_results.iter().map(|(_, check_result)| check_result);
    let needs_majority = results.clone().any(|check_result| check_result.evidence().needs_majority());
    let Some(check_result) = results.find(|check_result| check_result.explanation().is_some()) else {
        let last = run.problems.iter().map(|problem| problem.time.saturating_sub(run.history_start)).max();
        return (0..=last.map_or(u64::MAX, nanos), needs_majority);
    };
    let evidence = check_result.evidence();
    let suspects = evidence.linearization_failure.iter().flat_map(|failure| &failure.suspects);
    let entries = run.history.outline().operations();
    let indices = evidence.operations.iter().chain(suspects.map(|suspect| &suspect.index));
    let operations = indices.filter_map(|index| {
        let position = run.history.position(*index)?;
        let other = run.history.other_half(position).unwrap_or(position);
        Some((&entries[position.min(other)], &entries[position.max(other)]))
    });
    let first = operations.clone().map(|(begin, _)| begin).min_by_key(|begin| begin.time);
    let last = operations.map(|(_, end)| end.time).max();
    let is_write = |f: &str| ["add", "broadcast", "send"].contains(&f);
    let since = first.filter(|first| needs_majority || evidence.value.is_some() && is_write(&first.f));
    (since.map_or(0, |first| first.time)..=last.unwrap_or(u64::MAX), needs_majority)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn faults_of_other_nodes_are_no_reasons_unless_they_were_killed() {
        let [n0, n1] = ["n0", "n1"].map(str::to_owned);
        let blocked = Effect::Blocked { receiver: n0.clone(), senders: vec![n1.clone()] };
        let partition = Effect::Partition([vec![n0.clone()], vec![n1.clone()]]);
        let paused = Effect::Paused;
        let faults = [paused(n0.clone()), blocked, paused(n1), Effect::Killed(n0), partition];
        let concerned = |nodes: &[&str]| {
            let nodes = nodes.iter().copied().collect();
            faults.iter().map(|fault| concerns(fault, &nodes)).collect::<Vec<_>>()
        };
        assert_eq!(concerned(&["n1"]), [false, false, true, true, true]);
        assert_eq!(concerned(&[]), [true; 5]);
    }
}

//! Why a run is not valid: the findings of its checkers, and the faults and other events that may have led to them.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    ops::RangeInclusive,
};

use maelstrom_check::__private::CompactSort;
use serde::{Deserialize, Serialize};

use crate::{
    base::history::{History, Kind, Process, without_numbers},
    harness::{
        checker::format,
        nemesis::{Effect, FaultWindows},
        possible_cause::PossibleCause,
        record::{Problem, RunRecord},
        schedule::Schedule,
    },
};

/// One reason why a run is not valid.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reason {
    /// Something that makes a run invalid whatever its history says.
    Problem(Problem),
    /// What a checker found in the history.
    Finding(String),
    /// How nodes were changed before the failure.
    #[serde(rename(serialize = "finding"), skip_deserializing)]
    Changes(String),
    /// Which single messages faults hit before it.
    #[serde(rename(serialize = "finding"), skip_deserializing)]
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

/// The operations that nodes acknowledged while a partition separated them from a majority.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MinorityActivity {
    /// The nodes.
    pub nodes: Vec<String>,
    /// The operations by function: the name, the number of acknowledged ones, and the number of all.
    pub operations: Vec<(String, usize, usize)>,
    /// When the partition began, in ns by the history's clock.
    pub start: u64,
    /// Until when operations are counted.
    pub end: u64,
}

impl RunRecord {
    /// Returns the reasons why it is not valid; none if it is.
    pub fn reasons(&self) -> Vec<Reason> {
        let (history, schedule) = (&self.history, &self.schedule);
        let results = || self.check_results.iter().map(|(_, check_result)| check_result);
        let findings = results().filter_map(|result| Some(Reason::Finding(result.explanation()?.to_owned())));
        let mut reasons: Vec<Reason> =
            self.problems.iter().cloned().map(Reason::Problem).chain(findings).collect();
        if reasons.is_empty() {
            return reasons;
        }
        let nodes: BTreeSet<&str> = results().flat_map(|result| result.evidence().nodes(history)).collect();
        let (time, needs_majority) = suspicion(self);
        reasons.extend(self.faults.summary_of_changes(*time.end()).map(Reason::Changes));
        reasons.extend(self.faults.summary_of_messages(*time.end()).map(Reason::SingleMessages));

        let faults = self.fault_windows();
        if needs_majority {
            reasons.extend(minorities(history, schedule, &faults, *time.end()).map(Reason::WithoutMajority));
        }
        let faults = || faults.iter().filter(|fault| concerns(&fault.effect, &nodes));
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
pub(crate) fn lines_of<'r>(reasons: impl IntoIterator<Item = &'r Reason>) -> Vec<Vec<String>> {
    let mut groups: Vec<(&Reason, usize)> = Vec::new();
    let mut group_of: BTreeMap<String, usize> = BTreeMap::new();

    for reason in reasons {
        let group = match reason {
            Reason::Problem(problem) => {
                *group_of.entry(without_numbers(&problem.text)).or_insert(groups.len())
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
    groups.into_iter().map(lines).collect()
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Problem(Problem { time, text, .. }) => {
                let (headline, details) = text.split_at(text.find('\n').unwrap_or(text.len()));
                write!(f, "{headline} (at {:.3} s){details}", time.as_secs_f64())
            }
            Self::Finding(text) | Self::Changes(text) | Self::SingleMessages(text) => f.write_str(text),
            Self::WithoutMajority(activity) => activity.fmt(f),
            Self::Fault(fault) => fault.fmt(f),
            Self::PossibleCause(cause) => cause.fmt(f),
            Self::EarlierFault(fault) => write!(f, "earlier, {fault}"),
        }
    }
}

impl fmt::Display for MinorityActivity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { nodes, operations, start, end } = self;
        let counts: Vec<_> =
            operations.iter().map(|(name, ok, all)| format!("{ok} of {all} {name}")).collect();
        write!(
            f,
            "{} acknowledged {} operations {}, separated from a majority",
            format::list(nodes, "and"),
            format::list(&counts, "and"),
            format::from_to(*start, *end, format::seconds)
        )
    }
}

/// Returns whether a fault can have led to a failure that concerns these nodes. If none are known, each can.
fn concerns(fault: &Effect, nodes: &BTreeSet<&str>) -> bool {
    // What a killed node has forgotten, others may have relied on.
    let node = fault.node().filter(|_| !matches!(fault, Effect::Killed(_)));
    nodes.is_empty() || node.is_none_or(|node| nodes.contains(node))
}

/// Returns when a failure may have begun, and whether it concerns operations for which nodes need a majority.
///
/// The time is from the beginning of the operations that show the failure, or that may be wrong, to their end, in ns. Where
/// they do not tell when it began, it is from the beginning of the run.
fn suspicion(run: &RunRecord) -> (RangeInclusive<u64>, bool) {
    let mut results = run.check_results.iter().map(|(_, check_result)| check_result);
    let needs_majority = results.clone().any(|check_result| check_result.evidence().needs_majority());
    let Some(check_result) = results.find(|check_result| check_result.explanation().is_some()) else {
        return (0..=u64::MAX, needs_majority);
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

/// Returns what minorities acknowledged during the partitions that lasted until a time, in ns. Nodes that need a majority
/// can't acknowledge anything then.
fn minorities<'f>(
    history: &'f History,
    schedule: &'f Schedule,
    faults: &'f [FaultWindows],
    until: u64,
) -> impl Iterator<Item = MinorityActivity> + 'f {
    let partitions = faults.iter().filter_map(|fault| match &fault.effect {
        Effect::Partition([nodes, _]) if 2 * nodes.len() < schedule.nodes.len() => {
            Some((nodes, &fault.windows))
        }
        _ => None,
    });
    partitions.flat_map(move |(nodes, windows)| {
        let lasting =
            windows.iter().filter(move |(start, end)| *start <= until && end.is_none_or(|end| end >= until));
        lasting.filter_map(move |(start, _)| {
            let operations = operations_of(history, schedule, nodes, *start..=until);
            let activity = MinorityActivity { nodes: nodes.clone(), operations, start: *start, end: until };
            activity.operations.iter().any(|(_, ok, _)| *ok > 0).then_some(activity)
        })
    })
}

/// Counts the operations of nodes in a time by function: the acknowledged ones, and all.
fn operations_of(
    history: &History,
    schedule: &Schedule,
    nodes: &[String],
    time: RangeInclusive<u64>,
) -> Vec<(String, usize, usize)> {
    let mut counts: BTreeMap<&str, (usize, usize)> = BTreeMap::new();
    for (invocation, completion) in history.outline().invocations() {
        let Process::Client(process) = invocation.process else { continue };
        let node = schedule.node_name_of(process);
        if node.is_some_and(|node| nodes.iter().any(|name| name == node)) && time.contains(&invocation.time) {
            let is_ok = completion.is_some_and(|it| it.kind == Kind::Ok && time.contains(&it.time));
            let (ok, all) = counts.entry(&invocation.f).or_default();
            (*ok, *all) = (*ok + usize::from(is_ok), *all + 1);
        }
    }
    let mut counts: Vec<_> = counts.into_iter().map(|(f, (ok, all))| (f.to_owned(), ok, all)).collect();
    counts.compact_sort_by_key(|(_, ok, _)| std::cmp::Reverse(*ok));
    counts
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Value, base::history::Operation};

    const SECOND: u64 = 1_000_000_000;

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

    #[test]
    fn a_minority_has_what_it_acknowledged_during_a_partition() {
        let mut history = History::new();
        // One before, one at a node of the majority, two at the minority, one that took too long, and one that failed.
        for (process, start, end, f, outcome) in [
            (2, 0, 1, "read", Kind::Ok),
            (1, 2, 3, "read", Kind::Ok),
            (2, 2, 3, "read", Kind::Ok),
            (2, 3, 4, "write", Kind::Fail),
            (2, 4, 5, "read", Kind::Ok),
            (2, 6, 8, "read", Kind::Ok),
        ] {
            for (time, kind) in [(start, Kind::Invoke), (end, outcome)] {
                let (index, process) = (history.len(), Process::Client(process));
                history.push(Operation::new(index, time * SECOND, process, kind, f, Value::Null)).unwrap();
            }
        }
        let nodes = ["n0", "n1", "n2"].map(str::to_owned);
        let groups = [vec![nodes[2].clone()], nodes[..2].to_vec()];
        let windows = vec![(SECOND, Some(9 * SECOND))];
        let partition = FaultWindows { effect: Effect::Partition(groups), windows };
        let schedule = Schedule { nodes: nodes.to_vec(), concurrency: 3, ..Schedule::default() };
        let text = |until: u64| -> Vec<String> {
            let faults = [partition.clone()];
            minorities(&history, &schedule, &faults, until * SECOND).map(|it| it.to_string()).collect()
        };
        assert_eq!(
            text(7),
            [
                "n2 acknowledged 2 of 3 read and 0 of 1 write operations from 1.00 s to 7.00 s, separated from a majority"
            ]
        );
        assert_eq!(text(10), [""; 0], "the partition was over");
    }
}

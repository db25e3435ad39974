//! Finds nodes that kept acknowledging operations while a partition separated them from a majority.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    ops::RangeInclusive,
};

use maelstrom_check::__private::{CompactSort, model::is_error_about_state};
use serde::{Deserialize, Serialize};

use crate::{
    base::{
        history::{Kind, Operation, Process},
        layout::intended_role,
    },
    harness::{
        checker::format,
        nemesis::{Effect, FaultWindows},
        record::Run,
    },
};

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

/// Returns what minorities acknowledged during the partitions that lasted until a time, in ns. Nodes that need a majority
/// can't acknowledge anything then.
pub(super) fn minorities(run: &Run, faults: &[FaultWindows], until: u64) -> Vec<MinorityActivity> {
    let members = run.faults.members(&run.schedule.nodes, until);
    // Before that there were other majorities.
    let members_since = run.faults.last_change_of_members(until);
    let mut activities = Vec::new();

    for fault in faults {
        let Effect::Partition([one, other]) = &fault.effect else { continue };
        let Some(lasting) = fault.during(&(until..=until)) else { continue };
        let time = lasting.windows[0].0.max(members_since)..=until;

        for (side, other_side) in [(one, other), (other, one)] {
            activities.extend(activity(run, &outvoted(side, other_side, &members), &time));
        }
    }
    activities
}

/// Returns the members on one `side` of a partition whose role has its majority on the other side.
///
/// Returns no members if this side has the majority of any role. That role may be the one that has to agree, as the stores behind
/// proxies are.
fn outvoted<'m>(side: &[String], other_side: &[String], members: &[&'m String]) -> Vec<&'m String> {
    let has_majority = |side: &[String], node: &str| {
        let role = intended_role(node);
        let of_role = members.iter().filter(|member| intended_role(member) == role);
        2 * of_role.clone().filter(|member| side.contains(member)).count() > of_role.count()
    };

    let here = members.iter().copied().filter(|member| side.contains(member));
    if here.clone().any(|node| has_majority(side, node)) {
        return Vec::new();
    }
    here.filter(|node| has_majority(other_side, node)).collect()
}

/// Counts the operations of nodes in a time. Returns `None` if they acknowledged none.
fn activity(run: &Run, nodes: &[&String], time: &RangeInclusive<u64>) -> Option<MinorityActivity> {
    let mut counts: BTreeMap<&str, (usize, usize)> = BTreeMap::new();
    let mut asked = BTreeSet::new();

    for (invocation, completion) in run.history.outline().invocations() {
        let Process::Client(process) = invocation.process else { continue };
        let Some(node) = run.schedule.node_name_of(process) else { continue };

        if nodes.iter().any(|name| *name == node) && time.contains(&invocation.time) {
            let is_ok = completion.is_some_and(|it| tells_state(it) && time.contains(&it.time));
            let (ok, all) = counts.entry(&invocation.f).or_default();
            (*ok, *all) = (*ok + usize::from(is_ok), *all + 1);
            asked.insert(node);
        }
    }

    let mut operations: Vec<_> = counts.into_iter().map(|(f, (ok, all))| (f.to_owned(), ok, all)).collect();
    operations.compact_sort_by_key(|(_, ok, _)| std::cmp::Reverse(*ok));
    operations.first().filter(|(_, ok, _)| *ok > 0)?;

    let nodes =
        nodes.iter().filter(|node| asked.contains(node.as_str())).map(|node| (*node).clone()).collect();
    Some(MinorityActivity { nodes, operations, start: *time.start(), end: *time.end() })
}

/// Whether a reply reveals something about the data: a success, or an error such as "no such key".
fn tells_state(completion: &Operation) -> bool {
    completion.kind == Kind::Ok || completion.error_name().is_some_and(is_error_about_state)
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Value, base::history::History, harness::schedule::Schedule};

    const SECOND: u64 = 1_000_000_000;

    #[test]
    fn a_side_is_outvoted_if_the_other_has_most_members_of_its_role_and_it_has_most_of_none() {
        let names = |text: &str| -> Vec<String> { text.split_whitespace().map(str::to_owned).collect() };

        for (side, other_side, members, expected) in [
            ("n2", "n0 n1", "n0 n1 n2", "n2"),
            ("n0 n1", "n2 n3 n4", "n0 n1 n2", ""),
            ("n2 n3 n4", "n0 n1", "n0 n1 n2", "n2"),
            ("n0 n1", "n2 n3", "n0 n1 n2 n3", ""),
            // n2 is a bridge.
            ("n0 n1", "n3 n4", "n0 n1 n2 n3 n4", ""),
            ("n0 n1", "n2 store0 store1", "n0 n1 n2 store0 store1", ""),
            ("n0 store0 store1", "n1 n2 store2", "n0 n1 n2 store0 store1 store2", ""),
            ("n0 store0", "n1 n2 store1 store2", "n0 n1 n2 store0 store1 store2", "n0 store0"),
        ] {
            let members = names(members);
            let found = outvoted(&names(side), &names(other_side), &members.iter().collect::<Vec<_>>());
            assert_eq!(found, names(expected).iter().collect::<Vec<_>>(), "{side} | {other_side}");
        }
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
        let run = Run::of_history(history, schedule, std::time::Duration::ZERO);
        let text = |until: u64| -> Vec<String> {
            let faults = [partition.clone()];
            minorities(&run, &faults, until * SECOND).iter().map(ToString::to_string).collect()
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

//! The statuses of nodes in a story: their changes between its steps, and the status of a node that a fault hits.

use std::collections::BTreeMap;

use maelstrom_check::__private::CompactSort;

use super::entry::{Entry, StoryTarget};
use crate::{
    base::history::nanos::nanos,
    harness::{checker::format, record::Run},
};

const MAX_CHARS: usize = 80;
/// The nanoseconds in a millisecond, to which a story rounds its times.
const NANOS_PER_MILLI: u64 = 1_000_000;

/// The changes of the nodes' statuses up to the failure, in the order of time.
pub(super) struct Statuses<'r>(Vec<Change<'r>>);

#[derive(Clone, Copy)]
struct Change<'r> {
    /// In ns by the history's clock.
    time: u64,
    node: &'r str,
    status: &'r str,
}

/// Describes the changes of status in order, and remembers which statuses the reader has seen.
pub(super) struct StatusDescriber<'s> {
    untold: &'s [Change<'s>],
    known: BTreeMap<&'s str, &'s str>,
    /// Whether the changes between two steps share a line.
    is_joined: bool,
}

impl<'r> Statuses<'r> {
    pub(super) fn of(run: &'r Run) -> Self {
        let changes = run.statuses.iter().map(|change| Change {
            time: nanos(change.time.saturating_sub(run.history_start)),
            node: &change.node,
            status: &change.status,
        });

        let end = run.time_of_failure();
        Self(changes.filter(|change| change.time <= end).collect())
    }

    /// Describes the statuses that these nodes have at a time, if they have any.
    pub(super) fn at(&self, time: u64, nodes: &[String]) -> Option<String> {
        let earlier = &self.0[..self.0.partition_point(|change| change.time <= time)];
        let last = nodes.iter().filter_map(|node| earlier.iter().rfind(|change| change.node == node));

        grouped(last.map(|change| (change.node, shortened(change.status))).collect())
    }

    pub(super) fn describer(&self, is_joined: bool) -> StatusDescriber<'_> {
        let (initial, later) = self.0.split_at(self.0.partition_point(|change| change.time == 0));
        let known: BTreeMap<&str, &str> = initial.iter().map(|change| (change.node, change.status)).collect();

        // How nodes begin is only worth a line if they differ in it.
        if known.values().all(|status| Some(status) == known.values().next()) {
            StatusDescriber { untold: later, known, is_joined }
        } else {
            StatusDescriber { untold: &self.0, known: BTreeMap::new(), is_joined }
        }
    }
}

impl StatusDescriber<'_> {
    /// Describes the changes before a time that were not told yet.
    ///
    /// Each node has its last status. The first word of a status is the node's role, so the last status of an
    /// earlier role is there too, unless the describer `is_catching_up` with steps that were left out.
    pub(super) fn tell(&mut self, before: u64, is_catching_up: bool) -> Vec<Entry> {
        let (due, later) = self.untold.split_at(self.untold.partition_point(|change| change.time < before));
        self.untold = later;

        let mut by_node: BTreeMap<&str, Vec<Change<'_>>> = BTreeMap::new();
        for change in due {
            by_node.entry(change.node).or_default().push(*change);
        }

        let mut news = Vec::new();
        for (node, changes) in by_node {
            let last = changes[changes.len() - 1];
            let known = self.known.insert(node, last.status);

            let earlier = changes.iter().rfind(|change| role(change.status) != role(last.status));
            match earlier.filter(|earlier| !is_catching_up && Some(earlier.status) != known) {
                Some(earlier) => news.extend([*earlier, last]),
                None if known == Some(last.status) => {}
                None => news.push(last),
            }
        }
        news.compact_sort_by_key(|change| change.time);

        let is_one_line = self.is_joined || is_catching_up;
        news.chunk_by(|one, other| is_one_line || one.millis() == other.millis()).filter_map(entry).collect()
    }
}

impl Change<'_> {
    fn millis(&self) -> u64 {
        (self.time + NANOS_PER_MILLI / 2) / NANOS_PER_MILLI
    }
}

/// Returns one entry for changes that are in the order of time. It has the time of the last, and says so if others were earlier.
fn entry(changes: &[Change<'_>]) -> Option<Entry> {
    let (first, last) = (changes.first()?, changes.last()?);

    let mut statuses: Vec<(&str, String)> = Vec::new();
    for Change { node, status, .. } in changes {
        match statuses.iter_mut().find(|(known, _)| known == node) {
            Some((_, text)) => text.extend([" → ", &shortened(status)]),
            None => statuses.push((node, shortened(status))),
        }
    }

    let when = if first.millis() == last.millis() { "" } else { "by now " };
    let text = format!("{when}{}", grouped(statuses)?);
    Some(Entry { time: last.time, text, target: StoryTarget::Node(last.node.to_owned()), is_status: true })
}

fn role(status: &str) -> &str {
    status.split([' ', ',']).next().unwrap_or(status)
}

fn shortened(status: &str) -> String {
    format::truncated(&status.replace('\n', " "), MAX_CHARS)
}

/// `[n0, n2: follower] [n1: leader]`.
fn grouped(statuses: Vec<(&str, String)>) -> Option<String> {
    let mut groups: Vec<(Vec<&str>, String)> = Vec::new();
    for (node, status) in statuses {
        match groups.iter_mut().find(|(_, known)| *known == status) {
            Some((nodes, _)) => nodes.push(node),
            None => groups.push((vec![node], status)),
        }
    }

    let describe = |(mut nodes, status): (Vec<&str>, String)| {
        nodes.compact_sort();
        format!("[{}: {status}]", nodes.join(", "))
    };
    (!groups.is_empty()).then(|| groups.into_iter().map(describe).collect::<Vec<_>>().join(" "))
}

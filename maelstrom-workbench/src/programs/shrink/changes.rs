//! The ways to make a run smaller, as data, so that a search can order them and remember which have missed.

use std::time::Duration;

use crate::{
    diagnosis::shrink::smaller_schedules::{
        ending_at, faults, named_operations, operations, with_clients, with_faults, with_nodes,
        with_operations,
    },
    harness::{
        record::Run,
        schedule::{Schedule, Scheduled, Step},
        workload::Workload,
    },
    timed::config,
};

/// The wait between two steps that is not shortened further. With less, the order of real events is chance.
pub(super) const MIN_WAIT: Duration = Duration::from_millis(100);
/// A wait that is enough for most timers of a node.
const LONG_WAIT: Duration = Duration::from_secs(1);

/// One way to make a run smaller.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Change {
    /// Keeps only the operations that the checker names and the faults around them, and limits each wait to this length.
    Focus(Duration),
    /// Keeps only the operations that the checker names.
    NamedOperations,
    /// Removes everything after the operations that the checker names.
    EndAfterNamed,
    WithoutFaults(Piece),
    WithoutOperations(Piece),
    WithoutNodes(Vec<String>),
    /// Keeps only the nodes that have operations, and this many others.
    IdleNodes(usize),
    /// This many clients for each node.
    Clients(usize),
    /// No wait longer than this.
    Waits(Duration),
    /// No wait longer than half of the longest.
    HalfWaits,
    /// The shortest wait before the step with this number.
    WaitBefore(usize),
}

/// Consecutive items of a list. Its length is a power of two, so that it keeps its meaning as the list shrinks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Piece {
    start: usize,
    length: usize,
}

impl Change {
    /// Returns the changes that can be tried on a run. Each comes with a number N: it removes about an N-th of the operations,
    /// faults or whatever else it reduces.
    pub(super) fn all(run: &Run) -> Vec<(Self, usize)> {
        let schedule = &run.schedule;
        let mut all = vec![
            (Self::Focus(LONG_WAIT), 1),
            (Self::NamedOperations, 1),
            (Self::Focus(MIN_WAIT), 1),
            (Self::EndAfterNamed, 1),
            (Self::Waits(MIN_WAIT), 1),
            (Self::IdleNodes(0), 1),
            (Self::IdleNodes(1), 1),
            (Self::Waits(LONG_WAIT), 2),
            (Self::HalfWaits, 3),
        ];

        all.extend(pieces(faults(schedule).len()).map(|(piece, parts)| (Self::WithoutFaults(piece), parts)));
        // Few failures need no operation at all.
        let operations = pieces(operations(schedule).len());
        all.extend(operations.map(|(piece, parts)| (Self::WithoutOperations(piece), parts.max(2))));

        let nodes = &schedule.nodes;
        let named = |piece: Piece| nodes.iter().skip(piece.start).take(piece.length).cloned().collect();
        all.extend(pieces(nodes.len()).map(|(piece, parts)| (Self::WithoutNodes(named(piece)), parts)));

        let each = clients_per_node(schedule);
        all.extend([(Self::Clients(1), 2), (Self::Clients(each.div_ceil(2)), 4)]);

        let long_waits = waits(schedule).enumerate().filter(|(_, wait)| *wait > 2 * MIN_WAIT);
        all.extend(long_waits.map(|(step, _)| (Self::WaitBefore(step), 2 * schedule.steps.len())));
        all
    }

    /// Returns the changed schedule of a run, unless it is not smaller.
    pub(super) fn apply(&self, run: &Run, workload: &dyn Workload, compat: bool) -> Option<Schedule> {
        let schedule = &run.schedule;
        let nodes = schedule.nodes.len();
        let named = || Some(named_operations(run)).filter(|named| !named.is_empty());
        let clients = |nodes: usize, each: usize| config::clients(workload, nodes, each * nodes, compat);
        let only_nodes = |kept: Vec<usize>| {
            let is_fewer = (1..nodes).contains(&kept.len());
            is_fewer.then(|| with_nodes(schedule, &kept, clients(kept.len(), clients_per_node(schedule))))
        };

        let changed = match self {
            Self::Focus(wait) => with_waits(&around(schedule, &named()?), |_| *wait),
            Self::NamedOperations => with_operations(schedule, &named()?),
            Self::EndAfterNamed => until(schedule, named()?.last()?.time + MIN_WAIT),
            Self::WithoutFaults(piece) => with_faults(schedule, &piece.removed_from(faults(schedule))),
            Self::WithoutOperations(piece) => {
                with_operations(schedule, &piece.removed_from(operations(schedule)))
            }
            Self::WithoutNodes(removed) => {
                only_nodes((0..nodes).filter(|node| !removed.contains(&schedule.nodes[*node])).collect())?
            }
            Self::IdleNodes(count) => only_nodes(busy_nodes_and(schedule, *count))?,
            Self::Clients(each) => with_clients(schedule, clients(nodes, *each).min(schedule.concurrency)),
            Self::Waits(wait) => with_waits(schedule, |_| *wait),
            Self::HalfWaits => {
                let half = MIN_WAIT.max(waits(schedule).max()? / 2);
                with_waits(schedule, |_| half)
            }
            Self::WaitBefore(step) => {
                with_waits(schedule, |other| if other == *step { MIN_WAIT } else { Duration::MAX })
            }
        };

        let is_smaller = changed.steps.len() < schedule.steps.len()
            || changed.nodes.len() < nodes
            || changed.concurrency < schedule.concurrency
            || changed.length() + MIN_WAIT <= schedule.length();
        is_smaller.then_some(changed)
    }
}

impl Piece {
    fn removed_from<T>(self, mut items: Vec<T>) -> Vec<T> {
        items.drain(self.start..items.len().min(self.start + self.length));
        items
    }
}

/// Returns all of a list, its halves, and so on down to single items. Each comes with the number of such pieces
/// that would make the list.
fn pieces(count: usize) -> impl Iterator<Item = (Piece, usize)> {
    let halved = |length: &usize| (*length > 1).then_some(length / 2);

    std::iter::successors(Some(count.next_power_of_two()), halved).flat_map(move |length| {
        let parts = move |start: usize| count.div_ceil(length.min(count - start));
        (0..count).step_by(length).map(move |start| (Piece { start, length }, parts(start)))
    })
}

fn clients_per_node(schedule: &Schedule) -> usize {
    schedule.concurrency.div_ceil(schedule.nodes.len().max(1))
}

/// Returns the wait before each step.
fn waits(schedule: &Schedule) -> impl Iterator<Item = Duration> {
    let times = schedule.steps.iter().map(|step| step.time);
    let before = [Duration::ZERO].into_iter().chain(times.clone());
    times.zip(before).map(|(time, before)| time.saturating_sub(before))
}

/// Returns the schedule with a maximum for the wait before each step.
fn with_waits(schedule: &Schedule, maximum: impl Fn(usize) -> Duration) -> Schedule {
    let mut shorter = schedule.clone();
    let mut time = Duration::ZERO;

    for (number, wait) in waits(schedule).enumerate() {
        time += wait.min(maximum(number));
        shorter.steps[number].time = time;
    }

    let last = schedule.steps.last().map_or(Duration::ZERO, |step| step.time);
    shorter.end = schedule.end.map(|end| time + end.saturating_sub(last).min(maximum(schedule.steps.len())));
    shorter
}

/// Returns the schedule cut off at `end`. Faults that are still active end at that time, and not with the last reply, which would
/// race with the messages that they are meant to drop.
fn until(schedule: &Schedule, end: Duration) -> Schedule {
    let mut shorter = ending_at(schedule, end);
    for step in &mut shorter.steps {
        step.time = step.time.min(end);
    }
    shorter
}

/// Returns the schedule with only these operations, and the faults during or soon after any of them.
fn around(schedule: &Schedule, operations: &[Step]) -> Schedule {
    let time = |step: usize| schedule.steps[step].time;

    let mut windows = faults(schedule);
    windows.retain(|(start, end)| {
        let span = time(*start).saturating_sub(LONG_WAIT)..=end.map_or(Duration::MAX, time);
        operations.iter().any(|operation| span.contains(&operation.time))
    });
    with_operations(&with_faults(schedule, &windows), operations)
}

/// Returns the nodes that have operations, and the first `idle` others.
fn busy_nodes_and(schedule: &Schedule, idle: usize) -> Vec<usize> {
    let nodes = schedule.nodes.len();
    let is_busy = |node: &usize| {
        let mut actions = schedule.steps.iter().map(|step| &step.action);
        actions.any(|action| matches!(action, Scheduled::Op { worker, .. } if worker % nodes == *node))
    };

    let (mut kept, others): (Vec<usize>, Vec<usize>) = (0..nodes).partition(is_busy);
    kept.extend(others.into_iter().take(idle));
    kept.sort_unstable();
    kept
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::harness::workload::Broadcast;

    /// Two kills, each with an operation during it, at n0 and at n2. Times are in seconds.
    fn schedule() -> Schedule {
        let steps = [
            (1, r#""fault": "kill", "value": ["n1"]"#),
            (2, r#""worker": 0, "f": "broadcast", "value": 0"#),
            (5, r#""fault": "start", "value": null"#),
            (10, r#""fault": "kill", "value": ["n3"]"#),
            (11, r#""worker": 2, "f": "broadcast", "value": 1"#),
            (19, r#""fault": "start", "value": null"#),
        ];
        let steps = steps.map(|(seconds, action)| format!(r#"{{"time": {seconds}000000000, {action}}}"#));
        let head = r#""seed": 0, "nodes": ["n0", "n1", "n2", "n3"], "concurrency": 4"#;

        format!(r#"{{{head}, "steps": [{}]}}"#, steps.join(",")).parse().unwrap()
    }

    fn applied(change: Change) -> Option<Schedule> {
        change.apply(&Run { schedule: schedule(), ..Run::default() }, &Broadcast, false)
    }

    fn millis(schedule: &Schedule) -> Vec<u128> {
        schedule.steps.iter().map(|step| step.time.as_millis()).collect()
    }

    #[test]
    fn pieces_go_from_all_items_down_to_single_ones() {
        let pieces: Vec<_> =
            pieces(3).map(|(piece, parts)| (piece.removed_from(vec![0, 1, 2]), parts)).collect();
        let expected: [(&[i32], usize); 6] =
            [(&[], 1), (&[2], 2), (&[0, 1], 3), (&[1, 2], 3), (&[0, 2], 3), (&[0, 1], 3)];

        assert_eq!(pieces, expected.map(|(left, parts)| (left.to_vec(), parts)));
    }

    #[test]
    fn a_fault_still_ends_after_the_operations_that_are_kept() {
        assert_eq!(millis(&until(&schedule(), Duration::from_secs(3))), [1_000, 2_000, 3_000]);
        assert_eq!(millis(&around(&schedule(), &schedule().steps[4..5])), [10_000, 11_000, 19_000]);
    }

    #[test]
    fn waits_are_shortened_without_changing_the_order() {
        let half = applied(Change::HalfWaits).unwrap();
        assert_eq!(millis(&half), [1_000, 2_000, 5_000, 9_000, 10_000, 14_000]);

        let one = applied(Change::WaitBefore(3)).unwrap();
        assert_eq!(millis(&one), [1_000, 2_000, 5_000, 5_100, 6_100, 14_100]);
    }

    #[test]
    fn idle_nodes_are_removed_first() {
        assert_eq!(applied(Change::IdleNodes(0)).unwrap().nodes, ["n0", "n2"]);
        assert_eq!(applied(Change::IdleNodes(1)).unwrap().nodes, ["n0", "n1", "n2"]);
    }

    #[test]
    fn a_change_that_removes_nothing_or_all_nodes_is_no_change() {
        let all_nodes = Change::WithoutNodes(schedule().nodes);

        for change in [Change::Clients(1), Change::IdleNodes(2), Change::NamedOperations, all_nodes] {
            assert_eq!(applied(change.clone()), None, "{change:?}");
        }
    }
}

//! Lists what happened in the timed run before the step debugger took over. The user has not chosen these
//! steps, and can't go back to them.

use maelstrom_check::__private::CompactSort;

use crate::{
    base::{
        history::nanos::nanos,
        journal::{Event, EventKind, is_client, summary},
    },
    harness::record::{Run, StoryExtent},
    report::html::menu::EarlierSteps,
};

/// The maximum number of listed operations, of listed faults, and of listed messages between nodes. With one limit for all,
/// heartbeats would displace the rest.
const MAX_OF_SORT: usize = 20;

/// A time in ns by the history's clock, and what happened then.
type Step = (u64, String);

pub(super) fn earlier_steps(run: &Run) -> EarlierSteps {
    let faults = run.fault_entries();
    let operations: Vec<usize> = run.history.outline().invocations().map(|(it, _)| it.index).collect();
    let is_between_nodes = |event: &&Event| {
        let [_, src, dest] = summary(&event.line);
        !is_caller(run, &src) && !is_caller(run, &dest)
    };
    let ends =
        run.journal.iter().filter(|event| event.kind != EventKind::Send && event.time > run.history_start);
    let messages: Vec<&Event> = ends.filter(is_between_nodes).collect();

    // The terminal tells operations and faults in the same words.
    let listed =
        last(&operations).iter().filter_map(|index| run.operation_entry(*index, StoryExtent::Excerpt));
    let entries = last(&faults).iter().cloned().chain(listed);

    let mut steps: Vec<Step> = entries.map(|entry| (entry.time, entry.text)).collect();
    steps.extend(last(&messages).iter().map(|event| message(run, event)));
    steps.compact_sort_by_key(|(time, _)| *time);

    EarlierSteps {
        unlisted: faults.len() + operations.len() + messages.len() - steps.len(),
        listed: steps.into_iter().map(|(time, text)| (time / 1_000, text)).collect(),
    }
}

fn last<T>(all: &[T]) -> &[T] {
    &all[all.len().saturating_sub(MAX_OF_SORT)..]
}

fn is_caller(run: &Run, name: &String) -> bool {
    is_client(name) && !run.schedule.nodes.contains(name)
}

fn message(run: &Run, event: &Event) -> Step {
    let [kind, src, dest] = summary(&event.line);

    let outcome = match event.kind {
        EventKind::Send | EventKind::Receive => "",
        EventKind::Lost => " is lost",
        EventKind::Partitioned => " is stopped by a partition",
        EventKind::ReceiverDown => " finds its receiver down",
    };
    (nanos(event.time.saturating_sub(run.history_start)), format!("{src} → {dest}: {kind}{outcome}"))
}

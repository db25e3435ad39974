//! What happened in the timed run that the step debugger continues. Nobody chose these steps, so there is no way back to them.

use maelstrom_check::__private::CompactSort;

use crate::{
    base::{
        history::nanos::nanos,
        journal::{Event, EventKind, is_client, summary},
    },
    harness::{nemesis::FaultWindows, record::Run},
    report::html::menu::EarlierSteps,
};

/// The number of faults that are listed, of messages of clients, and of other messages. With one limit for all, heartbeats would
/// displace the rest.
const MAX_OF_SORT: usize = 20;

/// A time in ns by the history's clock, and what happened then.
type Step = (u64, String);

pub(super) fn earlier_steps(run: &Run) -> EarlierSteps {
    let ends =
        run.journal.iter().filter(|event| event.kind != EventKind::Send && event.time > run.history_start);
    let (of_clients, of_nodes): (Vec<_>, Vec<_>) = ends.partition(|event| {
        let [_, src, dest] = summary(&event.line);
        is_caller(run, &src) || is_caller(run, &dest)
    });
    let faults = faults(run);

    let mut steps = last(&faults).to_vec();
    let mut messages = [last(&of_clients), last(&of_nodes)].concat();
    messages.compact_sort_by_key(|event| (event.time, event.id));
    steps.extend(messages.into_iter().map(|event| message(run, event)));
    steps.compact_sort_by_key(|(time, _)| *time);

    EarlierSteps {
        unlisted: faults.len() + of_clients.len() + of_nodes.len() - steps.len(),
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
    let [src, dest] = [src, dest].map(|name| if is_caller(run, &name) { "client".to_owned() } else { name });

    let outcome = match event.kind {
        EventKind::Send | EventKind::Receive => "",
        EventKind::Lost => " is lost",
        EventKind::Partitioned => " is stopped by a partition",
        EventKind::ReceiverDown => " finds its receiver down",
    };
    (nanos(event.time.saturating_sub(run.history_start)), format!("{src} → {dest}: {kind}{outcome}"))
}

/// Returns the beginnings and ends of faults, in order of time.
fn faults(run: &Run) -> Vec<Step> {
    let mut steps = Vec::new();

    for FaultWindows { effect, windows } in run.fault_windows() {
        for (start, end) in windows {
            steps.push((start, effect.beginning()));
            steps.extend(end.map(|end| (end, effect.end())));
        }
    }
    steps.extend(run.faults.crashes.iter().map(|crash| (crash.start, crash.what(&run.schedule.nodes))));
    steps.extend(run.faults.changes.iter().map(|change| (change.time, change.what())));
    steps.extend(run.faults.jumps.iter().map(|jump| (jump.time, jump.what())));

    steps.compact_sort_by_key(|(time, _)| *time);
    steps
}

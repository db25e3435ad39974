//! Builds the candidates for shrinking: schedules with parts removed.

use std::{collections::BTreeSet, time::Duration};

use maelstrom_check::__private::{Cause, CompactSort};

use crate::harness::{
    checker::Verdict,
    nemesis::{self, Fate, Fault, MessageFault},
    record::Run,
    schedule::{Schedule, Scheduled, Step},
};

/// The shortest wait between two steps that is reduced.
const MIN_WAIT: Duration = Duration::from_millis(10);

/// The number of faults of single messages that do not count towards the size of a schedule. Up to this many say more than the
/// random fault that they replace, and are as easy to read.
const FREE_MESSAGE_FAULTS: usize = 8;

/// The steps that begin and end a fault, by their numbers.
pub(crate) type Window = (usize, Option<usize>);

/// Returns the size that shrinking minimises: the number of steps, not counting the first few faults of single messages.
pub(super) fn size(schedule: &Schedule) -> usize {
    let of_messages = schedule.steps.iter().filter(|step| step.message_fault().is_some()).count();
    schedule.steps.len() - of_messages.min(FREE_MESSAGE_FAULTS)
}

pub(crate) fn faults(schedule: &Schedule) -> Vec<Window> {
    let steps = schedule.steps.iter().enumerate().filter_map(|(number, step)| match &step.action {
        Scheduled::Fault(fault) => Some((number, fault)),
        Scheduled::Op { .. } => None,
    });
    nemesis::windows(steps).into_iter().map(|(_, start, end)| (start, end)).collect()
}

pub(crate) fn with_faults(schedule: &Schedule, windows: &[Window]) -> Schedule {
    let kept: BTreeSet<usize> =
        windows.iter().flat_map(|(start, end)| [Some(*start), *end]).flatten().collect();
    let steps =
        schedule.steps.iter().enumerate().filter(|(number, step)| !step.is_fault() || kept.contains(number));
    Schedule { steps: steps.map(|(_, step)| step.clone()).collect(), ..schedule.clone() }
}

pub(crate) fn operations(schedule: &Schedule) -> Vec<Step> {
    schedule.steps.iter().filter(|step| !step.is_fault()).cloned().collect()
}

/// Returns the scheduled operations that show the failure, according to the checker.
pub(crate) fn named_operations(run: &Run) -> Vec<Step> {
    named_invocations(run).map(|(step, _)| step.clone()).collect()
}

/// Returns the time at which the last of the operations that show the failure has ended.
pub(super) fn end_of_named_operations(run: &Run) -> Option<Duration> {
    let entries = run.history.outline().operations();

    let ends = named_invocations(run).map(|(step, invoked)| {
        let completed = run.history.other_half(invoked).unwrap_or(invoked);
        step.time + Duration::from_nanos(entries[completed].time.saturating_sub(entries[invoked].time))
    });
    ends.max()
}

/// Returns the scheduled operations that show the failure, each with the position of its invocation in the history.
fn named_invocations(run: &Run) -> impl Iterator<Item = (&Step, usize)> {
    let mut check_results = run.check_results.iter().map(|(_, check_result)| check_result);
    let check_result =
        check_results.find(|it| it.verdict() == Verdict::Invalid || Cause::NoReply.explains(it));
    let mut evidence = check_result.map_or_default(|check_result| check_result.evidence().clone());
    let positions = evidence.indices().filter_map(|index| run.history.position(*index));
    let named: BTreeSet<usize> =
        positions.flat_map(|position| [Some(position), run.history.other_half(position)]).flatten().collect();

    run.scheduled_operations().filter(move |(_, invocation)| named.contains(invocation))
}

pub(crate) fn with_operations(schedule: &Schedule, operations: &[Step]) -> Schedule {
    let faults = schedule.steps.iter().filter(|step| step.is_fault());
    let mut steps: Vec<Step> = faults.chain(operations).cloned().collect();
    steps.compact_sort_by_key(|step| step.time);
    Schedule { steps, ..schedule.clone() }
}

/// Returns the schedule with only these nodes, and the operations at them.
pub(crate) fn with_nodes(schedule: &Schedule, kept: &[usize], concurrency: usize) -> Schedule {
    let nodes = schedule.nodes.len();
    let number = |node: usize| kept.iter().position(|kept| *kept == node);
    let is_on_removed_node = |fault: &MessageFault| {
        let mut removed = (0..nodes).filter(|node| number(*node).is_none());
        removed.any(|node| [&*fault.from, &*fault.to].contains(&schedule.nodes[node].as_str()))
    };
    let step = |step: &Step| {
        let action = match &step.action {
            Scheduled::Op { worker, op } => {
                let worker = worker / nodes * kept.len() + number(worker % nodes)?;
                (worker < concurrency).then(|| Scheduled::Op { worker, op: op.clone() })?
            }
            Scheduled::Fault(Fault::Message(fault)) if is_on_removed_node(fault) => return None,
            // Nothing is left of a change of a removed node.
            Scheduled::Fault(Fault::Node(change, node)) => {
                Scheduled::Fault(Fault::Node(*change, number(*node)?))
            }
            Scheduled::Fault(fault) => Scheduled::Fault(fault.renumbered(&number)),
        };
        Some(Step { time: step.time, action })
    };
    let steps = schedule.steps.iter().filter_map(step).collect();
    let nodes = kept.iter().map(|node| schedule.nodes[*node].clone()).collect();
    Schedule { nodes, concurrency, steps, final_jumps: schedule.final_jumps.clone(), ..*schedule }
}

pub(crate) fn with_clients(schedule: &Schedule, concurrency: usize) -> Schedule {
    let mut fewer = Schedule { concurrency, ..schedule.clone() };
    for step in &mut fewer.steps {
        if let Scheduled::Op { worker, .. } = &mut step.action {
            *worker %= concurrency;
        }
    }
    fewer
}

/// Returns the schedule in which the fault at this step hits one node fewer, if it hits several.
pub(crate) fn with_fault_on_fewer(schedule: &Schedule, step: usize) -> Option<Schedule> {
    let Scheduled::Fault(fault) = &schedule.steps.get(step)?.action else { return None };
    let last = match fault {
        Fault::Kill { nodes } | Fault::Pause { nodes } if nodes.len() > 1 => *nodes.last()?,
        Fault::SetClocks { ahead_ms } if ahead_ms.len() > 1 => ahead_ms.last()?.0,
        Fault::StartOneWay { blocked: links } | Fault::StartHold { held: links } => match &links[..] {
            [_, .., (receiver, _)] => *receiver,
            [(_, senders)] if senders.len() > 1 => *senders.last()?,
            _ => return None,
        },
        _ => return None,
    };
    let fewer = fault.renumbered(&|node| (node != last).then_some(node));
    let mut schedule = schedule.clone();
    schedule.steps[step].action = Scheduled::Fault(fewer);
    Some(schedule)
}

/// Returns the schedule with the wait before a step halved, or removed if it was short. All later steps move earlier.
pub(crate) fn with_shorter_wait(schedule: &Schedule, step: usize) -> Option<Schedule> {
    let time = schedule.steps.get(step)?.time;
    let before = step.checked_sub(1).map_or(Duration::ZERO, |before| schedule.steps[before].time);
    let wait = time.checked_sub(before)?;
    if wait < MIN_WAIT {
        return None;
    }
    let less = if wait < 10 * MIN_WAIT { wait } else { wait / 2 };
    let mut schedule = schedule.clone();
    for later in &mut schedule.steps[step..] {
        move_earlier(later, less, time.saturating_sub(less));
    }
    Some(schedule)
}

/// Moves a step earlier, because the time after `since` was shortened by `less`. A step that copies a message still copies the
/// same one.
fn move_earlier(step: &mut Step, less: Duration, since: Duration) {
    if let Scheduled::Fault(Fault::Message(fault)) = &mut step.action
        && let Fate::Copy(age) = fault.fate
        && step.time.saturating_sub(age) <= since
    {
        fault.fate = Fate::Copy(age.saturating_sub(less));
    }
    step.time -= less;
}

/// Returns the schedule without the operations and faults that begin after a time.
pub(crate) fn ending_at(schedule: &Schedule, end: Duration) -> Schedule {
    let mut windows = faults(schedule);
    windows.retain(|(start, _)| schedule.steps[*start].time <= end);

    let mut shorter = with_faults(schedule, &windows);
    shorter.steps.retain(|step| step.is_fault() || step.time <= end);
    shorter.end = shorter.end.filter(|scheduled| *scheduled <= end + Duration::from_nanos(1));
    shorter
}

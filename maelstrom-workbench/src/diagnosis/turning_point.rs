//! The turning point of a failing run: the event at which the chance of failure rose most.
//!
//! To estimate the chance of failure at a time, the run is repeated up to then, and everything after is [drawn from another
//! seed](crate::timed::config::Experiment::redraw), several times. Bisection over the events of the run finds where the chance rises.
//!
//! This method needs no knowledge of the protocol. A rerun keeps the latencies and timers that are already chosen, but
//! draws pending faults and operations again. Otherwise each of them would be decided by the event before it, and that
//! event would be blamed.

use std::{collections::BTreeMap, time::Duration};

use maelstrom_check::__private::CompactSort;

use crate::{
    base::{
        history::nanos::nanos,
        journal::{Cause, Event, EventKind, summary},
    },
    diagnosis::shrink::{Effort, Failure, Rerun},
    harness::{checker::format, nemesis::FaultWindows, record::Run},
    report::findings::{CriticalEvent, TurningPoint},
    timed::config::ClusterOptions,
};

/// The number of runs that a search takes at most.
const MAX_RUNS: usize = 250;
/// The number of runs with which a chance is estimated, at least.
const MIN_SAMPLES: usize = 4;
/// The initial chance of failure from which no turning point is reported, since most runs fail and no event is to blame.
const LIKELY: f64 = 0.75;

/// The minimum rise in the chance of failure that is attributed to an event. Smaller rises can be sampling noise.
const MIN_RISE: f64 = 0.25;

/// Searches for the turning point of a failing run, which was made with these options.
///
/// Returns `None` if the run is valid, if most runs fail in the same way, or if the effort does not suffice.
pub(crate) fn turning_point(
    original: &Run,
    config: &ClusterOptions,
    effort: Effort,
    rerun: Rerun<'_>,
) -> Option<TurningPoint> {
    let failure = Failure::of(original)?;

    // Even one rerun of a long run would take the time that shrinking needs.
    let runs = usize::try_from(effort.steps / original.steps.max(1)).unwrap_or(usize::MAX);
    if runs < MIN_SAMPLES {
        return None;
    }

    let run = rerun(config.clone().with_journal(true))?;
    let mut times: Vec<Duration> = run.journal.iter().map(|event| event.time).collect();
    times.extend(
        run.history.outline().operations().iter().map(|it| run.history_start + Duration::from_nanos(it.time)),
    );
    times.retain(|time| *time >= run.history_start.max(run.setup_end.time));
    times.compact_sort();
    times.dedup();
    let runs = runs.min(effort.runs).min(MAX_RUNS).checked_sub(1)?;
    // For the beginning, each step of the bisection, and both sides of the event, which get twice as many.
    let max_samples = runs / (times.len().checked_ilog2()? as usize + 5);
    if max_samples < MIN_SAMPLES {
        return None;
    }
    let (mut low, mut high) = (0, times.len() - 1);
    // After its last event the run has failed, so that needs no runs.
    let mut chances = BTreeMap::new();
    chances.insert(times[high], Chance { failed: u32::MAX, runs: u32::MAX });

    let mut sampler = ChanceSampler { failure, config, rerun, chances, runs: 1 };
    let at_first = sampler.sample(times[low], max_samples, None);
    if at_first >= LIKELY {
        return None;
    }
    while high - low > 1 {
        let middle = low.midpoint(high);
        let threshold = sampler.chances[&times[low]].value().midpoint(sampler.chances[&times[high]].value());
        if sampler.sample(times[middle], max_samples, Some(threshold)) > threshold {
            high = middle;
        } else {
            low = middle;
        }
    }
    // The chance can also rise between two events, while a partition does not end, for example. The later one is not to blame then.
    let sides = [times[high].saturating_sub(Duration::from_nanos(1)), times[high]];
    let chances @ [before, after] = sides.map(|at| sampler.sample(at, 2 * max_samples, None));
    let time = |at: Duration| nanos(at.saturating_sub(run.history_start));
    let is_sudden = after - before > ((1.0 - at_first) / 2.0).max(MIN_RISE);
    let event = is_sudden.then(|| CriticalEvent {
        time: time(times[high]),
        text: describe(&run, times[high]),
        chances,
    });
    let curve = sampler.chances.iter().map(|(at, chance)| (time(*at), chance.value())).collect();
    Some(TurningPoint { curve, event, runs: sampler.runs })
}

/// An estimate of the chance of failure: how many of the sampled runs have failed.
#[derive(Clone, Copy, Default)]
struct Chance {
    failed: u32,
    runs: u32,
}

impl Chance {
    fn value(self) -> f64 {
        f64::from(self.failed) / f64::from(self.runs.max(1))
    }
}

struct ChanceSampler<'o> {
    failure: Failure,
    config: &'o ClusterOptions,
    rerun: Rerun<'o>,
    /// The estimated chances of failure, by the time after which the reruns use another seed.
    chances: BTreeMap<Duration, Chance>,
    runs: usize,
}

impl ChanceSampler<'_> {
    /// Estimates the chance of failure after a time with `max` runs, or fewer if it is clearly above or below a threshold.
    fn sample(&mut self, at: Duration, max: usize, threshold: Option<f64>) -> f64 {
        let mut chance = self.chances.get(&at).copied().unwrap_or_default();
        while (chance.runs as usize) < max {
            let error = 1.0 / f64::from(chance.runs).sqrt();
            if chance.runs as usize >= MIN_SAMPLES
                && threshold.is_some_and(|it| (chance.value() - it).abs() > error)
            {
                break;
            }
            self.runs += 1;

            let mut config = self.config.clone().with_journal(false);
            config.experiment.redraw = Some((at, self.runs as u64));
            // One history with many indeterminate operations could take longer to check than all runs together.
            config.experiment.quick_checks = true;
            config.experiment.is_unexplained = true;

            chance.runs += 1;
            chance.failed +=
                u32::from((self.rerun)(config).is_some_and(|run| self.failure.is_likely_in(&run)));
        }
        self.chances.insert(at, chance);
        chance.value()
    }
}

/// Describes what happened at a time of a run with a journal.
fn describe(run: &Run, time: Duration) -> String {
    if let Some(fault) = describe_fault(run, time) {
        return fault;
    }
    let events = run.journal.iter().filter(|event| event.time == time);
    // What did not arrive matters most. An arrival decides nothing: its time was drawn when the message was sent.
    let rank = |event: &&Event| match event.kind {
        EventKind::Lost | EventKind::Partitioned | EventKind::ReceiverDown => 0,
        EventKind::Send => 1,
        EventKind::Receive => 2,
    };
    let Some(event) = events.min_by_key(rank) else { return "an operation ended".to_owned() };
    if let Some(Cause::Operation(index)) = event.cause
        && let Some(operation) = run.history.position(index).map(|at| &run.history.outline().operations()[at])
    {
        let process = run.history.describe_process(operation.process);
        return format!("{process} began: {} {}", operation.f, format::value(&operation.value));
    }
    let [kind, src, dest] = summary(&event.line);
    match event.kind {
        EventKind::Send => format!("{src} sent `{kind}` to {dest}"),
        EventKind::Receive => format!("{dest} received `{kind}` from {src}"),
        EventKind::Lost => format!("`{kind}` from {src} to {dest} was dropped"),
        EventKind::Partitioned => format!("a partition stopped `{kind}` from {src} to {dest}"),
        EventKind::ReceiverDown => format!("`{kind}` from {src} arrived at {dest}, which was down"),
    }
}

/// Describes the fault that began or ended at a time, if one did, with the first message in flight on its links.
fn describe_fault(run: &Run, time: Duration) -> Option<String> {
    let at = nanos(time.saturating_sub(run.history_start));
    if let Some(event) = run.faults.changes.iter().find(|event| event.time == at) {
        return Some(event.what());
    }
    if let Some(jump) = run.faults.jumps.iter().find(|jump| jump.time == at) {
        return Some(jump.what());
    }
    if let Some(event) = run.faults.messages.iter().find(|event| event.time == at) {
        return Some(event.what());
    }

    let (before, after) = run.journal.split_at(run.journal.partition_point(|event| event.time < time));
    let last_sent = before.iter().map(|event| event.id).max();
    let in_flight: Vec<_> =
        after.iter().filter(|it| Some(it.id) <= last_sent).map(|it| summary(&it.line)).collect();
    let faults = run.fault_windows();
    let changes = faults.iter().filter_map(|FaultWindows { effect, windows }| {
        let (start, _) = windows.iter().find(|(start, end)| *start == at || *end == Some(at))?;
        let text = if *start == at { effect.beginning() } else { effect.end() };
        Some((text, in_flight.iter().find(|[_, src, dest]| effect.blocks(src, dest))))
    });
    Some(match changes.min_by_key(|(_, message)| message.is_none())? {
        (text, Some([kind, src, dest])) => {
            format!("{text}, while `{kind}` from {src} to {dest} was in flight")
        }
        (text, None) => text,
    })
}

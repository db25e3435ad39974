//! Rewrites random link faults and random latencies as explicit faults of the individual messages that they
//! have hit.
//!
//! A random fault hits the n-th message of a link. Once an operation is removed, that is another message, and the failure is
//! gone. The fault of a single message stays with its message, and can itself be removed.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    time::Duration,
};

use maelstrom_check::__private::CompactSort;

use crate::{
    base::{
        history::{Operation, Process, nanos::nanos},
        journal::{Event, EventKind, Heading},
    },
    harness::{
        nemesis::{Effect, Fate, Fault, FaultKind, LinkFaultKind, MessageFault},
        record::Run,
        schedule::{Schedule, Scheduled, Step},
        service,
    },
};

/// A message between nodes, or between a node and a service.
struct Message<'j> {
    sent: Duration,
    heading: Heading<'j>,
    /// The journal events in which the message and its copies arrived or were lost, in order.
    ends: Vec<&'j Event>,
}

/// The times at which the messages of one link and kind were sent, and at which they arrived.
#[derive(Default)]
struct Series {
    sent: Vec<Duration>,
    arrived: Vec<(Duration, u64)>,
}

/// Whether a schedule has faults that hit messages at random.
pub(super) fn has_random_faults(schedule: &Schedule) -> bool {
    schedule.steps.iter().any(|step| random_fault(step).is_some())
}

/// Returns the schedule of a run with a journal, with faults of single messages in place of those that hit at random. With
/// `fixes_latencies` every message keeps its latency, too.
pub(super) fn with_single_messages(run: &Run, fixes_latencies: bool) -> Option<Schedule> {
    let start = start_of_main_phase(run)?;
    let messages = messages(run);
    let reorderings = if fixes_latencies { vec![start..Duration::MAX] } else { reorderings(run) };
    let late = || run.faults.messages.iter().filter(|it| it.fault.fate.latency().is_some());
    let delayed: HashMap<u64, Fate> = late().map(|it| (it.id, it.fault.fate)).collect();

    // Once a hold is removed, a delay that it has caused would let other messages overtake.
    let holds = late().filter(|it| matches!(it.fault.fate, Fate::Hold { .. }));
    let held_links: HashSet<[&str; 2]> = holds.map(|it| [&*it.fault.from, &*it.fault.to]).collect();

    let mut series: HashMap<[&str; 3], Series> = HashMap::new();
    for (id, message) in &messages {
        let arrivals = message.arrivals().map(|arrival| (arrival, *id));
        series.entry(message.series()).or_default().arrived.extend(arrivals);
    }

    let mut steps = run.schedule.steps.clone();
    // The journal also has what faults of single messages did.
    steps.retain(|step| random_fault(step).is_none() && step.message_fault().is_none());
    let mut add = |time: Duration, fault| {
        steps
            .push(Step { time: time.saturating_sub(start), action: Scheduled::Fault(Fault::Message(fault)) });
    };

    for (id, message) in &messages {
        let series = series.get_mut(&message.series())?;
        let is_reordered =
            delayed.contains_key(id) || reorderings.iter().any(|window| window.contains(&message.sent));

        let [src, dest, _] = message.series();
        let is_held = held_links.contains(&[src, dest]);

        // A late message may still be in flight when a failure ends the run.
        if let Some(fate) = message.fate(is_reordered, is_held).or(delayed.get(id).copied()) {
            let (time, skip) = series.approach(message.sent);
            add(time, MessageFault { skip, ..message.fault(fate) });
        }
        series.sent.push(message.sent);

        let mut arrivals = message.arrivals();
        let Some(first) = arrivals.next() else { continue };
        for arrival in arrivals {
            let skip = series.arrivals_before(first, *id);
            add(arrival, MessageFault { skip, ..message.fault(Fate::Copy(arrival.saturating_sub(first))) });
        }
    }

    steps.compact_sort_by_key(|step| step.time);
    Some(Schedule { steps, ..run.schedule.clone() })
}

impl Message<'_> {
    fn series(&self) -> [&str; 3] {
        [&self.heading.src, &self.heading.dest, &self.heading.kind]
    }

    fn fault(&self, fate: Fate) -> MessageFault {
        let [src, dest, kind] = self.series();
        MessageFault::new(src, dest, kind, fate)
    }

    fn arrivals(&self) -> impl Iterator<Item = Duration> {
        self.ends.iter().filter(|end| end.kind == EventKind::Receive).map(|end| end.time)
    }

    /// Returns the drop or the delay that reproduces what happened to the message, apart from copies. The journal does not show
    /// which latencies a fault has changed, so every latency that it may have changed is pinned.
    fn fate(&self, is_reordered: bool, is_held: bool) -> Option<Fate> {
        let first = self.ends.first()?;
        if first.kind == EventKind::Lost {
            return Some(Fate::Drop);
        }

        let latency = self.arrivals().next().unwrap_or(first.time).saturating_sub(self.sent);
        let fate = if is_held { Fate::Hold { latency } } else { Fate::Delay(latency) };
        (is_reordered || self.ends.len() > 1).then_some(fate)
    }
}

impl Series {
    /// Returns the start time and the `skip` count of a fault that is to hit the message sent at the time `sent`.
    fn approach(&self, sent: Duration) -> (Duration, u32) {
        let earlier = self.sent.partition_point(|other| *other < sent);
        let previous = self.sent[..earlier].last().copied().unwrap_or_default();

        let skip = u32::try_from(self.sent.len() - earlier).unwrap_or(u32::MAX);
        (MessageFault::start_of_wait(sent, previous), skip)
    }

    /// Returns the number of messages that arrived at exactly this time, ahead of the message with this id.
    fn arrivals_before(&self, time: Duration, id: u64) -> u32 {
        let earlier = self.arrived.iter().filter(|other| other.0 == time && other.1 < id);
        u32::try_from(earlier.count()).unwrap_or(u32::MAX)
    }
}

/// Returns the fault of a step, if it begins or ends a fault that hits messages at random. A slow link does not count, since it
/// hits all messages.
fn random_fault(step: &Step) -> Option<&Fault> {
    let Scheduled::Fault(fault) = &step.action else { return None };
    let is_random = matches!(fault.kind(), FaultKind::Messages(kind) if kind != LinkFaultKind::Slow);

    (is_random && !matches!(fault, Fault::Message(_))).then_some(fault)
}

/// Returns the start of the main phase by the journal's clock. It is computed from the first scheduled step that enters the
/// history immediately.
fn start_of_main_phase(run: &Run) -> Option<Duration> {
    let step = run.schedule.steps.iter().find(|step| step.message_fault().is_none())?;
    let is_its_entry = |entry: &&Operation| match &step.action {
        Scheduled::Fault(fault) => entry.process == Process::Nemesis && &*entry.f == fault.name(),
        Scheduled::Op { worker, op } => entry.process == Process::Client(*worker as u64) && *entry.f == *op.f,
    };

    let entry = run.history.outline().operations().iter().find(is_its_entry)?;
    Some(run.history_start + Duration::from_nanos(entry.time.checked_sub(nanos(step.time))?))
}

/// Returns the times of the journal in which messages were reordered.
fn reorderings(run: &Run) -> Vec<std::ops::Range<Duration>> {
    let time = |ns| run.history_start + Duration::from_nanos(ns);

    let mut faults = run.fault_windows().into_iter();
    let windows =
        faults.find(|fault| fault.effect == Effect::Messages(LinkFaultKind::Reorder)).map(|it| it.windows);
    windows.into_iter().flatten().map(|(start, end)| time(start)..end.map_or(Duration::MAX, time)).collect()
}

/// Returns the messages of a run's journal by their ids, except those from or to clients.
fn messages(run: &Run) -> BTreeMap<u64, Message<'_>> {
    let services = service::all(false);
    let is_server = |name: &str| {
        run.schedule.nodes.iter().any(|node| node == name)
            || services.iter().any(|service| service.name() == name)
    };

    let mut messages = BTreeMap::new();
    for event in &run.journal {
        if event.kind == EventKind::Send {
            let heading = Heading::of(&event.line);
            if is_server(&heading.src) && is_server(&heading.dest) {
                messages.insert(event.id, Message { sent: event.time, heading, ends: Vec::new() });
            }
        } else if let Some(message) = messages.get_mut(&event.id) {
            message.ends.push(event);
        }
    }
    messages
}

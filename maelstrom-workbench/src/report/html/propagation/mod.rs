//! The propagation of values: which message brought each value to a node first, and which ones did not arrive.
//!
//! The state of a node is unknown. But where clients add integers and read lists of them, the messages that bring a value
//! contain it, at a path such as `gossip.seen[]`. So every path is tracked. A path at which there is ever a number that was
//! not added by then, or that its sender did not have yet, carries something else, such as a counter, and does not count.
//! A value that a read shows is known from then on, even if no message explains it.

mod scan;

use std::{
    collections::{HashMap, HashSet},
    ops::Range,
};

use foldhash::fast::FixedState;
use maelstrom_check::__private::CompactSort;
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use self::scan::{MAX_PATHS, Paths, ROOT, integers};
use super::{body::Line, evidence::read_values, micros, window};
use crate::{
    Value,
    base::{history::Process, journal::EventKind},
    harness::{
        checker::quantile::{self, quantile},
        record::Run,
    },
};

/// The limit on the number of tracked values multiplied by the number of participants.
const MAX_TRACKED: usize = 400_000;
const MAX_VALUES: usize = 20_000;
/// The maximum number of stopped messages with the lost value that are kept.
const MAX_STOPPED: usize = 5_000;
/// The maximum number of repeated messages that are kept for each value.
const MAX_CARRIED: usize = 60;
/// The maximum number of repeated messages that are kept for all values.
const MAX_CARRIED_IN_ALL: usize = 100_000;
/// Maelstrom's services, which nodes may use to share values.
const SERVICES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];
const PERCENTS: [usize; 5] = [0, 50, 95, 99, 100];
/// The placeholder for a message number when only a read shows that a node has a value.
const BY_READ: i64 = -1;

/// How values reached nodes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Propagation {
    /// The nodes, in order, and Maelstrom's services.
    pub participants: Vec<String>,
    /// The tracked values, in the order in which clients added them.
    pub values: Vec<PropagatedValue>,
    /// The number of all values that were added.
    pub total: usize,
    /// The nodes that these figures are about, by their numbers: the members at the end of the run.
    #[serde(default)]
    pub members: Vec<usize>,
    /// The time until half of the nodes had a value, in µs by quantile of all tracked values. A quantile is missing if too few
    /// values got that far.
    pub half: Vec<(f64, i64)>,
    /// The time until all nodes had a value, in the same form.
    pub all: Vec<(f64, i64)>,
    /// The number of values that these figures are about.
    pub tracked: usize,
    /// How many of them never reached half of the nodes.
    pub below_half: usize,
    /// How many of them never reached some node.
    pub incomplete: usize,
    /// The value that the explanation or the reader asks about.
    pub trace: Option<ValueTrace>,
}

impl Propagation {
    /// Returns the traced value.
    pub fn traced(&self) -> Option<(&PropagatedValue, &ValueTrace)> {
        let trace = self.trace.as_ref()?;
        Some((&self.values[trace.value], trace))
    }

    pub(super) fn keep(&mut self, range: Range<usize>) {
        let trace = self.trace.take().filter(|trace| range.contains(&trace.value));
        self.trace = trace.map(|trace| ValueTrace { value: trace.value - range.start, ..trace });
        self.values = self.values.drain(range).collect();
    }
}

/// How one value reached nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PropagatedValue {
    /// The value.
    pub value: i64,
    /// The index of the operation that added it.
    pub operation: usize,
    /// When it was added, in µs by the history's clock.
    pub added: i64,
    /// The participants that it reached, in the order of time: the number of the participant, the time in µs, and the number
    /// of the message that brought it, or -1 where only a read shows it.
    pub reached: Vec<(usize, i64, i64)>,
    /// The numbers of further messages with the value, such as repetitions, whatever their outcome; the first ones.
    pub carried: Vec<i64>,
}

/// The messages that should have spread a value.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ValueTrace {
    /// The position of the value in [`Propagation::values`].
    pub value: usize,
    /// The messages that would have brought it to a participant, and did not arrive: their numbers, and the participant's.
    pub stopped: Vec<(i64, usize)>,
}

#[derive(Debug)]
pub(super) struct Tracker {
    participants: Vec<String>,
    by_name: HashMap<String, usize>,
    /// When each value was added first, and its position if it is tracked.
    added: HashMap<i64, (i64, Option<usize>), FixedState>,
    /// The tracked values. How they reached the nodes is filled in only at the end.
    values: Vec<PropagatedValue>,
    tracked: usize,
    total: usize,
    paths: Paths,
    /// For each path in message bodies, whether it has been seen to carry something other than added values.
    refuted: Vec<bool>,
    /// How each participant got each value: the first message at each path, in order. Usually there is one, and a read.
    arrivals: Vec<SmallVec<Arrival, 2>>,
    /// The position of the lost value.
    lost: Option<usize>,
    /// The ids of the messages that seem to carry the lost value.
    had_lost: HashSet<u64>,
    /// The messages in `had_lost` that did not arrive, with their receivers.
    stopped: Vec<(Arrival, usize)>,
    /// The messages with each value, and the path where they have it.
    carried: Vec<Vec<(u32, i64)>>,
    carried_in_all: usize,
}

/// The outcome of a message that carries a value: the value's path in the body, the time, and the message's id.
#[derive(Clone, Copy, Debug)]
struct Arrival {
    path: u32,
    time: i64,
    id: i64,
}

impl Tracker {
    /// Returns a tracker if clients add integers and read lists. `lost` is the value to trace.
    pub(super) fn new(run: &Run, focus: Option<usize>, lost: Option<&Value>) -> Option<Self> {
        run.history.entries().find(|entry| read_values(entry).is_some())?;
        let invocations = run.history.outline().invocations().map(|(invocation, _)| invocation);
        let added = invocations.filter(|invocation| invocation.f != "read").filter_map(|invocation| {
            let (value, added) = (invocation.value.as_i64()?, micros(invocation.time));
            let (reached, carried) = (Vec::new(), Vec::new());
            Some(PropagatedValue { value, operation: invocation.index, added, reached, carried })
        });
        let all: Vec<PropagatedValue> = added.collect();
        if all.is_empty() {
            return None;
        }
        let mut participants = run.schedule.nodes.clone();
        participants.extend(SERVICES.map(str::to_owned));
        let most = (MAX_TRACKED / participants.len()).min(MAX_VALUES);
        let at = focus.map_or(0, |focus| all.partition_point(|value| value.operation < focus));
        let tracked = window(at, all.len(), most);
        let mut added = HashMap::default();
        for (k, value) in all.iter().enumerate() {
            let position = tracked.contains(&k).then(|| k - tracked.start);
            added.entry(value.value).or_insert((value.added, position));
        }
        let values = all[tracked].to_vec();
        let lost = lost.and_then(Value::as_i64).and_then(|lost| added.get(&lost));
        Some(Self {
            by_name: participants.iter().cloned().zip(0..).collect(),
            paths: Paths::new(&run.schedule.nodes),
            refuted: vec![false; MAX_PATHS],
            arrivals: vec![SmallVec::new(); values.len() * participants.len()],
            lost: lost.and_then(|(_, position)| *position),
            participants,
            added,
            carried: vec![Vec::new(); values.len()],
            carried_in_all: 0,
            tracked: values.len(),
            values,
            total: all.len(),
            had_lost: HashSet::new(),
            stopped: Vec::new(),
        })
    }

    /// Returns when the lost value was added, in µs by the history's clock.
    pub(super) fn lost_added(&self) -> Option<i64> {
        self.lost.map(|value| self.values[value].added)
    }

    /// Whether a message with a known outcome seems to have had the lost value.
    pub(super) fn had_lost(&self, id: u64) -> bool {
        self.had_lost.contains(&id)
    }

    /// Takes the outcome of a message. Times are in µs by the history's clock.
    pub(super) fn take(&mut self, kind: EventKind, id: u64, line: &Line<'_>, sent: i64, time: i64) {
        let Some(&participant) = self.by_name.get(&*line.dest) else { return };
        let mut found = Vec::new();
        let Some(of_type) = self.paths.child(ROOT, line.raw_type()) else { return };
        for (name, text) in line.fields() {
            if let Some(path) = self.paths.child(of_type, name) {
                integers(text, path, &mut self.paths, &mut |path, number| found.push((path, number)));
            }
        }
        let from = self.by_name.get(&*line.src).copied();
        for (path, number) in found {
            if self.refuted[path as usize] {
                continue;
            }
            match self.added.get(&number).copied().filter(|(added, _)| *added <= sent) {
                Some((_, None)) => {}
                Some((_, Some(value))) if from.is_none_or(|from| self.had(value, from, sent)) => {
                    let message = Arrival { path, time, id: i64::try_from(id).unwrap_or(i64::MAX) };
                    self.carry(value, message);
                    let is_lost = Some(value) == self.lost;
                    if is_lost && self.had_lost.len() < MAX_STOPPED {
                        self.had_lost.insert(id);
                    }
                    if kind == EventKind::Receive {
                        self.arrive(value, participant, message);
                    } else if is_lost && self.stopped.len() < MAX_STOPPED {
                        self.stopped.push((message, participant));
                    }
                }
                _ => self.refuted[path as usize] = true,
            }
        }
    }

    /// Returns the index in `arrivals` for a value and a participant. The entries of a participant are adjacent, since a message
    /// or a read brings many values to one participant.
    fn entry(&self, value: usize, participant: usize) -> usize {
        participant * self.tracked + value
    }

    fn had(&self, value: usize, participant: usize, time: i64) -> bool {
        self.arrivals[self.entry(value, participant)].first().is_some_and(|first| first.time <= time)
    }

    fn carry(&mut self, value: usize, message: Arrival) {
        if self.carried_in_all < MAX_CARRIED_IN_ALL && self.carried[value].len() < MAX_CARRIED {
            self.carried[value].push((message.path, message.id));
            self.carried_in_all += 1;
        }
    }

    fn arrive(&mut self, value: usize, participant: usize, message: Arrival) {
        let entry = self.entry(value, participant);
        if self.arrivals[entry].iter().all(|known| known.path != message.path) {
            self.arrivals[entry].push(message);
        }
    }

    /// Returns when a participant got a value, and by which message.
    fn reached(&self, value: usize, participant: usize) -> Option<(i64, i64)> {
        let arrivals = self.arrivals[self.entry(value, participant)].iter();
        arrivals.filter(|it| !self.refuted[it.path as usize]).map(|it| (it.time, it.id)).min()
    }

    /// Returns the propagation by all paths that carry values, and by reads.
    pub(super) fn finish(mut self, run: &Run) -> Propagation {
        self.add_reads(run);
        let mut values = std::mem::take(&mut self.values);
        for (position, value) in values.iter_mut().enumerate() {
            let reached = (0..self.participants.len()).filter_map(|participant| {
                let (time, id) = self.reached(position, participant)?;
                Some((participant, time, id))
            });
            value.reached = reached.collect();
            value.reached.compact_sort_by_key(|(participant, time, _)| (*time, *participant));
            let is_first = |id: &i64| value.reached.iter().any(|(_, _, first)| first == id);
            let carried = self.carried[position].iter().filter(|(path, _)| !self.refuted[*path as usize]);
            value.carried = carried.map(|(_, id)| *id).filter(|id| !is_first(id)).collect();
            value.carried.sort_unstable();
            value.carried.dedup();
        }
        let trace = self.lost.map(|value| {
            // A path may carry values though no message with it arrived, as in a run that was shrunk.
            let would_have_brought = |(message, participant): &&(Arrival, usize)| {
                !self.refuted[message.path as usize]
                    && self.reached(value, *participant).is_none_or(|(time, _)| time > message.time)
            };
            let stopped = self.stopped.iter().filter(would_have_brought);
            let mut stopped: Vec<_> =
                stopped.map(|(message, participant)| (message.id, *participant)).collect();
            stopped.dedup();
            ValueTrace { value, stopped }
        });

        let names = run.faults.members(&run.schedule.nodes, u64::MAX);
        let members: Vec<usize> =
            names.into_iter().filter_map(|name| self.by_name.get(name).copied()).collect();
        let nodes = members.len();

        let [half, all] = [nodes.div_ceil(2), nodes].map(|count| until(&values, &members, count));
        let below =
            |count| values.iter().filter(|value| reached_nodes(value, &members).count() < count).count();
        let (below_half, incomplete) = (below(nodes.div_ceil(2)), below(nodes));
        Propagation {
            members,
            half,
            all,
            tracked: values.len(),
            below_half,
            incomplete,
            trace,
            values,
            total: self.total,
            participants: self.participants,
        }
    }

    /// Adds the values that reads show.
    fn add_reads(&mut self, run: &Run) {
        for read in run.history.entries() {
            let (Process::Client(process), Some(list)) = (read.process, read_values(&read)) else { continue };
            let Some(node) = run.schedule.node_of(process) else { continue };
            let time = micros(read.time);
            for number in list.iter().filter_map(Value::as_i64) {
                if let Some((added, Some(value))) = self.added.get(&number).copied()
                    && added <= time
                {
                    self.arrive(value, node, Arrival { path: ROOT, time, id: BY_READ });
                }
            }
        }
    }
}

/// Returns when a value reached each of these nodes, in order of time.
fn reached_nodes(value: &PropagatedValue, members: &[usize]) -> impl Iterator<Item = i64> {
    value.reached.iter().filter(|(participant, ..)| members.contains(participant)).map(|(_, time, _)| *time)
}

/// Returns the time until `count` nodes had a value, by quantile. A value that never reached that many nodes
/// counts as infinitely slow.
fn until(values: &[PropagatedValue], members: &[usize], count: usize) -> Vec<(f64, i64)> {
    const NEVER: i64 = i64::MAX;

    let Some(before) = count.checked_sub(1) else { return Vec::new() };
    let took = |value: &PropagatedValue| {
        reached_nodes(value, members).nth(before).map_or(NEVER, |time| (time - value.added).max(0))
    };
    let mut took: Vec<i64> = values.iter().map(took).collect();
    took.sort_unstable();

    let at =
        |percent| Some((quantile::part(percent), quantile(&took, percent).filter(|took| *took != NEVER)?));
    PERCENTS.into_iter().filter_map(at).collect()
}

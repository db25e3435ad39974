//! The messages with which a story ends: one turn of a loop, or the last messages of the nodes involved in a long run.
//!
//! The operations and faults of a short run are its cause. Those of a long run mostly set the scene for a race, which only messages show.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::driver_api::RawJson;
use maelstrom_check::__private::CompactSort;
use serde_json::Value;

use super::{
    Telling,
    entry::{self, Entry, StoryTarget},
};
use crate::{
    base::{
        envelope::{Envelope, Text, parse_object},
        history::{Kind, nanos::nanos},
        journal::{Event, EventKind, is_client, message_kind, summary, without_streams},
    },
    harness::{
        checker::format,
        record::{Diagnostic, DiagnosticKind, Limit, Run},
    },
};

/// A run with more operations and steps of faults is long.
const MAX_SHORT_RUN: usize = 12;
/// The number of events before the failure that are searched.
const MAX_EVENTS: usize = 10_000;
const MAX_MESSAGES: usize = 6;
const MAX_FIELDS_CHARS: usize = 160;
/// A message that comes less often makes no loop.
const MIN_TURNS: usize = 3;

pub(super) struct Ending {
    heading: String,
    /// In the order of time.
    pub(super) messages: Vec<Entry>,
}

/// A message between nodes or services, at the end of its way.
struct Hop<'r> {
    /// In ns by the history's clock.
    time: u64,
    event: &'r Event,
    name: String,
    src: String,
    dest: String,
}

impl Ending {
    pub(super) fn lines(&self) -> Vec<String> {
        [format!("{}:", self.heading)].into_iter().chain(entry::lines(&self.messages)).collect()
    }
}

impl Run {
    /// Drops the events and the states that its story does not need.
    pub(crate) fn into_story(mut self) -> Self {
        let failure = self.problems.first().map(|problem| problem.time);
        self.states.retain(|state| Some(state.time) == failure);

        Self { journal: self.events_before_failure().to_vec(), ..self }
    }

    /// Returns the node whose step has caused a problem, if the record shows one.
    pub(crate) fn node_of_failing_step(&self, problem: &Diagnostic) -> Option<String> {
        let is_of_step = matches!(problem.kind, DiagnosticKind::Property(_) | DiagnosticKind::NodeFailure(_));
        if !is_of_step && !problem.kind.is_broken_rule() {
            return None;
        }

        let in_trace = || self.trace_steps.iter().rfind(|step| step.time == problem.time)?.node;
        let with_state = || Some(self.states.iter().rfind(|state| state.time == problem.time)?.node);
        let by_index = || self.schedule.nodes.get(in_trace().or_else(with_state)?).cloned();

        // Nodes without `Debug` have no states.
        let actor = |event: &Event| {
            let [_, src, dest] = summary(&event.line);
            let node = match event.kind {
                EventKind::Send => src,
                EventKind::Receive => dest,
                _ => return None,
            };
            self.schedule.nodes.contains(&node).then_some(node)
        };
        let in_journal = || self.journal.iter().rev().filter(|it| it.time == problem.time).find_map(actor);

        problem.failed_node.clone().or_else(by_index).or_else(in_journal)
    }

    /// `length` is the number of the run's operations and steps of faults.
    pub(super) fn ending(&self, telling: Telling, length: usize) -> Option<Ending> {
        let kind = self.problems.first().map(|problem| &problem.kind);
        let may_loop = matches!(
            kind,
            Some(
                DiagnosticKind::Liveness(_)
                    | DiagnosticKind::Traffic
                    | DiagnosticKind::Limit(Limit::ScenarioTime)
            )
        );

        // Messages are near their effect on a property. A checker may notice it much later, unless shrinking has closed the gap, and it
        // misses a lost value only in the final reads.
        let has_lost_value = self.check_results.iter().any(|(_, result)| result.evidence().value.is_some());
        let is_near = kind.is_some_and(DiagnosticKind::is_own_property)
            || telling == Telling::Shrunk && !has_lost_value;
        let needs_messages = is_near && length > MAX_SHORT_RUN;
        if !may_loop && !needs_messages {
            return None;
        }

        let hops = self.hops();
        let turn = if may_loop { self.turn_of_loop(&hops) } else { None };
        turn.or_else(|| self.last_messages(&hops).filter(|_| needs_messages))
    }

    fn events_before_failure(&self) -> &[Event] {
        let failure = self.history_start + Duration::from_nanos(self.time_of_failure());
        let end = self.journal.partition_point(|event| event.time <= failure);

        &self.journal[end.saturating_sub(MAX_EVENTS)..end]
    }

    fn hops(&self) -> Vec<Hop<'_>> {
        let ends = self.events_before_failure().iter().filter(|event| event.kind != EventKind::Send);
        let hops = ends.filter_map(|event| {
            let time = nanos(event.time.checked_sub(self.history_start)?);
            let [name, src, dest] = summary(&event.line);
            Some(Hop { time, event, name, src, dest })
        });

        hops.filter(|hop| !is_client(&hop.src) && !is_client(&hop.dest)).collect()
    }

    /// Returns the last one of each message that keeps coming after the load has ended.
    ///
    /// Timers drift and latencies vary, so turns have no fixed order. Each type on each link is therefore judged by its own rhythm.
    fn turn_of_loop<'h>(&self, hops: &'h [Hop<'h>]) -> Option<Ending> {
        let entries = self.history.outline().client_operations().map(|(_, entry)| entry);
        let (last, load): (Vec<_>, Vec<_>) =
            entries.filter(|entry| entry.kind == Kind::Invoke).partition(|entry| entry.is_final);
        let end_of_load = load.last().map_or(0, |entry| entry.time);
        let final_phase = last.first().map_or(u64::MAX, |entry| entry.time);

        let mut series: BTreeMap<[&str; 3], Vec<&Hop<'_>>> = BTreeMap::new();
        for hop in hops.iter().filter(|hop| hop.time >= end_of_load) {
            series.entry([&hop.name, &hop.src, &hop.dest]).or_default().push(hop);
        }

        let end = self.time_of_failure();
        let lasts = |hops: &[&Hop<'_>]| hops[0].time < final_phase && goes_on(hops, end);

        // One type may be an acceptance and a refusal in turn. If no content recurs, the last message stands for all.
        let mut turn: Vec<&Hop<'_>> = Vec::new();
        for hops in series.values().filter(|hops| lasts(hops)) {
            let mut alike: BTreeMap<String, Vec<&Hop<'_>>> = BTreeMap::new();
            for hop in hops {
                alike.entry(hop.gist()).or_default().push(hop);
            }
            alike.retain(|_, hops| lasts(hops));

            turn.extend(alike.values().filter_map(|hops| hops.last()));
            turn.extend(hops.last().filter(|_| alike.is_empty()));
        }
        turn.compact_sort_by_key(|hop| Reverse((hop.time, hop.event.id)));

        // The heartbeats of many links must not crowd out a rarer message, or one that its receiver ignores.
        let mut copies: BTreeMap<String, usize> = BTreeMap::new();
        for hop in &turn {
            *copies.entry(hop.gist()).or_default() += 1;
        }
        let links: BTreeSet<[&str; 2]> = turn.iter().map(|hop| [&*hop.src, &*hop.dest]).collect();

        let mut known = BTreeSet::new();
        let rank = |hop: &&'h Hop<'h>| {
            let is_answered = links.contains(&[&*hop.dest, &*hop.src]);
            ((!known.insert(hop.gist()), is_answered, copies[&hop.gist()]), *hop)
        };
        let mut ranked: Vec<_> = turn.iter().map(rank).collect();
        ranked.compact_sort_by_key(|(rank, _)| *rank);

        let mut shown: Vec<&Hop<'_>> = ranked.into_iter().map(|(_, hop)| hop).take(MAX_MESSAGES).collect();
        shown.compact_sort_by_key(|hop| Reverse((hop.time, hop.event.id)));

        let heading = match turn.len() - shown.len() {
            0 => "one turn of a loop that never ends".to_owned(),
            more => {
                format!("one turn of a loop that never ends, without {}", format::count(more, "more message"))
            }
        };
        ending_with(heading, shown, " (repeats)")
    }

    fn last_messages(&self, hops: &[Hop<'_>]) -> Option<Ending> {
        let nodes = self.involved_nodes(hops);
        let is_involved =
            |hop: &&Hop<'_>| nodes.is_empty() || nodes.contains(&hop.src) || nodes.contains(&hop.dest);

        // A message that only repeats, such as a heartbeat, is told once.
        let mut known = BTreeSet::new();
        let latest = hops.iter().rev().filter(is_involved).filter(|hop| known.insert(hop.describe()));

        let heading = match &nodes[..] {
            [] => "the last messages".to_owned(),
            nodes => format!("the last messages of {}", format::list(nodes, "and")),
        };
        ending_with(heading, latest.take(MAX_MESSAGES).collect(), "")
    }

    /// Returns the node of the failing step and the sender of its message, or else the nodes of the operations that a checker blames.
    fn involved_nodes(&self, hops: &[Hop<'_>]) -> Vec<String> {
        let mut nodes = BTreeSet::new();

        if let Some(problem) = self.problems.first() {
            let node = self.node_of_failing_step(problem).or_else(|| problem.failed_node.clone());
            let handled =
                hops.last().filter(|hop| hop.event.time == problem.time && node.as_ref() == Some(&hop.dest));

            nodes.extend(handled.map(|hop| hop.src.clone()));
            nodes.extend(node);
        } else {
            let evidence = self.check_results.iter().map(|(_, result)| result.evidence());
            nodes.extend(evidence.flat_map(|evidence| evidence.nodes(&self.history)).map(str::to_owned));
        }
        nodes.into_iter().collect()
    }
}

impl Hop<'_> {
    /// Returns what it says and what became of it, without the numbers, which may change in each turn of a loop.
    fn gist(&self) -> String {
        let fields = fields(&self.event.line).unwrap_or_default().replace(|it: char| it.is_ascii_digit(), "");
        format!("{} {fields} {:?}", self.name, self.event.kind)
    }

    /// `n0 → n1: vote {"term":3}`, as in a trace.
    fn describe(&self) -> String {
        let Self { name, src, dest, event, .. } = self;
        let fields = fields(&event.line).map_or_default(|fields| format!(" {fields}"));
        let fate = match event.kind {
            EventKind::Send | EventKind::Receive => "",
            EventKind::Lost => ", lost",
            EventKind::Partitioned => ", stopped by a partition",
            EventKind::ReceiverDown => ", while its receiver is down",
        };

        format!("{src} → {dest}: {name}{fields}{fate}")
    }
}

/// Whether a series of messages has kept its rhythm until the `end`. A retry may wait twice as long as the one before.
fn goes_on(hops: &[&Hop<'_>], end: u64) -> bool {
    let pauses = hops.windows(2).map(|pair| pair[1].time.saturating_sub(pair[0].time));
    let silence = end.saturating_sub(hops[hops.len() - 1].time);

    hops.len() >= MIN_TURNS && pauses.max().is_some_and(|longest| silence / 2 <= longest)
}

/// `hops` has the latest first, unless their times differ.
fn ending_with(heading: String, mut hops: Vec<&Hop<'_>>, mark: &str) -> Option<Ending> {
    hops.reverse();
    hops.compact_sort_by_key(|hop| hop.time);

    let entry = |hop: &Hop<'_>| {
        Entry::new(hop.time, format!("{}{mark}", hop.describe()), StoryTarget::Message(hop.event.id))
    };
    (!hops.is_empty()).then(|| Ending { heading, messages: hops.into_iter().map(entry).collect() })
}

/// Returns the fields that the sender has given a message, as JSON, if there are any.
fn fields(line: &str) -> Option<String> {
    let mut fields = parse_object(Envelope::<Text<'_>, RawJson<'_>>::parse(line)?.body.get())?;
    fields.retain(|name, _| !matches!(name.as_str(), "type" | "msg_id" | "in_reply_to"));

    let json = Value::Object(fields).to_string();
    let json = without_streams(&message_kind(line), &json).map_or(json, |own| Value::Object(own).to_string());
    (json != "{}").then(|| format::truncated(&json, MAX_FIELDS_CHARS))
}

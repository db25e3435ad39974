//! The messages of a report: counts of all, and a sample around the failure.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    hash::Hash,
    time::Duration,
};

use foldhash::fast::FixedState;
use maelstrom_check::__private::CompactSort;
use serde::{Deserialize, Serialize};

use super::{
    body::{Caption, Kept, Line},
    causality::Causality,
    evidence::Focus,
    history_time,
    message_rows::{Delivery, encode, encode_cause},
    propagation::{Propagation, Tracker},
    sample::{MessageSample, SampledMessage},
    untagged_requests::UntaggedRequests,
};
use crate::{
    base::journal::{Cause, Event, EventKind, is_client},
    harness::record::Run,
};

/// The maximum number of message types, and of pairs of nodes, that are counted separately.
const MAX_COUNTED: usize = 2_000;
/// The number of messages whose whole bodies are kept, and their size together, in bytes.
const MAX_BODIES: usize = 4_000;
const MAX_BODIES_SIZE: usize = 1_000_000;
/// The name under which message types and pairs of nodes beyond `MAX_COUNTED` are counted together.
const OTHERS: &str = "(others)";
/// The time after a lost value was added in which the messages that should have spread it are expected, in µs.
pub(super) const LOSS_TIME: i64 = 5_000_000;

/// All messages in numbers, and a sample as columns of the same length.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Messages {
    /// The number of messages that were sent.
    pub total: u64,
    /// Each type, the most frequent first.
    pub types: Vec<TypeCounts>,
    /// The number of messages by sender and receiver. All clients count as one.
    pub pairs: Vec<(String, String, u64)>,
    /// The number of messages by outcome: `received`, `lost`, `partitioned`, `gone`.
    pub ends: BTreeMap<String, u64>,
    /// The texts to which `src`, `dest`, `kind` and `text` refer.
    pub words: Vec<String>,
    /// The network's numbers of the messages, in rising order.
    pub id: Vec<u64>,
    /// When each was sent, in µs by the history's clock; negative before that begins.
    pub sent: Vec<i64>,
    /// The time until the outcome in µs, or -1.
    pub took: Vec<i64>,
    /// The outcome: 0 received, 1 lost, 2 partitioned, 3 gone (its receiver was down), 4 in flight.
    pub end: Vec<u8>,
    /// The sender.
    pub src: Vec<usize>,
    /// The receiver.
    pub dest: Vec<usize>,
    /// The [kind](crate::journal::message_kind).
    pub kind: Vec<usize>,
    /// The first fields of the body.
    pub text: Vec<usize>,
    /// What made its sender send it: the number of a message, -1 for a timer, -2 if it is unknown, -3 for an operation.
    pub cause: Vec<i64>,
    /// The number of the message that was being handled, if its handler had waited for the cause; or -1.
    pub handled: Vec<i64>,
    /// The number of the request that it answers, or -1.
    pub answers: Vec<i64>,
    /// The operation that caused it, by the index of its invocation, or -1.
    pub operation: Vec<i64>,
    /// Whole bodies as JSON, by message number: those nearest to the failure.
    pub bodies: Vec<(u64, String)>,
    /// Further outcomes of duplicated messages: the number, the outcome, and the time until then in µs.
    pub further_ends: Vec<(u64, u8, i64)>,
}

/// The number of messages of a type.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TypeCounts {
    /// The type, with the variants inside: see [`message_kind`](crate::journal::message_kind).
    pub kind: String,
    /// How many were sent.
    pub sent: u64,
    /// How many of them were sent by timers; 0 where that is unknown.
    pub by_timers: u64,
    /// How many had each outcome, in the order of [`Messages::end`]. Duplicates count as well.
    pub ends: [u64; 4],
    /// How many of those outcomes are those of duplicates.
    #[serde(default)]
    pub copies: u64,
    /// How many had no outcome when the run ended.
    #[serde(default)]
    pub in_flight: u64,
}

/// Takes the events of a journal in order, and keeps counts and a sample.
pub(super) struct Collector {
    /// When the history's clock begins.
    start: Duration,
    causality: Causality,
    untagged_requests: UntaggedRequests,
    sample: MessageSample,
    /// The operations that show the failure.
    evidence: Vec<usize>,
    out: Messages,
    types: HashMap<String, TypeCounts>,
    pairs: HashMap<[String; 2], u64>,
    /// The numbers of the messages that have no outcome yet.
    in_flight: HashSet<u64, FixedState>,
    propagation: Option<Tracker>,
}

impl Collector {
    pub(super) fn new(run: &Run, focus: &Focus) -> Self {
        let evidence = focus.evidence.operations.clone();
        let propagation = Tracker::new(run, evidence.last().copied(), focus.evidence.value.as_ref());
        let time = focus.time.map_or(i64::MIN, super::micros);
        // A lost value is explained by the messages after it was added, not by the read that misses it.
        let lost = propagation.as_ref().and_then(Tracker::lost_added);
        let time = lost.map_or(time, |added| time.min(added + LOSS_TIME));
        Self {
            start: run.history_start,
            causality: Causality::default(),
            untagged_requests: UntaggedRequests::new(run),
            sample: MessageSample::new(time),
            evidence,
            out: Messages::default(),
            types: HashMap::new(),
            pairs: HashMap::new(),
            in_flight: HashSet::default(),
            propagation,
        }
    }

    pub(super) fn take(&mut self, event: &Event) {
        let time = history_time(event.time, self.start);
        if event.kind == EventKind::Send {
            return self.sent(event, time);
        }
        let end = Delivery::after(event.kind);
        *self.out.ends.entry(end.name().to_owned()).or_default() += 1;
        let sent = self.sample.sent(event.id).unwrap_or(time);
        if let Some(line) = Line::read(&event.line) {
            let of_type = counted(&mut self.types, line.kind(), OTHERS.to_owned());
            of_type.ends[usize::from(end.code())] += 1;
            if self.in_flight.remove(&event.id) {
                of_type.in_flight = of_type.in_flight.saturating_sub(1);
            } else {
                of_type.copies += 1;
            }

            if let Some(propagation) = &mut self.propagation {
                propagation.take(event.kind, event.id, &line, sent, time);
            }
        }
        let is_pinned = is_pinned(&self.evidence, self.propagation.as_ref());
        self.sample.end(event.id, (end, time), is_pinned);
    }

    fn sent(&mut self, event: &Event, sent: i64) {
        self.out.total += 1;
        let Some(line) = Line::read(&event.line) else { return };
        let pair = line.names().map(|name| role(&name).to_owned());
        *counted(&mut self.pairs, pair, [OTHERS; 2].map(str::to_owned)) += 1;
        let of_type = counted(&mut self.types, line.kind(), OTHERS.to_owned());
        of_type.sent += 1;
        of_type.in_flight += 1;
        self.in_flight.insert(event.id);
        of_type.by_timers += u64::from(event.cause == Some(Cause::Timer));
        let Event { id, handled, .. } = *event;
        let cause = self.untagged_requests.cause(event, &line);
        let origin = self.causality.origin(event, cause, &line);
        let (ends, content) = (Vec::new(), Kept::new(&event.line, &line));
        let message = SampledMessage { id, sent, ends, content, cause, handled, origin };
        self.sample.add(message, is_pinned(&self.evidence, self.propagation.as_ref()));
    }

    pub(super) fn finish(self, run: &Run) -> (Messages, Option<Propagation>) {
        let Self { sample, mut out, types, pairs, propagation, .. } = self;
        out.types = types.into_iter().map(|(kind, counts)| TypeCounts { kind, ..counts }).collect();
        out.types.compact_sort_by(|a, b| b.sent.cmp(&a.sent).then_with(|| a.kind.cmp(&b.kind)));
        out.pairs = pairs.into_iter().map(|([src, dest], count)| (src, dest, count)).collect();
        out.pairs.compact_sort();
        let mut words = Words::default();
        let (focus, sample) = (sample.focus(), sample.finish());
        out.bodies = bodies(&sample, focus);
        for SampledMessage { id, sent, mut ends, content, cause, handled, origin } in sample {
            let Caption { names: [src, dest], kind, text } = content.into_caption();
            // A duplicated message was received if one of its copies was.
            let received = ends.iter().position(|(end, _)| *end == Delivery::Received).unwrap_or(0);
            let first = (!ends.is_empty()).then(|| ends.remove(received));
            out.further_ends.extend(ends.iter().map(|(end, time)| (id, end.code(), time - sent)));
            out.id.push(id);
            out.sent.push(sent);
            out.took.push(encode(first.map(|(_, time)| time - sent)));
            out.end.push(first.map_or(Delivery::InFlight, |(end, _)| end).code());
            out.src.push(words.number(&src));
            out.dest.push(words.number(&dest));
            out.kind.push(words.number(&kind));
            out.text.push(words.number(&text));
            out.cause.push(encode_cause(cause));
            out.handled.push(encode(handled));
            out.answers.push(encode(origin.request));
            out.operation.push(encode(origin.operation));
        }
        out.words = words.words;
        (out, propagation.map(|propagation| propagation.finish(run)))
    }
}

impl Messages {
    /// The number of messages in the sample.
    pub fn len(&self) -> usize {
        self.id.len()
    }

    /// Whether the sample is empty.
    pub fn is_empty(&self) -> bool {
        self.id.is_empty()
    }

    /// Keeps the messages at these positions, which are in order.
    pub(super) fn keep(&mut self, kept: &[usize]) {
        fn cut<T: Copy>(list: &mut Vec<T>, kept: &[usize]) {
            *list = kept.iter().map(|at| list[*at]).collect();
        }
        cut(&mut self.id, kept);
        cut(&mut self.end, kept);
        let Self { sent, took, cause, handled, answers, operation, .. } = self;
        for column in [sent, took, cause, handled, answers, operation] {
            cut(column, kept);
        }
        let mut words = Words::default();
        for list in [&mut self.src, &mut self.dest, &mut self.kind, &mut self.text] {
            cut(list, kept);
            for word in list.iter_mut() {
                *word = words.number(&self.words[*word]);
            }
        }
        self.words = words.words;
        self.further_ends.retain(|(id, ..)| self.id.binary_search(id).is_ok());
        self.bodies.retain(|(id, _)| self.id.binary_search(id).is_ok());
    }
}

/// Returns the bodies of the messages that were sent nearest to a time, in the order of their numbers.
fn bodies(sample: &[SampledMessage], focus: i64) -> Vec<(u64, String)> {
    let at = sample.partition_point(|message| message.sent <= focus);
    let start = at.saturating_sub(MAX_BODIES / 4 * 3);
    let bodies = sample.iter().skip(start).take(MAX_BODIES);
    let bodies = bodies.filter_map(|message| Some((message.id, message.content.body()?)));
    let mut size = 0;
    bodies.take_while(|(_, body)| (size += body.len(), size <= MAX_BODIES_SIZE).1).collect()
}

/// Texts, each with a number.
#[derive(Debug, Default)]
pub(super) struct Words {
    words: Vec<String>,
    numbers: HashMap<String, usize>,
}

impl Words {
    pub(super) fn number(&mut self, word: &str) -> usize {
        if let Some(number) = self.numbers.get(word) {
            return *number;
        }
        self.words.push(word.to_owned());
        self.numbers.insert(word.to_owned(), self.words.len() - 1);
        self.words.len() - 1
    }
}

/// Whether a message belongs to the failure: to an operation that shows it, or to the lost value.
fn is_pinned(evidence: &[usize], propagation: Option<&Tracker>) -> impl Fn(&SampledMessage) -> bool {
    move |message| {
        let cause = match message.cause {
            Some(Cause::Message(id)) => Some(id),
            _ => None,
        };
        let mut related =
            [Some(message.id), cause, message.handled, message.origin.request].into_iter().flatten();
        message.origin.operation.is_some_and(|operation| evidence.contains(&operation))
            || propagation.is_some_and(|propagation| related.any(|id| propagation.had_lost(id)))
    }
}

/// Returns the counts of `key`, or those of `others` if the key is new and there are already too many keys.
fn counted<K: Eq + Hash, C: Default>(counts: &mut HashMap<K, C>, key: K, others: K) -> &mut C {
    let key = if counts.len() >= MAX_COUNTED && !counts.contains_key(&key) { others } else { key };
    counts.entry(key).or_default()
}

/// Returns the name, or `clients` for that of any client.
fn role(name: &str) -> &str {
    if is_client(name) { "clients" } else { name }
}

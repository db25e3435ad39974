//! The messages that faults have hit, each with its body.
//!
//! A late message is told where it arrives, since that is the step which does the harm.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom_check::__private::CompactSort;

use super::{
    entry::{Entry, StoryTarget},
    hops::{Hop, body_after_sentence},
};
use crate::{
    base::{history::nanos::nanos, journal::EventKind},
    harness::{
        nemesis::{Fate, FaultKind, FaultSubject, LinkFaultKind, ToldFault},
        record::Run,
    },
};

/// The number of different messages up to which a story lists those that lasting faults have hit. More say only that a link was bad.
const MAX_HITS_OF_LASTING_FAULTS: usize = 4;

impl Run {
    /// Moves the entry of each delayed message to the time of its arrival, if the journal shows one by `until`. A message that
    /// holds up its link has an effect from the start, so it keeps its entry and gets a second one for its arrival.
    pub(super) fn tell_arrivals(&self, faults: &mut Vec<ToldFault<'_>>, until: u64) {
        if self.faults.messages.is_empty() {
            return;
        }

        // What has become of each message by then. A copy comes after the message itself.
        let mut fates: BTreeMap<u64, (EventKind, u64)> = BTreeMap::new();
        for event in &self.journal {
            let time = nanos(event.time.saturating_sub(self.history_start));

            if time <= until && fates.get(&event.id).is_none_or(|(kind, _)| *kind == EventKind::Send) {
                fates.insert(event.id, (event.kind, time));
            }
        }

        for position in 0..faults.len() {
            let FaultSubject::Message(event) = faults[position].subject else { continue };
            let arrival = |time| {
                let subject = FaultSubject::Message(event);
                ToldFault { time, position: 0, text: event.arrival(time), subject, hit: Vec::new() }
            };

            match (event.fault.fate, fates.get(&event.id)) {
                (Fate::Delay(_), Some(&(EventKind::Receive, time))) => faults[position] = arrival(time),
                (Fate::Hold { .. }, Some(&(EventKind::Receive, time))) => faults.push(arrival(time)),
                (Fate::Delay(_), Some((EventKind::Send, _))) => faults[position].text = event.absence(),
                _ => {}
            }
        }
        faults.compact_sort_by_key(|fault| fault.time);
    }

    /// Appends its message's body to each fault of a single message, if the journal has that message.
    pub(super) fn add_bodies(&self, faults: &mut [ToldFault<'_>]) {
        let hit = self.ids_of_hit_messages();
        let events = self.journal.iter().filter(|event| hit.contains(&event.id));
        let lines: BTreeMap<u64, &str> = events.map(|event| (event.id, &*event.line)).collect();

        for fault in faults {
            if let FaultSubject::Message(event) = fault.subject
                && let Some(line) = lines.get(&event.id)
            {
                fault.text.push_str(&body_after_sentence(line));
            }
        }
    }

    /// Returns an entry for the first occurrence of each message that a lasting fault has stopped, duplicated or reordered,
    /// unless there are many such messages.
    pub(super) fn hits_of_lasting_faults(&self) -> Vec<Entry> {
        let reordering = FaultKind::Messages(LinkFaultKind::Reorder);
        let has_reordering = self.faults.lasting.iter().any(|(_, fault)| fault.kind() == reordering);
        let single = self.ids_of_hit_messages();

        let mut in_flight: BTreeMap<[String; 2], Vec<Hop<'_>>> = BTreeMap::new();
        let mut received = BTreeSet::new();
        let mut hits = Vec::new();

        let events = self.events_before_failure().iter();
        for hop in events.filter_map(|event| self.hop(event)) {
            let Hop { time, event, .. } = hop;
            let of_link = in_flight.entry([hop.src.clone(), hop.dest.clone()]).or_default();

            let fate = match event.kind {
                EventKind::Send => {
                    of_link.push(hop);
                    continue;
                }
                EventKind::Receive if received.insert(event.id) => {
                    // Ids rise in the order of sending. Without that fault, overtaking is due to the usual latencies.
                    let earlier = of_link.extract_if(.., |sent| sent.event.id <= event.id);
                    let overtaken = earlier.filter(|sent| has_reordering && sent.event.id != event.id);
                    hits.extend(
                        overtaken.map(|sent| (Hop { time, ..sent }, "was overtaken by a later message")),
                    );
                    continue;
                }
                EventKind::Receive => "arrived again",
                EventKind::Partitioned => "was stopped by the partition",
                EventKind::ReceiverDown => "found its receiver down",
                EventKind::Lost => "was dropped",
            };
            of_link.retain(|sent| sent.event.id != event.id);
            hits.push((hop, fate));
        }

        let mut known = BTreeSet::new();
        hits.retain(|(hop, _)| !single.contains(&hop.event.id) && known.insert(hop.describe()));
        if hits.len() > MAX_HITS_OF_LASTING_FAULTS {
            return Vec::new();
        }

        let entry = |(Hop { time, event, name, src, dest }, fate)| {
            let text = format!("`{name}` from {src} to {dest} {fate}{}", body_after_sentence(&event.line));
            Entry::new(time, text, StoryTarget::Message(event.id))
        };
        hits.into_iter().map(entry).collect()
    }

    pub(super) fn ids_of_hit_messages(&self) -> BTreeSet<u64> {
        self.faults.messages.iter().map(|event| event.id).collect()
    }
}

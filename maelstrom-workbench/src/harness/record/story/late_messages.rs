//! A late message is told where it arrives, since that is the step which does the harm.

use std::collections::BTreeMap;

use maelstrom_check::__private::CompactSort;

use crate::{
    base::{history::nanos::nanos, journal::EventKind},
    harness::{
        nemesis::{Fate, FaultSubject, ToldFault},
        record::Run,
    },
};

impl Run {
    /// Moves each delay to the arrival of its message, if the journal has that by the time `until`. A message that holds up its link
    /// acts from the start, so it gets a second step.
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
}

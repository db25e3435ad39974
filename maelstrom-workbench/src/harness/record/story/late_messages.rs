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

        // A copy comes after the message itself.
        let received = self.journal.iter().rev().filter(|event| event.kind == EventKind::Receive);
        let arrivals: BTreeMap<u64, u64> =
            received.map(|event| (event.id, nanos(event.time.saturating_sub(self.history_start)))).collect();

        for position in 0..faults.len() {
            let FaultSubject::Message(event) = faults[position].subject else { continue };
            let Some(&time) = arrivals.get(&event.id).filter(|time| **time <= until) else { continue };

            let subject = FaultSubject::Message(event);
            let arrival =
                ToldFault { time, position: 0, text: event.arrival(time), subject, hit: Vec::new() };

            match event.fault.fate {
                Fate::Delay(_) => faults[position] = arrival,
                Fate::Hold { .. } => faults.push(arrival),
                Fate::Drop | Fate::Copy(_) => {}
            }
        }
        faults.compact_sort_by_key(|fault| fault.time);
    }
}

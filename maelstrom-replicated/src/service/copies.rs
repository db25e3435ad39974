//! Detects the duplicates that the network makes of a member's packets.

use std::collections::{BTreeMap, BTreeSet};

use crate::wire::Ticket;

/// The size of the deduplication window. A packet that more than this many later ones have overtaken counts
/// as lost.
const WINDOW: usize = 1024;

/// The packets seen from each start of a member. After a rollback of its disk, a later start can have a lower
/// number.
#[derive(Default)]
pub(super) struct SeenPackets(BTreeMap<u64, Window>);

#[derive(Default)]
struct Window {
    latest: BTreeSet<u64>,
    forgotten_until: Option<u64>,
}

impl SeenPackets {
    /// Records the ticket of a packet. Returns `true` only if the packet is certainly not a duplicate.
    pub(super) fn insert(&mut self, Ticket(start, count): Ticket) -> bool {
        // So a member that keeps restarting costs only a few bytes for each start.
        if !self.0.contains_key(&start) {
            self.0.values_mut().for_each(|window| window.shrink_to(0));
        }

        let window = self.0.entry(start).or_default();
        let is_new = Some(count) > window.forgotten_until && window.latest.insert(count);

        window.shrink_to(WINDOW);
        is_new
    }
}

impl Window {
    fn shrink_to(&mut self, length: usize) {
        while self.latest.len() > length {
            self.forgotten_until = self.latest.pop_first();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_packet_passes_twice_however_late_its_copy_is() {
        let mut seen = SeenPackets::default();
        let mut packets = (0..3 * WINDOW as u64).map(|count| Ticket(1, count ^ 7));

        assert!(packets.clone().all(|packet| seen.insert(packet)));
        assert!(!packets.clone().any(|packet| seen.insert(packet)));
        assert_eq!(seen.0[&1].latest.len(), WINDOW);

        assert!(seen.insert(Ticket(0, 1)), "a start on an old disk is served");
        assert!(!packets.any(|packet| seen.insert(packet)));
        assert!(seen.0[&1].latest.is_empty());
    }
}

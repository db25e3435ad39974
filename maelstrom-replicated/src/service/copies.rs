//! Tells the packets of a member from the copies that the network makes of them.

use std::collections::BTreeSet;

use crate::wire::Ticket;

/// A packet that more later ones have overtaken counts as lost.
const WINDOW: usize = 1024;

#[derive(Default)]
pub(super) struct SeenPackets {
    latest: BTreeSet<Ticket>,
    forgotten_until: Option<Ticket>,
}

impl SeenPackets {
    /// Notes a packet. Returns whether it is certainly new.
    pub(super) fn insert(&mut self, packet: Ticket) -> bool {
        let is_new = Some(packet) > self.forgotten_until && self.latest.insert(packet);

        if self.latest.len() > WINDOW {
            self.forgotten_until = self.latest.pop_first();
        }
        is_new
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
        assert!(!packets.any(|packet| seen.insert(packet)));
        assert_eq!(seen.latest.len(), WINDOW);
    }
}

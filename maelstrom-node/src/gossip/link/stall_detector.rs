//! [`StallDetector`], which counts timeouts and restarts to detect a *stalled* link: its peer may answer, but
//! changes do not get through.
//!
//! Time alone is no sign of that, since a large state takes long on any link. So only timeouts and restarts count.

use crate::gossip::state::log::Position;

/// The number of peer restarts after which a link counts as stalled. A peer that restarts once is given time
/// to catch up.
const RESTARTS_TO_STALL: u8 = 2;

/// The timeouts and peer restarts on a link since it last worked. Unlike the rest of the link's state, it
/// survives restarts of the peer.
#[derive(Clone, Copy, Hash)]
pub(super) struct StallDetector {
    /// The position of this replica at the first timeout or restart.
    position: Position,
    overdue_rounds: u8,
    restarts: u8,
    /// The incarnation that the peer had before the last restart that was counted.
    former: Option<u64>,
    is_stalled: bool,
}

impl StallDetector {
    pub(super) fn new(position: Position) -> Self {
        Self { position, overdue_rounds: 0, restarts: 0, former: None, is_stalled: false }
    }

    pub(super) fn is_stalled(self) -> bool {
        self.is_stalled
    }

    pub(super) fn note_overdue_round(&mut self, timeout_rounds: u8) {
        self.overdue_rounds = self.overdue_rounds.saturating_add(1);
        self.is_stalled |= self.overdue_rounds >= timeout_rounds;
    }

    /// Notes that a message has come from another incarnation than the last.
    pub(super) fn note_restart(&mut self, old: u64, new: u64) {
        // A late message from the previous incarnation looks like two more restarts.
        if self.former == Some(old) || self.former == Some(new) {
            return;
        }

        self.former = Some(old);
        self.restarts = self.restarts.saturating_add(1);
        self.is_stalled |= self.restarts >= RESTARTS_TO_STALL;
    }

    /// Whether the link works again: the peer has merged the state that this replica had at the first timeout or restart, and
    /// after a restart has also relayed the other nodes' states.
    pub(super) fn are_over(self, known: Position, has_relayed: bool) -> bool {
        known >= self.position && (self.restarts == 0 || has_relayed)
    }
}

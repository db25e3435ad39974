//! The options of one field, as `gossip(field(…))` gives them.

use std::time::Duration;

use maelstrom::{Error, Result};

use crate::gossip::Peers;

/// The options of one field. Generated code sets them, by the names of the annotation.
#[derive(Clone, Debug)]
pub struct Options {
    /// The name of the field, for the log.
    pub field: &'static str,
    /// The minimum interval between two batches of new deltas.
    pub interval: Duration,
    /// How long a batch waits for its acknowledgement.
    pub timeout: Duration,
    /// The gossip topology.
    pub peers: Peers,
    /// Whether only the nodes of this node's role have the state.
    pub same_role: bool,
    /// Whether the state is stored.
    pub durable: bool,
    /// The maximum size of the deltas in one message, unless it has only one delta.
    pub message_bytes: usize,
    /// The maximum memory for the log of recent deltas. If a peer lacks older deltas, the two states are
    /// reconciled instead.
    pub buffer_bytes: usize,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            field: "",
            interval: Duration::from_millis(150),
            timeout: Duration::from_secs(1),
            peers: Peers::Tree(32),
            same_role: false,
            durable: false,
            message_bytes: 64 << 10,
            buffer_bytes: 4 << 20,
        }
    }
}

impl Options {
    /// Returns the length of a *round*, the unit in which links count time. It is the longest that an
    /// acknowledgement waits to be piggybacked on a batch.
    pub(crate) fn round(&self) -> Duration {
        self.timeout / 2
    }

    /// Returns the time from the node's start until it first contacts its neighbours.
    pub(crate) fn first_round(&self) -> Duration {
        self.interval.min(self.round())
    }

    /// Returns the size up to which sending the whole state is cheaper than reconciling it.
    pub(crate) fn small_bytes(&self) -> usize {
        self.message_bytes / 256
    }

    pub(crate) fn check(&self) -> Result<()> {
        let mistake = if self.interval.is_zero() {
            "`interval` is zero"
        } else if self.round().is_zero() {
            "`timeout` is zero"
        } else if matches!(self.peers, Peers::Tree(0) | Peers::Random(0)) {
            "`peers` has the number 0, so no node would talk to another"
        } else if !(1..=MAX_MESSAGE_BYTES).contains(&self.message_bytes) {
            "`message_bytes` is not between 1 byte and 16 MiB"
        } else {
            return Ok(());
        };

        Err(Error::crash(format_args!("the gossip option {mistake}")))
    }
}

/// The upper limit of the option `message_bytes`, which is well below the longest line that a node reads.
const MAX_MESSAGE_BYTES: usize = 16 << 20;

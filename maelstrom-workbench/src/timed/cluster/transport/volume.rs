//! Measures how much of the nodes' output stays in memory until the run ends.

use std::collections::HashMap;

use crate::{Value, base::random::hash, harness::network::Address};

/// The limit of the replies to clients, and that of the values in services, in bytes.
pub(crate) const MAX_KEPT_BYTES: u64 = 512 << 20;

/// The total sizes of the replies in the history and of the values in services, measured as the sizes of their messages.
#[derive(Debug, Default)]
pub(crate) struct Volume {
    replies: u64,
    stored: u64,
    /// The size of the last value, by service and the hash of its key. The map is never iterated, so its order does not matter.
    values: HashMap<(Address, u64), u64>,
}

impl Volume {
    /// Counts a reply that the history keeps. Returns whether all of them are within the limit.
    pub(crate) fn add_reply(&mut self, bytes: usize) -> bool {
        self.replies += bytes as u64;
        self.replies <= MAX_KEPT_BYTES
    }

    /// Counts a request that may replace the value of a key. Returns whether all values are within the limit.
    pub(crate) fn add_write(&mut self, service: Address, key: &Value, bytes: usize) -> bool {
        let key = hash(key.to_string().as_bytes());
        let replaced = self.values.insert((service, key), bytes as u64).unwrap_or_default();

        self.stored = self.stored - replaced + bytes as u64;
        self.stored <= MAX_KEPT_BYTES
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: usize = 1 << 20;

    #[test]
    fn only_the_last_value_of_a_key_counts() {
        let mut volume = Volume::default();

        assert!((0..1_000).all(|_| volume.add_write(Address(5), &0.into(), MIB)));
        assert!((1..512).all(|key| volume.add_write(Address(5), &key.into(), MIB)));
        assert!(!volume.add_write(Address(6), &0.into(), 1));
    }

    #[test]
    fn all_replies_count() {
        let mut volume = Volume::default();

        assert!((0..512).all(|_| volume.add_reply(MIB)));
        assert!(!volume.add_reply(1));
    }
}

//! How members notice that they have applied different writes.
//!
//! Raft rules that out while disks keep their promises. With an old disk, a leader can lack a committed entry, and can even win the
//! same term twice, so that equal log ids name different writes. Two checks notice this before a copy is changed:
//!
//! - Each batch carries a [`Seal`] with the running checksum of all batches, and is applied only to the state that it was computed from.
//! - Members compare their [`History`] before a vote, before a snapshot, and once a second.
//!
//! A member of an earlier release drops seals and histories. So every checksum is optional, and a missing one equals any other.

use serde::{Deserialize, Serialize};

use super::{
    checksum::checksum,
    format::{Header, InstanceSummary, LogId, Raw, Seal},
};

/// The number of ended instances that a member remembers.
const MAX_ENDED: usize = 32;

#[derive(Debug, Serialize, Deserialize)]
pub struct History {
    applied: Option<LogId>,
    /// The latest instances, without a gap. All but the last have ended.
    instances: Vec<InstanceSummary>,
}

impl History {
    /// Whether neither of the two is a beginning of the other.
    pub fn contradicts(&self, other: &Self) -> bool {
        let index = |history: &Self| history.applied.map(|applied| applied.index);

        // Within one log, ids grow with their indices.
        self.applied.cmp(&other.applied) != index(self).cmp(&index(other))
            || other.instances.iter().any(|instance| self.rules_out(instance))
            || self.instances.iter().any(|instance| other.rules_out(instance))
    }

    fn rules_out(&self, other: &InstanceSummary) -> bool {
        let (Some(first), Some(applied)) = (self.instances.first(), self.applied) else { return false };
        let Some(position) = self.instances.iter().position(|own| own.begun == other.begun) else {
            return (first.begun.index..=applied.index).contains(&other.begun.index);
        };

        let own = &self.instances[position];
        let has_ended = position + 1 < self.instances.len();

        differ(own.nonce, other.nonce)
            || has_ended && other.batches > own.batches
            || own.batches == other.batches && differ(own.checksum, other.checksum)
    }
}

impl Header {
    pub fn history(&self) -> History {
        History {
            applied: self.applied,
            instances: self.ended.iter().copied().chain(self.summary()).collect(),
        }
    }

    pub(super) fn begin_instance(&mut self, at: LogId) {
        self.ended.extend(self.summary());
        self.ended.drain(..self.ended.len().saturating_sub(MAX_ENDED));

        self.begun = Some(at);
        self.batches = 0;
        self.nonce = None;
    }

    /// Returns the seal of the next batch.
    pub fn seal(&self, records: &Raw, nonce: impl FnOnce() -> u32) -> Seal {
        Seal {
            before: self.checksum,
            after: checksum(self.checksum, records),
            nonce: (self.batches == 0).then(nonce),
        }
    }

    /// Whether a batch was computed from this state, and has arrived unchanged.
    pub(super) fn fits(&self, records: &Raw, seal: Option<Seal>) -> bool {
        seal.is_none_or(|seal| {
            !differ(self.checksum, seal.before) && checksum(seal.before, records) == seal.after
        })
    }

    pub(super) fn count_batch(&mut self, seal: Option<Seal>) {
        self.batches += 1;
        self.checksum = seal.map(|seal| seal.after);
        self.nonce = self.nonce.or(seal.and_then(|seal| seal.nonce));
    }

    fn summary(&self) -> Option<InstanceSummary> {
        Some(InstanceSummary {
            begun: self.begun?,
            batches: self.batches,
            nonce: self.nonce,
            checksum: self.checksum,
        })
    }
}

fn differ(one: Option<u32>, other: Option<u32>) -> bool {
    one.zip(other).is_some_and(|(one, other)| one != other)
}

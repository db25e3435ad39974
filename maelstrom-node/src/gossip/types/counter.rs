//! [`Counter`] and [`GrowCounter`], counter CRDTs whose value is the sum of what each replica has added.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Number;

use super::nesting::{self, Claim, Effect, Nested, Nesting};
use crate::gossip::{Edit, Gossip, Merge, Replica};

/// A counter CRDT that can be incremented and decremented, like a PN-counter. It serializes as its value.
///
/// The counter keeps a separate sum for each [`Replica`] that has changed it.
#[doc(alias = "PNCounter")]
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Counter {
    shares: BTreeMap<Replica, Share>,
}

/// A grow-only counter (G-counter). It serializes as its value.
///
/// The counter keeps a separate sum for each [`Replica`] that has changed it. These sums and the value
/// saturate at `u64::MAX`.
#[doc(alias = "GCounter")]
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct GrowCounter {
    shares: BTreeMap<Replica, u64>,
}

/// The sum of one replica's changes, with their count. The count shows which of two sums is the later one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Share {
    changes: u64,
    sum: i128,
}

impl Counter {
    /// Returns the sum of all changes that this replica has seen. The result saturates at the limits of
    /// `i64`, unlike the serialized value.
    pub fn value(&self) -> i64 {
        let sum = self.sum();
        i64::try_from(sum).unwrap_or(if sum < 0 { i64::MIN } else { i64::MAX })
    }

    fn showing(sum: i128) -> Self {
        Self { shares: [(Replica::nobody(), Share { changes: 0, sum })].into() }
    }

    fn sum(&self) -> i128 {
        self.shares.values().map(|share| share.sum).fold(0, i128::saturating_add)
    }
}

impl Merge for Counter {
    /// A replica, the number of its changes, and their sum.
    type Delta = (Replica, u64, i128);

    const NESTING: Nesting<Self> = nesting::of();

    fn merge(&mut self, (replica, changes, sum): Self::Delta) -> bool {
        raise(&mut self.shares, replica, Share { changes, sum })
    }

    fn deltas(&self) -> impl Iterator<Item = Self::Delta> {
        authored(&self.shares).map(|(replica, share)| (replica.clone(), share.changes, share.sum))
    }
}

impl Nested for Counter {
    type Delta = <Self as Merge>::Delta;

    fn effect(&(_, _, sum): &Self::Delta) -> Effect {
        // The editor has no share in a view, so the sum is just what it adds.
        Effect::addition(sum)
    }

    fn show(&mut self, _delta: Self::Delta, amount: i128) -> bool {
        *self = Self::showing(self.sum().saturating_add(amount));
        true
    }

    fn hide(&mut self, _delta: &Self::Delta, _kept: usize) {
        self.shares.clear();
    }

    fn claim(&self, (author, _, sum): &mut Self::Delta) -> Claim<Self::Delta> {
        let takes_from_others = *sum < 0 && !self.shares.is_empty();
        if takes_from_others || self.shares.contains_key(author) { Claim::Once } else { Claim::None }
    }
}

impl Edit<'_, Counter> {
    /// Adds an amount, which may be negative.
    pub fn add(&mut self, amount: i64) {
        if amount == 0 {
            return;
        }

        let replica = self.replica();
        let share = self.get().and_then(|counter| counter.shares.get(&replica)).copied().unwrap_or_default();
        self.apply((replica, share.changes.saturating_add(1), share.sum.saturating_add(amount.into())));
    }
}

impl Gossip<Counter> {
    /// Adds an amount, which may be negative.
    #[track_caller]
    pub fn add(&mut self, amount: i64) {
        self.edit().add(amount);
    }
}

impl Serialize for Counter {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.sum().serialize(serializer)
    }
}

/// Reads a [copy of the content](Merge#copies-of-the-content).
impl<'de> Deserialize<'de> for Counter {
    #[expect(clippy::cast_possible_truncation, reason = "a sum beyond 64 bits is rounded")]
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // Serde has no `i128` in flattened fields and tagged enums.
        let sum = Number::deserialize(deserializer)?;
        Ok(Self::showing(sum.as_i128().unwrap_or_else(|| sum.as_f64().unwrap_or_default() as i128)))
    }
}

impl GrowCounter {
    /// Returns the sum of all changes that this replica knows.
    pub fn value(&self) -> u64 {
        self.shares.values().copied().fold(0, u64::saturating_add)
    }

    fn showing(sum: u64) -> Self {
        Self { shares: [(Replica::nobody(), sum)].into() }
    }
}

impl Merge for GrowCounter {
    /// A replica, and the sum of its changes.
    type Delta = (Replica, u64);

    const NESTING: Nesting<Self> = nesting::of();

    fn merge(&mut self, (replica, sum): Self::Delta) -> bool {
        raise(&mut self.shares, replica, sum)
    }

    fn deltas(&self) -> impl Iterator<Item = Self::Delta> {
        authored(&self.shares).map(|(replica, &sum)| (replica.clone(), sum))
    }
}

impl Nested for GrowCounter {
    type Delta = <Self as Merge>::Delta;

    fn effect(&(_, sum): &Self::Delta) -> Effect {
        Effect::addition(sum.into())
    }

    fn show(&mut self, _delta: Self::Delta, amount: i128) -> bool {
        let amount = u64::try_from(amount).unwrap_or(u64::MAX);
        *self = Self::showing(self.value().saturating_add(amount));
        true
    }

    fn hide(&mut self, _delta: &Self::Delta, _kept: usize) {
        self.shares.clear();
    }

    fn claim(&self, _delta: &mut Self::Delta) -> Claim<Self::Delta> {
        Claim::None
    }
}

impl Edit<'_, GrowCounter> {
    /// Adds an amount.
    pub fn add(&mut self, amount: u64) {
        let replica = self.replica();
        let sum = self.get().and_then(|counter| counter.shares.get(&replica)).copied().unwrap_or_default();
        self.apply((replica, sum.saturating_add(amount)));
    }
}

impl Gossip<GrowCounter> {
    /// Adds an amount.
    #[track_caller]
    pub fn add(&mut self, amount: u64) {
        self.edit().add(amount);
    }
}

impl Serialize for GrowCounter {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.value().serialize(serializer)
    }
}

/// Reads a [copy of the content](Merge#copies-of-the-content).
impl<'de> Deserialize<'de> for GrowCounter {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        u64::deserialize(deserializer).map(Self::showing)
    }
}

/// Returns the sums of real replicas. It leaves out the sum of a deserialized copy, which the original's sums
/// already include.
fn authored<S>(shares: &BTreeMap<Replica, S>) -> impl Iterator<Item = (&Replica, &S)> {
    let nobody = Replica::nobody();
    shares.iter().filter(move |(replica, _)| **replica != nobody)
}

/// Stores a replica's share of a counter if it is greater than the known share. Returns whether it was stored.
fn raise<S: Ord + Copy + Default>(shares: &mut BTreeMap<Replica, S>, replica: Replica, share: S) -> bool {
    let is_greater = share > shares.get(&replica).copied().unwrap_or_default();
    if is_greater {
        shares.insert(replica, share);
    }
    is_greater
}

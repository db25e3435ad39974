//! [`Register`], a last-write-wins register, and [`Stamp`], the hybrid logical timestamp that orders its
//! writes.

use std::{cmp::Ordering, collections::BTreeMap, fmt, time::Duration};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::DeserializeOwned};

use crate::gossip::{Edit, Gossip, Merge, Replica, merge::json::unordered_text};

/// A last-write-wins (LWW) register. It serializes as its value, or as `null` before the first write.
///
/// A write wins over all writes that its replica has seen in this register, even if its clock is behind. Among concurrent writes the wall
/// clocks decide, and then the replicas' names.
#[doc(alias = "LWWRegister", alias = "last-write-wins")]
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Register<T>(Option<(Stamp, T)>);

/// The timestamp of a write, which gives all writes a total order. Made by [`Edit::stamp_after`].
///
/// A stamp is a reading of a hybrid logical clock (Kulkarni and others, 2014), whose logical part is counted
/// in further microseconds.
#[doc(alias = "HLC", alias = "hybrid logical clock")]
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Stamp {
    unix_micros: u64,
    replica: Replica,
}

impl<T> Register<T> {
    /// Returns the value, unless none has been written.
    pub fn get(&self) -> Option<&T> {
        self.0.as_ref().map(|(_, value)| value)
    }

    /// Returns the stamp of the value.
    pub fn stamp(&self) -> Option<&Stamp> {
        self.0.as_ref().map(|(stamp, _)| stamp)
    }
}

impl<T> Default for Register<T> {
    fn default() -> Self {
        Self(None)
    }
}

impl<T: PartialEq + Clone + Serialize + DeserializeOwned + 'static> Merge for Register<T> {
    type Delta = (Stamp, T);

    fn merge(&mut self, write: Self::Delta) -> bool {
        let is_later = self.0.as_ref().is_none_or(|present| is_later(&write, present));
        if is_later {
            self.0 = Some(write);
        }
        is_later
    }

    fn deltas(&self) -> impl Iterator<Item = Self::Delta> {
        self.0.iter().cloned()
    }
}

impl<T: Serialize> Serialize for Register<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.get().serialize(serializer)
    }
}

/// Reads a [copy of the content](Merge#copies-of-the-content).
impl<'de, T: Deserialize<'de>> Deserialize<'de> for Register<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let stamp = Stamp { unix_micros: 0, replica: Replica::nobody() };
        Ok(Self(Option::deserialize(deserializer)?.map(|value| (stamp, value))))
    }
}

impl<T: PartialEq + Clone + Serialize + DeserializeOwned + 'static> Edit<'_, Register<T>> {
    /// Writes a value.
    pub fn set(&mut self, value: T) {
        let stamp = self.stamp_after(self.get().and_then(Register::stamp));
        self.set_at(stamp, value);
    }

    /// Writes a value with a stamp that other registers may share. Returns whether it wins over the current
    /// value.
    ///
    /// If one register gets two values with the same stamp, the one with the greater JSON text wins.
    pub fn set_at(&mut self, stamp: Stamp, value: T) -> bool {
        self.apply((stamp, value))
    }
}

impl<T: PartialEq + Clone + Serialize + DeserializeOwned + 'static> Gossip<Register<T>> {
    /// Writes a value.
    #[track_caller]
    pub fn set(&mut self, value: T) {
        self.edit().set(value);
    }

    /// Writes a value with a stamp that other registers may share, as [`Edit::set_at`] does.
    #[track_caller]
    pub fn set_at(&mut self, stamp: Stamp, value: T) -> bool {
        self.edit().set_at(stamp, value)
    }
}

impl<K, T> Edit<'_, BTreeMap<K, Register<T>>>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    T: PartialEq + Clone + Serialize + DeserializeOwned + 'static,
{
    /// Writes several registers with one stamp, and returns that stamp. So if two such calls conflict, the
    /// same call wins in all registers that both write.
    ///
    /// The stamp is later than the current stamps of these registers, and than the stamps in `after`, such as
    /// those of the values that a transaction has read. If a key has several values, the last one counts.
    pub fn set_all(
        &mut self,
        writes: impl IntoIterator<Item = (K, T)>,
        after: impl IntoIterator<Item = Stamp>,
    ) -> Stamp {
        let mut last_writes = BTreeMap::new();
        last_writes.extend(writes);

        let latest_given = after.into_iter().max();
        let overwritten = last_writes.keys().filter_map(|key| self.get()?.get(key)?.stamp());
        let stamp = self.stamp_after(overwritten.chain(&latest_given));

        // If one write is refused, none of the others may stay.
        if self.is_partial() {
            for (key, value) in &last_writes {
                self.check_write((key.clone(), (stamp.clone(), value.clone())));
            }
        }

        for (key, value) in last_writes {
            self.apply((key, (stamp.clone(), value)));
        }
        stamp
    }
}

impl<K, T> Gossip<BTreeMap<K, Register<T>>>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    T: PartialEq + Clone + Serialize + DeserializeOwned + 'static,
{
    /// Writes several registers with one stamp, as [`Edit::set_all`] does.
    #[track_caller]
    pub fn set_all(
        &mut self,
        writes: impl IntoIterator<Item = (K, T)>,
        after: impl IntoIterator<Item = Stamp>,
    ) -> Stamp {
        self.edit().set_all(writes, after)
    }
}

impl<T: Merge> Edit<'_, T> {
    /// Returns a stamp of this replica that is later than the given ones, and not before its wall clock.
    pub fn stamp_after<'s>(&self, earlier: impl IntoIterator<Item = &'s Stamp>) -> Stamp {
        let now = u64::try_from(self.unix_time().as_micros()).unwrap_or(u64::MAX);
        let unix_micros =
            earlier.into_iter().map(|stamp| stamp.unix_micros.saturating_add(1)).fold(now, u64::max);
        Stamp { unix_micros, replica: self.replica() }
    }
}

impl Stamp {
    /// Returns the stamp's time since the Unix epoch. It is ahead of the writer's clock if the writer had
    /// seen a later stamp.
    pub fn unix_time(&self) -> Duration {
        Duration::from_micros(self.unix_micros)
    }

    /// Returns the replica that made the write.
    pub fn replica(&self) -> &Replica {
        &self.replica
    }
}

/// Formats the stamp as `1500@n1#7`, with the time in microseconds.
impl fmt::Debug for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{:?}", self.unix_micros, self.replica)
    }
}

impl Serialize for Stamp {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (self.unix_micros, &self.replica).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Stamp {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (unix_micros, replica) = Deserialize::deserialize(deserializer)?;
        Ok(Self { unix_micros, replica })
    }
}

fn is_later<T: PartialEq + Serialize + DeserializeOwned>(
    (stamp, value): &(Stamp, T),
    (other_stamp, other): &(Stamp, T),
) -> bool {
    match stamp.cmp(other_stamp) {
        // Values need not be `Ord`, yet all replicas have to choose the same one.
        Ordering::Equal => value != other && rank(value) > rank(other),
        order => order.is_gt(),
    }
}

/// Returns the text by which values with the same stamp are compared. It is the same at all replicas.
///
/// Stored registers were merged by their plain JSON, so only a value without a fixed order, such as a `HashSet`, is sorted.
fn rank<T: Serialize + DeserializeOwned>(value: &T) -> String {
    /// The number of copies that are compared to detect a value without a fixed order. A set of two elements
    /// keeps its order in every second copy.
    const COPIES: usize = 40;

    let encode = |value: &T| serde_json::to_string(value).unwrap_or_default();
    let text = encode(value);
    let varies = (0..COPIES).any(|_| serde_json::from_str(&text).is_ok_and(|copy| encode(&copy) != text));

    if varies { unordered_text(value) } else { text }
}

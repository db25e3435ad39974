//! The runtime's interface to a [`DurableTimers`] field: loads, saves and reverts it, and takes the timers
//! that are due.

use std::{
    any::Any,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::{Clock, Deadline, DurableTimers};
use crate::{
    base::error::Result,
    node::durable::{
        field::{Field, MapField},
        tag::Tag,
    },
    storage::{FieldRecords, Json, Key},
};

/// A [`DurableTimers`] with any type of keys.
pub trait TimerField {
    /// Returns when the first timer of a clock is due.
    fn first_deadline(&self, clock: Clock) -> Option<Deadline>;

    /// Returns the timers of a clock that are due, in their order.
    fn due(&self, clock: Clock, is_due: &dyn Fn(Deadline) -> bool) -> Vec<(Deadline, Box<dyn TimerKey>)>;

    /// Returns when a timer fires and how often its event has failed, if it is pending.
    fn next_attempt(&self, key: &dyn Any) -> Option<Retry>;

    fn stored_deadline(&self, key: &dyn Any) -> Option<Deadline>;

    fn first_key(&self) -> Option<Box<dyn TimerKey>>;

    fn remove(&mut self, key: &dyn Any);

    /// Sets a timer unless it is pending. Returns whether it has done so.
    fn put_back(&mut self, key: &dyn Any, deadline: Deadline) -> bool;

    /// Lets a timer fire later than its stored deadline, if it is pending.
    fn postpone(&mut self, key: &dyn Any, retry: Retry, is_atomic: bool);

    /// Returns the number of timers that wait for a retry, and the keys of the first few.
    fn retried(&self, max_keys: usize) -> (usize, Vec<Json>);

    /// Returns all timers, in the order of their keys.
    fn list(&self) -> Vec<(Deadline, Option<Retry>)>;
}

/// The key of a timer, of any type.
pub trait TimerKey: Any {
    fn duplicate(&self) -> Box<dyn TimerKey>;

    fn json(&self) -> Option<Json>;
}

/// The next attempt of a timer whose event has failed. It is not stored.
#[derive(Clone, Copy, Debug)]
pub struct Retry {
    pub(super) deadline: Deadline,
    pub(super) failures: u32,
}

/// The timers in the order in which they fire.
#[derive(Clone)]
pub(super) struct Queues<K> {
    by_clock: [BTreeSet<(u64, K)>; 2],
    retries: BTreeMap<K, Retry>,
    /// Whether the node is atomic. A change of a timer ends its retries, but in an atomic node only once the
    /// change is saved, since its handler may be undone.
    is_atomic: bool,
}

impl<K> Queues<K> {
    pub(super) fn new() -> Self {
        Self { by_clock: [BTreeSet::new(), BTreeSet::new()], retries: BTreeMap::new(), is_atomic: false }
    }
}

impl<K: Ord> Queues<K> {
    pub(super) fn insert(&mut self, key: K, stored: Deadline) {
        let deadline = self.next_attempt(&key, stored);
        self.by_clock[deadline.clock as usize].insert((deadline.nanos, key));
    }

    /// Removes a timer from its queue, because it was cancelled or replaced, or is firing.
    pub(super) fn end(&mut self, key: K, stored: Deadline) {
        let deadline = self.next_attempt(&key, stored);
        if !self.is_atomic {
            self.retries.remove(&key);
        }

        self.by_clock[deadline.clock as usize].remove(&(deadline.nanos, key));
    }

    fn remove(&mut self, key: K, stored: Deadline) {
        let deadline = self.next_attempt(&key, stored);
        self.by_clock[deadline.clock as usize].remove(&(deadline.nanos, key));
    }

    fn next_attempt(&self, key: &K, stored: Deadline) -> Deadline {
        self.retries.get(key).map_or(stored, |retry| retry.deadline)
    }
}

impl<K: Key> DurableTimers<K> {
    /// Calls `change`, which may alter the deadlines or the retries of the timers in `keys`, and updates the queues to match. If
    /// `keys` is `None`, it may alter any timer.
    fn requeue<R>(&mut self, keys: Option<&[K]>, change: impl FnOnce(&mut Self) -> R) -> R {
        for (key, deadline) in self.pending_among(keys) {
            self.queues.remove(key, deadline);
        }

        let result = change(self);

        for (key, deadline) in self.pending_among(keys) {
            self.queues.insert(key, deadline);
        }
        result
    }

    fn pending_among(&self, keys: Option<&[K]>) -> Vec<(K, Deadline)> {
        let owned = |(key, deadline): (&K, &Deadline)| (key.clone(), *deadline);

        match keys {
            Some(keys) => {
                keys.iter().filter_map(|key| self.deadlines.get_key_value(key)).map(owned).collect()
            }
            None => self.deadlines.iter().map(owned).collect(),
        }
    }

    fn end_retries_of_touched(&mut self) {
        let all = || self.queues.retries.keys().cloned().collect();
        let keys = self.deadlines.changes.touched_keys().unwrap_or_else(all);

        self.requeue(Some(&keys), |timers| {
            for key in &keys {
                timers.queues.retries.remove(key);
            }
        });
    }
}

impl<K: Key> Field for DurableTimers<K> {
    fn tag(&mut self) -> &mut Tag {
        self.deadlines.tag()
    }

    fn load(&mut self, value: &Json, records: &FieldRecords<'_>) -> Result<()> {
        self.requeue(None, |timers| timers.deadlines.load(value, records))
    }

    fn is_blank(&self) -> bool {
        self.deadlines.is_blank()
    }

    fn touch_all(&mut self) {
        self.deadlines.touch_all();
    }

    fn save(&mut self, records: &FieldRecords<'_>) -> Result<()> {
        if self.queues.is_atomic && !self.queues.retries.is_empty() {
            self.end_retries_of_touched();
        }
        self.deadlines.save(records)
    }

    fn revert(&mut self, saved: &[&str], records: &FieldRecords<'_>) -> Result<()> {
        let mut keys = self.deadlines.changes.touched_keys();
        if let Some(keys) = &mut keys {
            keys.extend(saved.iter().filter_map(|place| records.key_at(place).ok()));
        }

        self.requeue(keys.as_deref(), |timers| timers.deadlines.revert(saved, records))
    }

    fn as_map(&mut self) -> Option<&mut dyn MapField> {
        Some(self)
    }

    fn as_timers(&mut self) -> Option<&mut dyn TimerField> {
        Some(self)
    }
}

impl<K: Key> MapField for DurableTimers<K> {
    fn begin_loading(&mut self) {
        self.deadlines.begin_loading();
        self.queues = Queues::new();
    }

    fn load_entry(&mut self, place: &Arc<str>, value: &Json, records: &FieldRecords<'_>) -> Result<()> {
        self.deadlines.load_entry(place, value, records)?;
        self.queues.insert(records.key_at(place)?, value.read()?);
        Ok(())
    }
}

impl<K: Key> TimerField for DurableTimers<K> {
    fn first_deadline(&self, clock: Clock) -> Option<Deadline> {
        let (nanos, _) = self.queues.by_clock[clock as usize].first()?;
        Some(Deadline { clock, nanos: *nanos }).filter(|deadline| !deadline.is_never())
    }

    fn due(&self, clock: Clock, is_due: &dyn Fn(Deadline) -> bool) -> Vec<(Deadline, Box<dyn TimerKey>)> {
        self.queues.by_clock[clock as usize]
            .iter()
            .map(|(nanos, key)| (Deadline { clock, nanos: *nanos }, key))
            .take_while(|(deadline, _)| is_due(*deadline))
            .map(|(deadline, key)| (deadline, key.duplicate()))
            .collect()
    }

    fn next_attempt(&self, key: &dyn Any) -> Option<Retry> {
        let key = typed::<K>(key);
        let first = Retry { deadline: *self.deadlines.get(key)?, failures: 0 };

        Some(self.queues.retries.get(key).copied().unwrap_or(first))
    }

    fn stored_deadline(&self, key: &dyn Any) -> Option<Deadline> {
        self.deadlines.get(typed::<K>(key)).copied()
    }

    fn first_key(&self) -> Option<Box<dyn TimerKey>> {
        self.deadlines.keys().next().map(TimerKey::duplicate)
    }

    fn remove(&mut self, key: &dyn Any) {
        self.cancel(typed::<K>(key));
    }

    fn put_back(&mut self, key: &dyn Any, deadline: Deadline) -> bool {
        let key = typed::<K>(key);
        if self.is_pending(key) {
            return false;
        }

        self.set(key.clone(), deadline);
        true
    }

    fn postpone(&mut self, key: &dyn Any, retry: Retry, is_atomic: bool) {
        let key = typed::<K>(key);
        self.queues.is_atomic = is_atomic;

        if self.is_pending(key) {
            self.requeue(Some(std::slice::from_ref(key)), |timers| {
                timers.queues.retries.insert(key.clone(), retry)
            });
        }
    }

    fn retried(&self, max_keys: usize) -> (usize, Vec<Json>) {
        let retries = &self.queues.retries;
        (retries.len(), retries.keys().take(max_keys).filter_map(TimerKey::json).collect())
    }

    fn list(&self) -> Vec<(Deadline, Option<Retry>)> {
        self.deadlines
            .iter()
            .map(|(key, deadline)| (*deadline, self.queues.retries.get(key).copied()))
            .collect()
    }
}

impl<K: Key> TimerKey for K {
    fn duplicate(&self) -> Box<dyn TimerKey> {
        Box::new(self.clone())
    }

    fn json(&self) -> Option<Json> {
        Json::of(self).ok()
    }
}

fn typed<K: Key>(key: &dyn Any) -> &K {
    key.downcast_ref().expect("the key comes from this field")
}

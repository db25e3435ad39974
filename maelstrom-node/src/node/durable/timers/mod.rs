//! [`DurableTimers`] and its public methods.
//!
//! The field is a durable map of deadlines (`deadline.rs`), so undoing and replicating it need nothing new. `field.rs` keeps these in the
//! order in which they are due. `schedule.rs` tells the engine when that is, by the wall clock or the `running_time.rs`.

mod deadline;
mod field;
mod running_time;
mod schedule;
mod text;
mod wall_clock;

use std::{
    borrow::Borrow,
    collections::BTreeMap,
    hash::{Hash, Hasher},
    time::Duration,
};

use self::{
    deadline::{Clock, Deadline},
    field::Queues,
};
pub(super) use self::{
    field::TimerField,
    running_time::{CLOCK, read_running_time},
    schedule::Schedule,
};
pub(crate) use self::{
    schedule::{DueTimer, FieldId, UPKEEP_INTERVAL},
    text::without_running_times,
    wall_clock::WallClockScope,
};
use super::{DurableMap, map_records::Changes, tag::Tag};
use crate::node::{context::Context, definition::Node};

/// Persistent timers, which survive a restart and a failover. There is at most one timer for each key.
///
/// List the field as `durable(leases(on_due = expire))`, where `expire` is a synchronous `#[event]` that takes the key.
///
/// ```
/// use std::time::Duration;
/// use maelstrom::{Context, DurableMap, DurableTimers, testing::TestNode};
///
/// #[derive(Default)]
/// struct Cache {
///     values: DurableMap<String, u64>,
///     expiries: DurableTimers<String>,
/// }
///
/// #[maelstrom::node(atomic, durable(values, expiries(on_due = expire)))]
/// impl Cache {
///     #[rpc]
///     fn put(&mut self, ctx: &Context<Self>, key: String, value: u64) {
///         self.values.insert(key.clone(), value);
///         self.expiries.after(ctx, key, Duration::from_secs(60));
///     }
///
///     #[event]
///     fn expire(&mut self, key: String) {
///         self.values.remove(&key);
///     }
/// }
///
/// let mut node = TestNode::<Cache>::new("n1", ["n1"]);
/// node.run(async |cache| cache.put("tea".into(), 3).await)?;
/// node.restart();
/// node.advance(Duration::from_secs(60));
/// assert!(node.state().values.is_empty());
/// # Ok::<(), maelstrom::Error>(())
/// ```
///
/// A timer fires once: its removal is stored together with what its event writes. If the event returns an error or panics, the timer stays.
/// The event is retried after 1 s, 2 s, 4 s and so on, up to every 64 s. After a restart, it is retried at once.
///
/// An [`atomic`](crate::annotations::block::node::atomic) node undoes the failed event. Any other node keeps
/// what the event has done, so the event should fail before its first change. If the failed event has set its
/// own timer again, the new time applies.
///
/// Timers for the same time fire in the order of their keys. After every 256 timers, the node stores its writes and reads its input, so
/// that requests are not starved.
#[derive(Clone)]
pub struct DurableTimers<K> {
    deadlines: DurableMap<K, Deadline>,
    queues: Queues<K>,
}

impl<K> DurableTimers<K> {
    /// Returns an empty set of timers.
    pub fn new() -> Self {
        let deadlines = DurableMap { entries: BTreeMap::new(), changes: Changes::new(Tag::new::<Self>()) };
        Self { deadlines, queues: Queues::new() }
    }

    /// Returns the keys of the pending timers, in the order of the keys.
    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + ExactSizeIterator {
        self.deadlines.keys()
    }

    /// Returns the number of pending timers.
    pub fn len(&self) -> usize {
        self.deadlines.len()
    }

    /// Returns whether no timer is pending.
    pub fn is_empty(&self) -> bool {
        self.deadlines.is_empty()
    }

    /// Returns the timers as `Debug` shows them. The running time is left out, or the model checker would
    /// never see the same state twice.
    fn shown(&self) -> impl Iterator<Item = (&K, Shown)> {
        self.deadlines.iter().map(|(key, deadline)| match deadline.clock {
            Clock::Running => (key, Shown::After),
            Clock::Wall => (key, Shown::At(deadline.time())),
        })
    }
}

#[derive(Debug, Hash)]
enum Shown {
    After,
    At(Duration),
}

impl<K: Ord + Clone> DurableTimers<K> {
    /// Sets or replaces the timer of a key, to fire after `delay`. The timer never fires early, whatever the
    /// wall clocks say.
    ///
    /// Only time in which the node runs counts, so downtime extends the delay. While such a timer is pending, the node regularly stores how
    /// long it has run, at intervals that double from 1 ms to 10 s. The running time since the last of these writes is lost at a restart.
    /// So each restart makes the timer later by at most 10 s, and by at most half of the time for which the node has run, if that was over
    /// 1 ms.
    pub fn after<N: Node>(&mut self, ctx: &Context<N>, key: K, delay: Duration) {
        let (runtime, replaced) = (ctx.runtime(), self.deadlines.get(&key).copied());

        self.set(key, ctx.any.whole().durable.schedule.deadline_after(runtime, delay, replaced));
    }

    /// Sets or replaces the timer of a key, for a time since the Unix epoch.
    ///
    /// The timer follows the [wall clock](Context::unix_time) of whichever machine currently runs the node,
    /// and notices a jump of that clock within 10 s.
    ///
    /// A time in the past is due at once. If a timer's event sets such a time, the other timers that are already due fire first.
    ///
    /// # Panics
    /// If the time is above zero and before 1980, while the node's clock is past 1999. Such a time is almost
    /// certainly a delay, which belongs in [`after`](Self::after), or has the wrong unit. Validate a time
    /// that comes from a client.
    #[track_caller]
    pub fn at(&mut self, key: K, unix_time: Duration) {
        wall_clock::refuse_delay(unix_time);
        self.set(key, Deadline::new(Clock::Wall, unix_time));
    }

    /// Cancels the timer of a key. Returns whether it was pending.
    pub fn cancel<Q: Ord + ?Sized>(&mut self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        let Some((key, deadline)) = self.deadlines.remove_entry(key) else { return false };

        self.queues.end(key, deadline);
        true
    }

    /// Returns whether the timer of a key is pending. While its own event runs, a timer is no longer pending.
    pub fn is_pending<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.deadlines.contains_key(key)
    }

    fn set(&mut self, key: K, deadline: Deadline) {
        self.cancel(&key);
        self.deadlines.insert(key.clone(), deadline);
        self.queues.insert(key, deadline);
    }
}

impl<K> Default for DurableTimers<K> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K: PartialEq> PartialEq for DurableTimers<K> {
    fn eq(&self, other: &Self) -> bool {
        self.deadlines == other.deadlines
    }
}

impl<K: Eq> Eq for DurableTimers<K> {}

impl<K: Hash> Hash for DurableTimers<K> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.deadlines.len().hash(hasher);
        self.shown().for_each(|timer| timer.hash(hasher));
    }
}

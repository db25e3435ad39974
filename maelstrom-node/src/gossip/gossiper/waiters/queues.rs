//! [`Queues`], which holds waiters in FIFO queues, so that a step examines only the ends of each queue,
//! however many waiters there are.

use std::collections::{BTreeMap, VecDeque};

/// A waiter that can be cancelled without notifying its queue.
pub(crate) trait Cancellable {
    fn is_cancelled(&self) -> bool;
}

/// FIFO queues of waiters, one for each kind `K`. A waiter never becomes ready before an earlier waiter of the same kind.
pub(crate) struct Queues<K, W> {
    /// The queue of each kind. No queue is empty. Each waiter is paired with its arrival number.
    by_kind: BTreeMap<K, VecDeque<(u64, W)>>,
    arrivals: u64,
    /// The number of arrivals at which all cancelled waiters are dropped. The queues at most double until then.
    next_sweep: u64,
}

impl<K: Ord, W: Cancellable> Queues<K, W> {
    pub(crate) fn is_empty(&self) -> bool {
        self.by_kind.is_empty()
    }

    pub(crate) fn push(&mut self, kind: K, waiter: W) {
        if self.arrivals >= self.next_sweep {
            self.sweep();
        }

        self.by_kind.entry(kind).or_default().push_back((self.arrivals, waiter));
        self.arrivals += 1;
    }

    /// Returns the last waiter of each kind that was not cancelled at the last [`take_ready`](Self::take_ready).
    pub(crate) fn last_of_each(&self) -> impl Iterator<Item = &W> {
        self.by_kind.values().filter_map(VecDeque::back).map(|(_, waiter)| waiter)
    }

    /// Removes the waiters that have an outcome, and returns them in the order of their arrival.
    pub(crate) fn take_ready<R>(&mut self, outcome: impl Fn(&W) -> Option<R>) -> Vec<(W, R)> {
        let mut ready = BTreeMap::new();

        self.by_kind.retain(|_, queue| {
            while let Some(result) = queue.front().and_then(|(_, waiter)| outcome(waiter)) {
                let (arrival, waiter) = queue.pop_front().expect("it has a front");
                ready.insert(arrival, (waiter, result));
            }
            while queue.back().is_some_and(|(_, waiter)| waiter.is_cancelled()) {
                queue.pop_back();
            }
            !queue.is_empty()
        });
        ready.into_values().collect()
    }

    /// Returns the waiters that still have an effect, in the order of their arrival.
    pub(crate) fn in_effect(&self) -> Vec<&W> {
        let mut waiters = BTreeMap::new();

        for queue in self.by_kind.values() {
            let live = queue.iter().filter(|(_, waiter)| !waiter.is_cancelled());
            waiters.extend(live.chain(queue.back()).map(|(arrival, waiter)| (arrival, waiter)));
        }
        waiters.into_values().collect()
    }

    fn sweep(&mut self) {
        self.by_kind.retain(|_, queue| {
            queue.retain(|(_, waiter)| !waiter.is_cancelled());
            !queue.is_empty()
        });

        let left: usize = self.by_kind.values().map(VecDeque::len).sum();
        self.next_sweep = self.arrivals + left as u64;
    }
}

impl<K, W> Default for Queues<K, W> {
    fn default() -> Self {
        Self { by_kind: BTreeMap::new(), arrivals: 0, next_sweep: 0 }
    }
}

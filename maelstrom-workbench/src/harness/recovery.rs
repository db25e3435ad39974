//! The end of a test: faults stop, the cluster has time to recover, and final operations read what is left.

use std::{collections::BTreeMap, ops::Range, time::Duration};

use crate::{
    base::{
        history::{History, Operation},
        random::{Stream, Streams},
    },
    harness::workload::{FinalGenerator, Op, Workload},
};

/// The default time for the cluster to recover before liveness is checked and final operations begin.
pub(crate) const RECOVERY_TIME: Duration = Duration::from_secs(10);

/// The number of mean latencies that a reply may take, besides the time to recover, before its node counts as silent.
pub(crate) const MAX_HOPS_OF_REPLY: u32 = 100;

/// The length of the final phase, unless a test of `kafka` lets its clients wait longer. Later operations are not begun.
pub const FINAL_PHASE_LIMIT: Duration = Duration::from_secs(10);

/// The final operations of all workers, in the order in which they are due.
pub(crate) struct FinalOperations {
    generator: Box<dyn FinalGenerator>,
    random: Stream,
    end: Duration,
    /// The time at which each worker's last operation was due.
    last_due: Vec<Duration>,
    /// The next operation of each idle worker.
    next: BTreeMap<usize, FinalOperation>,
    /// The rank of each worker among those that are due at the same time.
    ranks: Vec<usize>,
}

pub(crate) struct FinalOperation {
    pub(crate) worker: usize,
    pub(crate) op: Op,
    due: Duration,
}

/// Whether a workload has final operations after this history, so that the cluster has to recover.
pub(crate) fn has_final_operations(workload: &dyn Workload, history: &History) -> bool {
    workload.final_generator(history).is_some()
}

impl FinalOperations {
    /// Begins the final phase, which has this time. Returns `None` if the workload has none.
    pub(crate) fn begin(
        workload: &dyn Workload,
        history: &History,
        workers: usize,
        streams: Streams,
        Range { start: now, end }: Range<Duration>,
    ) -> Option<Self> {
        let generator = workload.final_generator(history)?;

        let mut random = streams.stream("operations.final");
        let mut ranks: Vec<usize> = (0..workers).collect();
        random.shuffle(&mut ranks);

        let last_due = vec![now; workers];
        let mut operations = Self { generator, random, end, last_due, next: BTreeMap::new(), ranks };
        for worker in 0..workers {
            operations.plan(worker, now);
        }
        Some(operations)
    }

    /// The time at which the next operation is due.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.next.values().map(|next| next.due).min()
    }

    /// Removes the next operation that is due.
    pub(crate) fn take(&mut self, now: Duration) -> Option<FinalOperation> {
        if now >= self.end {
            self.next.clear();
        }

        let due = self.next.values().filter(|next| next.due <= now);
        let worker = due.min_by_key(|next| (next.due, self.ranks[next.worker]))?.worker;
        self.next.remove(&worker)
    }

    /// Passes a completion on to the generator, and plans the worker's next operation.
    pub(crate) fn completed(&mut self, worker: usize, operation: &Operation, now: Duration) {
        self.generator.completed(worker, operation);
        self.plan(worker, now);
    }

    pub(crate) fn is_over(&self) -> bool {
        self.next.is_empty()
    }

    fn plan(&mut self, worker: usize, now: Duration) {
        let Some((wait, op)) = self.generator.next(&mut self.random, worker) else { return };

        // If the worker is late, its next operations are late, too.
        let due = now.max(self.last_due[worker] + wait);
        self.last_due[worker] = due;

        if due < self.end {
            self.next.insert(worker, FinalOperation { worker, op, due });
        }
    }
}

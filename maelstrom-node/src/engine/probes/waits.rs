//! Detects deadlocks and unbounded waits among the requests that are still open at the end of a derived test.
//!
//! The runtime can't see into a lock or a channel, but it sees which task is woken by what. At the end of a run it first lets all time limits
//! pass. Then it cancels the remaining handlers one by one. If that wakes another task, the handler has held something.

use std::{mem, time::Duration};

use futures_util::future::Either;

use crate::{
    engine::any_engine::AnyEngine,
    shared_state::observed::evidence::{Collector, Ending, Fact},
    task::PendingTask,
};

/// The distance beyond which a deadline counts as remote after the final jump of a year. Such a deadline may
/// be a timeout that a request has drawn at random.
const DISTANT: Duration = Duration::from_hours(24);

impl AnyEngine {
    /// Records the fact `Signalled` for each task that the handler of a new message has just woken. That handler has not waited
    /// yet, so it can't have woken them by releasing a lock.
    #[cold]
    pub(super) fn note_signals(&self, collector: &Collector) {
        for task in self.executor.tasks.iter().filter(|task| task.is_woken()) {
            collector.note_of_line(line_of(task), Fact::Signalled);
        }
    }

    /// Reports the open requests of a node that is about to be dropped, if its run has ended.
    pub(super) fn report_waits(&mut self) {
        let runtime = &self.shared.runtime;
        let Some(collector) = runtime.collector().filter(|_| !self.hosting.is_wrapper) else { return };

        // The replies that a kill drops are not the handlers' own.
        let open = collector.open.take();
        let Some(ending) = collector.run.ending.get() else { return };

        let has_passed_limits = ending == Ending::AfterYear && !self.has_distant_deadline();
        for handler in open.values() {
            collector.note(handler, Fact::Open);
            if has_passed_limits {
                collector.note(handler, Fact::Unanswered);
            }
        }

        // Tokio's time limits are its own, and the event of a timer can end any wait.
        if runtime.tasks.embedded.is_some()
            || self.timers().last_single_deadline().is_some() && !has_passed_limits
        {
            return;
        }

        runtime.sleepers.wake(Duration::MAX);
        let tasks = mem::take(&mut self.executor.tasks).into_iter().collect();
        self.shared.place.lend(&mut self.state, || cancel_each(tasks, collector));
    }

    fn has_distant_deadline(&self) -> bool {
        let mut deadlines = Vec::from_iter(self.timers().last_single_deadline());
        self.runtime().sleepers.list_deadlines(&mut deadlines);

        deadlines.iter().any(|due| due.saturating_sub(self.runtime().now()) > DISTANT)
    }
}

fn cancel_each(mut tasks: Vec<PendingTask>, collector: &Collector) {
    drop_woken(&mut tasks);

    for task in &tasks {
        collector.note_of_line(line_of(task), Fact::Unanswered);
    }

    // The oldest goes first, since later ones queue behind it.
    tasks.sort_by_key(line_of);
    while let Some(index) = tasks.iter().position(|task| line_of(task).is_some()) {
        let line = line_of(&tasks[index]);
        tasks.remove(index);

        if drop_woken(&mut tasks) {
            collector.note_of_line(line, Fact::Blocking);
        }
    }
}

/// Drops the tasks that have been woken, and then any tasks that this wakes in turn. Returns whether it has dropped any.
fn drop_woken(tasks: &mut Vec<PendingTask>) -> bool {
    let count = tasks.len();

    while let Some(index) = tasks.iter().position(PendingTask::is_woken) {
        tasks.remove(index);
    }
    tasks.len() < count
}

fn line_of(task: &PendingTask) -> Option<u64> {
    match &task.task {
        Either::Left(handler) => handler.own_line(),
        Either::Right(_) => None,
    }
}

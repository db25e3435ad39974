//! The worker pool for independent runs.

use std::{
    ops::ControlFlow,
    sync::{Mutex, PoisonError},
    thread,
};

/// Calls `work` with each job, on all cores. Jobs begin in their order.
///
/// Once a job breaks, no further one begins, and those that have begun are finished. Returns the break that
/// happened first.
///
/// # Panics
/// If `work` does.
pub fn for_each<J, B: Send>(
    jobs: impl Iterator<Item = J> + Send,
    work: impl Fn(J) -> ControlFlow<B> + Sync,
) -> ControlFlow<B> {
    for_each_on(cores(), jobs, work)
}

/// Like [`for_each`], with this many jobs at a time.
///
/// # Panics
/// If `work` does.
pub fn for_each_on<J, B: Send>(
    workers: usize,
    jobs: impl Iterator<Item = J> + Send,
    work: impl Fn(J) -> ControlFlow<B> + Sync,
) -> ControlFlow<B> {
    let (_, max_jobs) = jobs.size_hint();
    let workers = max_jobs.map_or(workers, |jobs| jobs.min(workers));

    // The remaining jobs, until a break replaces them. The lock is not held during a job.
    let queue = Mutex::new(ControlFlow::Continue(jobs));
    let lock = || queue.lock().unwrap_or_else(PoisonError::into_inner);
    let next = || match &mut *lock() {
        ControlFlow::Continue(jobs) => jobs.next(),
        ControlFlow::Break(_) => None,
    };
    let stop = |reason| {
        let mut queue = lock();
        if queue.is_continue() {
            *queue = ControlFlow::Break(reason);
        }
    };

    thread::scope(|scope| {
        for _ in 0..workers {
            scope.spawn(|| {
                while let Some(job) = next() {
                    if let ControlFlow::Break(reason) = work(job) {
                        stop(reason);
                    }
                }
            });
        }
    });

    queue.into_inner().unwrap_or_else(PoisonError::into_inner).map_continue(drop)
}

/// Returns the number of cores that this program may use.
pub fn cores() -> usize {
    thread::available_parallelism().map_or(1, usize::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_break_stops_all_workers_and_loses_no_earlier_job() {
        let done = Mutex::new(Vec::new());

        let flow = for_each(0_u64.., |job| {
            if job < 100 {
                done.lock().unwrap().push(job);
            }
            if job == 100 { ControlFlow::Break(job) } else { ControlFlow::Continue(()) }
        });

        let mut done = done.into_inner().unwrap();
        done.sort_unstable();
        assert_eq!(flow, ControlFlow::Break(100));
        assert_eq!(done, (0..100).collect::<Vec<_>>());
    }
}

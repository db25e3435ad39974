//! Runs on all cores.

use std::{
    ops::Range,
    sync::atomic::{AtomicU64, Ordering},
    thread,
};

/// Calls `work` with the numbers of a range, on all cores and in their order, until it returns `false`.
pub(super) fn for_each(numbers: Range<u64>, work: impl Fn(u64) -> bool + Sync) {
    let next = AtomicU64::new(numbers.start);
    let count = usize::try_from(numbers.end.saturating_sub(numbers.start)).unwrap_or(usize::MAX);
    let threads = cores().min(count);
    thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                loop {
                    let number = next.fetch_add(1, Ordering::Relaxed);
                    if number >= numbers.end || !work(number) {
                        break;
                    }
                }
            });
        }
    });
}

pub(super) fn cores() -> usize {
    thread::available_parallelism().map_or(1, usize::from)
}

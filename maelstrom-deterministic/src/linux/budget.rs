//! The limit on node threads in this process, beyond which the model checker drops nodes that it has cached.

use std::{
    fs,
    path::Path,
    sync::{
        LazyLock,
        atomic::{AtomicUsize, Ordering},
    },
};

use maelstrom::driver_api::proc_fs;

/// A thread takes four memory mappings, of which Linux allows 65,530 by default.
const MAX_THREADS: usize = 4_096;

static THREADS: AtomicUsize = AtomicUsize::new(0);

/// The maximum number of node threads. It is at most half of the system's limit, which leaves the rest to
/// others.
static BUDGET: LazyLock<usize> = LazyLock::new(|| {
    let limits = [limit_of_user(), limit_of_container()].into_iter().flatten();
    limits.map(|limit| limit / 2).fold(MAX_THREADS, usize::min)
});

/// Counts a thread, until it is dropped.
pub(super) struct CountedThread(());

impl CountedThread {
    pub(super) fn new() -> Self {
        THREADS.fetch_add(1, Ordering::Relaxed);
        Self(())
    }
}

impl Drop for CountedThread {
    fn drop(&mut self) {
        THREADS.fetch_sub(1, Ordering::Relaxed);
    }
}

pub(super) fn is_exceeded() -> bool {
    THREADS.load(Ordering::Relaxed) > *BUDGET
}

fn limit_of_user() -> Option<usize> {
    let limits = proc_fs::read("/proc/self/limits")?;
    let values = limits.lines().find_map(|line| line.strip_prefix("Max processes"))?;

    values.split_whitespace().next()?.parse().ok()
}

/// Slurm and systemd set their limits in control groups far below the root.
fn limit_of_container() -> Option<usize> {
    let groups = proc_fs::read("/proc/self/cgroup")?;
    let own = groups.lines().find_map(|line| line.strip_prefix("0::/"))?;

    let limit_of = |group| fs::read_to_string(Path::new("/sys/fs/cgroup").join(group).join("pids.max")).ok();
    Path::new(own).ancestors().filter_map(|group| limit_of(group)?.trim().parse().ok()).min()
}

//! Time measurements that exclude scheduler delay on a busy machine. Drivers use them, and the engine never
//! does.
//!
//! | type | counts | is for |
//! | --- | --- | --- |
//! | [`WorkTime`] | computing | default budgets |
//! | [`Lap`] | computing and waiting of this thread | handlers that block |
//! | [`Wait`] | computing and waiting of others | steps that never end |

mod lap;
mod wait;
mod work;

use std::{fs::File, io::Read, path::Path, time::Duration};

pub(crate) use self::lap::Lap;
pub use self::{
    wait::{Activity, Wait},
    work::{Helper, WorkTime, process_cpu_time, thread_cpu_time},
};

/// The scheduler's statistics for a thread, since its start.
#[derive(Clone, Copy, Debug)]
pub struct Scheduling {
    /// The time for which the thread has run on a CPU.
    pub running: Duration,
    /// The time for which the thread was runnable, but waited for a CPU.
    pub starved: Duration,
}

impl Scheduling {
    /// Reads the statistics from the thread's folder in `/proc`, which only Linux has.
    pub fn of(thread: &Path) -> Option<Self> {
        // Three numbers of at most 20 digits.
        let mut line = [0; 64];
        let length = File::open(thread.join("schedstat")).ok()?.read(&mut line).ok()?;

        let mut numbers = str::from_utf8(&line[..length]).ok()?.split(' ');
        let mut next = || numbers.next()?.parse().ok().map(Duration::from_nanos);
        Some(Self { running: next()?, starved: next()? })
    }
}

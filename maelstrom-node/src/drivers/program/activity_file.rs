//! The layout of the activity file, through which a program tells `maelstrom-host` what it is running.
//! `docs/formats.md` specifies it.

use std::{ops::Range, time::Duration};

/// The environment variable with its path.
pub const VARIABLE: &str = "MAELSTROM_ACTIVITY";
/// The byte range of the line that names the running request or timer.
pub const ACTIVITY: Range<usize> = 0..64 << 10;
/// The byte range of the line that lists the timers which wait for a retry.
pub const FAILING_TIMERS: Range<usize> = ACTIVITY.end..104 << 10;
/// The byte range of the line that lists the fields whose records the program can't change.
pub const UNWRITABLE: Range<usize> = FAILING_TIMERS.end..120 << 10;
/// The byte range of the line with the state of the storage.
pub const STORAGE: Range<usize> = UNWRITABLE.end..QUARANTINE;
/// The offset of the quarantine list, in which the host names the requests and timers that must not run.
pub const QUARANTINE: usize = 128 << 10;
/// The signature that precedes the quarantine list.
pub const SIGNATURE: &str = "maelstrom quarantine 1\n";
/// How long a request stays in quarantine. By then its retries have ended.
pub const QUARANTINE_TIME: Duration = Duration::from_secs(120);

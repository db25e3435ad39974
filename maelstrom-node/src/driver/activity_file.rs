//! The file that a program shares with a machine's host. `docs/formats.md` specifies it.

use std::time::Duration;

/// The environment variable with its path.
pub const VARIABLE: &str = "MAELSTROM_ACTIVITY";
/// The room for each of the two lines that the program writes.
pub const SLOT_BYTES: usize = 64 << 10;
/// The offset of the request or timer that runs.
pub const ACTIVITY: usize = 0;
/// The offset of the timers that wait for a retry.
pub const FAILING_TIMERS: usize = SLOT_BYTES;
/// The offset of the host's list of what must not run.
pub const QUARANTINE: usize = 2 * SLOT_BYTES;
/// What stands before that list.
pub const SIGNATURE: &str = "maelstrom quarantine 1\n";
/// How long a request stays in quarantine. By then its retries have ended.
pub const QUARANTINE_TIME: Duration = Duration::from_secs(120);

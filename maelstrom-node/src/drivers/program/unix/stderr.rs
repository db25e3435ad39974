//! Handles a standard error stream whose reader has closed it.

use std::{
    fs::File,
    io::{self, Write},
};

use rustix::{
    event::{PollFd, PollFlags, Timespec, poll},
    stdio::{dup2_stderr, dup2_stdout},
};

use crate::engine::LogLine;

pub(crate) fn write_log(line: &LogLine) {
    if writeln!(io::stderr(), "{line}").is_err() {
        discard_if_closed();
    }
}

/// Sends all output but messages to `/dev/null` if stderr has no reader. Otherwise each `println!` and `eprintln!` of a
/// handler would panic.
pub(crate) fn discard_if_closed() {
    let stderr = io::stderr();
    let mut fds = [PollFd::new(&stderr, PollFlags::OUT)];
    let is_closed = poll(&mut fds, Some(&Timespec::default())).is_ok()
        && fds[0].revents().intersects(PollFlags::ERR | PollFlags::HUP);

    if is_closed && let Ok(null) = File::options().write(true).open("/dev/null") {
        // There is nowhere to report an error.
        let _ = dup2_stderr(&null);
        let _ = dup2_stdout(&null);
    }
}

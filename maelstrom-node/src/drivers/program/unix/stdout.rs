//! Reserves standard output for messages, and redirects all other output to stderr.

use std::{fs::File, io, os::fd::AsFd};

use rustix::{
    event::{PollFd, PollFlags, poll},
    io::{Errno, write},
    stdio::dup2_stdout,
};

/// Returns a descriptor of stdout for messages, and redirects all other output, also of child processes, to stderr:
/// otherwise a `println!` in a handler would break the protocol.
pub(crate) fn take_stdout() -> io::Result<File> {
    let stdout = io::stdout().as_fd().try_clone_to_owned()?;
    dup2_stdout(io::stderr())?;
    Ok(stdout.into())
}

/// Writes all bytes to stdout. Blocks even if another process that shares the descriptor has set `O_NONBLOCK`.
pub(crate) fn write_all(stdout: &File, mut bytes: &[u8]) -> io::Result<()> {
    while !bytes.is_empty() {
        match write(stdout, bytes) {
            Ok(n) => bytes = &bytes[n..],
            Err(Errno::INTR) => {}
            Err(Errno::AGAIN) => {
                let _ = poll(&mut [PollFd::new(stdout, PollFlags::OUT)], None);
            }
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

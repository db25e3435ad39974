//! A writer that sends the output of the user's own logger or subscriber to the current node's log.

use std::io::{self, Write};

use super::scope;

/// Returns a destination for [a logger of your own](crate::logging#your-own-logger-or-subscriber). Needs the
/// feature `log` or `tracing`.
pub fn writer() -> Writer {
    Writer { pending: Vec::new() }
}

/// Writes lines to the log of the node that is running on this thread, or to stderr if none is. Made by [`writer`].
#[derive(Debug)]
pub struct Writer {
    /// The buffered beginning of a line that has no newline yet.
    pending: Vec<u8>,
}

impl Write for Writer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.pending.extend_from_slice(bytes);
        if bytes.ends_with(b"\n") {
            self.flush()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        let bytes = std::mem::take(&mut self.pending);
        match scope::current() {
            _ if bytes.is_empty() => {}
            Some(node) => node.write_line(&String::from_utf8_lossy(bytes.trim_ascii_end())),
            None => io::stderr().write_all(&bytes)?,
        }
        Ok(())
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        // An error means that stderr is closed.
        let _ = self.flush();
    }
}

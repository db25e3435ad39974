//! Aborts serialization when the output exceeds a size limit, so that a huge value does not block the node.
//!
//! The limit belongs to the thread, since generated code passes only a buffer to the writer.

use std::cell::Cell;

use serde::ser::Error as _;
use serde_json::{Error, Result};

/// The writer checks the size limit only once the text has reached this length.
pub(super) const UNCHECKED_BYTES: usize = 64 << 10;

thread_local! {
    static LIMIT: Cell<usize> = const { Cell::new(usize::MAX) };
    static IS_EXCEEDED: Cell<bool> = const { Cell::new(false) };
}

/// A guard that restores the previous limit, also after a panic.
struct Scope(usize);

/// Serializes into an empty buffer, up to a size limit. Returns whether the text has fitted. If not, the
/// buffer holds a truncated text.
pub(crate) fn write_within(
    limit: usize,
    text: &mut Vec<u8>,
    write: &dyn Fn(&mut Vec<u8>) -> Result<()>,
) -> Result<bool> {
    let _scope = Scope(LIMIT.replace(limit));
    IS_EXCEEDED.set(false);

    match write(text) {
        Ok(()) => Ok(text.len() <= limit),
        Err(_) if IS_EXCEEDED.get() => Ok(false),
        Err(error) => Err(error),
    }
}

/// Fails if a text of this length exceeds the limit.
#[cold]
pub(super) fn check_length(bytes: usize) -> Result<()> {
    if bytes <= LIMIT.get() {
        return Ok(());
    }

    IS_EXCEEDED.set(true);
    Err(Error::custom("the text is too long"))
}

impl Drop for Scope {
    fn drop(&mut self) {
        LIMIT.set(self.0);
    }
}

//! Records a thread's first panic since the last query, so that panics which tokio catches can still be
//! reported.
//!
//! Each panic hook of our crates has to [`note`] its panic, since that of the workbench calls no other hook in reruns.

use std::{cell::RefCell, panic::PanicHookInfo};

thread_local! {
    static FIRST: RefCell<Option<NotedPanic>> = const { RefCell::new(None) };
}

/// A panic, as recorded by a panic hook.
#[derive(Debug)]
pub struct NotedPanic {
    /// The panic's payload, if that is a string.
    pub message: String,
    /// The source location, as `file:line:column`.
    pub location: Option<String>,
}

/// Records a panic for this thread, unless an earlier one is still recorded.
pub fn note(panic: &PanicHookInfo<'_>) {
    let payload = panic.payload();
    let message = payload.downcast_ref::<&str>().copied();
    let message = message.or_else(|| payload.downcast_ref::<String>().map(String::as_str));

    let noted = || NotedPanic {
        message: message.unwrap_or("unknown panic").to_owned(),
        location: panic.location().map(ToString::to_string),
    };

    // A thread can panic after its locals were destroyed.
    let _ = FIRST.try_with(|first| {
        first.borrow_mut().get_or_insert_with(noted);
    });
}

/// Returns the panic that is kept, and forgets it.
pub fn take() -> Option<NotedPanic> {
    FIRST.take()
}

//! The state that signal handlers share with the rest of the program. Only tests of programs install
//! handlers, in `process/interrupt.rs`.

use std::sync::{
    Arc, OnceLock,
    atomic::{AtomicBool, AtomicUsize, Ordering},
};

/// Empty unless there are handlers.
pub(crate) static FLAGS: OnceLock<Flags> = OnceLock::new();

#[derive(Default)]
pub(crate) struct Flags {
    /// The last signal that nobody has finished with, or 0.
    pub(crate) pending: Arc<AtomicUsize>,
    /// Whether the program was continued after a suspension that the [clock](super::clock) has not left out yet.
    pub(crate) was_continued: Arc<AtomicBool>,
}

/// Whether a signal such as Ctrl-C is waiting for the current work to end.
pub(crate) fn is_interrupted() -> bool {
    FLAGS.get().is_some_and(|flags| flags.pending.load(Ordering::SeqCst) != 0)
}

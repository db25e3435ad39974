//! The state that signal handlers share with the rest of the program. Only tests of programs install
//! handlers, in `process/interrupt.rs`.

use std::sync::{
    Arc, OnceLock,
    atomic::{AtomicBool, AtomicUsize, Ordering},
};

/// The flags that signal handlers set. Unset until the handlers are installed.
pub(crate) static FLAGS: OnceLock<Flags> = OnceLock::new();

#[derive(Default)]
pub(crate) struct Flags {
    /// The number of the last signal whose handling is not finished, or 0.
    pub(crate) pending: Arc<AtomicUsize>,
    /// Whether the program was continued after a suspension that the [clock](super::clock) has not left out yet.
    pub(crate) was_continued: Arc<AtomicBool>,
}

/// Whether a signal such as Ctrl-C is waiting for the current work to end.
pub(crate) fn is_interrupted() -> bool {
    FLAGS.get().is_some_and(|flags| flags.pending.load(Ordering::SeqCst) != 0)
}

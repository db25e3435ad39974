//! Passes a thread's logging settings on to another thread that does work on its behalf.

use std::cell::Cell;

#[cfg(feature = "tracing")]
use tracing_core::{Dispatch, dispatcher};

use super::panic_sites::PanicSites;

thread_local! {
    static IS_SILENCED: Cell<bool> = const { Cell::new(false) };
}

/// Whether this thread is in [`silenced`](super::silenced), or does work for a thread that is.
pub fn is_silenced() -> bool {
    IS_SILENCED.get()
}

/// A guard that sets whether this thread is silenced, and restores the setting when it is dropped.
pub(super) struct Silence {
    outer: bool,
}

impl Silence {
    pub(super) fn set(is_silenced: bool) -> Self {
        Self { outer: IS_SILENCED.replace(is_silenced) }
    }
}

impl Drop for Silence {
    fn drop(&mut self) {
        IS_SILENCED.set(self.outer);
    }
}

/// A copy of a thread's logging settings.
pub(crate) struct Inherited {
    is_silenced: bool,
    panic_sites: Option<PanicSites>,
    #[cfg(feature = "tracing")]
    subscriber: Dispatch,
}

impl Inherited {
    pub(crate) fn from_this_thread() -> Self {
        Self {
            is_silenced: is_silenced(),
            panic_sites: PanicSites::current(),
            #[cfg(feature = "tracing")]
            subscriber: dispatcher::get_default(Dispatch::clone),
        }
    }

    /// Calls `work` with these settings.
    pub(crate) fn apply<T>(&self, work: impl FnOnce() -> T) -> T {
        let _silence = Silence::set(self.is_silenced);
        #[cfg(feature = "tracing")]
        let _subscriber = dispatcher::set_default(&self.subscriber);

        match &self.panic_sites {
            Some(sites) => sites.during(work),
            None => work(),
        }
    }
}

//! The source locations at which the nodes of a test have panicked, so that a driver prints each location
//! only once.

use std::{
    cell::RefCell,
    collections::BTreeSet,
    sync::{Arc, Mutex, PoisonError},
};

thread_local! {
    static CURRENT: RefCell<Option<PanicSites>> = const { RefCell::new(None) };
}

/// A shared set of the source locations of panics. Clones refer to the same set.
#[derive(Clone, Debug, Default)]
pub struct PanicSites(Arc<Mutex<BTreeSet<String>>>);

/// A guard that restores the thread's previous set when it is dropped.
struct Outer(Option<PanicSites>);

impl PanicSites {
    /// Runs `work` with this set as the current one, on this thread and on the threads that do work for it.
    pub fn during<T>(&self, work: impl FnOnce() -> T) -> T {
        let _outer = Outer(CURRENT.replace(Some(self.clone())));
        work()
    }

    /// Returns the set of this thread, if it has one.
    pub fn current() -> Option<Self> {
        // A thread can panic after its locals were destroyed.
        CURRENT.try_with(|current| current.borrow().clone()).ok()?
    }

    /// Adds a source location. Returns whether it is new.
    pub fn insert(&self, location: String) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(location)
    }
}

impl Drop for Outer {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}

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

/// A set of places in the source. Its clones share it.
#[derive(Clone, Debug, Default)]
pub struct PanicSites(Arc<Mutex<BTreeSet<String>>>);

/// Gives a thread its earlier set back when it is dropped.
struct Outer(Option<PanicSites>);

impl PanicSites {
    /// Makes it the set of this thread, and of those that work in its place, during `work`.
    pub fn during<T>(&self, work: impl FnOnce() -> T) -> T {
        let _outer = Outer(CURRENT.replace(Some(self.clone())));
        work()
    }

    /// Returns the set of this thread, if it has one.
    pub fn current() -> Option<Self> {
        // A thread can panic after its locals were destroyed.
        CURRENT.try_with(|current| current.borrow().clone()).ok()?
    }

    /// Adds a place. Returns whether it is new.
    pub fn insert(&self, location: String) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(location)
    }
}

impl Drop for Outer {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}

//! [`Ticket`], which lets the receiver of a side effect check whether the transaction that caused it was
//! rolled back.
//!
//! Injectors and wakers work on any thread, and so can't refer to their runtime. Hence the thread knows its open transaction.

use std::{
    cell::{Cell, RefCell},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

thread_local! {
    static IS_OPEN: Cell<bool> = const { Cell::new(false) };
    static HAS_NODE: Cell<bool> = const { Cell::new(false) };
    /// The ticket of this thread's open transaction. It is created on demand, since few transactions need
    /// one.
    static ISSUED: RefCell<Option<Ticket>> = const { RefCell::new(None) };
}

/// A reference to the transaction that has caused a side effect.
#[derive(Clone, Default)]
pub(crate) struct Ticket {
    is_undone: Arc<AtomicBool>,
}

/// A guard that marks a transaction as open on this thread, so that a `Ticket` can be issued for it. These guards nest, since a
/// handler may run another engine.
pub(super) struct Issuer {
    was_open: bool,
    outer: Option<Ticket>,
}

/// A guard that exists while code has access to the node: in a synchronous handler, or in the closure of
/// `with`.
pub(crate) struct NodeAccess {
    had_node: bool,
}

impl Ticket {
    /// Returns the ticket of this thread's open transaction.
    pub(crate) fn current() -> Option<Self> {
        IS_OPEN.get().then(|| ISSUED.with_borrow_mut(|issued| issued.get_or_insert_default().clone()))
    }

    /// Returns the ticket to attach to a wake, if the running code has access to the node. Without that
    /// access, a failing handler may just be unlocking a mutex, and that wake must stay valid.
    pub(super) fn of_wake() -> Option<Self> {
        HAS_NODE.get().then(Self::current)?
    }

    pub(crate) fn is_undone(&self) -> bool {
        self.is_undone.load(Ordering::Relaxed)
    }

    pub(super) fn is_issued() -> bool {
        ISSUED.with_borrow(Option::is_some)
    }

    pub(super) fn mark_undone() {
        if let Some(ticket) = ISSUED.take() {
            ticket.is_undone.store(true, Ordering::Relaxed);
        }
    }
}

impl Issuer {
    pub(super) fn begin() -> Self {
        Self { was_open: IS_OPEN.replace(true), outer: ISSUED.take() }
    }
}

impl Drop for Issuer {
    fn drop(&mut self) {
        IS_OPEN.set(self.was_open);
        ISSUED.set(self.outer.take());
    }
}

impl NodeAccess {
    pub(crate) fn begin() -> Self {
        Self { had_node: HAS_NODE.replace(true) }
    }
}

impl Drop for NodeAccess {
    fn drop(&mut self) {
        HAS_NODE.set(self.had_node);
    }
}

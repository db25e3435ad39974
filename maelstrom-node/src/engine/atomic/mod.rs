//! The handlers of an `atomic` node, which take effect completely or not at all.
//!
//! | File | Job |
//! | --- | --- |
//! | `transaction.rs` | one run of a handler, and the order of what ends it |
//! | `stretches.rs` | `async` code, which has a transaction from each `.await` to the next |
//! | `deferred.rs` | a request whose handler has returned a `Later` |
//! | `ticket.rs` | the mark on effects that a transaction can't take back itself |
//! | `step_size.rs` | the limit on the records of a step |
//!
//! Nothing is copied in advance. The storage still has what the fields were, so a failure decodes the touched entries again.
//!
//! Each effect that the runtime offers is handled in one of four ways. Records, messages and timers are *taken back*. Keyed replies and
//! cancellations are *put off* until the transaction has ended. New tasks, injected events and wakes carry a [`Ticket`]. Reliable
//! messages are *refused*.

mod deferred;
mod step_size;
mod stretches;
mod ticket;
mod transaction;

use std::{
    cell::{Cell, OnceCell, RefCell},
    rc::{Rc, Weak},
};

use self::step_size::StepSize;
pub(crate) use self::{
    deferred::Deferred,
    stretches::Stretches,
    ticket::{NodeAccess, Ticket},
    transaction::{Access, run},
};
use super::{Runtime, keys::HeldReply};
use crate::{
    context::{Shared, Timers},
    error::Error,
    part::KeptParts,
};

/// What the transactions of a node share. At most one of them is open.
#[derive(Default)]
pub(crate) struct Transactions {
    /// Only an atomic node has these.
    engine: OnceCell<(Weak<Shared>, Weak<Timers>)>,
    is_open: Cell<bool>,
    /// The first bug that was reported in the open transaction, such as a reply that can't be serialized.
    failure: Cell<Option<Error>>,
    pub(super) held_replies: RefCell<Vec<HeldReply>>,
    actions: RefCell<Vec<Action>>,
    pub(super) parts: RefCell<KeptParts>,
    pub(super) step_size: StepSize,
    /// Why the fields may differ from the storage outside of any transaction, which stops the node.
    pub(super) fatal: Cell<Option<Error>>,
}

/// Work for the end of the open transaction.
pub(crate) enum Action {
    OnCommit(Box<dyn FnOnce(&Runtime)>),
    Settle(Rc<Deferred>),
}

impl Transactions {
    pub(super) fn enable(&self, shared: &Rc<Shared>, timers: &Rc<Timers>) {
        self.engine.get_or_init(|| (Rc::downgrade(shared), Rc::downgrade(timers)));
    }

    #[inline]
    pub(crate) fn are_enabled(&self) -> bool {
        self.engine.get().is_some()
    }

    #[inline]
    pub(crate) fn is_open(&self) -> bool {
        self.is_open.get()
    }

    pub(crate) fn add(&self, action: Action) {
        self.actions.borrow_mut().push(action);
    }

    /// Makes the open transaction fail, if there is one.
    pub(super) fn fail(&self, error: &Error) {
        if self.is_open() {
            self.failure.set(self.failure.take().or_else(|| Some(error.clone())));
        }
    }

    fn engine(&self) -> Option<(Rc<Shared>, Rc<Timers>)> {
        let (shared, timers) = self.engine.get()?;
        shared.upgrade().zip(timers.upgrade())
    }
}

impl Runtime {
    /// Does something that can't be taken back: when the open transaction commits, or now if there is none.
    pub(crate) fn on_commit(&self, work: impl FnOnce(&Self) + 'static) {
        if self.transactions.is_open() {
            self.transactions.add(Action::OnCommit(Box::new(work)));
        } else {
            work(self);
        }
    }
}

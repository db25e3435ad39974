//! Transactions for the handlers of an `atomic` node, which take effect completely or not at all.
//!
//! | File | Job |
//! | --- | --- |
//! | `transaction.rs` | one run of a handler, and the order of what ends it |
//! | `stretches.rs` | `async` code, which has a transaction from each `.await` to the next |
//! | `deferred.rs` | a request whose handler has returned a `Later` |
//! | `ticket.rs` | the mark on effects that a transaction can't take back itself |
//!
//! Nothing is copied in advance. The storage still has what the fields were, so a failure decodes the touched entries again.
//!
//! Each effect that the runtime offers is handled in one of four ways. Records, messages and timers are *taken back*. Keyed replies and
//! cancellations are *put off* until the transaction has ended. New tasks, injected events and wakes carry a [`Ticket`]. Reliable
//! messages are *refused*.

mod deferred;
mod stretches;
mod ticket;
mod transaction;

pub(crate) use self::{
    deferred::Deferred,
    stretches::Stretches,
    ticket::{NodeAccess, Ticket},
    transaction::{Access, MAX_ROUNDS_OF_CALLBACKS, or_stop, run},
};

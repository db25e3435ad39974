//! The rules of a test that do not depend on its scheduler.
//!
//! There are two schedulers. The timed [`Cluster`](crate::cluster::Cluster) serves simulations and processes,
//! and the model checker tries every interleaving. They decide *when* something happens. What it means is
//! decided here, so that the same behaviour of a node gets the same history from both.
//!
//! | module | rule |
//! | --- | --- |
//! | [`node`] | how a node is started and stepped |
//! | [`handshake`] | the `init` and set-up requests, and which replies accept them |
//! | [`operation`] | which operation a request performs, and how a reply completes it |
//! | [`reply`] | which errors are results, definite or indefinite |
//! | [`services`] | which service answers a request |
//! | [`recorder`] | the entries of the history and the journal of a [`run`] |
//! | [`status`] | how a run keeps the statuses of its nodes |
//! | [`compatibility`] | which messages and stored values that a node can't read are bugs |
//! | [`properties`] | invariants, liveness and reachability properties |
//! | [`recovery`] | the time to recover, and the final operations after it |
//!
//! Nothing here reads a clock or delivers a message.

pub(crate) mod compatibility;
mod envelope;
pub(crate) mod handler_coverage;
pub(crate) mod handshake;
pub(crate) mod node;
pub(crate) mod observer;
pub(crate) mod operation;
pub(crate) mod panics;
pub(crate) mod possible_cause;
pub(crate) mod properties;
pub(crate) mod recorder;
pub(crate) mod recovery;
pub(crate) mod reply;
pub(crate) mod run;
pub(crate) mod services;
pub(crate) mod status;

pub use self::{
    observer::RunObserver,
    possible_cause::{PossibleCause, StaleAnswer},
    run::{NodeState, Run},
};

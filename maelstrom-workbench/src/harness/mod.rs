//! The test harness: the parts of a test that the timed scheduler and the model checker share.
//!
//! There are two schedulers. The timed [`Cluster`](crate::cluster::Cluster) serves simulations and processes,
//! and the model checker tries every interleaving. They decide *when* something happens. What it means is
//! decided here, so that the same behaviour of a node gets the same history from both.
//!
//! | module | rule |
//! | --- | --- |
//! | [`workload`], [`checker`] | what clients do, how replies are read, and which checker decides |
//! | [`typed`] | the workload of a test in the types of its node, with its model |
//! | [`derived`] | the load that follows from a node's handlers |
//! | [`service`], [`services`] | Maelstrom's services, and which one answers a request |
//! | [`nemesis`], [`network`] | the faults, and the messages in flight that they act on |
//! | [`schedule`] | the operations and faults of a run as data |
//! | [`tolerance`] | what a test allows, and so what a search or a smaller run may do |
//! | [`node`] | how a node is started and stepped |
//! | [`handler_name`] | which handlers have run in a step |
//! | [`handshake`] | the `init` and set-up requests, and which replies accept them |
//! | [`operation`] | which operation a request performs, and how a reply completes it |
//! | [`attempts`] | which requests with an idempotency key are one operation, and which reply ends it |
//! | [`reply`] | which errors are results, definite or indefinite |
//! | [`restarted_copy`] | in what a copy that is restarted from the storage has to equal its node |
//! | [`detectors`] | which events are suspicious, and what they mean for the verdict |
//! | [`route`] | how messages that don't stop are named |
//! | [`properties`] | invariants, liveness and reachability properties |
//! | [`recovery`] | the time to recover, and the final operations after it |
//! | [`recorder`], [`record`] | the entries of a history and a journal; a run with its verdict and reasons |
//!
//! Nothing here reads a clock or delivers a message.
//!
//! No scheduler interprets a reply, evaluates a property or writes an entry of a history itself.
//! `tests/library/modes/shared_rules.rs` compares the two schedulers.

pub(crate) mod attempts;
pub mod checker;
pub(crate) mod derived;
pub(crate) mod detectors;
pub(crate) mod handler_coverage;
pub(crate) mod handler_name;
pub(crate) mod handshake;
pub(crate) mod nemesis;
pub mod network;
pub(crate) mod node;
pub(crate) mod observer;
pub(crate) mod operation;
pub(crate) mod panics;
pub(crate) mod possible_cause;
pub(crate) mod properties;
pub(crate) mod record;
pub(crate) mod recorder;
pub(crate) mod recovery;
pub(crate) mod reply;
pub(crate) mod restarted_copy;
pub(crate) mod route;
pub(crate) mod schedule;
pub mod service;
pub(crate) mod services;
pub(crate) mod tolerance;
pub(crate) mod typed;
pub mod workload;

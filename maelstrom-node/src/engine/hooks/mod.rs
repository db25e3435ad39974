//! The hooks by which testers watch and control an engine. A node needs none of them to handle its messages.
//!
//! For the model checker:
//! - [`observation`] chooses what a step draws, reports what it has used, and hashes the state after it.
//! - [`fingerprint`] names pending tasks and requests, so that equal states can be recognised.
//! - [`event_fields`] hashes the fields of pending events.
//! - [`debug_text`] hashes a `Debug` text, and notices when that omits something.
//! - [`stable_hasher`] computes these hashes, and derived seeds, in the same way in every release.
//!
//! For any simulation:
//! - [`interception`] gives a node virtual time and seeded entropy when it asks the system.
//! - [`inspection`] reads and restores a node that serves as the model or the client of a test.
//! - [`coverage`] lists the handlers that have not run yet.
//! - [`status`] asks a node for its status, which reports show.
//! - [`stopwatch`] finds handlers that block their thread. Programs use it too, to log a warning.

pub(super) mod coverage;
mod debug_text;
pub(crate) mod event_fields;
pub(super) mod fingerprint;
pub(crate) mod inspection;
pub(crate) mod interception;
pub(crate) mod observation;
pub(super) mod stable_hasher;
pub(super) mod status;
pub(super) mod stopwatch;

//! The hooks by which testers watch and control an engine. A node needs none of them to handle its messages.
//!
//! - [`observation`] begins a step for the model checker, and hashes the state after it.
//! - [`restart`] gives a restarted copy of a node the same data, time and random numbers.
//! - [`inspection`] reads and restores a node that serves as the model or the client of a test.
//! - [`coverage`] lists the handlers that have not run yet.
//! - [`idle`] lets a host in virtual time leave out the steps of a long wait.
//! - [`status`] asks a node for its status, which reports show.
//! - [`timer_notices`] says which durable timers are pending, and which fail.
//! - [`stopwatch`] finds handlers that block their thread. Programs use it too, to log a warning.
//! - [`time_jumps`] moves the clocks of a node ahead of the simulation's.
//! - [`waits`] finds the requests that wait without a limit, and deadlocks.

pub(super) mod coverage;
mod idle;
pub(crate) mod inspection;
pub(crate) mod observation;
pub(crate) mod restart;
pub(super) mod status;
pub(super) mod stopwatch;
mod time_jumps;
pub(super) mod timer_notices;
mod waits;

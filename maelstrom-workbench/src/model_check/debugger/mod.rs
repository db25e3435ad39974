//! The step debugger: a person chooses each step of a cluster in the browser, goes back, and tries another.
//!
//! It takes transitions of the model checker's state space, and keeps them in a [`tree`]. [`session`] has
//! what a person can do, [`cuts`] which links are cut, [`page`] shows one point, and [`server`] loads and serves it all.
//! After a failing simulation, [`opening`] chooses where the debugger begins, and [`test_run`] has the steps from there to the failure.

mod cuts;
mod earlier_steps;
mod opening;
mod opening_times;
mod page;
mod query;
mod server;
mod session;
mod test_run;
mod timed_steps;
mod tree;

#[cfg(all(unix, feature = "programs"))]
pub(crate) use self::opening::{open_before_failure, time_of_saved_steps};
pub use self::session::ByHand;
pub(crate) use self::{
    opening::{FailingSimulation, replay_or_debug},
    server::is_requested,
};

//! The step debugger: a person chooses each step of a cluster in the browser, goes back, and tries another.
//!
//! It takes transitions of the model checker's state space, and keeps them in a [`tree`]. [`session`] has
//! what a person can do, [`cuts`] which links are cut, [`page`] shows one point, and [`server`] loads and serves it all.

mod cuts;
mod earlier_steps;
mod opening;
mod page;
mod query;
mod server;
mod session;
mod tree;

pub use self::session::ByHand;
pub(crate) use self::{
    opening::{Opening, last_good_time, replay_or_debug},
    server::is_requested,
};

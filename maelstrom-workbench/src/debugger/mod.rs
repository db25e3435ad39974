//! The step debugger: a person chooses each step of a cluster in the browser, goes back, and tries another.
//!
//! It takes transitions of the model checker's state space, and keeps them in a [`tree`]. [`session`] has
//! what a person can do, [`page`] shows one point, and [`server`] loads and serves it all.

#[doc(hidden)]
pub mod http;
mod page;
mod query;
mod server;
mod session;
mod tree;

pub(crate) use self::server::{is_requested, write_to_terminal};
pub use self::session::ByHand;

//! The public types that can't change, and the paths at which releases have them.
//!
//! Programs match `Fault` exhaustively, and build a `ClusterOptions` or a `Run` from its fields, so none of these can
//! grow. The layers below have types of their own, which can. This folder converts between both, and is the only one that
//! knows how newer things are disguised in the older types. A type here that has the name of one below is its frozen form.
//!
//! | frozen | below | what it can't say |
//! | --- | --- | --- |
//! | [`Fault`] | `FaultStep` | a change of a node, a single message, or a newer fault: they travel in `Fault::End` |
//! | [`ClusterOptions`](cluster::ClusterOptions) | `RunConfig` | the layout, and newer options; a strategy is a mark on the faults that it steers |
//! | [`Run`] | `RunRecord` | faults, statuses, and the kinds of problems and warnings: they are read back from its texts |
//! | [`Action`](cluster::Action) | `BackendAction` | the version and the disk of a node that starts: a backend has to ask |
//!
//! Each public module here is one of the crate's, with the items that it was released with.
//!
//! A released type that has not had to change, such as `Distribution` or `LinkFault`, is still defined in its own layer. Move
//! the type here when it needs a private twin.

pub mod cluster;
pub mod diagnose;
mod exploration;
mod fault;
mod fault_history;
pub(crate) mod hidden;
#[cfg(all(unix, feature = "programs"))]
pub mod lockstep;
pub mod nemesis;
mod options;
#[cfg(all(unix, feature = "programs"))]
pub mod process;
#[cfg(all(unix, feature = "programs"))]
mod program;
#[cfg(all(unix, feature = "programs"))]
mod real_time_search;
pub mod repeat;
pub mod results;
mod run;
pub mod run_report;
mod schedule;
pub mod search;
pub mod shrink;
pub mod turning_point;

#[cfg(all(unix, feature = "programs"))]
pub use self::program::Program;
pub use self::{
    exploration::{Exploration, FailingOrder},
    run::{Reason, Run},
    schedule::{Schedule, Scheduled, Step},
};
pub(crate) use self::{nemesis::Fault, shrink::Shrunk};

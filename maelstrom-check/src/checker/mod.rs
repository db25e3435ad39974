//! A checker for each kind of history, with their options and results.

pub(crate) mod availability;
#[cfg(feature = "edn")]
mod bank;
mod clojure;
pub(crate) mod compact;
mod consistency;
mod counter;
mod echo;
pub(crate) mod evidence;
pub(crate) mod format;
#[cfg(feature = "kafka")]
mod kafka;
mod linearizability;
mod numbering;
pub(crate) mod quantile;
#[cfg(feature = "edn")]
mod queue;
pub(crate) mod result;
mod set_full;
#[cfg(feature = "edn")]
mod setup;
mod stats;
#[cfg(feature = "txn")]
mod txn;
mod unique_ids;

pub use availability::{RequiredAvailability, check_availability};
#[cfg(feature = "edn")]
pub(crate) use bank::{check_bank, check_bank_with};
pub use consistency::{ConsistencyModels, UnknownModel};
pub use counter::check_counter;
#[cfg(feature = "edn")]
pub(crate) use counter::check_counter_from;
pub use echo::check_echo;
#[cfg(feature = "edn")]
pub(crate) use evidence::explain_all;
pub use evidence::{
    Cycle, Edge, Evidence, Interval, LegalOrder, LinearizationFailure, Next, Placement, State, Suspect,
    Transaction,
};
#[cfg(feature = "kafka")]
pub use kafka::check_kafka;
#[cfg(feature = "edn")]
pub(crate) use kafka::has_unrecorded_polls;
#[cfg(feature = "lin-kv")]
pub use linearizability::lin_kv::check_lin_kv;
pub(crate) use linearizability::model;
#[cfg(feature = "edn")]
pub(crate) use linearizability::{SingleObject, check_recorded_registers};
pub(crate) use linearizability::{answer, receiver, uncompared};
#[cfg(feature = "edn")]
pub(crate) use queue::{Keywords, check_queue, check_queue_with};
pub(crate) use result::Cause;
pub use result::{CheckError, CheckResult, Divergence, Verdict, Warning};
pub use set_full::check_set_full;
#[cfg(feature = "edn")]
pub use setup::Setup;
pub use stats::{check_exceptions, check_stats};
#[cfg(feature = "txn")]
pub use txn::{check_txn_list_append, check_txn_rw_register};
pub use unique_ids::check_unique_ids;

use crate::history::History;

/// A function that judges a history.
pub type Checker = fn(&History, &Options) -> CheckResult;

/// The options of all checkers.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "each is an option of its own")]
pub struct Options {
    /// Whether to return exactly Maelstrom's verdicts and result fields. Warnings are still reported.
    pub compat: bool,
    /// The fraction of operations that has to succeed, for [`check_availability`].
    pub availability: Option<RequiredAvailability>,
    /// The models that transactions have to satisfy.
    pub consistency_models: ConsistencyModels,
    /// Whether the run was interrupted. Then a value that no client has read may merely not have been read yet, and what
    /// only the final operations could show is unknown.
    pub interrupted: bool,
    /// Whether a history can be valid although no operation of some kind succeeds. Scenarios check for themselves which ones have
    /// to.
    pub may_fail: bool,
    /// Whether to give up, with an unknown verdict, if checking linearizability takes much longer than simulating the run.
    #[doc(hidden)]
    pub quick: bool,
}

impl Options {
    /// Sets whether to answer exactly as Maelstrom does.
    #[must_use]
    pub fn compat(mut self, compat: bool) -> Self {
        self.compat = compat;
        self
    }

    /// Sets the fraction of operations that has to succeed.
    #[must_use]
    pub fn availability(mut self, availability: Option<RequiredAvailability>) -> Self {
        self.availability = availability;
        self
    }

    /// Sets the models that transactions have to satisfy.
    #[must_use]
    pub fn consistency_models(mut self, models: ConsistencyModels) -> Self {
        self.consistency_models = models;
        self
    }

    /// Sets whether the run was interrupted.
    #[must_use]
    pub fn interrupted(mut self, interrupted: bool) -> Self {
        self.interrupted = interrupted;
        self
    }
}

//! Deterministic simulation, fault injection and bounded model checking for [`maelstrom`] nodes.
//!
//! A [`Simulation`] describes a test: the nodes, what clients do, and what must hold. Run it with seeds, in
//! virtual time, or give it to the model checker, which tries every interleaving within [`Bounds`].
//!
//! ```
//! use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis, workload};
//!
//! #[derive(Debug, Default)]
//! struct Echo;
//!
//! #[maelstrom::node]
//! impl Echo {
//!     #[rpc(reply(echo))]
//!     fn echo(&self, echo: String) -> String {
//!         echo
//!     }
//! }
//!
//! let cluster = || Simulation::<Echo>::new(workload::Echo).nodes(3);
//! cluster().nemesis(Nemesis::partitions()).seeds(0..3).run().assert_valid();
//! cluster().every_order(Bounds::default().operations(1)).assert_valid();
//! ```
//!
//! | To | Use |
//! | --- | --- |
//! | simulate one run per seed | [`Simulation::run`], with a [`workload`] and faults from [`nemesis`] |
//! | search for rare bugs | [`Simulation::find`] |
//! | model check, and replay a counterexample | [`Simulation::every_order`], [`Simulation::in_order`] |
//! | test your own protocol | [`Simulation::model`], [`Simulation::load`], [`Simulation::scenario`] |
//! | state invariants and liveness properties | [`Simulation::always`], [`Simulation::eventually`], [`Simulation::always_in_cluster`] |
//! | check a recorded history | [`check`], or the crate [`maelstrom_check`] alone |
//!
//! On Windows only nodes in the process of the test are supported. To test programs there, use WSL.
//!
//! This is the API reference. The [manual](guide) has a tutorial and guides, and its page `docs/limits.md`
//! lists what a passing test does not show.

#![forbid(unsafe_code)]
#![warn(clippy::missing_errors_doc, clippy::missing_panics_doc)]
// A feature that is turned off leaves helpers unused, for which the compiler generates no code.
#![cfg_attr(
    not(all(unix, feature = "kafka", feature = "lin-kv", feature = "programs", feature = "txn")),
    allow(dead_code, unused_imports, unreachable_pub)
)]

// The layers, from the bottom up. Each imports only from those before it, which `tests/library/modules.rs` checks.
mod base;

mod harness;

mod timed;

mod report;

mod diagnosis;

mod model_check;

#[cfg(all(unix, feature = "programs"))]
mod programs;

mod released;

mod simulation;

#[doc(hidden)]
pub mod __private;
pub mod guide;

pub use maelstrom_check::{
    COMMON_CHECKERS, CheckFn, Difference, Integer, Quirk, UnknownName, Value, check, checker_of,
};

#[doc(hidden)]
pub use self::released::{diagnose, hidden::*, repeat, search};
pub use self::{
    base::{
        history::{self, ErrorCount, OperationError, OperationErrors},
        journal, random,
    },
    harness::{
        checker,
        network::{self, topology},
        observer::RunObserver,
        possible_cause::{PossibleCause, StaleAnswer},
        properties::with_values,
        record::{MessageBytes, MinorityActivity, NodeState, TypeBytes, judge},
        schedule::ParseScheduleError,
        service, workload,
    },
    model_check::{Bounds, debugger::ByHand},
    released::{
        Exploration, FailingOrder, Reason, Run, Schedule, Scheduled, Step, cluster, nemesis, results,
        run_report, shrink, turning_point,
    },
    simulation::{Acknowledged, AnyCall, ClusterView, NodeStates, NodeView, Report, Simulation, TestCluster},
    timed::{host::ScenarioError, search::Coverage},
};
#[cfg(all(unix, feature = "programs"))]
pub use self::{
    programs::process::conformance,
    released::{Program, lockstep, process},
};

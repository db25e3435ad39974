#![doc = include_str!("../../docs/verdicts.md")]
//!
//! [`Quirk`]: crate::Quirk
//! [consistency models]: ConsistencyModels
//! [`Simulation::allow`]: crate::Simulation::allow

mod model_node;

pub use maelstrom_check::checker::*;
pub(crate) use model_node::ModelNode;
pub use model_node::{Model, check_model};

#[doc(hidden)]
#[deprecated(note = "use `CheckResult`")]
pub type Judgement = CheckResult;

#[doc(hidden)]
#[deprecated(note = "use `LinearizationFailure`")]
pub type Stuck = LinearizationFailure;

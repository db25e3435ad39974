//! Checkers, which turn the history of a run into a verdict.
//!
//! `docs/checkers.md` in the repository says what each of them accepts.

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

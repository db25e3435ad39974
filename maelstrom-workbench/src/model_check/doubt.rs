//! Reasons why the absence of a counterexample proves nothing.

use std::fmt;

use super::state_space::ImpossibleStep;
use crate::{Value, format_version::VersionError, trace::Step, workload::Op};

#[derive(Clone, Debug)]
pub(crate) enum Doubt {
    /// A node is no function of its inputs.
    Nondeterministic { node: String },
    /// Two states that were merged behave differently.
    HiddenState { node: String, node_type: String },
    /// A counterexample did not fail when it was run without merging.
    Unconfirmed { node_type: String },
    /// The model specifies nothing for a call.
    UnhandledByModel { call: Op, reply: Option<Value> },
    /// A call lacks the field by which operations are independent.
    MissingKey { f: String, field: String },
    /// No operation of this function was served in any history.
    NeverServed { f: String, error: Option<Value> },
    /// The checker found no history valid.
    NeverDecided,
    /// A trace can't be read.
    Version(VersionError),
    /// A trace can't be followed to its end.
    Diverged { at: ImpossibleStep, possible: Vec<Step> },
}

impl Doubt {
    /// Whether states were merged that differ, so that the search may have skipped traces.
    pub(super) fn is_about_merging(&self) -> bool {
        matches!(self, Self::Nondeterministic { .. } | Self::HiddenState { .. } | Self::Unconfirmed { .. })
    }
}

impl fmt::Display for Doubt {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nondeterministic { node } => write!(
                out,
                "{node} behaves differently when its inputs are repeated. Usual causes are the order of a \
                 `HashMap`, the system's clock, and other random generators"
            ),
            Self::HiddenState { node, node_type } => write!(
                out,
                "{node} has states that look equal and behave differently, so the search may have missed \
                 errors: does `Debug` show all of {node_type}?"
            ),
            Self::Unconfirmed { node_type } => write!(
                out,
                "a trace failed only because states were taken for equal: does `Debug` show all of {node_type}?"
            ),
            Self::UnhandledByModel { call: Op { f, value, .. }, reply } => {
                let fields = if value.is_null() { String::new() } else { format!(" {value}") };
                let reply = reply.as_ref().map_or("no reply at once".to_owned(), Value::to_string);
                write!(out, "the model can't handle `{f}{fields}`: {reply}")
            }
            Self::MissingKey { f, field } => {
                write!(out, "`{f}` has no field `{field}`, by which operations are independent")
            }
            Self::NeverServed { f, error } => {
                let error = error.as_ref().map_or("no reply".to_owned(), Value::to_string);
                write!(
                    out,
                    "no `{f}` succeeded in any trace ({error}). Is this the node's workload? Does it need \
                     `timers`, to elect a leader, for example?"
                )
            }
            Self::NeverDecided => {
                out.write_str("the checker could not decide any history: allow more `operations`")
            }
            Self::Version(error) => error.fmt(out),
            Self::Diverged { at, possible } => {
                write!(out, "this is not possible then: {at}\n  these are:")?;
                possible.iter().try_for_each(|step| write!(out, "\n    {step}"))
            }
        }
    }
}

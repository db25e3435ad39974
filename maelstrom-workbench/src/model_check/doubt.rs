//! Reasons why the absence of a counterexample proves nothing.

use std::fmt;

use super::scripts::ScriptKind;
use maelstrom_check::__private::outside_model_advice;

use crate::{
    Value,
    harness::{route::Route, workload::Op},
    model_check::trace::{Trace, TraceEvent},
};

/// The usual causes of nondeterminism.
const CAUSES: &str =
    "Usual causes are the order of a `HashMap`, the system's clock, and other random generators";

#[derive(Clone, Debug)]
pub(crate) enum Doubt {
    /// A node is no function of its inputs.
    Nondeterministic { node: String },
    /// A counterexample did not fail again in the same way.
    Unconfirmed { reason: Option<String> },
    /// A scenario, or a call of a load, waits for time.
    BlockedScript(ScriptKind),
    /// A property has asked for the time.
    NoCommonTime { property: String },
    /// A liveness property does not hold in the empty trace.
    StarvedProperty { property: String },
    /// Assumptions have ended the traces, as this text says, before there was anything to judge.
    EndedEarly(String),
    /// The model specifies nothing for a call.
    UnhandledByModel { call: Op, reply: Option<Value> },
    /// The model does what no specification may. The text says what.
    UnfitModel(String),
    /// A call lacks the field by which operations are independent.
    MissingKey { f: String, field: String },
    /// No operation of this function was served in any history.
    NeverServed { f: String, error: String },
    /// A node replied to no request in any history.
    SilentNode { node: String },
    /// A version or a role did not serve the requests that it got. The text says which.
    UnservingNodes(String),
    /// States were merged by a `Debug` that leaves out a field.
    HandwrittenDebug { node: String, field: String },
    /// A request that may not block has got no reply, without any fault. The text says which.
    Stuck(String),
    /// A client's script reached its end in no history. In some it may have given up with an error.
    UnfinishedClient { client: String, error: Option<String> },
    /// A signal has ended the search.
    #[cfg(all(unix, feature = "programs"))]
    Interrupted,
    /// A trace could not be checked.
    Limit(SearchLimit),
    /// A trace lacks evidence that a timed run would need, too, such as a final read.
    MissingEvidence { reason: String, trace: Option<Box<Trace>> },
    /// The checker found none of the longest histories valid.
    NeverDecided,
    /// A trace can't be read, or has a line that no run of this cluster can have.
    Mistake(String),
    /// A trace can't be followed to its end. `at` describes the impossible step.
    Diverged { at: String, possible: Vec<TraceEvent> },
}

/// A size at which the search gives up. It is never a witness, since a right node may exceed it.
#[derive(Clone, Debug)]
pub(crate) enum SearchLimit {
    InFlight {
        limit: usize,
        route: Box<Route>,
    },
    /// A check has failed after this many deliveries in a row had not ended an exchange.
    Deliveries {
        limit: usize,
        route: Option<Box<Route>>,
    },
    /// A check has failed before the end of the final phase, after this many operations at each node.
    FinalOperations(usize),
    /// The setup has made more than this many calls.
    SetupCalls(usize),
    /// A scenario has not ended in a recovery.
    WaitingScenario,
    /// A state has more actions than this.
    Actions(usize),
}

impl Doubt {
    /// Whether the search may have skipped traces.
    pub(super) fn is_about_determinism(&self) -> bool {
        matches!(self, Self::Nondeterministic { .. } | Self::Unconfirmed { .. })
    }
}

impl fmt::Display for Doubt {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nondeterministic { node } => {
                write!(out, "{node} behaves differently when its inputs are repeated. {CAUSES}")
            }
            Self::Unconfirmed { reason } => {
                let reason = reason.as_ref().map_or_default(|reason| format!(" ({reason})"));
                write!(
                    out,
                    "a trace failed{reason}, but not in the same way when it was repeated. {CAUSES}, or scenarios \
                     and properties that keep state outside themselves"
                )
            }
            Self::BlockedScript(script) => out.write_str(script.why_blocked()),
            Self::NoCommonTime { property } => write!(
                out,
                "\"{property}\" was not checked: it calls `time()`, and here nodes have no common clock. Leave it \
                 to timed runs"
            ),
            Self::StarvedProperty { property } => write!(
                out,
                "\"{property}\" was not checked: it does not hold after a trace without the test's load and changes of \
                 nodes. Either it needs them, or the nodes are wrong. Check it with a scenario alone, or in timed runs"
            ),
            Self::UnhandledByModel { call: Op { f, value, .. }, reply } => {
                let fields = if value.is_null() { String::new() } else { format!(" {value}") };
                let reply = reply.as_ref().map_or("no reply at once".to_owned(), Value::to_string);
                write!(out, "the model can't handle `{f}{fields}`: {reply}; {}", outside_model_advice(f))
            }
            Self::MissingKey { f, field } => {
                write!(
                    out,
                    "`{f}` has no field `{field}`, by which operations are independent; {}",
                    outside_model_advice(f)
                )
            }
            Self::NeverServed { f, error } => {
                write!(
                    out,
                    "no `{f}` succeeded in any trace ({error}). Is this the node's workload? Does it need \
                     `timers` or a warm-up (`after`), to elect a leader, for example?"
                )
            }
            Self::SilentNode { node } => {
                write!(out, "{node} replied to no request in any trace")
            }
            Self::EndedEarly(text) => write!(out, "{text}, and no trace was left to judge"),
            Self::UnservingNodes(text) | Self::UnfitModel(text) | Self::Stuck(text) => out.write_str(text),
            Self::HandwrittenDebug { node, field } => write!(
                out,
                "states with the same `Debug` were merged, but that of `{node}` leaves out `{field}`. \
                 Derive `Debug` or `Hash`, or name all that matters in a `.fingerprint(…)`"
            ),
            #[cfg(all(unix, feature = "programs"))]
            Self::Interrupted => out.write_str("the orders that it had not tried may fail"),
            Self::Limit(limit) => limit.fmt(out),
            Self::UnfinishedClient { client, error: Some(error) } => write!(
                out,
                "the scenario of client {client} ends in no trace, since an error stops it {error}. Does it need \
                 `timers` or a warm-up (`after`)?"
            ),
            Self::UnfinishedClient { client, error: None } => {
                write!(out, "the scenario of client {client} ends in no trace, since it waits for a reply")
            }
            Self::MissingEvidence { reason, trace } => {
                out.write_str(reason)?;
                let Some(trace) = trace else { return Ok(()) };

                out.write_str(", after this trace:")?;
                trace.to_string().lines().try_for_each(|line| write!(out, "\n    {line}"))
            }
            Self::NeverDecided => out.write_str(
                "the checker could not decide any of the longest histories. Does it need more `operations`?",
            ),
            Self::Mistake(error) => out.write_str(error),
            Self::Diverged { at, possible } => {
                write!(out, "{at}\n  these are:")?;
                possible.iter().try_for_each(|step| write!(out, "\n    {step}"))
            }
        }
    }
}

impl fmt::Display for SearchLimit {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InFlight { limit, route } => {
                write!(out, "more than {limit} messages are in flight, mostly {route}. Do they multiply?")
            }
            Self::SetupCalls(limit) => {
                write!(
                    out,
                    "the setup makes more than {limit} calls. If it retries, let it sleep between them"
                )
            }
            Self::Deliveries { limit, route } => {
                let route = route.as_ref().map_or_default(|route| format!(", such as {route}"));
                write!(
                    out,
                    "a check fails after a recovery, but in that the nodes had not finished an exchange after {limit} \
                     messages in a row{route}"
                )
            }
            Self::FinalOperations(limit) => {
                write!(
                    out,
                    "the checker is not content after {limit} final operations at each node, but more would follow"
                )
            }
            Self::WaitingScenario => out.write_str(
                "a scenario does not end in a recovery, since its calls keep timing out or wait too long",
            ),
            Self::Actions(limit) => write!(out, "more than {limit} steps are possible in one state"),
        }
    }
}

//! Diagnostics that explain why a model check is inconclusive although it has found no counterexample.

use std::fmt;

use maelstrom_check::__private::outside_model_advice;

use super::{
    scripts::ScriptKind,
    trace::{Trace, TraceEvent},
};
use crate::{
    Value,
    harness::{
        record::{Diagnostic, DiagnosticKind as Kind},
        route::Route,
        workload::Op,
    },
};

/// The usual causes of nondeterminism.
const CAUSES: &str =
    "Usual causes are the order of a `HashMap`, the system's clock, and other random generators";

/// A size limit at which the search gives up. Reaching one is never a counterexample, since a correct node may exceed it.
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

pub(super) fn nondeterministic(node: &str) -> Diagnostic {
    let text = format!("{node} behaves differently when its inputs are repeated. {CAUSES}");
    Diagnostic::new(Kind::Nondeterministic, text)
}

/// Describes a counterexample that did not fail again in the same way.
pub(super) fn unconfirmed(reason: Option<&str>) -> Diagnostic {
    let reason = reason.map_or_default(|reason| format!(" ({reason})"));
    let text = format!(
        "a trace failed{reason}, but not in the same way when it was repeated. {CAUSES}, or scenarios \
         and properties that keep state outside themselves"
    );
    Diagnostic::new(Kind::Unconfirmed, text)
}

pub(super) fn blocked_script(script: ScriptKind) -> Diagnostic {
    Diagnostic::new(Kind::BlockedScript, script.why_blocked())
}

pub(super) fn timed_property(name: &str) -> Diagnostic {
    let text = format!(
        "\"{name}\" was not checked: it calls `time()`, and here nodes have no common clock. Leave it to timed runs"
    );
    Diagnostic::new(Kind::TimedProperty, text)
}

pub(super) fn starved_property(name: &str) -> Diagnostic {
    let text = format!(
        "\"{name}\" was not checked: it does not hold after a trace without the test's load and changes of \
         nodes. Either it needs them, or the nodes are wrong. Check it with a scenario alone, or in timed runs"
    );
    Diagnostic::new(Kind::StarvedProperty, text)
}

pub(super) fn unhandled_by_model(Op { f, value, .. }: &Op, reply: Option<&Value>) -> Diagnostic {
    let fields = if value.is_null() { String::new() } else { format!(" {value}") };
    let reply = reply.map_or("no reply at once".to_owned(), Value::to_string);
    let text = format!("the model can't handle `{f}{fields}`: {reply}; {}", outside_model_advice(f));
    Diagnostic::new(Kind::UnfitModel, text)
}

pub(super) fn missing_key(f: &str, field: &str) -> Diagnostic {
    let advice = outside_model_advice(f);
    let text = format!("`{f}` has no field `{field}`, by which operations are independent; {advice}");
    Diagnostic::new(Kind::MissingKey, text)
}

pub(super) fn never_served(f: &str, error: &str) -> Diagnostic {
    let text = format!(
        "no `{f}` succeeded in any trace ({error}). Is this the node's workload? Does it need \
         `timers` or a warm-up (`after`), to elect a leader, for example?"
    );
    Diagnostic::new(Kind::NeverServed, text)
}

/// Reports that violated assumptions have ended all traces. `ended` describes those assumptions.
pub(super) fn ended_early(ended: &str) -> Diagnostic {
    Diagnostic::new(Kind::EndedEarly, format!("{ended}, and no trace was left to judge"))
}

/// Reports that a client's scenario ends in no trace. `error` is the error with which it gave up in some trace, if any.
pub(super) fn unfinished_scenario(client: &str, error: Option<&str>) -> Diagnostic {
    let cause = error.map_or("it waits for a reply".to_owned(), |error| {
        format!("an error stops it {error}. Does it need `timers` or a warm-up (`after`)?")
    });
    let text = format!("the scenario of client {client} ends in no trace, since {cause}");
    Diagnostic::new(Kind::UnfinishedScenario, text)
}

pub(super) fn missing_evidence(mut reason: String, trace: Option<&Trace>) -> Diagnostic {
    if let Some(trace) = trace {
        reason += ", after this trace:";
        reason.extend(trace.to_string().lines().flat_map(|line| ["\n    ", line]));
    }
    Diagnostic::new(Kind::MissingEvidence, reason)
}

/// Reports that a step of a trace can't be taken. `step` describes it, and `possible` lists the steps that could be taken
/// instead.
pub(super) fn impossible_step(step: &str, possible: &[TraceEvent]) -> Diagnostic {
    let possible: Vec<String> = possible.iter().map(|step| format!("\n    {step}")).collect();
    Diagnostic::new(Kind::ImpossibleStep, format!("{step}\n  these are:{}", possible.concat()))
}

pub(super) fn limit(limit: &SearchLimit) -> Diagnostic {
    Diagnostic::new(Kind::SearchLimit, limit.to_string())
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
                    "the checker could not confirm the history after {limit} final operations at each node, but more would follow"
                )
            }
            Self::WaitingScenario => out.write_str(
                "a scenario does not end in a recovery, since its calls keep timing out or wait too long",
            ),
            Self::Actions(limit) => write!(out, "more than {limit} steps are possible in one state"),
        }
    }
}

//! Which operations of a protocol can't block, by its model.
//!
//! A request for a lock, or for a job of an empty queue, may rightly wait for ever. A model is sequential, so it refuses such a
//! request, or returns nothing.

use std::collections::BTreeSet;

use maelstrom_check::__private::{Receiver, rule::MIN_SILENT_REQUESTS};

use super::{CheckResult, model::Request};
use crate::{
    Value,
    base::history::{History, Kind, NO_REPLY, Operation, Process},
};

/// The field of a model's result that lists the functions.
const NON_BLOCKING: &str = "non-blocking";

/// Whether a model's result says that this function had no reason to block.
pub(crate) fn is_non_blocking(result: &CheckResult, f: &str) -> bool {
    let functions = result.result().get(NON_BLOCKING).and_then(Value::as_list).unwrap_or_default();
    functions.iter().any(|function| function.as_str() == Some(f))
}

/// Adds to a model's result the functions that had no reason to block, if the history may have a silent node.
pub(super) fn with_non_blocking(
    result: CheckResult,
    history: &History,
    start: fn() -> Box<dyn Receiver>,
) -> CheckResult {
    let has_faults = history.operations().iter().any(|entry| entry.process == Process::Nemesis);
    let unanswered = history.invocations().filter(|(_, completion)| is_unanswered(*completion));
    if has_faults || result.result().contains_key("error") || unanswered.count() < MIN_SILENT_REQUESTS {
        return result;
    }

    result.with_field(NON_BLOCKING, non_blocking(history, &mut *start()).into_iter().collect())
}

/// Returns the functions whose every request the model serves, if it gets them in the order of their invocations.
fn non_blocking<'h>(history: &'h History, model: &mut dyn Receiver) -> BTreeSet<&'h str> {
    let mut served = BTreeSet::new();
    let mut blocked = BTreeSet::new();
    let mut state = 0;

    for (invocation, completion) in history.invocations() {
        let f = invocation.f.as_str();
        let request = Request { f, fields: &invocation.value };

        if invocation.is_one_way() {
            if model.receive(state, request).is_ok() {
                state = model.next_state();
            }
            continue;
        }

        let reply = model.reply(state, request);
        if matches!(&reply, Ok(Ok(fields)) if !is_nothing(fields)) {
            served.insert(f);
        } else {
            blocked.insert(f);
        }

        if reply.is_ok() && completion.is_none_or(|completion| completion.kind != Kind::Fail) {
            state = model.next_state();
        }
    }
    &served - &blocked
}

fn is_unanswered(completion: Option<&Operation>) -> bool {
    completion.is_none_or(|completion| completion.error.as_ref().and_then(Value::as_str) == Some(NO_REPLY))
}

/// Whether a reply has a field without content: `None`, `false` or an empty list.
fn is_nothing(reply: &Value) -> bool {
    let Value::Object(fields) = reply else { return false };
    fields.values().any(|field| field.is_null() || *field == false.into() || field.as_list() == Some(&[]))
}

//! Options for sending an operation of a load, if it is not one request with the test's timeout.
//!
//! It is a field of the operation's value, so that a schedule has it and replays it. Neither the request nor the history has
//! that field.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::driver_api::Patience;

use super::Op;
use crate::{Value, base::history::nanos::nanos};

/// The JSON field of an operation that says how it is sent. No field of a real request has such a name.
const FIELD: &str = "@sending";
const ONE_WAY: &str = "one-way";

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Sending {
    /// As a request, with the options of its call.
    Call(Patience),
    /// As a message without a reply.
    OneWay,
}

impl Sending {
    /// Returns an operation in a node's own types that is to be sent in this way.
    pub(crate) fn attach(self, op: Op) -> Op {
        let sending = match self {
            Self::Call(call_options) if call_options == Patience::default() => return op,
            Self::Call(call_options) => write_call_options(call_options),
            Self::OneWay => ONE_WAY.into(),
        };

        let mut fields = if let Value::Object(fields) = op.value { fields } else { BTreeMap::new() };
        fields.insert(FIELD.to_owned(), sending);
        Op { value: Value::Object(fields), ..op }
    }

    /// The inverse of [`attach`](Self::attach). There is nothing to detach from a plain request.
    pub(crate) fn detach(op: &mut Op) -> Option<Self> {
        let Value::Object(fields) = &mut op.value else { return None };
        let sending = fields.remove(FIELD)?;
        if fields.is_empty() {
            op.value = Value::Null;
        }

        Some(if sending.as_str() == Some(ONE_WAY) {
            Self::OneWay
        } else {
            Self::Call(read_call_options(&sending))
        })
    }
}

/// Returns the next request that `draw` returns, for clients that send nothing but plain requests, and whether that leaves
/// nothing out: neither options, nor one-way messages before it.
pub(crate) fn plain_request(mut draw: impl FnMut() -> Op) -> (Op, bool) {
    let mut is_all = true;

    // Each draw of a load ends with a call.
    loop {
        let mut op = draw();
        let sending = Sending::detach(&mut op);
        is_all &= sending.is_none();

        if sending != Some(Sending::OneWay) {
            return (op, is_all);
        }
    }
}

fn write_call_options(call_options: Patience) -> Value {
    Value::object([
        ("timeout", call_options.timeout.map(nanos).into()),
        ("deadline", call_options.deadline.map(nanos).into()),
        ("retries", call_options.retries.into()),
        ("pause", nanos(call_options.pause).into()),
        ("max-pause", nanos(call_options.max_pause).into()),
        ("factor", Value::Float(call_options.factor)),
        ("jitter", Value::Float(call_options.jitter)),
        ("at-most-once", call_options.has_key.into()),
    ])
}

/// Reads the options of a call from a schedule. An option that is missing or out of range, as after manual editing, gets its
/// default.
fn read_call_options(value: &Value) -> Patience {
    let integer = |name| value.get(name)?.as_integer()?.as_i128();
    let time = |name| Some(Duration::from_nanos(integer(name)?.try_into().ok()?));
    let float = |name| if let Value::Float(number) = value.get(name)? { Some(*number) } else { None };

    let mut call_options = Patience::default();
    call_options.timeout = time("timeout");
    call_options.deadline = time("deadline");
    call_options.retries = integer("retries").and_then(|retries| retries.try_into().ok()).unwrap_or_default();
    call_options.pause = time("pause").unwrap_or(call_options.pause);
    call_options.max_pause = time("max-pause").unwrap_or(call_options.max_pause);
    call_options.factor = float("factor").filter(|factor| *factor >= 1.0).unwrap_or(call_options.factor);
    call_options.jitter =
        float("jitter").filter(|jitter| (0.0..=1.0).contains(jitter)).unwrap_or(call_options.jitter);
    call_options.has_key = value.get("at-most-once") == Some(&Value::Bool(true));
    call_options
}

//! The forms that the values of operations can have.

use crate::Value;

/// A predicate on the values of operations, with the text that describes the accepted values in an error.
#[derive(Clone, Copy)]
pub(super) struct Form {
    pub(super) text: &'static str,
    /// A further condition that `text` does not show, to be appended to the error message.
    pub(super) note: &'static str,
    pub(super) fits: fn(&Value) -> bool,
}

impl Form {
    const fn new(text: &'static str, fits: fn(&Value) -> bool) -> Self {
        Self { text, note: "", fits }
    }

    const fn noting(self, note: &'static str) -> Self {
        Self { note, ..self }
    }
}

pub(super) const ANY: Form = Form::new("value", |_| true);
pub(super) const NIL: Form = Form::new("nil", Value::is_null);

/// Accepts nil or an empty list, which programs in languages without nil give as the argument of a read.
pub(super) const BLANK: Form =
    Form::new("nil", |value| value.as_list().map_or(value.is_null(), <[_]>::is_empty));

/// Accepts the placeholder with which the read of a register is invoked. Integers other than 0 and -1 are rejected, since they
/// may be a value that the read looks for.
pub(super) const PLACEHOLDER: Form = Form::new("nil", |value| match value {
    Value::Integer(_) => matches!(value.as_i64(), Some(0 | -1)),
    value => (BLANK.fits)(value) || !is_collection(value),
});

pub(super) const VALUE: Form = Form::new("value", |value| !is_transaction(value));
pub(super) const CHANGE: Form = Form::new("[from to]", |value| pair(value).is_some());

/// Accepts the value of a register without a key. Pairs are rejected, since they look like a key with a value.
pub(super) const LONE_VALUE: Form =
    Form::new("value", |value| pair(value).is_none() && !is_transaction(value))
        .noting(", where the value is neither a pair nor a transaction");
pub(super) const LONE_CHANGE: Form =
    Form::new("[from to]", |value| pair(value).is_some_and(|(_, to)| pair(to).is_none()))
        .noting(", where values are not pairs");

/// Accepts the results that mean that a lock was acquired. A number or a map may be a fencing token, and `false` a refusal, so
/// these are rejected.
pub(super) const GRANTED: Form =
    Form::new("nil", |value| matches!(value, Value::Null | Value::Bool(true) | Value::String(_)));

pub(super) const ELEMENT: Form =
    Form::new("element", |value| !value.is_null()).noting(", where an element is not nil");
pub(super) const ELEMENT_OR_NIL: Form = Form { text: "element", ..ANY };
const ELEMENTS: Form = Form::new("[element …]", |value| value.as_list().is_some());
pub(super) const ELEMENTS_OR_NIL: Form =
    Form { fits: |value| value.is_null() || value.as_list().is_some(), ..ELEMENTS };

pub(super) const INTEGER: Form =
    Form::new("integer", |value| value.as_integer().is_some() || value.as_amount().is_some());
pub(super) const INTEGER_OR_NIL: Form =
    Form { fits: |value| value.is_null() || (INTEGER.fits)(value), ..INTEGER };

/// By how much a counter goes up or down; nil stands for 1.
pub(super) const STEP: Form =
    Form::new("amount", |value| value.is_null() || value.as_i64().is_some_and(|step| step >= 0))
        .noting(", where the amount is nil or an integer of at least 0");

pub(super) const TRANSFER: Form = Form::new("{:from account, :to account, :amount n}", |value| {
    ["from", "to", "amount"].iter().all(|name| value.get(name).is_some())
});
pub(super) const BALANCES: Form = Form::new("{account integer, …}", are_balances);

pub(super) const REPLY: Form = Form::new("{:echo value}", |value| matches!(value, Value::Object(_)));

pub(super) const KEYS: Form = Form { text: "[key …]", ..ELEMENTS };
pub(super) const SEND: Form = Form::new("[[:send key message]]", is_send);
pub(super) const SENT: Form = Form { text: "[[:send key [offset message]]]", ..SEND };
pub(super) const POLL: Form = Form::new("[[:poll]]", is_poll);
pub(super) const POLLED: Form = Form { text: "[[:poll {key [[offset message] …], …}]]", ..POLL };

pub(super) const ON_LISTS: Form = Form::new("[[:append key element] [:r key nil] …]", |value| {
    has_only(value, |name, seen| name == "append" || name == "r" && (ELEMENTS_OR_NIL.fits)(seen))
});
pub(super) const OF_LISTS: Form =
    Form { text: "[[:append key element] [:r key [element …]] …]", ..ON_LISTS };

pub(super) const ON_REGISTERS: Form = Form::new("[[:w key value] [:r key nil] …]", |value| {
    has_only(value, |name, _| name == "w" || name == "r")
});
pub(super) const OF_REGISTERS: Form = Form { text: "[[:w key value] [:r key value] …]", ..ON_REGISTERS };

pub(in crate::file) fn pair(value: &Value) -> Option<(&Value, &Value)> {
    match value.as_list()? {
        [first, second] => Some((first, second)),
        _ => None,
    }
}

/// Returns the name, the key and the value of each step of a transaction.
pub(super) fn steps(value: &Value) -> impl Iterator<Item = (&str, &Value, &Value)> {
    value.as_list().into_iter().flatten().filter_map(step)
}

/// Whether a value is a list of reads and writes, under any of their usual names.
pub(super) fn is_transaction(value: &Value) -> bool {
    steps(value).next().is_some()
        && has_only(value, |name, _| matches!(name, "r" | "w" | "append" | "read" | "write"))
}

/// Whether a value is a collection. This includes the strings to which the sets and records of EDN were converted.
pub(super) fn is_collection(value: &Value) -> bool {
    match value {
        Value::List(_) | Value::Object(_) => true,
        Value::String(text) => text.starts_with('#') && text.ends_with('}'),
        _ => false,
    }
}

fn step(value: &Value) -> Option<(&str, &Value, &Value)> {
    match value.as_list()? {
        [name, key, value] => Some((name.as_str()?, key, value)),
        _ => None,
    }
}

/// Whether a value is a list of steps whose names and values are all allowed.
fn has_only(value: &Value, is_allowed: fn(&str, &Value) -> bool) -> bool {
    let is_step = |it| step(it).is_some_and(|(name, _, value)| is_allowed(name, value));
    value.as_list().is_some_and(|steps| steps.iter().all(is_step))
}

fn are_balances(value: &Value) -> bool {
    let is_balance = |balance: &Value| balance.is_null() || balance.as_amount().is_some();

    match value {
        Value::Object(balances) => balances.values().all(is_balance),
        Value::List(balances) => balances.iter().all(is_balance),
        other => other.is_null(),
    }
}

fn is_send(value: &Value) -> bool {
    let Some([only]) = value.as_list() else { return false };

    step(only).is_some_and(|(name, _, sent)| name == "send" && (sent.as_list().is_none() || has_offset(sent)))
}

fn is_poll(value: &Value) -> bool {
    let Some([only]) = value.as_list() else { return false };
    let are_messages = |it: &Value| it.as_list().map_or(it.is_null(), |all| all.iter().all(has_offset));

    match only.as_list() {
        Some([name, ..]) if name.as_str() != Some("poll") => false,
        Some([_] | [_, Value::Null]) => true,
        Some([_, Value::Object(polled)]) => polled.values().all(are_messages),
        _ => false,
    }
}

/// Whether a value is `[offset message]`. The offset may be unknown.
fn has_offset(value: &Value) -> bool {
    pair(value).is_some_and(|(offset, _)| offset.is_null() || offset.as_i64().is_some())
}

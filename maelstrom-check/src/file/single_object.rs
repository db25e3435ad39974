//! Histories of one register or one lock, without keys, as Knossos has them. To the checker of `lin-kv` they are one key.

use std::mem;

use crate::{
    Value,
    checker::{CheckError, SingleObject, format},
    history::{History, Kind, Operation, Process},
};

const HELD: &str = "held";

impl SingleObject {
    /// Returns the object of a history of `lin-kv`, or `None` if it has keys. `place` says where an entry is in the file.
    ///
    /// One entry does not tell: `[1 2]` is a key with a value, the arguments of a `cas`, or a value. So all have to agree.
    pub(super) fn of(history: &History, place: impl Fn(usize) -> String) -> Result<Option<Self>, CheckError> {
        if history.client_operations().next().is_some_and(|(_, first)| is_of_lock(first)) {
            check_names(history)?;
            return check_lock(history).map(|()| Some(Self::Lock));
        }

        let telling =
            |wanted| history.client_operations().filter(move |(_, entry)| has_key(entry) == Some(wanted));
        let (Some(with), Some(without)) = (telling(true).next(), telling(false).next()) else {
            let has_no_keys = telling(false).next().is_some();
            return if has_no_keys {
                check_names(history)?;
                check_register(history).map(|()| Some(Self::Register))
            } else {
                Ok(None)
            };
        };

        // The rarer form is the likely mistake.
        let is_key_rare = telling(true).count() < telling(false).count();
        let ((_, odd), (other, usual)) = if is_key_rare { (with, without) } else { (without, with) };
        let (has, other_has) =
            if is_key_rare { ("seems to have a key", "has none") } else { ("has no key", "has one") };

        let text = format!(
            "the `{}` of {} {has}, but the `{}` of {} at {} {other_has}; give all entries `[key value]`, or none",
            odd.f,
            format::value(&odd.value),
            usual.f,
            format::value(&usual.value),
            place(other),
        );
        Err(CheckError::malformed(odd.index, text))
    }

    /// Makes a history of this object one of `lin-kv`.
    pub(super) fn add_key(self, history: &mut History) {
        for operation in clients(history) {
            let (key, value) = match (self, operation.f.as_str()) {
                (Self::Register, _) => ("register", mem::take(&mut operation.value)),
                (Self::Lock, "acquire") => ("lock", vec![Value::Null, HELD.into()].into()),
                (Self::Lock, _) => ("lock", vec![HELD.into(), Value::Null].into()),
            };

            operation.value = Value::List(vec![key.into(), value]);
            if self == Self::Lock {
                operation.f = "cas".into();
            }
        }
    }
}

/// Gives the operations of a lock their names back, after [`SingleObject::add_key`].
pub(super) fn restore_lock(history: &mut History) {
    for operation in clients(history) {
        let from = pair(&operation.value).and_then(|(_, cas)| pair(cas)).map(|(from, _)| from);

        operation.f = if from.is_some_and(Value::is_null) { "acquire" } else { "release" }.into();
        operation.value = Value::Null;
    }
}

fn clients(history: &mut History) -> impl Iterator<Item = &mut Operation> {
    history.operations_mut().iter_mut().filter(|entry| entry.process != Process::Nemesis)
}

fn is_of_lock(operation: &Operation) -> bool {
    matches!(operation.f.as_str(), "acquire" | "release")
}

/// Whether an entry has the form of one with a key. `None` if it does not tell.
fn has_key(operation: &Operation) -> Option<bool> {
    let value = pair(&operation.value).map(|(_, value)| value);

    match (operation.f.as_str(), operation.kind) {
        ("read", Kind::Invoke | Kind::Ok) | ("write", Kind::Invoke) => Some(value.is_some()),
        ("cas", Kind::Invoke) => value.map(|value| pair(value).is_some()),
        _ => None,
    }
}

/// Fails if a field of its own names different objects. Taking them for one would give a wrong verdict.
fn check_names(history: &History) -> Result<(), CheckError> {
    const NAMES: [&str; 7] = ["key", "k", "register", "lock", "object", "variable", "path"];

    let mut names = history.invocations().filter_map(|(invocation, _)| {
        let (field, name) =
            invocation.further.iter().find(|(field, _)| NAMES.contains(&&*field.to_lowercase()))?;
        Some((invocation.index, field, name))
    });
    let Some((_, _, first)) = names.next() else { return Ok(()) };
    let Some((index, field, name)) = names.find(|(_, _, name)| *name != first) else { return Ok(()) };

    let [name, first] = [name, first].map(format::value);
    let text = format!(
        "`{field}` is {name} here and {first} before, but that field is not read; give a register's entries the value \
         `[key value]`, or check each object in a file of its own"
    );
    Err(CheckError::malformed(index, text))
}

fn check_register(history: &History) -> Result<(), CheckError> {
    let is_malformed = |entry: &&Operation| entry.f == "cas" && pair(&entry.value).is_none();
    let Some(cas) = history.invocations().map(|(invocation, _)| invocation).find(is_malformed) else {
        return Ok(());
    };

    let text = format!("a `cas` has the value {}; expected `[from to]`", format::value(&cas.value));
    Err(CheckError::malformed(cas.index, text))
}

fn check_lock(history: &History) -> Result<(), CheckError> {
    for (invocation, _) in history.invocations() {
        let Operation { index, f, value, .. } = invocation;

        if !is_of_lock(invocation) {
            let text = format!("`{f}` is not an operation of a lock; expected acquire or release");
            return Err(CheckError::malformed(*index, text));
        }
        // It might name one of several locks, and taking them for one would blame the node.
        if !value.is_null() {
            let text =
                format!("`{f}` has the value {}, but that of a single lock has none", format::value(value));
            return Err(CheckError::malformed(*index, text));
        }
    }
    Ok(())
}

pub(super) fn pair(value: &Value) -> Option<(&Value, &Value)> {
    match value.as_list()? {
        [first, second] => Some((first, second)),
        _ => None,
    }
}

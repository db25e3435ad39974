//! Histories of one register or one lock, without keys, as Knossos has them. To the checker of `lin-kv` they are one key.

use std::mem;

use super::shape::pair;
use crate::{
    Value,
    checker::SingleObject,
    history::{History, Operation, Process},
};

const HELD: &str = "held";

impl SingleObject {
    /// Converts a history of this object to one of `lin-kv`, by giving each operation a key. The operations of a lock become
    /// `cas`.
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

//! Repeats the writes of a call sequence with other keys; such a repeated call is a *twin*. The shortest
//! sequence has only one user, and can't show that a read keeps two users apart.

use std::{
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

use super::{choice::SEED, probes::similar_text};
use crate::{
    Value,
    fuzzing::{
        Subject,
        driver::Effects,
        sequence::{Step, replay},
    },
    harness::derived::{calls::Call, links, memory::Memory, name::Words},
};

/// Returns the steps, followed by a twin of each of the first `count` calls that write. Returns `None` if it has fewer, or if a twin is refused.
pub(super) fn with_twins(subject: &Subject<'_>, steps: &[Step], count: usize) -> Option<Vec<Step>> {
    let effects = replay(subject, SEED, steps);
    let keys = effects.iter().flat_map(|it| &it.writes).filter_map(|write| write.key.as_ref());
    let keys: BTreeSet<Value> = keys.flat_map(leaves).map(|(_, leaf)| leaf).collect();

    let mut writes = steps.iter().zip(&effects).filter_map(|(step, effects)| match step {
        Step::Call(call) if !effects.writes.is_empty() => Some((call, effects)),
        _ => None,
    });
    let mut all = steps.to_vec();
    let mut twins: BTreeMap<Value, Value> = BTreeMap::new();

    for _ in 0..count {
        let (call, original) = writes.next()?;

        for (_, leaf) in leaves(&original.request).filter(|(_, leaf)| keys.contains(leaf)) {
            let other = match &leaf {
                Value::String(text) if subject.load.declared_words.contains(text) => None,
                Value::String(text) => similar_text(text).map(|text| links::escaped(text.into())),
                number => number.as_i64().and_then(|number| number.checked_add(1)).map(Value::from),
            };
            if let Some(other) = other {
                twins.entry(leaf).or_insert(other);
            }
        }

        let number = next_number(&all);
        let fields = replaced(&original.request, &twins);
        all.push(Step::Call(Rc::new(Call { number, kind: call.kind.clone(), fields })));

        let twin = replay(subject, SEED, &all).pop().filter(|it| it.stop.is_none() && !it.has_error())?;
        let replied: BTreeMap<String, Value> = leaves_of_reply(&twin).collect();
        for (path, old) in leaves_of_reply(original) {
            let Some(new) = replied.get(&path).filter(|new| **new != old) else { continue };
            twins.entry(old).or_insert_with(|| links::link(number, &path, new).into());
        }
    }
    Some(all)
}

/// Returns a number that no call has yet.
pub(super) fn next_number(steps: &[Step]) -> u64 {
    let numbers = steps.iter().map(|step| if let Step::Call(call) = step { call.number } else { 0 });
    numbers.max().unwrap_or_default() + 1
}

/// Returns the numbers and texts within a value, with their paths.
pub(super) fn leaves(value: &Value) -> impl Iterator<Item = (String, Value)> + use<> {
    Memory::default().leaves(value, Words::default()).into_iter().map(|(path, known)| (path, known.value))
}

fn leaves_of_reply(effects: &Effects) -> impl Iterator<Item = (String, Value)> {
    effects.replies.iter().flat_map(|reply| &reply.result).flat_map(leaves)
}

fn replaced(value: &Value, twins: &BTreeMap<Value, Value>) -> Value {
    match value {
        Value::List(items) => items.iter().map(|item| replaced(item, twins)).collect(),
        Value::Object(fields) => Value::object(fields.iter().map(|(key, it)| (key, replaced(it, twins)))),
        _ => twins.get(value).cloned().unwrap_or_else(|| links::escaped(value.clone())),
    }
}

//! Refusals of `lin-kv` that no order of operations explains.
//!
//! The search for a linearization ignores failed operations, so by itself it passes a node that refuses every `cas`.

use std::collections::BTreeMap;

use crate::{
    Value,
    history::{History, Kind, Operation},
};

/// A `write` or a `cas` that may have taken effect. Times are indices of the history.
struct Write<'h> {
    value: &'h Value,
    invoked: usize,
    acknowledged: Option<usize>,
}

impl Write<'_> {
    fn precedes(&self, index: usize) -> bool {
        self.acknowledged.is_some_and(|acknowledged| acknowledged < index)
    }
}

/// Returns the first refusal of this function that is certainly wrong.
pub(crate) fn first_wrong_refusal<'h>(history: &'h History, f: &str) -> Option<&'h Operation> {
    let writes = writes_by_key(history);

    history.invocations().filter(|(invocation, _)| invocation.f == f).find_map(|(invocation, completion)| {
        let completion = completion?;
        let (key, argument) = pair(&invocation.value)?;
        let writes = writes.get(key)?;
        let latest = writes.iter().rfind(|write| write.precedes(invocation.index))?;

        let is_wrong = match completion.error_name()? {
            "key-does-not-exist" => true,
            "precondition-failed" => {
                let (expected, _) = pair(argument)?;
                writes
                    .iter()
                    .filter(|write| write.invoked < completion.index && !write.precedes(latest.invoked))
                    .all(|write| write.value == expected)
            }
            _ => false,
        };
        is_wrong.then_some(completion)
    })
}

fn writes_by_key(history: &History) -> BTreeMap<&Value, Vec<Write<'_>>> {
    let mut writes: BTreeMap<_, Vec<_>> = BTreeMap::new();

    for (invocation, completion) in history.invocations() {
        if completion.is_some_and(|completion| completion.kind == Kind::Fail) {
            continue;
        }

        let Some((key, argument)) = pair(&invocation.value) else { continue };
        let value = match (invocation.f.as_str(), pair(argument)) {
            ("write", _) => argument,
            ("cas", Some((_, new))) => new,
            _ => continue,
        };

        let acknowledged = completion.filter(|it| it.kind == Kind::Ok).map(|it| it.index);
        writes.entry(key).or_default().push(Write { value, invoked: invocation.index, acknowledged });
    }
    writes
}

fn pair(value: &Value) -> Option<(&Value, &Value)> {
    match value.as_list()? {
        [first, second] => Some((first, second)),
        _ => None,
    }
}

//! Examples of a workload's operations, which a person can send as they are or with other values.
//!
//! A request that a person wrote comes without an operation. [`Workload::operation_of`] supplies it. For a
//! workload without that method, the request is taken as an edited example: the same edits are made to the
//! example's operation, and the result counts only if the workload writes exactly this request for it.

use std::collections::BTreeMap;

use maelstrom_check::__private::CompactCollect;

use super::scripts::generate;
use crate::{
    Value,
    base::random::Streams,
    harness::{
        operation::{Invocation, op_of_call},
        panics,
        reply::type_of,
        workload::{Op, RequestBody, Workload},
    },
};

/// The number of generated examples, which should cover all types of requests.
const GENERATED: usize = 100;

#[derive(Default)]
pub(super) struct Examples(Vec<Example>);

struct Example {
    invocation: Invocation,
    body: Value,
}

/// Maps each value that was replaced in an example to its new value.
type Edits<'v> = BTreeMap<&'v Value, &'v Value>;

impl Examples {
    pub(super) fn of(workload: &dyn Workload) -> Self {
        let last = workload.final_op().map(|op| Invocation::new(workload, Op { is_final: false, ..op }));
        let generated = generate(workload, Streams::new(0).stream("requests")).take(GENERATED);

        let example = |invocation: Invocation| Example { body: parse(&invocation.request), invocation };
        Self(last.into_iter().chain(generated).map(example).collect())
    }

    /// Returns one example request of each type as JSON, keyed by the type.
    pub(super) fn by_type(&self) -> BTreeMap<String, String> {
        let entry = |example: &Example| {
            (type_of(&example.body).unwrap_or_default().to_owned(), example.invocation.request.to_string())
        };
        self.0.iter().map(entry).compact_collect()
    }

    pub(super) fn has_type_of(&self, request: &Value) -> bool {
        self.like(request).next().is_some()
    }

    /// Returns an operation for which the workload writes this request.
    pub(super) fn operation_of(&self, workload: &dyn Workload, request: &Value) -> Option<Op> {
        if let Some(example) = self.like(request).find(|example| example.body == *request) {
            return Some(example.invocation.op.clone());
        }

        let edited = self.like(request).map(|Example { invocation: Invocation { op, .. }, body }| {
            // An operation that consists of its request's fields stays one, whichever fields there are.
            if !op.value.is_null() && *op == op_of_call(body.clone()) {
                return op_of_call(request.clone());
            }

            let mut edits = Edits::new();
            collect_edits(body, request, &mut edits);
            Op { value: apply_edits(&op.value, &edits), ..op.clone() }
        });

        // A workload may panic at a value that its generator never makes.
        let is_exact = |op: &Op| panics::catch(|| parse(&workload.request(op)) == *request).unwrap_or(false);
        edited.chain(with_sole_argument(request)).find(is_exact)
    }

    fn like(&self, request: &Value) -> impl Iterator<Item = &Example> {
        self.0.iter().filter(move |example| type_of(&example.body) == type_of(request))
    }
}

/// Returns the operation that has the request's type and its only field, for types that have no example.
fn with_sole_argument(request: &Value) -> Option<Op> {
    let call = op_of_call(request.clone());

    match call.value {
        Value::Null => Some(call),
        Value::Object(fields) if fields.len() == 1 => {
            Some(Op { value: fields.into_values().next()?, ..call })
        }
        _ => None,
    }
}

fn parse(request: &RequestBody) -> Value {
    request.to_string().parse().expect("it was written as JSON")
}

fn collect_edits<'v>(old: &'v Value, new: &'v Value, edits: &mut Edits<'v>) {
    if old == new {
        return;
    }
    edits.insert(old, new);

    match (old, new) {
        (Value::List(old), Value::List(new)) => {
            for (old, new) in old.iter().zip(new) {
                collect_edits(old, new, edits);
            }
        }
        (Value::Object(old), Value::Object(new)) => {
            for (name, old) in old {
                collect_edits(old, new.get(name).unwrap_or(&Value::Null), edits);
            }
        }
        _ => {}
    }
}

fn apply_edits(value: &Value, edits: &Edits<'_>) -> Value {
    if let Some(&new) = edits.get(value) {
        return new.clone();
    }

    match value {
        Value::List(items) => items.iter().map(|item| apply_edits(item, edits)).collect(),
        Value::Object(fields) => Value::Object(
            fields.iter().map(|(name, field)| (name.clone(), apply_edits(field, edits))).compact_collect(),
        ),
        _ => value.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::harness::workload::{Broadcast, TxnOptions, WORKLOADS};

    #[test]
    fn a_request_with_one_field_needs_no_example() {
        let request = r#"{"type":"broadcast","message":7}"#.parse().unwrap();

        assert_eq!(Examples::default().operation_of(&Broadcast, &request), Some(Op::new("broadcast", 7)));
    }

    #[test]
    fn each_workload_of_single_requests_reads_the_requests_that_it_writes() {
        for entry in WORKLOADS.iter().filter(|entry| entry.name != "kafka") {
            let workload = entry.create(TxnOptions::default());
            let examples = Examples::of(&*workload);

            for Invocation { op, request } in generate(&*workload, Streams::new(1).stream("others")).take(300)
            {
                let request = parse(&request);

                assert_eq!(workload.operation_of(&request).as_ref(), Some(&op), "{}", entry.name);
                assert_eq!(examples.operation_of(&*workload, &request), Some(op), "{}", entry.name);
            }
        }
    }
}

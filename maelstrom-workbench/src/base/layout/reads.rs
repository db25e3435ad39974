//! The requests whose idempotency keys the nodes ignore.

use std::collections::{BTreeMap, BTreeSet};

use super::role_of;
use crate::{Value, base::keyed::KeyedCall};

/// The types that all versions of a role serve as atomic reads. Each attempt of those runs, and so is an operation of its own.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Reads(pub(crate) BTreeMap<String, BTreeSet<String>>);

impl Reads {
    pub(crate) fn contains(&self, node: &str, call: &KeyedCall) -> bool {
        let kind = call.request.get("type").and_then(Value::as_str);
        self.0.get(&role_of(node)).zip(kind).is_some_and(|(reads, kind)| reads.contains(kind))
    }
}

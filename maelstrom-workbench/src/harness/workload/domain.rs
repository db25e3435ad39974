//! The small domain of operations that the model checker enumerates.

use super::Op;
use crate::Value;

/// The operations that a client can invoke next in the model checker. See
/// [`Workload::domain`](super::Workload::domain).
#[derive(Clone, Debug, PartialEq)]
pub struct Domain {
    pub(crate) operations: Vec<Op>,
    pub(crate) is_whole: bool,
    /// Descriptions of what a user might expect the domain to cover, but it does not.
    pub(crate) gaps: Vec<String>,
}

impl Domain {
    /// Creates a domain of all operations that the workload's generator can return, so that no scripts need to be sampled.
    pub fn whole(operations: impl IntoIterator<Item = Op>) -> Self {
        Self { is_whole: true, ..Self::part(operations) }
    }

    /// Creates a domain of only some of the operations that the generator can return, so that scripts are sampled from the
    /// generator as well.
    pub fn part(operations: impl IntoIterator<Item = Op>) -> Self {
        let mut distinct = Vec::new();
        for op in operations {
            if !distinct.contains(&op) {
                distinct.push(op);
            }
        }
        Self { operations: distinct, is_whole: false, gaps: Vec::new() }
    }

    /// Returns the addition of the next number to a set, and a read.
    pub(super) fn of_set(add: &'static str, earlier: &[Op]) -> Self {
        let added = earlier.iter().filter(|op| op.f == add).count();
        Self::whole([Op::new(add, added), Op::new("read", Value::Null)])
    }
}

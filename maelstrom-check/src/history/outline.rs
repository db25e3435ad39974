//! A cheap view of a history's entries, for code that does not need the results of reads.
//!
//! A history keeps the long results of reads packed. `History::operations`, `client_operations` and `invocations` unpack all of
//! them, and the memory stays in use. So code that sees the history of a set workload uses `History::outline`, and
//! `History::entry` where it needs one result. The tests `long_reads.rs` of this crate and of the workbench check that.

use super::{Kind, Operation, Process};

/// The entries of a [`History`](super::History), in which a successful `read` of a long list may have `null` for its value.
///
/// Unlike the methods of the same names on `History`, these unpack nothing, and so allocate no memory.
/// [`History::entry`](super::History::entry) returns an entry with its full value.
#[derive(Clone, Copy, Debug)]
pub struct Outline<'h> {
    pub(super) operations: &'h [Operation],
    pub(super) others: &'h [Option<usize>],
}

impl<'h> Outline<'h> {
    /// All operations, in order.
    #[inline]
    pub fn operations(self) -> &'h [Operation] {
        self.operations
    }

    /// Returns the entries of clients with their positions.
    pub fn client_operations(self) -> impl DoubleEndedIterator<Item = (usize, &'h Operation)> {
        self.operations.iter().enumerate().filter(|(_, operation)| operation.process != Process::Nemesis)
    }

    /// Returns the invocations of clients with their completions.
    pub fn invocations(self) -> impl DoubleEndedIterator<Item = (&'h Operation, Option<&'h Operation>)> {
        let invocations = self.client_operations().filter(|(_, operation)| operation.kind == Kind::Invoke);

        invocations.map(move |(position, invocation)| {
            (invocation, self.others[position].map(|completion| &self.operations[completion]))
        })
    }
}

//! Histories: the operations of clients, in the order in which they were invoked and completed.
//!
//! The format is Jepsen's. A client runs one operation at a time. It has a process
//! number, and takes a new one after an operation of unknown outcome.

pub(crate) mod client_names;
mod lines;
pub(crate) mod moment;
pub(crate) mod operation;
pub(crate) mod outline;
mod packed;
pub(crate) mod requests;
pub(crate) mod senders;
pub(crate) mod simple_lines;
pub(crate) mod version;

use std::{
    borrow::Cow,
    collections::{BTreeMap, HashMap, hash_map::Entry},
    fmt,
    sync::{Arc, OnceLock},
};

pub use lines::ReadError;
pub(crate) use moment::Moment;
pub use operation::{Kind, Operation, Process};
pub(crate) use outline::Outline;

use self::{moment::Places, packed::PackedLists};
use crate::limits::Budget;

/// A list of invocations and completions, which are paired.
///
/// Operations are identified by their position, 0, 1, 2, …. Their [`index`](Operation::index) is the same, unless lines were
/// removed from the history.
///
/// # Memory
/// Reads of a set return ever longer lists of integers, which a history keeps packed. [`entry`](Self::entry) and
/// [`entries`](Self::entries) unpack one at a time. The methods that return references to operations unpack all of them
/// for good, at 32 bytes for each element of each read.
///
/// # Which reads are packed
/// A `read` is packed if it has at least 32 integers, all of which fit a `u32`. If each read only inserts elements into
/// an earlier one, memory grows with the number of operations. A read in a new order, as from a Go map, takes 2 or 4
/// bytes per element. Other lists, as in `txn-list-append`, take 32 bytes per element.
#[derive(Clone, Default)]
pub struct History {
    /// The entries in order. An entry whose value is packed has `null` here. The last entry is never packed.
    operations: Vec<Operation>,
    packed: Option<Box<Packed>>,
    /// The position of the other half of each operation, if it has one.
    others: Vec<Option<usize>>,
    /// The operation of each process that is not completed.
    open: HashMap<Process, usize>,
    /// The name of the node that each client talks to, if known.
    nodes: Vec<String>,
    /// The address from which each process sends, if known.
    senders: HashMap<Process, String>,
    /// What explanations call the clients of some processes.
    client_names: BTreeMap<u64, String>,
    /// The locations of the entries in their file. Set only while the history is checked as a file.
    places: Option<Arc<Places>>,
}

/// The long lists that reads have returned.
#[derive(Clone, Default)]
struct Packed {
    lists: PackedLists,
    /// All operations with their values, once someone has asked for them.
    unpacked: OnceLock<Vec<Operation>>,
}

impl fmt::Debug for History {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let entries: Vec<_> = self.entries().collect();

        f.debug_struct("History")
            .field("operations", &entries)
            .field("others", &self.others)
            .field("open", &self.open)
            .field("nodes", &self.nodes)
            .finish_non_exhaustive()
    }
}

/// Histories are equal if their operations are.
impl PartialEq for History {
    fn eq(&self, other: &Self) -> bool {
        self.len() == other.len() && self.entries().eq(other.entries())
    }
}

impl History {
    /// Creates an empty history.
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets the names of the nodes that the clients talk to, one for each client, so that explanations can name them.
    /// Client k acts as process k, and after an operation of unknown outcome as k + the number of clients, and so on.
    #[must_use]
    pub fn with_nodes_of_clients(mut self, nodes: impl IntoIterator<Item = String>) -> Self {
        self.nodes = nodes.into_iter().collect();
        self
    }

    /// Returns the name of the node that a process talks to, if it is known.
    pub fn node_of(&self, process: Process) -> Option<&str> {
        let Process::Client(process) = process else { return None };
        let client = process.checked_rem(self.nodes.len() as u64)?;
        self.nodes.get(usize::try_from(client).ok()?).map(String::as_str)
    }

    /// Returns a process as explanations name it: `process 7 (at n1)`, or `process 7` if its node is unknown. The client of a
    /// scenario or of a model check has its address, as in `c0 (at n1)`.
    pub fn describe_process(&self, process: Process) -> String {
        let client = self.client_name(process);

        match self.node_of(process) {
            Some(node) => format!("{client} (at {node})"),
            None => client,
        }
    }

    /// Appends an operation.
    ///
    /// # Errors
    /// If its index is not greater than the last one, if its process has another operation that is not completed, or if it
    /// completes what its process has not invoked.
    pub fn push(&mut self, operation: Operation) -> Result<(), OrderError> {
        let position = self.operations.len();
        let mut other = None;
        if let Some(last) = self.operations.last()
            && last.index >= operation.index
        {
            let (index, last) = (operation.index, last.index);
            return Err(OrderError(format!(
                "operation {index} comes after operation {last}, but indices have to increase"
            )));
        }
        if let Process::Client(_) = operation.process {
            let Operation { index, process, kind, ref f, .. } = operation;
            match (kind, self.open.entry(process)) {
                (Kind::Invoke, Entry::Vacant(free)) => {
                    free.insert(position);
                }
                (Kind::Invoke, Entry::Occupied(open)) => {
                    let open = self.operations[*open.get()].index;
                    return Err(OrderError(format!(
                        "operation {index} is invoked by {process}, whose operation {open} is not completed yet"
                    )));
                }
                (_, Entry::Occupied(open)) if self.operations[*open.get()].f == *f => {
                    let invocation = open.remove();
                    self.others[invocation] = Some(position);
                    other = Some(invocation);
                }
                (_, open) => {
                    let open = match open {
                        Entry::Occupied(open) => format!("`{}`", self.operations[*open.get()].f),
                        Entry::Vacant(_) => "nothing".to_owned(),
                    };
                    return Err(OrderError(format!(
                        "operation {index} completes `{f}` of {process}, which has invoked {open}"
                    )));
                }
            }
        }

        self.pack_last();
        if let Some(unpacked) = self.packed.as_mut().and_then(|packed| packed.unpacked.get_mut()) {
            unpacked.push(operation.clone());
        }

        self.operations.push(operation);
        self.others.push(other);
        Ok(())
    }

    /// Returns the history without some operations of clients. The other entries keep their indices.
    #[doc(hidden)]
    #[must_use]
    pub fn without_operations(&self, is_left_out: impl Fn(&Operation) -> bool) -> Self {
        let mut rest = Self {
            nodes: self.nodes.clone(),
            senders: self.senders.clone(),
            client_names: self.client_names.clone(),
            ..Self::default()
        };

        for (position, entry) in self.entries().enumerate() {
            let invocation = self.other_half(position).map_or(position, |other| other.min(position));

            if entry.process == Process::Nemesis || !is_left_out(&self.operations[invocation]) {
                rest.push(entry.into_owned()).expect("the order is the same");
            }
        }
        rest
    }

    /// Packs the value of the last entry, if it is a long list that a client has read.
    fn pack_last(&mut self) {
        let [earlier @ .., last] = self.operations.as_mut_slice() else { return };
        if last.kind != Kind::Ok || last.f != "read" || last.process == Process::Nemesis {
            return;
        }

        if let Some(elements) = packed::take_packable(&mut last.value) {
            self.packed.get_or_insert_default().lists.push(earlier.len(), last.process, &elements);
        }
    }

    /// Like [`push`](Self::push), for an operation from a file, whose memory is taken from a budget.
    pub(crate) fn push_within(&mut self, operation: Operation, budget: &mut Budget) -> Result<(), String> {
        budget.spend_on(&operation)?;

        // Doubling would take up to twice of what the budget has granted.
        if self.operations.len() == self.operations.capacity() {
            let more = self.operations.len() / 4 + 16;
            self.operations.reserve_exact(more);
            self.others.reserve_exact(more);
        }
        self.push(operation).map_err(|error| error.to_string())
    }

    /// Returns all operations mutably, after unpacking their values. The caller must not change their indices, processes or
    /// kinds.
    #[cfg(feature = "edn")]
    pub(crate) fn operations_mut(&mut self) -> &mut [Operation] {
        if let Some(packed) = self.packed.take() {
            for (position, operation) in self.operations.iter_mut().enumerate() {
                if let Some(list) = packed.lists.get(position) {
                    operation.value = list;
                }
            }
        }
        &mut self.operations
    }

    /// Returns the entries of the [outline](Self::outline) mutably. The caller must not change their indices, processes or kinds,
    /// or the values of successful reads.
    #[cfg(feature = "edn")]
    pub(crate) fn outline_mut(&mut self) -> &mut [Operation] {
        if let Some(packed) = &mut self.packed {
            packed.unpacked.take();
        }
        &mut self.operations
    }

    #[cfg(feature = "edn")]
    pub(crate) fn with_capacity(entries: usize) -> Self {
        Self {
            operations: Vec::with_capacity(entries),
            others: Vec::with_capacity(entries),
            ..Self::default()
        }
    }

    #[cfg(feature = "edn")]
    pub(crate) fn into_operations(mut self) -> Vec<Operation> {
        self.operations_mut();
        self.operations
    }

    /// All operations, in order. For long histories of sets, [`entries`](Self::entries) takes less [memory](Self#memory).
    #[inline]
    pub fn operations(&self) -> &[Operation] {
        match &self.packed {
            None => &self.operations,
            Some(packed) => packed.unpacked.get_or_init(|| self.entries().map(Cow::into_owned).collect()),
        }
    }

    /// Returns the entry at a position.
    ///
    /// # Panics
    /// If there is none.
    pub fn entry(&self, position: usize) -> Cow<'_, Operation> {
        let operation = &self.operations[position];

        match self.packed.as_ref().and_then(|packed| packed.lists.get(position)) {
            Some(value) => Cow::Owned(Operation { value, ..operation.clone() }),
            None => Cow::Borrowed(operation),
        }
    }

    /// Returns the integers that the entry at a position has read, if they are packed. Otherwise the [outline](Self::outline)
    /// has its value.
    pub(crate) fn packed_integers(&self, position: usize) -> Option<Vec<u32>> {
        self.packed.as_ref()?.lists.integers(position)
    }

    /// Returns all entries, in order.
    pub fn entries(&self) -> impl DoubleEndedIterator<Item = Cow<'_, Operation>> + ExactSizeIterator {
        (0..self.len()).map(|position| self.entry(position))
    }

    /// Returns the completion of an invocation, if it has one.
    #[doc(hidden)]
    pub fn completion(&self, invocation: &Operation) -> Option<Cow<'_, Operation>> {
        Some(self.entry(self.other_half(self.position(invocation.index)?)?))
    }

    /// The last entry.
    #[inline]
    pub fn last(&self) -> Option<&Operation> {
        self.operations.last()
    }

    /// The entries without the results of long reads.
    #[doc(hidden)]
    #[inline]
    pub fn outline(&self) -> Outline<'_> {
        Outline { operations: &self.operations, others: &self.others }
    }

    /// Returns the memory that the results of reads take, in bytes.
    #[doc(hidden)]
    pub fn bytes_of_reads(&self) -> usize {
        let packed = self.packed.as_deref();
        let unpacked = packed.and_then(|packed| packed.unpacked.get());

        let reads = self.operations.iter().chain(unpacked.into_iter().flatten()).filter(|it| it.f == "read");
        let plain: usize = reads.filter_map(|read| read.value.as_list()).map(size_of_val).sum();
        plain + packed.map_or(0, |packed| packed.lists.bytes())
    }

    /// The number of entries: an invocation and its completion are two.
    #[inline]
    pub fn len(&self) -> usize {
        self.operations.len()
    }

    /// Whether there are no entries.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.operations.is_empty()
    }

    /// Returns the position of the completion of an invocation, or of the invocation of a completion. There is none if the
    /// operation was never completed, or is of the nemesis.
    #[inline]
    pub fn other_half(&self, position: usize) -> Option<usize> {
        self.others.get(position).copied().flatten()
    }

    /// Returns the position of the entry with an index.
    pub fn position(&self, index: usize) -> Option<usize> {
        self.operations.binary_search_by_key(&index, |operation| operation.index).ok()
    }

    /// Returns the entries of clients with their positions.
    pub fn client_operations(&self) -> impl DoubleEndedIterator<Item = (usize, &Operation)> {
        Outline { operations: self.operations(), others: &self.others }.client_operations()
    }

    /// Returns the invocations of clients with their completions.
    pub fn invocations(&self) -> impl DoubleEndedIterator<Item = (&Operation, Option<&Operation>)> {
        Outline { operations: self.operations(), others: &self.others }.invocations()
    }
}

/// The error for an operation that can't come next in a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrderError(String);

impl fmt::Display for OrderError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for OrderError {}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Value;

    fn history(
        operations: impl IntoIterator<Item = (u64, Kind, &'static str)>,
    ) -> Result<History, OrderError> {
        let mut history = History::new();
        for (index, (process, kind, f)) in operations.into_iter().enumerate() {
            history.push(Operation::new(index, 0, Process::Client(process), kind, f, Value::Null))?;
        }
        Ok(history)
    }

    #[test]
    fn completions_are_paired_with_their_invocations() {
        use Kind::*;
        let history = history([
            (0, Invoke, "add"),
            (1, Invoke, "read"),
            (1, Info, "read"),
            // Process 1's thread goes on as process 3.
            (3, Invoke, "read"),
            (0, Ok, "add"),
        ])
        .unwrap();

        let pairs: Vec<_> = (0..5).map(|position| history.other_half(position)).collect();
        assert_eq!(pairs, [Some(4), Some(2), Some(1), None, Some(0)]);
        let kinds: Vec<_> =
            history.invocations().map(|(_, completion)| completion.map(|it| it.kind)).collect();
        assert_eq!(kinds, [Some(Ok), Some(Info), None]);
    }

    #[test]
    fn processes_are_described_with_their_nodes() {
        let describe = |history: &History| [0, 17].map(|k| history.describe_process(Process::Client(k)));
        let history = History::new();
        assert_eq!(describe(&history), ["process 0", "process 17"]);
        let nodes = ["n0", "n1", "n2", "n0", "n1", "n2"].map(str::to_owned);
        let history = history.with_nodes_of_clients(nodes);
        assert_eq!(describe(&history), ["process 0 (at n0)", "process 17 (at n2)"]);
        assert_eq!(history.describe_process(Process::Nemesis), "the nemesis");
    }

    #[test]
    fn the_nemesis_is_not_paired() {
        let mut history = History::new();
        for index in 0..2 {
            let start =
                Operation::new(index, 0, Process::Nemesis, Kind::Info, "start-partition", Value::Null);
            history.push(start).unwrap();
        }
        assert_eq!(history.other_half(1), None);
        assert_eq!(history.client_operations().count(), 0);
    }

    #[test]
    fn operations_that_do_not_fit_are_refused() {
        use Kind::*;
        let error = |operations: &[(u64, Kind, &'static str)]| {
            history(operations.iter().copied()).unwrap_err().to_string()
        };
        assert_eq!(
            error(&[(0, Invoke, "add"), (0, Invoke, "read")]),
            "operation 1 is invoked by process 0, whose operation 0 is not completed yet"
        );
        assert_eq!(
            error(&[(0, Invoke, "add"), (1, Ok, "add")]),
            "operation 1 completes `add` of process 1, which has invoked nothing"
        );
        assert_eq!(
            error(&[(0, Invoke, "add"), (0, Fail, "read")]),
            "operation 1 completes `read` of process 0, which has invoked `add`"
        );
        let mut history = history([(0, Invoke, "add")]).unwrap();
        let again = Operation::new(0, 0, Process::Client(0), Ok, "add", Value::Null);
        assert_eq!(
            history.push(again).unwrap_err().to_string(),
            "operation 0 comes after operation 0, but indices have to increase"
        );
    }
}

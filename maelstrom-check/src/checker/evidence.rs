//! The operations and values that prove an explanation.

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;

use crate::{Value, history::History};

/// What proves an explanation. Operations are given by the index of one of their entries in the history.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Evidence {
    /// The operations that the explanation names, in its order.
    pub operations: Vec<usize>,
    /// Whether the explanation is about the whole run and names no operation. Then `operations` are only examples.
    pub is_general: bool,
    /// The value that was lost or duplicated, or that no client wrote.
    pub value: Option<Value>,
    /// The cycle of transactions.
    pub cycle: Option<Cycle>,
    /// The operation that can't be linearized.
    pub linearization_failure: Option<LinearizationFailure>,
    /// The longest legal order of the operations before the one that can't be linearized.
    pub legal_order: Option<LegalOrder>,
    /// The finding in a few words, if the checker has them: `lost update on key 19`.
    pub headline: Option<String>,
    /// The kind of the finding, if the checker has several. Unlike the headline, it names no value.
    pub(crate) anomaly: Option<SmolStr>,
}

/// Returns the kind of anomaly that an explanation begins with, if its checker distinguishes several.
pub fn anomaly_of(evidence: &Evidence) -> Option<&str> {
    evidence.anomaly.as_deref()
}

/// Returns one explanation of all kinds of anomalies that were found. The first gives the headline.
pub(crate) fn explain_all(kinds: impl IntoIterator<Item = (String, Evidence)>) -> Option<(String, Evidence)> {
    let (texts, evidence): (Vec<_>, Vec<_>) = kinds.into_iter().unzip();

    let evidence = evidence.into_iter().reduce(|mut all, mut next| {
        next.operations.retain(|index| !all.operations.contains(index));
        all.operations.append(&mut next.operations);
        all
    })?;
    Some((texts.join("; also, "), evidence))
}

impl Evidence {
    #[doc(hidden)]
    pub fn of(operations: impl IntoIterator<Item = usize>) -> Self {
        Self { operations: operations.into_iter().collect(), ..Self::default() }
    }

    /// Creates the evidence for an explanation that names no operation, with one operation as an example.
    pub(crate) fn example(operation: usize) -> Self {
        Self { is_general: true, ..Self::of([operation]) }
    }

    pub(crate) fn titled(mut self, headline: impl Into<String>) -> Self {
        self.headline = Some(headline.into());
        self
    }

    pub(crate) fn of_anomaly(mut self, name: &str) -> Self {
        self.anomaly = Some(name.into());
        self
    }

    /// Returns the texts that name objects and operations.
    #[cfg(feature = "edn")]
    pub(crate) fn texts(&mut self) -> impl Iterator<Item = &mut String> {
        let of_order = self.legal_order.iter_mut().flat_map(|order| {
            let placed = order.placed.iter_mut().map(|placement| &mut placement.interval);
            let intervals = placed.chain(&mut order.unplaced).chain([&mut order.misfit]);
            intervals.map(|interval| &mut interval.label).chain([&mut order.object])
        });
        self.headline.iter_mut().chain(of_order)
    }

    pub(crate) fn about(mut self, value: &Value) -> Self {
        self.value = Some(value.clone());
        self
    }

    /// Returns the nodes that were asked for the operations that the explanation names. None if it names no operation.
    #[doc(hidden)]
    pub fn nodes<'h>(&self, history: &'h History) -> impl Iterator<Item = &'h str> {
        let named = if self.is_general { &[] } else { self.operations.as_slice() };
        let positions = named.iter().filter_map(|index| history.position(*index));
        positions.filter_map(|position| history.node_of(history.outline().operations()[position].process))
    }

    /// Whether the finding is about the order of operations, on which nodes can agree only if a majority of them takes part.
    #[doc(hidden)]
    pub fn needs_majority(&self) -> bool {
        self.cycle.is_some() || self.linearization_failure.is_some()
    }

    #[doc(hidden)]
    pub fn indices(&mut self) -> impl Iterator<Item = &mut usize> {
        let transactions = self.cycle.iter_mut().flat_map(|cycle| &mut cycle.transactions);
        let of_failure = self.linearization_failure.iter_mut().flat_map(|failure| {
            let next =
                failure.states.iter_mut().flat_map(|state| &mut state.next).map(|next| &mut next.index);
            let suspects = failure.suspects.iter_mut().map(|suspect| &mut suspect.index);
            next.chain(suspects).chain(&mut failure.previous).chain([&mut failure.index])
        });
        self.operations
            .iter_mut()
            .chain(transactions.map(|transaction| &mut transaction.index))
            .chain(of_failure)
    }
}

/// A cycle of transactions: each has to come before the next, and the last one before the first.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Cycle {
    /// The transactions.
    pub transactions: Vec<Transaction>,
    /// The edges from each transaction to the next.
    pub edges: Vec<Edge>,
}

/// A transaction of a [`Cycle`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Transaction {
    /// The transaction's name in the explanation: `T1`, `T2`, ….
    pub name: String,
    /// The index of its completion in the history.
    pub index: usize,
    /// The process that ran it.
    pub process: u64,
}

/// The reason why a transaction has to come before another.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Edge {
    /// The index of the earlier transaction in the cycle's `transactions`.
    pub from: usize,
    /// The index of the later transaction in the cycle's `transactions`.
    pub to: usize,
    /// Elle's name of the dependency: `ww`, `wr`, `rw`, `process` or `realtime`.
    pub kind: String,
    /// The reason, in words.
    pub why: String,
}

/// An operation that can't be linearized after those that were completed before it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LinearizationFailure {
    /// The index of its completion in the history.
    pub index: usize,
    /// The last operation on the key that succeeded before it.
    pub previous: Option<usize>,
    /// The states that are possible before it.
    pub states: Vec<State>,
    /// The operations that may be wrong, by completion: changing any one of them makes the history linearizable up to here.
    pub suspects: Vec<Suspect>,
}

/// A legal order of the operations on one object, up to the first operation that can't be linearized.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct LegalOrder {
    /// The object, as explanations name it: `key 0`.
    pub object: String,
    /// The number of operations at the start of the order that are omitted from `placed`.
    pub earlier: usize,
    /// The object's state after the omitted operations.
    pub first_state: String,
    /// The last operations of the order.
    pub placed: Vec<Placement>,
    /// Whether the order has all operations that were completed before `misfit`. If not, the search for it
    /// was given up.
    pub is_longest: bool,
    /// The operation that can't be linearized.
    pub misfit: Interval,
    /// Some operations outside the order: those in flight at the completion of `misfit`, and suspects that
    /// failed.
    pub unplaced: Vec<Interval>,
}

/// An operation of a [`LegalOrder`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Placement {
    /// The operation.
    pub interval: Interval,
    /// The object's state after it, as JSON, cut if it is long.
    pub state: String,
}

/// An operation from its invocation to its completion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Interval {
    /// The index of its invocation in the history.
    pub invoked: usize,
    /// The index of its completion. `None` if its outcome is unknown.
    pub completed: Option<usize>,
    /// The process that ran the operation, as explanations name it: `process 3`.
    pub process: String,
    /// What it did: `write 2`.
    pub label: String,
}

/// An operation that may be wrong.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Suspect {
    /// The index of its completion in the history.
    pub index: usize,
    /// Whether the operation failed. If so, the history up to the linearization failure would be linearizable had the operation
    /// taken effect. If not, it would be linearizable without the operation.
    pub failed: bool,
}

/// A possible value of a register.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct State {
    /// The value.
    pub value: Value,
    /// The operations that could come next.
    pub next: Vec<Next>,
}

/// An operation that could come next in a state, but does not lead to a linearization.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Next {
    /// The index of its invocation in the history.
    pub index: usize,
    /// Why the operation does not lead to a linearization.
    pub why: String,
}

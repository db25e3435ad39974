//! Checks transactions against consistency models.
//!
//! Maelstrom's checker is Elle 0.2.2.

mod compat;
mod cycles;
mod excerpt;
mod graph;
mod internal;
mod list_append;
mod noncyclic;
mod result;
mod rw_register;
mod time_edges;
mod transactions;

// The modules below import these from here.
use self::{
    graph::{Graph, rel},
    list_append::Lists,
    noncyclic::mismatches,
    result::{AnomalyCases, Outcome, Witness, describe},
    rw_register::{External, search_orders},
    transactions::{Mop, NONE, Seen, Shape, Transactions},
};
use super::{
    CheckError, CheckResult, Divergence, Options, Verdict,
    consistency::anomaly::{Anomalies, Anomaly},
};
use crate::history::{History, Kind};

/// The checker of `txn-list-append`: transactions read lists, and append elements to them. Each element is appended once, so
/// that reads show the order.
///
/// It needs the feature `txn`, which is on by default.
///
/// The result has Elle's `anomaly-types`, the `counts` of each, the `cases` of those that are not cycles, and the weakest
/// models that are violated, `not`, with the stronger ones, `also-not`. Operations are given by their indices. `cycles` has
/// the transactions of each cycle and, for each edge, its reason.
///
/// Beyond Elle's anomalies there are `phantom-read`, a read of what no client wrote (`Quirk::PhantomElements`), and
/// `response-mismatch`, a reply that does not match its request (`Quirk::UnmatchedReplies`). Answers that are exactly
/// Maelstrom's have neither.
///
/// A transaction depends on another if it read or overwrote the other's write, overwrote what the other read, or came
/// later in its process or in real time. A cycle of dependencies is an anomaly. An indeterminate transaction counts as
/// committed if one of its writes was read.
pub fn check_txn_list_append(history: &History, options: &Options) -> CheckResult {
    check(Shape { write: "append", has_lists: true }, history, options)
}

/// The checker of `txn-rw-register`: like [`check_txn_list_append`], but transactions read and write registers.
///
/// It needs the feature `txn`, which is on by default.
///
/// Registers are null at first, and each other value is to be written once: if two transactions wrote the same value, and it
/// was read, the verdict is unknown. The order of writes is searched for: a history is valid if one explains all reads. A
/// transaction of unknown outcome has happened if one of its writes was read.
///
/// Only snapshot isolation and (strict) serializability need this search, since weaker models only forbid cycles of
/// known dependencies. If the search runs out of steps, the verdict is unknown.
pub fn check_txn_rw_register(history: &History, options: &Options) -> CheckResult {
    check(Shape { write: "w", has_lists: false }, history, options)
}

/// The anomalies of a history, and the dependencies of its transactions.
struct Analysis<'h> {
    cases: AnomalyCases,
    dependencies: Dependencies<'h>,
    /// Why Elle fails on the history, if it does.
    elle_error: Option<String>,
}

/// The dependencies of transactions on each other.
struct Dependencies<'h> {
    transactions: Transactions<'h>,
    /// Has edges from each transaction to those that come after it.
    graph: Graph,
    source: Source,
}

/// The data from which the dependencies were derived.
enum Source {
    Lists(Lists),
    Registers {
        external: External,
        /// Whether a transaction overwrote what it had read. In Elle that is an edge to itself.
        has_overwritten: bool,
    },
}

impl Dependencies<'_> {
    /// Whether Elle's dependency graph for this history would have no edges.
    fn is_empty_in_elle(&self) -> bool {
        let is_in_elle = |(from, to, relations): (u32, u32, u8)| {
            let [from, to] = [from, to].map(|entry| self.transactions.entry(entry));
            match self.source {
                // Elle ignores transactions that were never completed.
                Source::Lists(_) => !from.is_open() && !to.is_open(),
                // Elle ignores transactions that did not succeed, except as the targets of real-time edges if
                // they were completed.
                Source::Registers { .. } => {
                    from.kind == Kind::Ok
                        && (to.kind == Kind::Ok || relations & rel::REALTIME != 0 && to.is_completion())
                }
            }
        };
        let has_overwritten = matches!(self.source, Source::Registers { has_overwritten: true, .. });
        !has_overwritten && !self.graph.all().any(is_in_elle)
    }

    /// Whether there are transactions that Elle ignores.
    fn has_more_than_elle(&self) -> bool {
        let Source::Registers { external, .. } = &self.source else { return false };
        external.happened.iter().any(|entry| self.transactions.entry(*entry).kind != Kind::Ok)
    }

    /// Picks the single relation that classifies an edge with several relations.
    fn label(&self, relations: u8) -> u8 {
        // A transaction that overwrote the value of a register had read it, so that WW comes with WR.
        let is_list = self.transactions.shape.has_lists;
        let labels = if is_list { [rel::WW, rel::WR, rel::RW] } else { [rel::WR, rel::WW, rel::RW] };
        labels.into_iter().find(|label| relations & label != 0).unwrap_or(relations)
    }

    /// Returns the reason for an edge between two transactions, given their names.
    fn why(&self, from: u32, to: u32, label: u8, names: [&str; 2]) -> Option<String> {
        match &self.source {
            Source::Lists(lists) => lists.why(&self.transactions, from, to, label, names),
            Source::Registers { .. } => rw_register::why(&self.transactions, from, to, label, names),
        }
    }
}

fn check(shape: Shape, history: &History, options: &Options) -> CheckResult {
    if options.compat {
        return compat::check(shape, history, options);
    }
    let mut analysis = match analyse(shape, history, options) {
        Ok(analysis) => analysis,
        Err(error) => return CheckResult::failed(error),
    };
    let mut outcome = Outcome::new(&analysis.cases, options);
    let has_searched = outcome.verdict != Verdict::Invalid;
    if let (true, Source::Registers { external, .. }) = (has_searched, &analysis.dependencies.source) {
        let prohibited = options.consistency_models.prohibited();
        search_orders(&analysis.dependencies, external, &prohibited, &mut analysis.cases);
        outcome = Outcome::new(&analysis.cases, options);
    }
    let cause = compat::cause_of_divergence(shape, options, &analysis, &outcome, has_searched);
    let result = outcome.check_result(&analysis.cases, witness(&analysis, &outcome, options));
    // Free the analysis first: it takes a lot of memory, and so does the Maelstrom-compatible check.
    drop(analysis);
    result.diverge(cause.and_then(|(quirk, text)| {
        let theirs = compat::check(shape, history, &options.compat(true)).verdict();
        (theirs != outcome.verdict).then(|| Divergence::new(quirk, theirs, text))
    }))
}

/// Returns the case to explain: the first case of the worst anomaly. If that is a cycle in a history file, returns the shortest
/// prohibited cycle that can be found instead.
fn witness(analysis: &Analysis<'_>, outcome: &Outcome, options: &Options) -> Option<Witness> {
    let Analysis { cases, dependencies, .. } = analysis;
    let worst = outcome.worst(cases)?;

    let is_cycle = outcome.verdict == Verdict::Invalid && worst.anomaly.is_of_cycles();
    if !is_cycle || !dependencies.transactions.history.is_of_file() {
        return Some(worst);
    }

    let found = outcome.candidates().into_iter().filter_map(|anomaly| cases.witness(anomaly));
    let shortest = found.chain(cases.further.iter().cloned()).min_by_key(Witness::length)?;
    let (length, _) = shortest.length();

    let prohibited = options.consistency_models.prohibited();
    cycles::shorter_than(length, dependencies, &prohibited).or(Some(shortest))
}

/// Finds all anomalies, but for those that only [`search_orders`] shows.
fn analyse<'h>(shape: Shape, history: &'h History, options: &Options) -> Result<Analysis<'h>, CheckError> {
    let transactions = Transactions::read(history, shape, options.compat)?;
    let mut cases = AnomalyCases::default();
    // Elle does not compare them.
    if !options.compat {
        mismatches(&transactions, &mut cases);
    }
    let analyse = if shape.has_lists { list_append::analyse } else { rw_register::analyse };
    let (mut edges, source, elle_error) = analyse(&transactions, &mut cases)?;
    time_edges::add(&transactions, &options.consistency_models.prohibited(), &mut edges)?;
    let graph = Graph::new(transactions.entries.len(), &edges);
    drop(edges);
    let dependencies = Dependencies { transactions, graph, source };
    cycles::find(&dependencies, options.compat, &mut cases);
    // The order of writes to registers is searched for.
    if (options.compat || shape.has_lists) && dependencies.is_empty_in_elle() {
        cases.add_unlisted(Anomaly::EmptyTransactionGraph, || {
            "no transaction is known to come before another".to_owned()
        });
    }
    Ok(Analysis { cases, dependencies, elle_error })
}

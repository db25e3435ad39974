//! Decides whether an order of the writes to registers explains all reads.
//!
//! What a transaction read was written before it, and real time is known. The rest are choices: another write of the key
//! came before the one that was read, or after the read. Such a graph with choices is a polygraph (Papadimitriou, "The
//! serializability of concurrent database updates", 1979). For snapshot isolation each transaction has two events, the
//! start and the end, and those that write to one key do not overlap (Zhang et al., "Viper: A Fast Snapshot Isolation
//! Checker", 2023).

mod explain;
mod search;
mod topological_order;

use self::{
    explain::{Paths, Refuted},
    search::{End, Search},
};
use super::external::External;
use crate::{
    checker::{
        compact::CompactSort,
        consistency::violated_by,
        format,
        txn::{
            Anomalies, Anomaly, AnomalyCases, Dependencies, NONE, Transactions,
            cycles::{self, ACYCLIC, Acyclic, explain::add_steps},
            graph::Rows,
            time_edges,
            transactions::number,
        },
    },
    history::Kind,
};

/// The events of a transaction, as vertices of a graph.
mod event {
    /// Returns the event at which a transaction sees the writes of others.
    pub(super) fn start(transaction: u32) -> u32 {
        3 * transaction
    }

    /// Returns the event at which a transaction's writes become visible to others. Without snapshots, that is its start.
    pub(super) fn end(transaction: u32, is_snapshot: bool) -> u32 {
        3 * transaction + u32::from(is_snapshot)
    }

    /// Returns the event of a transaction's completion.
    pub(super) fn completion(transaction: u32) -> u32 {
        3 * transaction + 2
    }

    pub(super) fn is_completion(event: u32) -> bool {
        event % 3 == 2
    }

    pub(super) fn transaction(event: u32) -> u32 {
        event / 3
    }
}

/// The constraints of an isolation level on an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in super::super) struct Isolation {
    /// The relation of time that counts: PROCESS, REALTIME, or 0.
    pub(in super::super) time: u8,
    /// Whether transactions work on snapshots. Otherwise they take effect at one moment.
    pub(in super::super) is_snapshot: bool,
}

impl Isolation {
    /// Whether a history that satisfies this also satisfies the other.
    fn implies(self, other: Self) -> bool {
        (self.time == other.time || other.time == 0) && (!self.is_snapshot || other.is_snapshot)
    }
}

/// The transactions that wrote to a key, and that read it.
#[derive(Debug, Default)]
struct Key {
    writers: Vec<u32>,
    /// Pairs of a reader and the writer of the value that it read, or [`NONE`] for the initial value.
    reads: Vec<(u32, u32)>,
}

/// The transactions that are known to have happened, numbered in the order of their completions, with their reads and writes.
#[derive(Debug)]
struct Polygraph {
    /// The history entry of each transaction.
    transactions: Vec<u32>,
    /// For each transaction, the number of transactions that had completed when it began.
    began: Vec<u32>,
    keys: Vec<Key>,
    /// The keys that each transaction read or wrote.
    keys_of: Rows<u32>,
}

impl Polygraph {
    fn new(transactions: &Transactions<'_>, external: &External) -> Self {
        // One of unknown outcome can have taken effect as soon as it began.
        let done = |entry: u32| {
            if transactions.entry(entry).kind == Kind::Ok { entry } else { transactions.began(entry) }
        };
        let mut order = external.happened.clone();
        order.compact_sort_by_key(|entry| done(*entry));
        let mut numbers = vec![NONE; transactions.entries.len()];
        for (place, entry) in order.iter().enumerate() {
            numbers[*entry as usize] = number(place);
        }
        let mut keys: Vec<Key> = Vec::new();
        keys.resize_with(transactions.keys.len(), Key::default);
        let mut keys_of = Vec::new();
        for (element, of) in (0..).zip(&transactions.elements) {
            let number = |entry: &u32| numbers[*entry as usize];
            let [writers, readers] = [external.writers.of(element), external.readers.of(element)];
            let key = &mut keys[of.key as usize];
            key.writers.extend(writers.iter().map(number));
            // A value that no transaction wrote, or only its reader, is another anomaly.
            let writer = writers.first().map_or(NONE, number);
            let is_there = |reader: &u32| if writer == NONE { of.value.is_null() } else { *reader != writer };
            key.reads.extend(readers.iter().map(number).filter(is_there).map(|reader| (reader, writer)));
            keys_of.extend(writers.iter().chain(readers).map(|entry| (number(entry), of.key)));
        }
        let done_before =
            |entry: &u32| number(order.partition_point(|other| done(*other) < transactions.began(*entry)));
        Self {
            began: order.iter().map(done_before).collect(),
            keys_of: Rows::new(order.len(), &keys_of),
            transactions: order,
            keys,
        }
    }
}

/// Searches for an order of events for each isolation level that `prohibited` requires. Where there is none, adds a cycle that
/// proves it to `cases`.
pub(in super::super) fn search_orders(
    dependencies: &Dependencies<'_>,
    external: &External,
    prohibited: &Anomalies,
    cases: &mut AnomalyCases,
) {
    let time = time_edges::relation(prohibited);
    let levels = ACYCLIC.iter().filter(|acyclic| prohibited.contains(&acyclic.anomaly));
    let mut levels: Vec<_> = levels
        .filter_map(|acyclic| Some((acyclic, acyclic.isolation()?)))
        .filter(|(_, isolation)| [0, time].contains(&isolation.time))
        .collect();
    // For registers repeatable read is the same as serializability.
    levels.dedup_by_key(|(_, isolation)| *isolation);
    if levels.is_empty() {
        return;
    }
    let polygraph = Polygraph::new(&dependencies.transactions, external);
    let [mut tried, mut satisfied]: [Vec<Isolation>; 2] = Default::default();
    let (mut violated, mut exhausted) = (Vec::new(), None);
    // The strongest level comes first, since most histories satisfy it.
    for (acyclic, isolation) in levels.into_iter().rev() {
        if satisfied.iter().any(|other| other.implies(isolation)) {
            continue;
        }
        // An order without snapshots is also one with them, and is found faster.
        let serial = Isolation { is_snapshot: false, ..isolation };
        if isolation.is_snapshot && !tried.contains(&serial) {
            tried.push(serial);
            if Search::new(&polygraph, serial).run(&dependencies.transactions).is_ok() {
                satisfied.push(serial);
                continue;
            }
        }
        tried.push(isolation);
        let mut search = Search::new(&polygraph, isolation);
        match search.run(&dependencies.transactions) {
            Ok(()) => satisfied.push(isolation),
            Err(End::Conflict(conflict)) => {
                let explain = |paths| explain::explain(dependencies, &search, &conflict, paths);
                violated.push((acyclic, isolation, explain(Paths::AsFound)));

                if dependencies.transactions.history.is_of_file() {
                    let mut own = AnomalyCases::default();
                    let anomaly =
                        add_cycle(dependencies, acyclic, isolation, &explain(Paths::Shortened), &mut own);
                    cases.further.extend(own.witness(anomaly));
                }
            }
            Err(End::Exhausted) => exhausted = Some(acyclic),
        }
    }
    if let (Some(acyclic), []) = (exhausted, &*violated) {
        cases.add_unlisted(Anomaly::CycleSearchTimeout, || {
            let count = format::count(polygraph.transactions.len(), "transaction");
            format!(
                "the search for an order of {count} that satisfies {} reached its limit",
                acyclic.anomaly.model()
            )
        });
    }
    let mut weaker = Anomalies::default();
    for (acyclic, isolation, refuted) in violated.into_iter().rev() {
        if !acyclic.prohibited().is_disjoint(&weaker) {
            continue;
        }
        weaker.insert(acyclic.anomaly);
        add_cycle(dependencies, acyclic, isolation, &refuted, cases);
    }
}

/// Adds the cycle that violates a level. Returns its anomaly.
fn add_cycle(
    dependencies: &Dependencies<'_>,
    acyclic: &Acyclic,
    isolation: Isolation,
    Refuted { cycle, steps, others }: &Refuted,
    cases: &mut AnomalyCases,
) -> Anomaly {
    let labels: Vec<_> = steps.iter().map(|(label, _)| *label).collect();
    let name = cycles::name(&labels, isolation.time);

    // The reason for a step can depend on more than the cycle itself.
    let [by_name, ruled_out] =
        [name, acyclic.anomaly].map(|anomaly| violated_by(&Anomalies::from([anomaly])));
    let anomaly = if by_name.is_subset(&ruled_out) { name } else { acyclic.anomaly };

    add_steps(&dependencies.transactions, anomaly, cycle, (steps, others), cases);
    anomaly
}

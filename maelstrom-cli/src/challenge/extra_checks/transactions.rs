//! Checks the histories of `txn-rw-register` for mistakes other than their anomalies.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom_workbench::{
    Value,
    history::{History, Operation},
    workload::{Op, TxnOptions},
};

use super::{Warning, settled::Load, successes, tell};

/// The load of this check. With it, two nodes often write one key at once, and a node that sends its writes one by one still
/// catches up.
pub(super) const LOAD: Load = Load { seconds: 2, rate: 200, latency_ms: 10 };

/// How often each key is read at the end. A first read may be stale, or may repair the node's copy.
const READS_PER_KEY: usize = 3;

/// The values that each node has returned for one key, with their transactions.
type ReadsByNode<'h> = BTreeMap<&'h str, Vec<(&'h Value, &'h Operation)>>;

/// A read or a write within a transaction.
struct Access<'h> {
    is_read: bool,
    key: i64,
    value: &'h Value,
}

/// Returns the first transaction that has written a key, and then read another value of it.
pub(super) fn unread_own_write(history: &History) -> Option<Warning> {
    successes(history).find_map(|transaction| {
        let mut written = BTreeMap::new();

        for Access { is_read, key, value } in accesses(transaction) {
            if !is_read {
                written.insert(key, value);
            } else if let Some(own) = written.get(&key).filter(|own| **own != value) {
                let text = format!(
                    "a transaction does not read its own writes: it wrote {own} to key {key}, and then read {value}"
                );
                return Some(Warning { text, operations: vec![told(history, transaction)] });
            }
        }
        None
    })
}

/// Returns transactions of the usual length, which read all keys that were written.
pub(super) fn final_reads(history: &History) -> Vec<Op> {
    let writes = successes(history).flat_map(accesses).filter(|access| !access.is_read);
    let keys: BTreeSet<i64> = writes.map(|write| write.key).collect();
    let reads: Vec<Value> =
        keys.into_iter().map(|key| Value::List(vec!["r".into(), key.into(), Value::Null])).collect();

    let length = usize::try_from(TxnOptions::default().max_txn_length).expect("it is small");
    let round = reads.chunks(length).map(|reads| Op::new("txn", reads.to_vec()).as_final());
    std::iter::repeat_n(round, READS_PER_KEY).flatten().collect()
}

/// Returns the results of the final reads that have succeeded, by their keys.
fn final_values(history: &History) -> BTreeMap<i64, ReadsByNode<'_>> {
    let mut reads: BTreeMap<i64, ReadsByNode<'_>> = BTreeMap::new();

    for transaction in successes(history).filter(|transaction| transaction.is_final) {
        let Some(node) = history.node_of(transaction.process) else { continue };

        for read in accesses(transaction) {
            reads.entry(read.key).or_default().entry(node).or_default().push((read.value, transaction));
        }
    }
    reads
}

/// Describes the keys that have an acknowledged write, but that all of the `nodes` nodes have returned as null in every final
/// read.
pub(super) fn lost_writes(history: &History, nodes: usize, quiet: Duration) -> Option<String> {
    let reads = final_values(history);
    let is_lost = |key: &i64| {
        // A node that has not answered may be the one that has the key.
        let of_all_nodes = reads.get(key).filter(|by_node| by_node.len() == nodes);
        of_all_nodes.is_some_and(|by_node| by_node.values().flatten().all(|(value, _)| value.is_null()))
    };

    let mut last_writes = BTreeMap::new();
    for transaction in successes(history) {
        let writes = accesses(transaction).filter(|access| !access.is_read);
        last_writes.extend(writes.map(|write| (write.key, (write.value, transaction))));
    }

    let mut lost = last_writes.iter().filter(|(key, _)| is_lost(key));
    let (key, (value, writer)) = lost.next()?;
    Some(format!(
        "acknowledged writes to {} of {} keys are visible at no node {} s after the last write, in a run without faults: {} wrote \
         {value} to key {key}, but every node reads null",
        1 + lost.count(),
        last_writes.len(),
        quiet.as_secs(),
        history.describe_process(writer.process)
    ))
}

/// Returns the first key of which two nodes have no final read in common.
pub(super) fn different_copies(history: &History, quiet: Duration) -> Option<Warning> {
    let reads = final_values(history);

    let mut differences = reads.iter().filter_map(|(key, by_node)| {
        let mut nodes = by_node.values();
        let one = nodes.next()?;
        let other =
            nodes.find(|other| other.iter().all(|(value, _)| one.iter().all(|(own, _)| own != value)))?;

        Some((*key, [*one.last()?, *other.last()?]))
    });
    let (key, copies) = differences.next()?;

    let wrote = |value| {
        let is_write = |access: Access<'_>| !access.is_read && (access.key, access.value) == (key, value);
        successes(history).find(|transaction| accesses(transaction).any(is_write))
    };
    let mut operations: Vec<&Operation> = copies.iter().filter_map(|(value, _)| wrote(*value)).collect();
    operations.extend(copies.map(|(_, read)| read));
    operations.sort_by_key(|operation| operation.index);

    let [(one, _), (other, _)] = copies;
    let text = format!(
        "the nodes' copies of {} of {} keys still differ {} s after the last write, in a run without faults: key {key} is {one} at \
         one node and {other} at another",
        1 + differences.count(),
        reads.len(),
        quiet.as_secs()
    );
    Some(Warning { text, operations: operations.into_iter().map(|it| told(history, it)).collect() })
}

fn accesses(transaction: &Operation) -> impl Iterator<Item = Access<'_>> {
    transaction.value.as_list().into_iter().flatten().filter_map(|access| match access.as_list()? {
        [f, key, value] => Some(Access { is_read: f.as_str()? == "r", key: key.as_i64()?, value }),
        _ => None,
    })
}

fn told(history: &History, transaction: &Operation) -> String {
    tell(history, transaction, &format!("txn → ok {}", transaction.value))
}

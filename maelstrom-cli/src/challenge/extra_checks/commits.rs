//! Checks whether the nodes of `kafka` share their committed offsets.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom_workbench::{
    Value,
    history::{History, Operation},
    workload::Op,
};

use super::{Warning, settled::Load, successes, tell};

/// The load of this check: a high rate without latency. Clients change their keys only once in many operations, and latency would
/// leave them too few operations.
pub(super) const LOAD: Load = Load { seconds: 2, rate: 1_000, latency_ms: 0 };

const LISTINGS_PER_CLIENT: usize = 10;
/// The number of listings that have to lack a committed key before there is a warning. A node that keeps its offsets in `seq-kv`
/// may miss a key a few times.
const MIN_LISTINGS_WITHOUT_KEY: usize = 10;

/// A poll that has committed an offset.
struct Commit<'h> {
    offset: i64,
    poll: &'h Operation,
}

/// Returns operations that list the offsets of all committed keys.
pub(super) fn final_listings(history: &History) -> Vec<Op> {
    let keys: Value = first_commits(history).into_keys().collect();

    // An `assign` that is marked as final would start at offset 0, and ask nothing.
    vec![Op::new("assign", keys); LISTINGS_PER_CLIENT]
}

/// Returns the first committed key for which another node has never listed an offset.
pub(super) fn unlisted_commit(history: &History, quiet: Duration) -> Option<Warning> {
    let listings: Vec<&Operation> = successes(history).filter(|operation| operation.f == "assign").collect();
    let nodes: BTreeSet<&str> =
        listings.iter().filter_map(|listing| history.node_of(listing.process)).collect();

    for (key, Commit { offset, poll }) in first_commits(history) {
        for node in nodes.iter().filter(|node| Some(**node) != history.node_of(poll.process)) {
            let asks = |listing: &&&Operation| {
                let keys = listing.value.as_list().unwrap_or_default();
                history.node_of(listing.process) == Some(node)
                    && keys.iter().any(|it| it.as_str() == Some(key))
            };
            let asked: Vec<_> =
                listings.iter().filter(asks).filter(|listing| listing.index > poll.index).collect();

            let has_key =
                |listing: &Operation| listing.further.get("committed").and_then(|it| it.get(key)).is_some();
            if asked.len() < MIN_LISTINGS_WITHOUT_KEY || asked.iter().any(|listing| has_key(listing)) {
                continue;
            }

            let text = format!(
                "committed offsets are not shared: {node} lists no offset of key {key:?}, even {} s after its commit at another \
                 node, in a run without faults",
                quiet.as_secs()
            );
            let operations = vec![
                tell(history, poll, &format!("commit_offsets with offset {offset} of key {key:?} → ok")),
                tell(
                    history,
                    asked.last()?,
                    &format!("list_committed_offsets with key {key:?} → ok, without that key"),
                ),
            ];
            return Some(Warning { text, operations });
        }
    }
    None
}

/// Returns the first commit of each key. Offset 0 is left out, since a client that gets no offset also begins there.
fn first_commits(history: &History) -> BTreeMap<&str, Commit<'_>> {
    let mut commits = BTreeMap::new();

    for poll in successes(history).filter(|operation| operation.f == "poll") {
        for (key, offsets) in polled_offsets(poll) {
            if let Some(offset) = offsets.max().filter(|offset| *offset > 0) {
                commits.entry(key).or_insert(Commit { offset, poll });
            }
        }
    }
    commits
}

/// Returns the offsets of the messages that a poll has returned, by their keys. The client commits the greatest of each key.
pub(super) fn polled_offsets(poll: &Operation) -> impl Iterator<Item = (&str, impl Iterator<Item = i64>)> {
    let polled = poll.value.as_list().and_then(|operations| operations.first()?.as_list()?.get(1));

    fields(polled).map(|(key, messages)| {
        (key, messages.as_list().into_iter().flatten().filter_map(|it| it.as_list()?.first()?.as_i64()))
    })
}

/// Returns the fields of an object, and nothing for any other value.
pub(super) fn fields(value: Option<&Value>) -> impl Iterator<Item = (&str, &Value)> {
    let object = if let Some(Value::Object(object)) = value { Some(object) } else { None };
    object.into_iter().flatten().map(|(key, value)| (key.as_str(), value))
}

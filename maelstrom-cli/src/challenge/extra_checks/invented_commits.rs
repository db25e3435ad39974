//! Checks whether a node of `kafka` lists a committed offset that no client has committed.
//!
//! A listed offset is wrong if it is more than one above every commit of its key so far, where a key without commits counts as 0. The
//! margin allows a solution to store the next offset. Offsets may be sparse, so the next one can be further away. Therefore a message
//! also has to lie in between, which a consumer would skip.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom_check::__private::sent_requests;
use maelstrom_workbench::history::{History, Kind, Operation};

use super::{
    commits::{fields, polled_offsets},
    successes,
};

/// Describes the first listed offset that is beyond all commits.
pub(super) fn first(history: &History) -> Option<String> {
    let messages = offsets_of_messages(history);
    let mut greatest_commits: BTreeMap<&str, i64> = BTreeMap::new();

    for (_, entry) in history.client_operations() {
        match (entry.f.as_str(), entry.kind) {
            // A node may see the commit of a poll at any time after its invocation.
            ("poll", Kind::Invoke) => {
                let end = history.other_half(history.position(entry.index)?)?;

                for (key, offset) in attempted_commits(&history.operations()[end])? {
                    greatest_commits.entry(key).and_modify(|it| *it = offset.max(*it)).or_insert(offset);
                }
            }
            ("assign", Kind::Ok) => {
                for (key, listed) in committed_field(entry) {
                    let commit = greatest_commits.get(key).copied();
                    if listed <= commit.unwrap_or(0).saturating_add(1) {
                        continue;
                    }

                    let uncommitted = commit.map_or(i64::MIN, |commit| commit + 1)..listed;
                    if let Some(skipped) = messages.get(key).and_then(|it| it.range(uncommitted).next()) {
                        return Some(describe(history, entry, (key, listed), commit, *skipped));
                    }
                }
            }
            _ => {}
        }
    }
    None
}

/// Returns the offsets that the poll with this completion may have committed.
///
/// Returns `None` if its commit was refused. The history does not have those offsets, and the node may have stored some of them, so no
/// later listing can be judged.
fn attempted_commits(end: &Operation) -> Option<Vec<(&str, i64)>> {
    match end.kind {
        Kind::Ok => {
            Some(polled_offsets(end).filter_map(|(key, offsets)| Some((key, offsets.max()?))).collect())
        }
        Kind::Fail if sent_requests(end).count() > 1 => None,
        _ => Some(committed_field(end).collect()),
    }
}

/// Returns the offsets that an `assign` has listed, or that a poll with an unknown outcome has tried to commit.
fn committed_field(end: &Operation) -> impl Iterator<Item = (&str, i64)> {
    fields(end.further.get("committed")).filter_map(|(key, offset)| Some((key, offset.as_i64()?)))
}

/// Returns the offsets that sends and polls have shown, by their keys.
fn offsets_of_messages(history: &History) -> BTreeMap<&str, BTreeSet<i64>> {
    let mut messages: BTreeMap<&str, BTreeSet<i64>> = BTreeMap::new();

    for operation in successes(history) {
        if operation.f == "poll" {
            for (key, offsets) in polled_offsets(operation) {
                messages.entry(key).or_default().extend(offsets);
            }
        } else if let Some((key, offset)) = sent_offset(operation) {
            messages.entry(key).or_default().insert(offset);
        }
    }
    messages
}

fn sent_offset(send: &Operation) -> Option<(&str, i64)> {
    let [_, key, message] = send.value.as_list()?.first()?.as_list()? else { return None };
    Some((key.as_str()?, message.as_list()?.first()?.as_i64()?))
}

fn describe(
    history: &History,
    listing: &Operation,
    (key, listed): (&str, i64),
    commit: Option<i64>,
    skipped: i64,
) -> String {
    let node = history.node_of(listing.process).unwrap_or("a node");
    let seconds = Duration::from_nanos(listing.time).as_secs_f64();
    let committed =
        commit.map_or_else(|| "any offset of it".to_owned(), |offset| format!("more than {offset}"));

    format!(
        "at {seconds:.3} s, {node} listed {listed} as the committed offset of key {key:?}, but no client had committed {committed}, so a \
         consumer would skip the message at offset {skipped}"
    )
}

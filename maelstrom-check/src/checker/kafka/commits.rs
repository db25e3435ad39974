//! Detects committed offsets that go backwards.
//!
//! The workload does not say how soon one client's commit is visible to others, or whether a lower one counts. So only this
//! is an error: a process has committed an offset of a key, or read it, and later reads a lower one, or none, though no
//! other process can have committed that in the meantime. Only the workbench's histories have the field `committed`.

use std::collections::{BTreeMap, HashMap};

use super::operations::{Action, Operations, Pair};
use crate::{
    Value,
    checker::compact::CompactCollect,
    history::{Kind, Process},
};

/// A committed offset that went back. Operations are given by their positions.
#[derive(Clone, Copy, Debug)]
pub(super) struct LostCommit {
    pub(super) key: usize,
    /// The offset that the operation at `earlier` committed, or read as committed.
    pub(super) offset: i64,
    pub(super) earlier: usize,
    /// The committed offset that the operation at `later` read, if there was one.
    pub(super) now: Option<i64>,
    pub(super) later: usize,
}

/// Finds the committed offsets that went back.
pub(super) fn lost(operations: &Operations<'_>) -> Vec<LostCommit> {
    let mut suspects = Vec::new();
    // The committed offset of each key that a process knows, and the operation that showed it.
    let mut known: HashMap<Process, BTreeMap<usize, (i64, usize)>> = HashMap::new();
    for completion in operations.completions.iter().filter(|it| it.kind == Kind::Ok) {
        let later = completion.position;
        let known = known.entry(completion.process).or_default();
        match &completion.action {
            Action::Poll(polled) => {
                known.extend(last_offsets(polled).map(|(key, offset)| (key, (offset, later))));
            }
            Action::Assign(assigned) => {
                let Some(committed) = committed(operations, later) else { continue };
                for key in assigned {
                    let now = committed.get(key).copied();
                    if let Some((offset, earlier)) = known.get(key).copied()
                        && now < Some(offset)
                    {
                        suspects.push(LostCommit { key: *key, offset, earlier, now, later });
                    }
                    match now {
                        Some(offset) => drop(known.insert(*key, (offset, later))),
                        None => drop(known.remove(key)),
                    }
                }
            }
            Action::Send { .. } => {}
        }
    }
    if !suspects.is_empty() {
        let commits = commits(operations);
        suspects.retain(|suspect| {
            let began = operations.history.other_half(suspect.earlier).unwrap_or(suspect.earlier);
            // A node may list the offset after the one that was committed.
            let sources = suspect.now.into_iter().flat_map(|now| [now, now.saturating_sub(1)]);
            // Keep the suspect only if no commit of the lower offset can have taken effect after the earlier
            // operation began. Such a commit, by another process, would explain the lower offset.
            sources.filter_map(|offset| commits.get(&(suspect.key, offset))).all(|last| *last <= began)
        });
    }
    suspects
}

/// Returns when each offset was last committed: the completion of the poll, or [`usize::MAX`] if its outcome is unknown.
fn commits(operations: &Operations<'_>) -> HashMap<(usize, i64), usize> {
    let mut commits = HashMap::new();
    for completion in &operations.completions {
        let Action::Poll(polled) = &completion.action else { continue };
        let (offsets, end) = match completion.kind {
            Kind::Ok => (last_offsets(polled).compact_collect(), completion.position),
            Kind::Info => (committed(operations, completion.position).unwrap_or_default(), usize::MAX),
            Kind::Fail | Kind::Invoke => continue,
        };
        for commit in offsets {
            let last = commits.entry(commit).or_insert(end);
            *last = end.max(*last);
        }
    }
    commits
}

/// Returns the last offset of each key in a poll. A successful poll has committed them.
pub(super) fn last_offsets(polled: &[(usize, Vec<Pair>)]) -> impl Iterator<Item = (usize, i64)> {
    polled.iter().filter_map(|(key, pairs)| Some((*key, pairs.iter().filter_map(|pair| pair.offset).max()?)))
}

/// Returns the offsets in the field `committed` of an operation, if it has one.
fn committed(operations: &Operations<'_>, position: usize) -> Option<BTreeMap<usize, i64>> {
    let Value::Object(offsets) = operations.history.operations()[position].further.get("committed")? else {
        return None;
    };
    let of_key =
        |(key, offset): (&String, &Value)| Some((*operations.numbers.get(key.as_str())?, offset.as_i64()?));
    Some(offsets.iter().filter_map(of_key).compact_collect())
}

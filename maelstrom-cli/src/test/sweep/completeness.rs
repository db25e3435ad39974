//! Detects missing and repeated runs in the joined shards of sweeps.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom_workbench::__private::input::excerpt;

use super::record::Record;
use crate::summary::count;

/// The number of missing runs that are named.
const MAX_LISTED: usize = 5;

/// Removes repeated runs, and describes them. A repetition with another verdict stays, so that no failure is hidden.
pub(super) fn remove_repeated(records: &mut Vec<Record>) -> Option<String> {
    let mut seen = BTreeSet::new();
    let mut seeds = Vec::new();

    records.retain(|record| {
        let is_new = seen.insert((record.again.clone(), record.verdict()));
        if !is_new {
            seeds.push(record.seed);
        }
        is_new
    });

    let first = seeds.iter().min()?;
    Some(format!(
        "{}, the first with seed {first}: join each shard once",
        count(seeds.len(), "duplicate run")
    ))
}

/// Describes the missing runs of each sweep. Records without a `place` are ignored.
pub(super) fn missing(records: &[Record]) -> Vec<String> {
    let mut sweeps: BTreeMap<(&str, usize), BTreeSet<usize>> = BTreeMap::new();
    for place in records.iter().filter_map(|record| record.place.as_ref()) {
        sweeps.entry((&place.sweep, place.runs)).or_default().insert(place.run);
    }

    let mut texts = Vec::new();
    for ((sweep, runs), present) in sweeps {
        let missing = runs - present.len();
        if missing == 0 {
            continue;
        }

        let absent = (1..=runs).filter(|run| !present.contains(run));
        let mut listed: Vec<_> = absent.take(MAX_LISTED).map(|run| run.to_string()).collect();
        if missing > MAX_LISTED {
            listed.push("…".to_owned());
        }

        texts.push(format!(
            "missing {missing} of {runs} runs of `{}`: {} (shard K/N has the runs K, K + N, …)",
            excerpt(sweep),
            listed.join(", ")
        ));
    }
    texts
}

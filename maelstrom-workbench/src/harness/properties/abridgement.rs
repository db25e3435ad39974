//! Abridges the `Debug` output of several nodes together.
//!
//! The rule: **abridge what nodes share, never what differs.** Entries in which nodes conflict are shown first, and then entries that only
//! some nodes have. If there are very many of either, the first conflict and the latest entries stand for the rest.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use maelstrom_check::__private::CompactSort;

use crate::{
    base::debug_text::{Bracketed, Item, Key},
    harness::checker::format::truncated,
};

/// The maximum length of a text that is shown without abridgement.
const MAX_WHOLE_CHARS: usize = 200;
/// The length above which an abridged text also omits the fields that all nodes share.
const MAX_CHARS: usize = 500;
/// The maximum length of an abridged text, even if all of it differs between nodes.
const MAX_DIFFERING_CHARS: usize = 2_000;
/// The maximum length of a nested value that is shown without abridgement.
const MAX_VALUE_CHARS: usize = 60;
/// The maximum numbers of a collection's entries that are shown: those that conflict with another node's, and the others.
const MAX_CONFLICTS: usize = 6;
const MAX_ENTRIES: usize = 3;
/// The maximum depth of nested brackets that is parsed. Each level takes a pass over its text.
const MAX_DEPTH: usize = 16;

#[derive(Clone, Copy)]
struct Abridger {
    depth: usize,
    keeps_shared_fields: bool,
}

/// The values that the other nodes have for each key.
type Counterparts<'t> = BTreeMap<Key<'t>, Vec<&'t str>>;

/// Abridges the text of one node, beside the texts of the others.
pub(super) fn abridged(text: &str, others: &[&str]) -> String {
    if text.len() <= MAX_WHOLE_CHARS {
        return text.to_owned();
    }

    let with_shared_fields = Abridger { depth: 0, keeps_shared_fields: true }.value(text, others);
    if with_shared_fields.len() <= MAX_CHARS {
        return with_shared_fields;
    }

    let differing = Abridger { depth: 0, keeps_shared_fields: false }.value(text, others);
    truncated(&differing, if others.is_empty() { MAX_CHARS } else { MAX_DIFFERING_CHARS })
}

/// Returns the innermost values of a text, each with the keys that lead to it. The name before a bracket counts as a value.
pub(super) fn leaves(text: &str) -> Vec<(Vec<Key<'_>>, &str)> {
    let mut leaves = Vec::new();
    let mut unopened = vec![(Vec::new(), text)];

    while let Some((path, text)) = unopened.pop() {
        let Some(own) = Bracketed::parse(text).filter(|_| path.len() < MAX_DEPTH) else {
            leaves.push((path, text));
            continue;
        };

        for item in own.items {
            unopened.push(([&path[..], &[item.key]].concat(), item.value));
        }
        leaves.push((path, own.opening));
    }
    leaves
}

impl Abridger {
    fn value(self, text: &str, others: &[&str]) -> String {
        if text.len() <= MAX_VALUE_CHARS {
            return text.to_owned();
        }
        let Some(own) = Bracketed::parse(text).filter(|_| self.depth < MAX_DEPTH) else {
            return around_differences(text, others);
        };

        let alike: Vec<_> = others
            .iter()
            .filter_map(|other| Bracketed::parse(other).filter(|other| other.opening == own.opening))
            .collect();
        let mut counterparts = Counterparts::new();
        for item in alike.iter().flat_map(|other| &other.items) {
            counterparts.entry(item.key).or_default().push(item.value);
        }

        let items = &own.items;
        let shown = if own.is_struct() && !self.keeps_shared_fields && !alike.is_empty() {
            (0..items.len()).filter(|at| has_conflict(&items[*at], &counterparts)).collect()
        } else if own.has_fields() {
            (0..items.len()).collect()
        } else {
            telling_entries(items, &counterparts, alike.len())
        };

        own.with_items(&self.list(items, &shown, &counterparts))
    }

    /// Lists the items at these positions, and counts the items between them.
    fn list(
        self,
        items: &[Item<'_>],
        shown: &BTreeSet<usize>,
        counterparts: &Counterparts<'_>,
    ) -> Vec<String> {
        let inner = Self { depth: self.depth + 1, ..self };
        let mut parts = Vec::new();
        let mut next = 0;

        for position in shown.iter().copied().chain([items.len()]) {
            if position > next {
                parts.push(format!("… {} more", position - next));
            }
            next = position + 1;

            if let Some(item) = items.get(position) {
                let value = inner.value(item.value, counterparts_of(item, counterparts));
                parts.push([item.label(), &value].concat());
            }
        }
        parts
    }
}

fn counterparts_of<'c, 't>(item: &Item<'t>, all: &'c Counterparts<'t>) -> &'c [&'t str] {
    all.get(&item.key).map_or(&[], Vec::as_slice)
}

fn has_conflict<'t>(item: &Item<'t>, all: &Counterparts<'t>) -> bool {
    counterparts_of(item, all).iter().any(|other| *other != item.value)
}

/// Returns the positions of the entries of a collection that are shown.
fn telling_entries(items: &[Item<'_>], counterparts: &Counterparts<'_>, others: usize) -> BTreeSet<usize> {
    if items.len() <= MAX_ENTRIES {
        return (0..items.len()).collect();
    }

    let (conflicts, mut rest): (Vec<usize>, Vec<usize>) =
        (0..items.len()).partition(|at| has_conflict(&items[*at], counterparts));

    // Logs diverge at their first conflict, and nodes work at their ends.
    let latest_conflicts = conflicts.iter().rev().take(MAX_CONFLICTS - 1);
    let mut shown: BTreeSet<usize> = conflicts.first().into_iter().chain(latest_conflicts).copied().collect();
    shown.insert(items.len() - 1);

    // A node that lags lacks many entries, so an entry says more if fewer nodes have it.
    let holders = |at: &usize| counterparts_of(&items[*at], counterparts).len();
    rest.compact_sort_by_key(|at| (holders(at), Reverse(*at)));
    for (rank, position) in rest.into_iter().take(MAX_ENTRIES).enumerate() {
        let is_rare = 2 * holders(&position) < others;
        let is_first_lack = rank == 0 && holders(&position) < others;

        if is_rare || is_first_lack || shown.len() < MAX_ENTRIES {
            shown.insert(position);
        }
    }
    shown
}

/// Shortens a text without brackets to the part in which it begins to differ from the others.
fn around_differences(text: &str, others: &[&str]) -> String {
    let common =
        |other: &&str| text.chars().zip(other.chars()).take_while(|(one, other)| one == other).count();
    let differing = others.iter().filter(|other| **other != text).map(common);

    let skipped = differing.clone().min().unwrap_or(0).saturating_sub(MAX_VALUE_CHARS / 2);
    let end = differing.max().unwrap_or(0) + MAX_VALUE_CHARS;

    let rest: String = text.chars().skip(skipped).collect();
    let gap = if skipped > 0 { "…" } else { "" };
    format!("{gap}{}", truncated(&rest, end - skipped))
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;
    use crate::base::random::Streams;

    #[derive(Clone, Debug)]
    struct Replica {
        log: Vec<u64>,
        index: BTreeMap<usize, String>,
        seen: BTreeSet<u64>,
        term: u64,
    }

    fn replica(length: u64) -> Replica {
        let index = (0..30).map(|key| (key, "x".repeat(if key == 20 { 300 } else { 1 }))).collect();
        Replica { log: (100..100 + length).collect(), index, seen: (0..50).collect(), term: 1 }
    }

    fn together(replicas: &[Replica]) -> Vec<String> {
        let texts: Vec<String> = replicas.iter().map(|replica| format!("{replica:?}")).collect();
        let abridge = |text: &String| {
            let others: Vec<&str> = texts.iter().filter(|other| *other != text).map(String::as_str).collect();
            abridged(text, &others)
        };
        texts.iter().map(abridge).collect()
    }

    #[test]
    fn a_node_that_lags_hides_no_conflict() {
        let mut replicas = [replica(60), replica(61), replica(20)];
        replicas[1].log[57] = 7;
        replicas[1].seen.remove(&12);

        expect![[r#"
            Replica { log: [… 57 more, 157, 158, 159], index: {… 27 more, 27: "x", 28: "x", 29: "x"}, seen: {… 12 more, 12, … 35 more, 48, 49}, term: 1 }
            Replica { log: [… 57 more, 7, … 1 more, 159, 160], index: {… 27 more, 27: "x", 28: "x", 29: "x"}, seen: {… 46 more, 47, 48, 49}, term: 1 }
            Replica { log: [… 17 more, 117, 118, 119], index: {… 27 more, 27: "x", 28: "x", 29: "x"}, seen: {… 12 more, 12, … 35 more, 48, 49}, term: 1 }"#]].assert_eq(&together(&replicas).join("\n"));
    }

    #[test]
    fn a_difference_is_shown_wherever_it_is() {
        let mut random = Streams::new(0).stream("states");

        for _ in 0..500 {
            let mut replicas = [replica(60), replica(60), replica(random.below(60))];
            match random.below(4) {
                0 => replicas[1].log[random.index(60)] = 777_777,
                1 => _ = replicas[1].seen.insert(777_777),
                2 => replicas[1].index.entry(random.index(30)).or_default().push_str("777777"),
                _ => replicas[1].term = 777_777,
            }

            let texts = together(&replicas);
            assert!(texts[1].contains("777777"), "{texts:#?}");
            assert!(texts.iter().all(|text| text.len() <= MAX_CHARS), "{texts:#?}");
        }
    }

    #[test]
    fn any_text_gets_short() {
        let pieces = ["{", "}", "[", "]", "(", ")", ", ", ": ", "\"", "'", "\\", "ü", "1", "A ", " "];
        let mut random = Streams::new(0).stream("texts");

        for _ in 0..2_000 {
            let mut text = || format!("[{}]", (0..300).map(|_| random.one_of(&pieces)).collect::<String>());
            assert!(abridged(&text(), &[&text()]).chars().count() <= MAX_DIFFERING_CHARS + 1);
        }
    }
}

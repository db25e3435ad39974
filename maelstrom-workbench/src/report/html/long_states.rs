//! Long states, abridged together so that the page can still compare them.
//!
//! The states are compared first. A long collection then keeps its ends and the entries that differ anywhere, in all states alike,
//! and has `… 900 more` for the others. So what differs between two abridged states also differs between the whole ones, and
//! two states that are compared never become equal.

use std::{
    collections::{HashMap, HashSet},
    ops::Range,
};

use crate::base::debug_text::{Bracketed, Item, Key};

/// The length in bytes up to which states are not abridged. `MAX_WHOLE_VALUE` is that limit for a value inside a longer state.
const MAX_WHOLE_STATE: usize = 10_000;
const MAX_WHOLE_VALUE: usize = 500;
/// The number of entries that are kept at each end of a collection, and at each end of a long list of entries that one step
/// changes.
const END_ENTRIES: usize = 3;
const END_CHANGES: usize = 20;
/// The number of fields up to which a struct or a tuple keeps all.
const MAX_FIELDS: usize = 200;
/// The number of bytes that stay on each side of a difference between texts without entries.
const CONTEXT: usize = 60;
/// The maximum depth of nested brackets that are abridged. Each level takes a pass over its text.
const MAX_DEPTH: usize = 16;

/// The positions of two texts that are compared.
pub(super) type Pair = [usize; 2];

/// Returns the states in their order, each abridged if any is long.
pub(super) fn abridged(states: &[&str], compared: &[Pair]) -> Vec<String> {
    if states.iter().all(|state| state.len() <= MAX_WHOLE_STATE) {
        return states.iter().map(ToString::to_string).collect();
    }
    values(states, compared, 0)
}

/// Returns the different texts, and the position of each given one among them.
pub(super) fn distinct<'t>(texts: impl IntoIterator<Item = &'t str>) -> (Vec<&'t str>, Vec<usize>) {
    let (mut different, mut known) = (Vec::new(), HashMap::new());
    let position = |text| {
        *known.entry(text).or_insert_with(|| {
            different.push(text);
            different.len() - 1
        })
    };

    let positions = texts.into_iter().map(position).collect();
    (different, positions)
}

/// Abridges the values that the states have at the same path. The text is empty for a state that has no value there.
fn values(texts: &[&str], compared: &[Pair], depth: usize) -> Vec<String> {
    if depth == MAX_DEPTH || texts.iter().all(|text| text.len() <= MAX_WHOLE_VALUE) {
        return texts.iter().map(ToString::to_string).collect();
    }

    let (texts, positions) = distinct(texts.iter().copied());
    let compared = compared.iter().map(|pair| pair.map(|at| positions[at]));
    let compared: Vec<Pair> = compared.filter(|[one, other]| one != other).collect();

    let collections: Vec<_> = texts.iter().map(|text| Bracketed::parse(text)).collect();
    let kept = kept_keys(&collections, &compared);
    let inner = long_entries(&collections, &kept, &compared, depth);
    let spans = differing_spans(&texts, &compared);

    let short = |(at, text): (usize, &&str)| match &collections[at] {
        Some(collection) => {
            write(collection, &kept, |entry| inner.get(&entry.key).map(|values| &*values[at]))
        }
        // Other texts may have brackets, without which the value around them could not be read.
        None if text.len() > MAX_WHOLE_VALUE && (depth == 0 || text.starts_with('"')) => {
            excerpts(text, &spans)
        }
        None => (*text).to_owned(),
    };
    let short: Vec<String> = texts.iter().enumerate().map(short).collect();
    positions.into_iter().map(|at| short[at].clone()).collect()
}

fn kept_keys<'t>(collections: &[Option<Bracketed<'t>>], compared: &[Pair]) -> HashSet<Key<'t>> {
    let mut kept = HashSet::new();

    for collection in collections.iter().flatten() {
        let count = if collection.has_fields() { MAX_FIELDS } else { END_ENTRIES };
        kept.extend(ends(&collection.items, count).map(|entry| entry.key));
    }

    for pair in compared {
        let [one, other] = pair.map(|at| collections[at].as_ref().map_or(&[][..], |it| &it.items));

        // Most steps change one place, which is found without hashing.
        let start = shared(one.iter(), other.iter());
        let end = shared(one[start..].iter().rev(), other[start..].iter().rev());
        let [one, other] = [one, other].map(|entries| &entries[start..entries.len() - end]);

        for (own, others) in [(one, other), (other, one)] {
            let others: HashMap<_, _> = others.iter().map(|entry| (entry.key, entry.value)).collect();
            let changed: Vec<_> = own.iter().filter(|it| others.get(&it.key) != Some(&it.value)).collect();
            kept.extend(ends(&changed, END_CHANGES).map(|entry| entry.key));
        }
    }
    kept
}

/// Abridges the long values of the entries that are kept. Returns, for each key, the abridged value in each collection.
fn long_entries<'t>(
    collections: &[Option<Bracketed<'t>>],
    kept: &HashSet<Key<'t>>,
    compared: &[Pair],
    depth: usize,
) -> HashMap<Key<'t>, Vec<String>> {
    let entries = collections.iter().enumerate().flat_map(|(at, collection)| {
        collection.iter().flat_map(|it| &it.items).map(move |entry| (at, entry))
    });

    let long = entries.clone().filter(|(_, it)| it.value.len() > MAX_WHOLE_VALUE && kept.contains(&it.key));
    let mut by_key = HashMap::new();
    for (_, entry) in long {
        by_key.entry(entry.key).or_insert_with(|| vec![""; collections.len()]);
    }

    for (at, entry) in entries {
        if let Some(texts) = by_key.get_mut(&entry.key) {
            texts[at] = entry.value;
        }
    }
    by_key.into_iter().map(|(key, texts)| (key, values(&texts, compared, depth + 1))).collect()
}

/// Returns the beginning of the texts and the bytes around the first difference of each pair, in order.
fn differing_spans(texts: &[&str], compared: &[Pair]) -> Vec<Range<usize>> {
    let first_difference = |[one, other]: &Pair| shared(texts[*one].bytes(), texts[*other].bytes());

    let mut places: Vec<usize> = compared.iter().map(first_difference).chain([0]).collect();
    places.sort_unstable();
    places.into_iter().map(|at| at.saturating_sub(CONTEXT)..at + CONTEXT).collect()
}

/// Returns these spans of a text and its last character, which may close a string, with `…` between them.
fn excerpts(text: &str, spans: &[Range<usize>]) -> String {
    // Half of an escape could end the string, or escape its end.
    let boundary = |at| text[..text.floor_char_boundary(at)].trim_end_matches('\\').len();
    let (mut short, mut next) = (String::new(), 0);

    for span in spans.iter().cloned().chain(std::iter::once(text.len() - 1..text.len())) {
        let (start, end) = (boundary(span.start).max(next), boundary(span.end).max(next));
        short.extend([if start > next { "…" } else { "" }, &text[start..end]]);
        next = end;
    }
    short
}

fn ends<T>(items: &[T], count: usize) -> impl Iterator<Item = &T> {
    items.iter().take(count).chain(items.iter().rev().take(count))
}

/// Returns the number of equal items with which two sequences begin.
fn shared<T: PartialEq>(one: impl Iterator<Item = T>, other: impl Iterator<Item = T>) -> usize {
    one.zip(other).take_while(|(one, other)| one == other).count()
}

/// Writes the entries that are kept, and counts the others. `abridged` returns the value of an entry, unless that stays as it is.
fn write<'t, 'v>(
    collection: &Bracketed<'t>,
    kept: &HashSet<Key<'t>>,
    abridged: impl Fn(&Item<'t>) -> Option<&'v str>,
) -> String {
    let mut parts = Vec::new();
    let mut next = 0;

    for (at, entry) in collection.items.iter().enumerate().filter(|(_, entry)| kept.contains(&entry.key)) {
        parts.extend((at > next).then(|| format!("… {} more", at - next)));
        parts.push([entry.label(), abridged(entry).unwrap_or(entry.value)].concat());
        next = at + 1;
    }
    collection.with_items(&parts)
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;

    fn state(change: usize, at: usize) -> String {
        let value = |part: usize, key: usize| if (part, key) == (change, at) { 777_777 } else { key };
        let log: Vec<_> = (0..2_000).map(|key| Some((value(1, key), '}'))).collect();
        let map: BTreeMap<_, _> = (0..2_000).map(|key| (format!("a: [{key}"), value(2, key))).collect();
        let set: BTreeSet<_> = (0..2_000).map(|key| value(3, key)).collect();
        let text: Vec<_> = (0..2_000).map(|key| value(4, key).to_string()).collect();

        format!(
            "Node {{ log: {log:?}, map: {map:?}, set: {set:?}, text: {:?}, last: 1 }}",
            text.join("\"é\\")
        )
    }

    #[test]
    fn a_change_is_kept_wherever_it_is() {
        let before = state(0, 0);

        for (change, at) in (1..=4).flat_map(|change| [0, 7, 1_001, 1_999].map(|at| (change, at))) {
            let short = abridged(&[&before, &state(change, at)], &[[0, 1]]);

            assert!(short[1].contains("777777") && short[1].len() < 1_000, "{short:#?}");
            assert!(short.iter().all(|text| Bracketed::parse(text).is_some_and(|it| it.items.len() == 5)));
        }
    }

    #[test]
    fn entries_that_are_left_out_are_counted() {
        let [before, after] = [5_000, 5_001].map(|length| format!("{:?}", Vec::from_iter(0..length)));

        assert_eq!(
            abridged(&[&before, &after], &[[0, 1]]),
            ["[0, 1, 2, … 4994 more, 4997, 4998, 4999]", "[0, 1, 2, … 4994 more, 4997, 4998, 4999, 5000]"]
        );
    }
}

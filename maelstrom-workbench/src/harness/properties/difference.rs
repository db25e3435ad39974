//! Computes the difference between two values from their `Debug` output.
//!
//! A text without brackets and commas is shown around its first difference.

use std::collections::BTreeMap;

use maelstrom_check::__private::{CompactCollect, CompactSort};

use crate::{
    base::debug_text::{Bracketed, Item, Key},
    harness::checker::format::truncated,
};

/// The maximum numbers of sentences, of examples in a sentence, and of characters in an example.
const MAX_SENTENCES: usize = 4;
const MAX_EXAMPLES: usize = 5;
const MAX_CHARS: usize = 60;
/// The maximum depth of nested brackets that is parsed. Each level takes a pass over its text.
const MAX_DEPTH: usize = 16;

/// The comparison of what two nodes have.
struct Comparison<'n> {
    nodes: [&'n str; 2],
    sentences: Vec<String>,
}

/// Returns a few short sentences on what one of two nodes has and the other lacks.
pub(super) fn describe(nodes: [&str; 2], texts: [&str; 2]) -> Vec<String> {
    let [one, other] = texts.map(|text| sorted(text, 0));
    if one == other {
        return vec![format!(
            "`Debug` shows no difference between {} and {}, but `==` does",
            nodes[0], nodes[1]
        )];
    }

    let mut comparison = Comparison { nodes, sentences: Vec::new() };
    comparison.compare(&[], [&one, &other]);

    let mut sentences = comparison.sentences;
    if sentences.len() > MAX_SENTENCES {
        let more = sentences.split_off(MAX_SENTENCES).len();
        sentences.push(format!("… and {more} more"));
    }
    sentences
}

impl Comparison<'_> {
    /// Compares two texts recursively, and adds sentences about their differences. `path` has a key, a field or a position for
    /// each bracket around the texts. Its entry for the bracket of a wrapper is empty.
    fn compare(&mut self, path: &[&str], texts: [&str; 2]) {
        if texts[0] == texts[1] {
            return;
        }

        let known = self.sentences.len();
        if let [Some(one), Some(other)] = texts.map(Bracketed::parse)
            && one.opening == other.opening
            && path.len() < MAX_DEPTH
        {
            let items = [&one.items[..], &other.items];
            match one.closing {
                "}" => self.compare_entries(path, items),
                "]" if items[0].len() != items[1].len() => self.compare_elements(path, items),
                _ => self.compare_positions(path, items),
            }
        }

        if self.sentences.len() == known {
            let [one, other] = around_first_difference(texts);
            self.add(path, &format!("{} has {one}, and {} has {other}", self.nodes[0], self.nodes[1]));
        }
    }

    /// Compares sets, maps or structs.
    fn compare_entries(&mut self, path: &[&str], items: [&[Item<'_>]; 2]) {
        let values = items.map(|items| -> BTreeMap<Key<'_>, &str> {
            items.iter().map(|item| (item.key, item.value)).compact_collect()
        });

        for (side, other) in [(0, 1), (1, 0)] {
            let own = items[side].iter().filter(|item| !values[other].contains_key(&item.key));
            self.add_lack(path, side, &own.map(|item| item.text).collect::<Vec<_>>());
        }

        for item in items[0] {
            if let (Key::Name(name), Some(other)) = (item.key, values[1].get(&item.key)) {
                self.compare(&[path, &[name]].concat(), [item.value, other]);
            }
        }
    }

    /// Compares lists of different lengths, in which an element can occur several times.
    fn compare_elements(&mut self, path: &[&str], items: [&[Item<'_>]; 2]) {
        for (side, other) in [(0, 1), (1, 0)] {
            let mut unmatched = BTreeMap::<&str, usize>::new();
            for item in items[other] {
                *unmatched.entry(item.text).or_default() += 1;
            }

            let mut own = Vec::new();
            for item in items[side] {
                match unmatched.get_mut(item.text) {
                    Some(count @ 1..) => *count -= 1,
                    _ => own.push(item.text),
                }
            }
            self.add_lack(path, side, &own);
        }
    }

    /// Compares tuples, or lists of the same length.
    fn compare_positions(&mut self, path: &[&str], [one, other]: [&[Item<'_>]; 2]) {
        for (position, (item, other)) in one.iter().zip(other).enumerate() {
            let place = if one.len() == 1 { String::new() } else { position.to_string() };
            self.compare(&[path, &[&place]].concat(), [item.text, other.text]);
        }
    }

    /// Adds a sentence about the items that only the node on this `side` has.
    fn add_lack(&mut self, path: &[&str], side: usize, own: &[&str]) {
        if own.is_empty() {
            return;
        }

        let mut examples: Vec<String> =
            own.iter().take(MAX_EXAMPLES).map(|item| truncated(item, MAX_CHARS)).collect();
        if own.len() > MAX_EXAMPLES {
            examples.push(format!("… ({} in all)", own.len()));
        }

        let (owner, other) = (self.nodes[side], self.nodes[1 - side]);
        self.add(path, &format!("{other} lacks what {owner} has: {}", examples.join(", ")));
    }

    fn add(&mut self, path: &[&str], sentence: &str) {
        let places: Vec<&str> = path.iter().copied().filter(|place| !place.is_empty()).collect();

        self.sentences.push(if places.is_empty() {
            sentence.to_owned()
        } else {
            format!("at {}, {sentence}", truncated(&places.join("."), MAX_CHARS))
        });
    }
}

/// Returns a text in which all sets and maps are in order, since those of `HashSet` differ between equal values.
fn sorted(text: &str, depth: usize) -> String {
    let Some(own) = Bracketed::parse(text).filter(|_| depth < MAX_DEPTH) else { return text.to_owned() };

    let with_length_of_key = |item: &Item<'_>| {
        let value = sorted(item.value, depth + 1);
        let Some(key) = item.label().strip_suffix(": ") else { return (value.len(), value) };

        (key.len(), format!("{}: {value}", sorted(key, depth + 1)))
    };
    let mut items: Vec<_> = own.items.iter().map(with_length_of_key).collect();

    // Shorter ones come first, so that numbers are in their order.
    if own.opening == "{" {
        items.compact_sort();
    }
    own.with_items(&items.into_iter().map(|(_, item)| item).collect::<Vec<_>>())
}

/// Shortens two texts to where they begin to differ.
fn around_first_difference(texts: [&str; 2]) -> [String; 2] {
    let common = texts[0].chars().zip(texts[1].chars()).take_while(|(one, other)| one == other).count();
    let skipped = common.saturating_sub(MAX_CHARS / 2);

    texts.map(|text| {
        let rest: String = text.chars().skip(skipped).take(MAX_CHARS + 1).collect();
        let gap = if skipped > 0 { "…" } else { "" };
        format!("{gap}{}", truncated(&rest, MAX_CHARS))
    })
}

#[cfg(test)]
mod tests {
    use std::{collections::HashSet, fmt::Debug};

    use expect_test::expect;

    use super::*;
    use crate::base::random::Streams;

    fn between<T: Debug>(one: &T, other: &T) -> String {
        describe(["n0", "n1"], [&format!("{one:?}"), &format!("{other:?}")]).join("\n") + "\n"
    }

    #[test]
    fn it_names_what_is_lacking_and_where() {
        #[derive(Debug)]
        #[expect(dead_code, reason = "`Debug` reads them")]
        struct Replica {
            counts: BTreeMap<&'static str, Option<u64>>,
            log: Vec<char>,
            pair: (u8, String),
        }
        let replica = |counts: &[_], log: &str, text: &str| Replica {
            counts: counts.iter().copied().collect(),
            log: log.chars().collect(),
            pair: (1, "x".repeat(100) + text),
        };

        let texts = [
            between(&(0..10_000).collect::<HashSet<_>>(), &(9..10_001).collect()),
            between(
                &replica(&[("a, \"b\": {", Some(1)), ("c", Some(2))], "{,'\",", "y"),
                &replica(&[("c", Some(3))], "{,'\"", "z"),
            ),
            between(&(0..10_000).collect::<Vec<_>>(), &(0..10_000).rev().collect()),
            between(&Some(1), &None),
            between(&f64::NAN, &f64::NAN),
        ];
        expect![[r#"
            n1 lacks what n0 has: 0, 1, 2, 3, 4, … (9 in all)
            n0 lacks what n1 has: 10000
            at counts, n1 lacks what n0 has: "a, \"b\": {": Some(1)
            at counts."c", n0 has 2, and n1 has 3
            at log, n1 lacks what n0 has: ','
            at pair.1, n0 has …xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxy", and n1 has …xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxz"
            at 0, n0 has 0, and n1 has 9999
            at 1, n0 has 1, and n1 has 9998
            at 2, n0 has 2, and n1 has 9997
            at 3, n0 has 3, and n1 has 9996
            … and 9996 more
            n0 has Some(1), and n1 has None
            `Debug` shows no difference between n0 and n1, but `==` does
        "#]]
        .assert_eq(&texts.concat());
    }

    #[test]
    fn any_two_texts_have_a_short_difference() {
        let pieces = ["{", "}", "[", "]", "(", ")", ", ", ": ", "\"", "'", "\\", "ü", "1", "A ", " "];
        let mut random = Streams::new(0).stream("texts");

        for _ in 0..20_000 {
            let mut parts: Vec<&str> = pieces.repeat(2);
            random.shuffle(&mut parts);

            let [one, other] = [&parts[..4], &parts[2..7]].map(|parts| format!("{{{}}}", parts.concat()));
            let sentences = describe(["n0", "n1"], [&one, &other]);
            assert!((1..=MAX_SENTENCES + 1).contains(&sentences.len()), "{one} {other}");
        }

        let deep = |core: &str| format!("{}{core}{}", "Some(".repeat(100_000), ")".repeat(100_000));
        assert!(describe(["n0", "n1"], [&deep("1"), &deep("2")]).concat().len() < 200);
    }
}

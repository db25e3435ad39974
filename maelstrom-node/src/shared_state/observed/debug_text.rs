//! Hashes the `Debug` text of a node's state, and detects when that text omits something.

use std::{hash::Hasher, str::Chars};

use super::stable_hasher::StableHasher;

/// The markers that `Debug` writes where it omits something.
const OMISSIONS: [&str; 6] = [".. }", "..)", "<locked>", "<borrowed>", "(Weak)", "Mutex { is_locked"];
/// The end of the `Debug` text of a `std` lock. It looks like an omission, although the lock does show its data.
const END_OF_STD_LOCK: &str = "poisoned: false, .. }";

/// Whether a `Debug` text indicates that it omits something.
pub(crate) fn has_omission(text: &str) -> bool {
    text.split(END_OF_STD_LOCK).any(|part| OMISSIONS.iter().any(|omission| part.contains(omission)))
}

/// Hashes the text, but not the order within sets and maps, which differs between two equal `HashMap`s.
pub(crate) fn hash_text(text: &str, hasher: &mut StableHasher) {
    let mut rest = text.chars();
    while hash_item(&mut rest, hasher).is_some() {}
}

/// Hashes the text up to the next comma or closing bracket that is not nested, and returns that character.
fn hash_item(rest: &mut Chars<'_>, hasher: &mut StableHasher) -> Option<char> {
    loop {
        let text = rest.as_str();
        let plain = text.find([',', '(', ')', '[', ']', '{', '}', '"', '\'']).unwrap_or(text.len());
        hasher.write(&text.as_bytes()[..plain]);
        *rest = text[plain..].chars();

        let mark = rest.next()?;
        match mark {
            ',' | ')' | ']' | '}' => {
                hasher.write_u8(b',');
                return Some(mark);
            }
            '"' | '\'' => hash_literal(rest, mark, hasher),
            // The brace of a struct has a blank after it.
            '{' if !rest.as_str().starts_with(' ') => hash_unordered(rest, hasher),
            _ => {
                hasher.write_u32(mark.into());
                while hash_item(rest, hasher) == Some(',') {}
                hasher.write_u8(b')');
            }
        }
    }
}

fn hash_unordered(rest: &mut Chars<'_>, hasher: &mut StableHasher) {
    let mut sum = 0_u64;

    loop {
        *rest = rest.as_str().trim_start().chars();
        let mut item = StableHasher::default();
        let end = hash_item(rest, &mut item);

        sum = sum.wrapping_add(item.finish());
        if end != Some(',') {
            return hasher.write_u64(sum);
        }
    }
}

fn hash_literal(rest: &mut Chars<'_>, quote: char, hasher: &mut StableHasher) {
    let text = rest.as_str();

    while let Some(next) = rest.next().filter(|next| *next != quote) {
        if next == '\\' {
            rest.next();
        }
    }

    hasher.write_u32(quote.into());
    hasher.write(&text.as_bytes()[..text.len() - rest.as_str().len()]);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hash(text: &str) -> u64 {
        let mut hasher = StableHasher::default();
        hash_text(text, &mut hasher);
        hasher.finish()
    }

    #[test]
    fn only_the_order_in_sets_and_maps_is_ignored() {
        assert_eq!(hash(r#"A { b: {1: {"x", "y,"}, 2: {}} }"#), hash(r#"A { b: {2: {}, 1: {"y,", "x"}} }"#));

        for [one, other] in [
            ["[1, 2]", "[2, 1]"],
            ["A { a: 1, b: 2 }", "A { a: 2, b: 1 }"],
            ["{(1, 2)}", "{(2, 1)}"],
            ["{1: 2, 3: 4}", "{1: 4, 3: 2}"],
            ["[[1], 2]", "[[1, 2]]"],
            [r#"["\"{1, 2}"]"#, r#"["\"{2, 1}"]"#],
            ["['{', 1, 2, '}']", "['{', 2, 1, '}']"],
            ["a) b", "a) c"],
        ] {
            assert_ne!(hash(one), hash(other), "{one}");
        }
    }

    #[test]
    fn a_lock_omits_something_unless_it_shows_its_data() {
        assert!(has_omission(&format!("{:?}", crate::lock::Mutex::new(1))));
        assert!(!has_omission(&format!("{:?}", std::sync::Mutex::new(1))));
    }
}

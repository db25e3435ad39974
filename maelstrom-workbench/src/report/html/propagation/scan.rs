//! The integers in a JSON text, each with its path.

use std::collections::HashMap;

/// The maximum number of paths. A node that makes up names has more, which are ignored.
pub(super) const MAX_PATHS: usize = 4_096;

/// The paths in message bodies, by number: a type, and the names below it. The elements of a list share one
/// path, and so do the fields of an object whose keys are numbers or nodes.
#[derive(Debug)]
pub(super) struct Paths {
    children: Vec<HashMap<Box<str>, u32>>,
    nodes: Vec<String>,
}

/// The path above all types.
pub(super) const ROOT: u32 = 0;

impl Paths {
    pub(super) fn new(nodes: &[String]) -> Self {
        Self { children: vec![HashMap::new()], nodes: nodes.to_vec() }
    }

    pub(super) fn child(&mut self, of: u32, name: &str) -> Option<u32> {
        let name = if self.nodes.iter().any(|node| node == name) { ANY_KEY } else { name };
        let number = self.children.len();
        let children = &mut self.children[usize::try_from(of).ok()?];
        if let Some(known) = children.get(name) {
            return Some(*known);
        }
        if number >= MAX_PATHS {
            return None;
        }
        let path = u32::try_from(number).ok()?;
        children.insert(name.into(), path);
        self.children.push(HashMap::new());
        Some(path)
    }
}

const ELEMENT: &str = "[]";
const KEY: &str = "{}";
const ANY_KEY: &str = "{*}";

/// Passes on every integer of a valid JSON text, also those in strings and keys. It does not recurse, so any depth is fine.
pub(super) fn integers(text: &str, at: u32, paths: &mut Paths, found: &mut impl FnMut(u32, i64)) {
    let bytes = text.as_bytes();
    // Each open object with its own path, each open list with the path of its elements.
    let mut open: Vec<(bool, Option<u32>)> = Vec::new();
    let (mut at, mut is_key, mut position) = (Some(at), false, 0);
    while position < bytes.len() {
        match bytes[position] {
            b'{' => {
                open.push((true, at));
                is_key = true;
            }
            b'[' => {
                at = at.and_then(|at| paths.child(at, ELEMENT));
                open.push((false, at));
            }
            b'}' | b']' => {
                open.pop();
                is_key = false;
            }
            b',' => {
                let (is_object, of) = open.last().copied().unwrap_or_default();
                (is_key, at) = (is_object, of);
            }
            b'"' => {
                let end = string_end(bytes, position);
                let content = text.get(position + 1..end).unwrap_or_default();
                let number = content.parse::<i64>().ok();
                if is_key {
                    let of = open.last().and_then(|(_, of)| *of);
                    if let (Some(of), Some(number)) = (of, number)
                        && let Some(path) = paths.child(of, KEY)
                    {
                        found(path, number);
                    }
                    let name = if number.is_some() { ANY_KEY } else { content };
                    at = of.and_then(|of| paths.child(of, name));
                    is_key = false;
                } else if let (Some(at), Some(number)) = (at, number) {
                    found(at, number);
                }
                position = end;
            }
            b'-' | b'0'..=b'9' => {
                let (number, length) = number(&text[position..]);
                if let (Some(at), Some(number)) = (at, number) {
                    found(at, number);
                }
                position += length;
                continue;
            }
            _ => {}
        }
        position += 1;
    }
}

/// Returns the number with which a text begins, if it is an integer, and its length.
#[inline]
fn number(text: &str) -> (Option<i64>, usize) {
    /// The maximum number of decimal digits that always fits in an `i64`.
    const MAX_DIGITS: usize = 18;
    let is_part = |byte: &u8| matches!(byte, b'0'..=b'9' | b'-' | b'+' | b'.' | b'e' | b'E');

    // Long lists have nothing but short natural numbers, which take one pass.
    let mut natural = 0;
    for (length, byte) in text.bytes().enumerate().take(MAX_DIGITS) {
        match byte {
            b'0'..=b'9' => natural = 10 * natural + i64::from(byte - b'0'),
            b',' => return (Some(natural), length),
            _ => break,
        }
    }

    let length = text.bytes().position(|byte| !is_part(&byte)).unwrap_or(text.len());
    (text[..length].parse().ok(), length)
}

fn string_end(bytes: &[u8], start: usize) -> usize {
    let mut position = start + 1;
    while position < bytes.len() {
        match bytes[position] {
            b'"' => return position,
            b'\\' => position += 2,
            _ => position += 1,
        }
    }
    bytes.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(text: &str) -> Vec<(u32, i64)> {
        let mut paths = Paths::new(&["n1".to_owned(), "n2".to_owned()]);
        let mut all = Vec::new();
        integers(text, ROOT, &mut paths, &mut |path, number| all.push((path, number)));
        all
    }

    #[test]
    fn integers_are_found_anywhere() {
        let numbers = |text: &str| found(text).into_iter().map(|(_, number)| number).collect::<Vec<_>>();
        assert_eq!(numbers("7"), [7]);
        assert_eq!(numbers(r#"[1, [2, 3], "4", "x5", 6.5, 1e3, -7, true, null]"#), [1, 2, 3, 4, -7]);
        assert_eq!(numbers(r#"{"a": 1, "2": {"b\"": [3], "c": "\\"}, "d": 4}"#), [1, 2, 3, 4]);
        assert_eq!(numbers("99999999999999999999"), [0; 0]);
    }

    #[test]
    fn a_number_is_the_same_before_a_comma() {
        let naturals = (1..22).map(|digits| "9".repeat(digits));

        for text in naturals.chain(["0", "10", "-7", "1.5", "1e3"].map(str::to_owned)) {
            assert_eq!(number(&format!("{text},1")), (text.parse().ok(), text.len()), "{text}");
        }
    }

    #[test]
    fn elements_and_members_with_numeric_keys_share_a_path() {
        let paths = |text: &str| found(text).into_iter().map(|(path, _)| path).collect::<Vec<_>>();
        let [a, b, c] = paths(r#"{"n1": [1, 2], "n2": [3]}"#)[..] else { panic!() };
        assert!(a == b && b == c);
        let [key, value, other, next] = paths(r#"{"1": 5, "2": 6}"#)[..] else { panic!() };
        assert!(key == other && value == next && key != value);
        let [a, b, c] = paths(r#"[{"id": 1, "of": 2}, {"id": 3}]"#)[..] else { panic!() };
        assert!(a == c && a != b);
    }

    #[test]
    fn deep_texts_and_many_names_are_accepted() {
        assert_eq!(found(&format!("{}7{}", "[".repeat(100_000), "]".repeat(100_000))).len(), 0);
        let many: Vec<String> = (0..10_000).map(|k| format!("\"k{k}\": {k}")).collect();
        let found = found(&format!("{{{}}}", many.join(", ")));
        assert!(found.len() < MAX_PATHS);
    }
}

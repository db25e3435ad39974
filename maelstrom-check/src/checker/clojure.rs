//! Reproduces Clojure's ordering and hashing of values, which affect Maelstrom's results.
//!
//! Source: Clojure 1.12. Its hashes are Austin Appleby's `MurmurHash3`, and its sets are tries over them.

use std::cmp::Ordering;

use crate::Value;

/// Compares two values as Clojure's `compare` does, so `1` and `1.0` are equal. Returns `None` where Clojure throws.
pub(super) fn compare(a: &Value, b: &Value) -> Option<Ordering> {
    match (a, b) {
        (Value::Null, _) | (_, Value::Null) => Some(b.is_null().cmp(&a.is_null())),
        (Value::Integer(_) | Value::Float(_), Value::Integer(_) | Value::Float(_)) => Some(a.compare_size(b)),
        (Value::Bool(_), Value::Bool(_)) | (Value::String(_), Value::String(_)) => Some(a.cmp(b)),
        (Value::List(a), Value::List(b)) if a.len() == b.len() => {
            let mut elements = a.iter().zip(b).map(|(a, b)| compare(a, b));
            elements.find(|order| *order != Some(Ordering::Equal)).unwrap_or(Some(Ordering::Equal))
        }
        (Value::List(a), Value::List(b)) => Some(a.len().cmp(&b.len())),
        _ => None,
    }
}

/// Returns a number by which the elements of a set are sorted, given an element's hash: the groups of five bits in reverse.
pub(super) fn position_in_set(hash: u32) -> u64 {
    (0..7).fold(0, |position, group| position << 5 | u64::from(hash >> (5 * group) & 31))
}

/// Returns the hash of an integer of 64 bits or a string; 0 for any other value.
pub(super) fn hash(value: &Value) -> u32 {
    match value {
        Value::Integer(integer) => {
            integer.as_i64().map_or(0, |integer| hash_of_integer(integer.cast_unsigned()))
        }
        Value::String(string) => {
            let units = string.encode_utf16();
            let code = units.fold(0_u32, |hash, unit| hash.wrapping_mul(31).wrapping_add(unit.into()));
            if code == 0 { 0 } else { finish(mix(0, code), 4) }
        }
        _ => 0,
    }
}

/// Returns the hash of a list of integers and strings.
pub(super) fn hash_of_list<'v>(list: impl ExactSizeIterator<Item = &'v Value>) -> u32 {
    let len = u32::try_from(list.len()).unwrap_or(u32::MAX);
    finish(mix(0, list.fold(1, |all: u32, value| all.wrapping_mul(31).wrapping_add(hash(value)))), len)
}

/// Returns the hash of an integer with these bits.
#[expect(clippy::cast_possible_truncation, reason = "both halves are used")]
pub(super) fn hash_of_integer(bits: u64) -> u32 {
    if bits == 0 { 0 } else { finish(mix(mix(0, bits as u32), (bits >> 32) as u32), 8) }
}

fn mix(hash: u32, word: u32) -> u32 {
    let word = word.wrapping_mul(0xcc9e_2d51).rotate_left(15).wrapping_mul(0x1b87_3593);
    (hash ^ word).rotate_left(13).wrapping_mul(5).wrapping_add(0xe654_6b64)
}

fn finish(hash: u32, bytes: u32) -> u32 {
    let hash = hash ^ bytes;
    let hash = (hash ^ hash >> 16).wrapping_mul(0x85eb_ca6b);
    let hash = (hash ^ hash >> 13).wrapping_mul(0xc2b2_ae35);
    hash ^ hash >> 16
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hashes_are_clojures() {
        let hash = |text: &str| hash(&text.parse().unwrap()).cast_signed();
        // As its REPL prints them.
        assert_eq!([hash("0"), hash("1"), hash("\"a\"")], [0, 1_392_991_556, 1_455_541_201]);
        let list: Vec<Value> = (1..4).map(Value::from).collect();
        assert_eq!(hash_of_list(list.iter()).cast_signed(), 736_442_005);
    }

    #[test]
    fn small_integers_are_in_the_order_in_which_clojure_prints_a_set() {
        let mut values: Vec<Value> = (0..10).map(Value::from).collect();
        values.sort_by_key(|value| position_in_set(hash(value)));
        // #{0 7 1 4 6 3 2 9 5 8}
        assert_eq!(values, [0, 7, 1, 4, 6, 3, 2, 9, 5, 8].map(Value::from));
    }
}

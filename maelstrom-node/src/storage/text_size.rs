//! The lengths of [records](super::Record) as text, each with a comma, found without formatting them.
//!
//! They are exact. If data took much more room in a file than it is said to, a fresh file would count as mostly outdated, and
//! each write would rewrite it.

use super::Json;

/// Without the entry.
pub(super) const APPEND: usize = r#"["append",],"#.len();

pub(super) fn put(key: &str, value: &Json) -> usize {
    r#"["put","",],"#.len() + escaped(key) + value.as_str().len()
}

/// It is 0 for a log that begins at 0, which needs no such record.
pub(super) fn drop_prefix(first_index: u64) -> usize {
    let Some(further_digits) = first_index.checked_ilog10() else { return 0 };
    r#"["drop_prefix",1],"#.len() + further_digits as usize
}

/// What a part adds to each of its records.
pub(super) fn part(name: &str) -> usize {
    r#"["part","",]"#.len() + escaped(name)
}

fn escaped(text: &str) -> usize {
    let length_of = |byte| match byte {
        b'"' | b'\\' | b'\x08' | b'\x0c' | b'\n' | b'\r' | b'\t' => r"\n".len(),
        ..b' ' => r"\u0000".len(),
        _ => 1,
    };
    text.bytes().map(length_of).sum()
}

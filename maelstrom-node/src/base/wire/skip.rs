//! Skips a JSON value that has no white space, and checks its syntax on the way.
//!
//! Each function returns the text after the token that it is named after. `None` means that the text is
//! invalid, or only that `serde_json` has to decide.

#![expect(clippy::inline_always, reason = "a call costs more than most tokens do")]

use super::text::{has_only_integers, plain_len};

/// Values with more levels are left to `serde_json`, which skips them without recursion.
const MAX_DEPTH: u32 = 32;

/// The length from which a list of integers is faster to check as a whole than element by element.
const MIN_LONG_LIST_BYTES: usize = 64;

#[inline(always)]
pub(super) fn after_value(text: &[u8]) -> Option<&[u8]> {
    if let [b'[', b'-' | b'0'..=b'9', ..] = text
        && let Some(rest) = after_long_integer_list(text)
    {
        return Some(rest);
    }
    after_nested(text, MAX_DEPTH)
}

/// Skips a long list that has only integers, as gossip sends them. Whether a byte is valid there depends only on its two neighbours,
/// so the check needs no branch, and the compiler uses SIMD instructions for it.
#[expect(clippy::needless_bitwise_bool, reason = "a branch would prevent SIMD instructions")]
#[inline(never)]
fn after_long_integer_list(text: &[u8]) -> Option<&[u8]> {
    // Most other lists are ruled out by their first bytes.
    has_only_integers(text.get(1..=MIN_LONG_LIST_BYTES)?).then_some(())?;

    let end = memchr::memchr(b']', text)?;
    let triples = text.iter().zip(&text[1..end]).zip(&text[2..]);

    let is_valid = triples.fold(true, |is_valid, ((&before, &byte), &after)| {
        let (follows_digit, precedes_digit) = (before.is_ascii_digit(), after.is_ascii_digit());
        let is_leading_zero = (byte == b'0') & !follows_digit & precedes_digit;

        let is_digit = byte.is_ascii_digit() & !is_leading_zero;
        let is_comma = (byte == b',') & follows_digit & (after != b']');
        let is_sign = (byte == b'-') & !follows_digit & precedes_digit;
        is_valid & (is_digit | is_comma | is_sign)
    });
    is_valid.then(|| &text[end + 1..])
}

/// Skips a value with at most `depth` levels of lists and objects.
#[inline(always)]
fn after_nested(text: &[u8], depth: u32) -> Option<&[u8]> {
    match text {
        [b'1'..=b'9', rest @ ..] => after_fraction(after_digits(rest)),
        [b'"', rest @ ..] => after_string(rest),
        [b'[', rest @ ..] => after_list(rest, depth.checked_sub(1)?),
        [b'{', rest @ ..] => after_object(rest, depth.checked_sub(1)?),
        [b'0', rest @ ..] | [b'-', b'0', rest @ ..] => after_fraction(rest),
        [b'-', rest @ ..] => after_fraction(after_some_digits(rest)?),
        [b't', b'r', b'u', b'e', rest @ ..]
        | [b'f', b'a', b'l', b's', b'e', rest @ ..]
        | [b'n', b'u', b'l', b'l', rest @ ..] => Some(rest),
        _ => None,
    }
}

/// Skips a list whose opening bracket has been read.
fn after_list(mut text: &[u8], depth: u32) -> Option<&[u8]> {
    if let [b']', rest @ ..] = text {
        return Some(rest);
    }

    loop {
        match after_nested(text, depth)? {
            [b',', rest @ ..] => text = rest,
            [b']', rest @ ..] => return Some(rest),
            _ => return None,
        }
    }
}

/// Skips an object whose opening brace has been read.
fn after_object(mut text: &[u8], depth: u32) -> Option<&[u8]> {
    if let [b'}', rest @ ..] = text {
        return Some(rest);
    }

    loop {
        let [b'"', name @ ..] = text else { return None };
        let [b':', value @ ..] = after_string(name)? else { return None };

        match after_nested(value, depth)? {
            [b',', rest @ ..] => text = rest,
            [b'}', rest @ ..] => return Some(rest),
            _ => return None,
        }
    }
}

/// Skips a string whose opening quotation mark has been read. Surrogates are checked when the string is decoded.
#[inline(always)]
fn after_string(mut text: &[u8]) -> Option<&[u8]> {
    loop {
        text = match text.get(plain_len(text)..)? {
            [b'"', rest @ ..] => return Some(rest),
            [b'\\', b'"' | b'\\' | b'/' | b'b' | b'f' | b'n' | b'r' | b't', rest @ ..] => rest,
            [b'\\', b'u', rest @ ..] => after_code_unit(rest)?,
            _ => return None,
        };
    }
}

/// Skips the four hexadecimal digits of an escape.
#[cold]
fn after_code_unit(text: &[u8]) -> Option<&[u8]> {
    let (digits, rest) = text.split_first_chunk::<4>()?;
    digits.iter().all(u8::is_ascii_hexdigit).then_some(rest)
}

/// Skips the fraction and the exponent of a number, if it has them.
#[inline(always)]
fn after_fraction(text: &[u8]) -> Option<&[u8]> {
    match text {
        [b'.', rest @ ..] => after_exponent(after_some_digits(rest)?),
        _ => after_exponent(text),
    }
}

#[inline(always)]
fn after_exponent(text: &[u8]) -> Option<&[u8]> {
    match text {
        [b'e' | b'E', b'+' | b'-', rest @ ..] | [b'e' | b'E', rest @ ..] => after_some_digits(rest),
        _ => Some(text),
    }
}

#[inline(always)]
fn after_some_digits(text: &[u8]) -> Option<&[u8]> {
    let [b'0'..=b'9', rest @ ..] = text else { return None };
    Some(after_digits(rest))
}

#[inline(always)]
fn after_digits(mut text: &[u8]) -> &[u8] {
    while let [b'0'..=b'9', rest @ ..] = text {
        text = rest;
    }
    text
}

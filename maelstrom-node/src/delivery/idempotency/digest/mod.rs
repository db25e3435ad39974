//! A hash of a request that ignores white space, escapes and the order of fields.
//!
//! The digest is stored, so its definition must never change. It detects the accidental reuse of a key, but
//! is not collision-resistant against a malicious caller.

#[cfg(test)]
mod tests;

use std::{borrow::Cow, fmt, hash::Hasher};

use siphasher::sip::SipHasher13;

use crate::base::wire::{RawPayload, plain_len};

/// Values nested deeper than this are hashed as raw text, which bounds the recursion.
const MAX_DEPTH: usize = 32;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Digest(u64);

/// Hashes valid JSON in one pass. Each method moves past what it names.
///
/// `serde_json` gives either the text of a value or its content, so it would have to read each level again.
struct Reader<'j> {
    json: &'j str,
    at: usize,
}

impl Digest {
    pub(crate) fn of(request: &RawPayload<'_>) -> Self {
        let fields = request.texts().map(|(name, json)| member(name, Reader { json, at: 0 }.value(0)));
        let sum = fields.fold(0, u64::wrapping_add);

        Self(hash(b'!', sum, request.kind().as_bytes()))
    }

    pub(super) fn parse(text: &str) -> Option<Self> {
        u64::from_str_radix(text, 16).ok().map(Self)
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl<'j> Reader<'j> {
    fn value(&mut self, depth: usize) -> u64 {
        let first = self.next_token();
        let start = self.at;

        let of_content = match first {
            b'"' if depth < MAX_DEPTH => self.string().map(|text| hash(b'"', 0, text.as_bytes())),
            b'[' if depth < MAX_DEPTH => Some(self.list(depth + 1)),
            b'{' if depth < MAX_DEPTH => self.object(depth + 1),
            // Reading a number could round it.
            _ => {
                self.skip_value();
                None
            }
        };
        of_content.unwrap_or_else(|| hash(b'=', 0, &self.json.as_bytes()[start..self.at]))
    }

    fn list(&mut self, depth: usize) -> u64 {
        let mut chain = 0;

        self.at += 1;
        while self.next_token() != b']' {
            chain = hash(b',', chain, &self.value(depth).to_le_bytes());
        }
        self.at += 1;

        hash(b'[', chain, &[])
    }

    /// Consumes an object, and returns a hash that ignores the order of its fields. Returns `None` if a field's name can't be
    /// decoded.
    fn object(&mut self, depth: usize) -> Option<u64> {
        // The fields' hashes are added up, so that their order does not matter.
        let mut sum = Some(0_u64);

        self.at += 1;
        while self.next_token() != b'}' {
            let name = self.string();
            let value = self.value(depth);
            sum = sum.zip(name).map(|(sum, name)| sum.wrapping_add(member(&name, value)));
        }
        self.at += 1;

        Some(hash(b'{', sum?, &[]))
    }

    /// Consumes a string, and returns its decoded content. Returns `None` if the string has half of a surrogate pair.
    fn string(&mut self) -> Option<Cow<'j, str>> {
        let start = self.at;
        self.skip_string();

        let content = &self.json[start + 1..self.at - 1];
        if content.contains('\\') {
            return serde_json::from_str(&self.json[start..self.at]).ok();
        }
        Some(content.into())
    }

    fn skip_value(&mut self) {
        let mut open = 0_usize;

        loop {
            match self.next_token() {
                b'"' => self.skip_string(),
                b'[' | b'{' => {
                    open += 1;
                    self.at += 1;
                }
                b']' | b'}' => {
                    open -= 1;
                    self.at += 1;
                }
                _ => self.skip_while(|byte| !is_separator(byte) && !matches!(byte, b']' | b'}')),
            }

            if open == 0 {
                return;
            }
        }
    }

    fn skip_string(&mut self) {
        self.at += 1;

        loop {
            self.at += plain_len(self.rest());
            if self.rest()[0] == b'"' {
                break;
            }
            // The digits of `\u` need no care, since none is a quotation mark or a backslash.
            self.at += 2;
        }
        self.at += 1;
    }

    /// Moves to the next value or bracket, and returns its first byte.
    fn next_token(&mut self) -> u8 {
        self.skip_while(is_separator);
        self.rest()[0]
    }

    fn skip_while(&mut self, is_skipped: impl Fn(u8) -> bool) {
        self.at += self.rest().iter().take_while(|byte| is_skipped(**byte)).count();
    }

    fn rest(&self) -> &'j [u8] {
        &self.json.as_bytes()[self.at..]
    }
}

fn is_separator(byte: u8) -> bool {
    matches!(byte, b',' | b':') || byte.is_ascii_whitespace()
}

fn member(name: &str, value: u64) -> u64 {
    hash(b':', value, name.as_bytes())
}

fn hash(tag: u8, number: u64, bytes: &[u8]) -> u64 {
    let mut hasher = SipHasher13::new_with_keys(tag.into(), number);
    hasher.write(bytes);
    hasher.finish()
}

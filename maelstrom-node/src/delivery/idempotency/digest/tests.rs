//! Compares the digest with its definition in terms of `serde_json`, which stored keys of version 1 rely on.

use std::fmt;

use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng};
use serde::{
    Deserializer,
    de::{MapAccess, SeqAccess, Visitor},
};
use serde_json::value::RawValue;

use super::{Digest, hash};
use crate::base::wire::RawPayload;

const STORED_DEPTH: usize = 32;

const SPACES: &[&str] = &["", "", "", " ", "\t\r\n "];
const SCALARS: &[&str] =
    &["0", "-0", "1.0", "-1.5E+3", "1e999", "123456789012345678901234567890", "true", "false", "null"];
const LETTERS: &[&str] = &[
    "a",
    "é😀",
    "longer than a word",
    "]}",
    "[{",
    ",:",
    r#"\""#,
    r"\\",
    r"\/",
    r"\n",
    r"\u0061",
    r"\ud83d\ude00",
];
const SURROGATES: &[&str] = &[r"\ud83d", r"\ude00"];

/// Hashes a string, a list or an object at this depth.
struct Level(usize);

struct Generator(ChaCha8Rng);

#[test]
fn any_request_has_the_digest_of_stored_keys_of_version_1() {
    for seed in 0..5_000 {
        let mut generator = Generator(ChaCha8Rng::seed_from_u64(seed));
        let depth = generator.0.random_range(0..STORED_DEPTH + 8);
        let text = format!(r#"{{"type":"put","a":{},"b":{}}}"#, generator.value(depth), generator.value(0));

        let request: RawPayload<'_> = serde_json::from_str(&text).unwrap();
        let sum = request.iter().map(|(name, value)| Level(0).member(name, value)).fold(0, u64::wrapping_add);
        assert_eq!(Digest::of(&request), Digest(hash(b'!', sum, b"put")), "{text}");
    }
}

impl Generator {
    /// Returns a value with at least this number of levels.
    fn value(&mut self, depth: usize) -> String {
        let value = match self.0.random_range(0..if depth == 0 { 8 } else { 2 }) {
            0 => format!("[{}{}]", self.items(depth).join(","), self.pick(SPACES)),
            1 => {
                let items = self.items(depth);
                let members: Vec<_> = items.iter().map(|item| format!("{}:{item}", self.string())).collect();
                format!("{{{}{}}}", self.pick(SPACES), members.join(","))
            }
            2..5 => self.string(),
            _ => self.pick(SCALARS).to_owned(),
        };

        [self.pick(SPACES), &value, self.pick(SPACES)].concat()
    }

    fn items(&mut self, depth: usize) -> Vec<String> {
        let mut items: Vec<_> = (0..self.0.random_range(0..3)).map(|_| self.value(0)).collect();

        if depth > 0 {
            items.insert(self.0.random_range(0..=items.len()), self.value(depth - 1));
        }
        items
    }

    fn string(&mut self) -> String {
        let mut text = String::new();

        for _ in 0..self.0.random_range(0..4) {
            let letters = if self.0.random_ratio(1, 100) { SURROGATES } else { LETTERS };
            text += self.pick(letters);
        }
        format!("\"{text}\"{}", self.pick(SPACES))
    }

    fn pick(&mut self, texts: &[&'static str]) -> &'static str {
        texts[self.0.random_range(0..texts.len())]
    }
}

impl Level {
    fn member(&self, name: &str, value: &RawValue) -> u64 {
        hash(b':', self.inner(value), name.as_bytes())
    }

    fn inner(&self, value: &RawValue) -> u64 {
        let Self(depth) = *self;
        let as_written = || hash(b'=', 0, value.get().as_bytes());

        // Reading a number could round it.
        if depth == STORED_DEPTH || !value.get().starts_with(['"', '[', '{']) {
            return as_written();
        }
        value.deserialize_any(Self(depth + 1)).unwrap_or_else(|_| as_written())
    }
}

impl<'de> Visitor<'de> for Level {
    type Value = u64;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string, a list or an object")
    }

    fn visit_str<E>(self, text: &str) -> Result<u64, E> {
        Ok(hash(b'"', 0, text.as_bytes()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<u64, A::Error> {
        let mut chain = 0;
        while let Some(item) = list.next_element()? {
            chain = hash(b',', chain, &self.inner(item).to_le_bytes());
        }

        Ok(hash(b'[', chain, &[]))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<u64, A::Error> {
        // A sum has no order.
        let mut sum = 0_u64;
        while let Some((name, value)) = object.next_entry::<String, _>()? {
            sum = sum.wrapping_add(self.member(&name, value));
        }

        Ok(hash(b'{', sum, &[]))
    }
}

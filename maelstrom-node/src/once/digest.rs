//! A hash of a request that ignores white space, escapes and the order of fields.
//!
//! It is stored, so it must never change. It finds mistakes, and is no defence against a caller who looks for a collision.

use std::{fmt, hash::Hasher};

use serde::{
    Deserializer,
    de::{MapAccess, SeqAccess, Visitor},
};
use serde_json::value::RawValue;
use siphasher::sip::SipHasher13;

use crate::wire::RawPayload;

/// Deeper values count as they are written, since each level takes a pass over its text.
const MAX_DEPTH: usize = 32;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Digest(u64);

/// Hashes a string, a list or an object at this depth, without building it in memory.
struct Level(usize);

impl Digest {
    pub(crate) fn of(request: &RawPayload<'_>) -> Self {
        let fields = request.iter().map(|(name, value)| Level(0).member(name, value));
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

impl Level {
    fn member(&self, name: &str, value: &RawValue) -> u64 {
        hash(b':', self.inner(value), name.as_bytes())
    }

    fn inner(&self, value: &RawValue) -> u64 {
        let Self(depth) = *self;
        let as_written = || hash(b'=', 0, value.get().as_bytes());

        // Reading a number could round it.
        if depth == MAX_DEPTH || !value.get().starts_with(['"', '[', '{']) {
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

fn hash(tag: u8, number: u64, bytes: &[u8]) -> u64 {
    let mut hasher = SipHasher13::new_with_keys(tag.into(), number);
    hasher.write(bytes);
    hasher.finish()
}

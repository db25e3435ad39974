//! A size-bounded table of idempotency keys and their replies, kept in one part of the storage.
//!
//! Each key is stored with a number as its prefix, which determines when it expires. So the oldest key sorts
//! first.
//!
//! When the table is full, large replies are dropped, but their keys stay. Otherwise a few large reads could
//! keep out all writes.

use std::{cell::RefCell, cmp::Reverse, collections::BTreeSet};

use serde::de::IgnoredAny;

use super::Digest;
use crate::{
    base::{
        error::{Error, Result},
        wire::{OwnedJson, RawJson},
    },
    storage::{Json, Storage},
};

/// The number of expired keys that are removed for each new key. So keys are removed faster than they are
/// added, and no step takes long.
const REMOVALS_PER_KEY: usize = 8;

/// The JSON that is stored in place of a reply while the handler has begun but not replied.
const BEGUN: &str = r#""begun""#;
const TOO_LARGE: &str = r#""too-large""#;

pub(super) struct Table<'t> {
    pub(super) entries: Storage<'t>,
    pub(super) limits: Limits,
    pub(super) large_entries: &'t LargeEntries,
}

/// An index of a table, in the order in which the replies are dropped.
#[derive(Default)]
pub(super) struct LargeEntries(RefCell<BTreeSet<LargeEntry>>);

/// An entry with a large reply. Entries sort largest first, and among those of similar size oldest first,
/// since their retries are the least likely.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct LargeEntry {
    log2_bytes: Reverse<u32>,
    place: String,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    /// The number of entries at which new keys are refused. `bytes` is the same limit for their size as
    /// records.
    pub(super) keys: usize,
    pub(super) bytes: usize,
    /// Extra capacity beyond `bytes`, for the replies of handlers that have already begun.
    pub(super) spare_bytes: usize,
    pub(super) reply_bytes: usize,
    /// An entry of up to this size keeps its reply for as long as its key.
    pub(super) small_bytes: usize,
}

/// The stored state of an idempotency key.
pub(crate) struct Entry {
    pub(crate) request: Digest,
    pub(crate) outcome: Outcome,
}

pub(crate) enum Outcome {
    /// The handler has begun, and not replied.
    Begun,
    /// The payload of its reply.
    Replied(OwnedJson),
    /// The reply was dropped: there was no capacity for it, or a later key needed the space.
    TooLarge,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            keys: 1_000_000,
            bytes: 128 << 20,
            spare_bytes: 16 << 20,
            reply_bytes: 1 << 20,
            small_bytes: 256,
        }
    }
}

impl Table<'_> {
    pub(super) fn build_index(&self) {
        let entries = self.entries.snapshot();
        let large = entries.entries().filter_map(|(place, value)| self.as_large(place, value));

        self.large_entries.0.replace(large.collect());
    }

    /// Returns the numeric prefixes under which keys are stored.
    pub(super) fn numbers(&self) -> BTreeSet<u64> {
        let entries = self.entries.snapshot();
        entries.keys().filter_map(|place| u64::from_str_radix(place.split_once('/')?.0, 16).ok()).collect()
    }

    /// Looks up a key under each of these numeric prefixes, and returns the first entry that it finds.
    pub(super) fn find(&self, mut numbers: impl Iterator<Item = u64>, key: &str) -> Result<Option<Entry>> {
        numbers.find_map(|number| self.entry_at(&place_of(number, key)).transpose()).transpose()
    }

    pub(super) fn entry_at(&self, place: &str) -> Result<Option<Entry>> {
        let Some((request, outcome)) = self.entries.get::<(String, _)>(place)? else { return Ok(None) };
        let invalid = || Error::crash(format_args!("the stored idempotency key {place:?} is invalid"));

        Entry::read(&request, outcome).map(Some).ok_or_else(invalid)
    }

    /// Tries to free capacity for a new key. Removes expired keys, whose numeric prefix is below `first_live`, and then drops
    /// large replies.
    pub(super) fn ensure_capacity(&self, first_live: u64) -> Result<()> {
        let mut removed = 0;
        while (removed < REMOVALS_PER_KEY || self.is_full()) && self.remove_expired(first_live) {
            removed += 1;
        }
        self.drop_large_replies()
    }

    pub(super) fn is_full(&self) -> bool {
        let entries = self.entries.snapshot();
        entries.key_count() >= self.limits.keys || entries.size() >= self.limits.bytes
    }

    /// Stores the entry of an idempotency key, and returns its storage key. The entry holds the reply, or a marker if the reply
    /// is too large. If `reply` is `None`, it records that the handler has begun.
    pub(super) fn put(&self, number: u64, key: &str, request: Digest, reply: Option<RawJson<'_>>) -> String {
        let Limits { bytes, spare_bytes, reply_bytes, .. } = self.limits;
        let free_bytes = (bytes + spare_bytes).saturating_sub(self.entries.snapshot().size());
        let outcome = match reply {
            Some(reply) if reply.get().len() <= reply_bytes.min(free_bytes) => reply,
            Some(_) => constant(TOO_LARGE),
            None => constant(BEGUN),
        };

        let place = place_of(number, key);
        let value = Json::of(&(request.to_string(), outcome)).expect("JSON can be stored");

        self.large_entries.0.borrow_mut().extend(self.as_large(&place, &value));
        self.entries.put_json(&place, value);
        place
    }

    pub(super) fn remove(&self, place: &str) {
        if let Some(large) = self.entries.snapshot().get(place).and_then(|value| self.as_large(place, value))
        {
            self.large_entries.0.borrow_mut().remove(&large);
        }
        self.entries.remove(place);
    }

    fn drop_large_replies(&self) -> Result<()> {
        while self.entries.snapshot().size() >= self.limits.bytes
            && let Some(LargeEntry { place, .. }) = self.large_entries.0.borrow_mut().pop_first()
        {
            let (request, _): (String, IgnoredAny) =
                self.entries.get(&place)?.expect("an indexed entry is stored");
            self.entries.put(&place, &(request, constant(TOO_LARGE)))?;
        }
        Ok(())
    }

    fn as_large(&self, place: &str, value: &Json) -> Option<LargeEntry> {
        let bytes = value.as_str().len();
        let is_large = bytes > self.limits.small_bytes;

        is_large.then(|| LargeEntry { log2_bytes: Reverse(bytes.ilog2()), place: place.to_owned() })
    }

    /// Removes the oldest entry if it has expired. Returns whether it had.
    fn remove_expired(&self, first_live: u64) -> bool {
        let entries = self.entries.snapshot();
        let Some(oldest) = entries.keys().next().filter(|oldest| **oldest < *place_of(first_live, "")) else {
            return false;
        };

        let oldest = oldest.to_owned();
        drop(entries);
        self.remove(&oldest);
        true
    }
}

impl Entry {
    fn read(request: &str, outcome: OwnedJson) -> Option<Self> {
        let outcome = match outcome.get() {
            BEGUN => Outcome::Begun,
            TOO_LARGE => Outcome::TooLarge,
            reply if reply.starts_with('{') => Outcome::Replied(outcome),
            _ => return None,
        };

        Some(Self { request: Digest::parse(request)?, outcome })
    }
}

/// Returns the storage key of an entry: `number` in hexadecimal, and then the idempotency key. Eight digits last for 4,000 years
/// if the number counts periods, and for 136 years if it counts seconds.
pub(super) fn place_of(number: u64, key: &str) -> String {
    format!("{number:08x}/{key}")
}

fn constant(json: &'static str) -> RawJson<'static> {
    RawJson::from_valid(json)
}

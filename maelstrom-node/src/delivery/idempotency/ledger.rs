//! The deduplication table: the stored idempotency keys and their replies.
//!
//! All keys live in the storage. So a start has nothing to decode, and a copy of the records includes the
//! keys.
//!
//! Each key is in the table of *recent* keys, prefixed with the number of its [`Period`]. Only keyed requests
//! begin a period or remove a key: an idle node has no timer. The time within a period is stored along with
//! an entry, and so costs no sync unless the ledger is full.
//!
//! A node with an `idempotency_ttl` also copies each chosen key into the table of *retained* keys. So a release that knows only the first
//! table finds all that it has promised to keep, and removes no retained key. And when retained keys fill their table, generated keys still pass.

use std::{
    cell::{Cell, OnceCell, RefCell, RefMut},
    cmp::Ordering,
    ops::RangeInclusive,
    time::Duration,
};

use super::{
    Digest, Key,
    period::{PERIOD, Period},
    retention::Retention,
    table::{Entry, LargeEntries, Limits, Table, place_of},
    wire::NUMBER_SIGN,
};
use crate::{
    base::{
        error::{Error, Result},
        wire::RawJson,
    },
    storage::Storage,
};

/// The maximum time after its first attempt at which a call may begin another. It leaves half of a key's
/// lifetime for the attempt to reach the node.
pub const RETRY_TIME: Duration = Duration::from_secs(PERIOD.as_secs() * KEPT_PERIODS / 2);

/// The number of whole periods for which an idempotency key is kept after the period in which it was stored.
const KEPT_PERIODS: u64 = 4;

/// The storage part that holds the ledger's format version and the current period.
const HEADER: &str = "$once";
/// The storage part with the table of recent idempotency keys. `RETAINED` has the table of retained keys.
pub(super) const ENTRIES: &str = "$once/keys";
pub(super) const RETAINED: &str = "$once/retained";
const VERSION: u64 = 1;

#[derive(Default)]
pub(crate) struct Ledger {
    pub(super) limits: Cell<Limits>,
    /// The current period, once it has been read.
    period: OnceCell<RefCell<Period>>,
    /// The node's `idempotency_ttl`: how long the keys that callers have chosen are retained. Zero without that option.
    pub(crate) ttl: Cell<Duration>,
    retention: RefCell<Retention>,
    large_recent: LargeEntries,
    large_retained: LargeEntries,
}

/// The data about a request's first attempt that goes into its entry.
#[derive(Clone, Copy)]
pub(crate) struct Request {
    pub(crate) digest: Digest,
    pub(crate) is_retained: bool,
}

pub(crate) enum Found {
    /// The key is new. Its entry will replace the `earlier` entries, which belong to earlier calls of the
    /// same session.
    Nothing {
        earlier: Vec<Place>,
    },
    Entry(Entry),
    /// The key is outdated: its session has already made a later call.
    LaterCall,
}

/// The storage keys of one entry: in the table of recent keys and, if it was copied there, in the table of retained keys.
pub(crate) struct Place {
    recent: String,
    retained: Option<String>,
}

impl Ledger {
    /// Checks or writes the format version, and reads the current period. Must be called before any other
    /// method.
    pub(crate) fn open(&self, storage: Storage<'_>) -> Result<()> {
        if self.period.get().is_some() {
            return Ok(());
        }

        let header = storage.part(HEADER);
        let version = header.get("version")?.unwrap_or(VERSION);
        if version != VERSION {
            // The error is indefinite, since the unreadable keys may include an earlier attempt of this
            // request.
            return Err(Error::crash(format_args!(
                "the stored idempotency keys have version {version}, and this release reads {VERSION}: upgrade the node"
            )));
        }

        let has_restarted = header.contains("version");
        let period = Period::read(header, has_restarted)?;
        self.retention.replace(Retention::read(header, self.retained(storage).numbers())?);
        self.period.get_or_init(|| period.into());

        self.recent(storage).build_index();
        self.retained(storage).build_index();

        header.put("version", &VERSION)
    }

    /// Advances the clock by which keys expire.
    pub(crate) fn advance(&self, storage: Storage<'_>, now: Duration) {
        self.period().advance(storage.part(HEADER), now, || self.recent(storage).is_full());
        self.retention.borrow_mut().advance(now);
    }

    pub(crate) fn retains(&self, key: &Key<'_>) -> bool {
        matches!(key, Key::Plain(_)) && !self.ttl.get().is_zero()
    }

    pub(crate) fn find(&self, storage: Storage<'_>, key: &Key<'_>) -> Result<Found> {
        match key {
            Key::Plain(key) | Key::Generated(key) | Key::FollowUp(key) => self.find_plain(storage, key),
            Key::Numbered { session, number } => self.find_numbered(storage, session, *number),
        }
    }

    fn find_numbered(&self, storage: Storage<'_>, session: &str, number: u64) -> Result<Found> {
        let entries = storage.part(ENTRIES).snapshot();
        let mut earlier = Vec::new();

        for period in self.live_periods().rev() {
            let prefix = place_of(period, session) + NUMBER_SIGN;

            for place in entries.keys_with_prefix(&prefix) {
                let Ok(stored) = place[prefix.len()..].parse::<u64>() else { continue };

                match stored.cmp(&number) {
                    Ordering::Less => earlier.push(Place { recent: place.to_owned(), retained: None }),
                    Ordering::Equal => {
                        return Ok(Found::Entry(
                            self.recent(storage).entry_at(place)?.expect("it is stored"),
                        ));
                    }
                    Ordering::Greater => return Ok(Found::LaterCall),
                }
            }
        }
        Ok(Found::Nothing { earlier })
    }

    fn find_plain(&self, storage: Storage<'_>, key: &str) -> Result<Found> {
        if let Some(entry) = self.recent(storage).find(self.live_periods().rev(), key)? {
            return Ok(Found::Entry(entry));
        }

        // The retained keys are searched even without a `ttl`, since an earlier program may have had one.
        let retained = self.retained(storage).find(self.retention.borrow().live_expiries(), key)?;
        Ok(retained.map_or(Found::Nothing { earlier: Vec::new() }, Found::Entry))
    }

    /// Frees capacity for a new key, or returns an error if the ledger stays full.
    pub(crate) fn ensure_capacity(&self, storage: Storage<'_>, request: Request) -> Result<()> {
        let (recent, retained) = (self.recent(storage), self.retained(storage));
        recent.ensure_capacity(*self.live_periods().start())?;
        if self.retention.borrow().is_in_use {
            retained.ensure_capacity(self.retention.borrow().second())?;
        }

        let remedy = if request.is_retained && retained.is_full() {
            ": choose fewer keys, or shorten the node's `idempotency_ttl`"
        } else if recent.is_full() {
            ""
        } else {
            return Ok(());
        };

        // No entry is written until keys expire, so their time has to be stored without one.
        self.save_time(storage);

        let Limits { keys, bytes, .. } = self.limits.get();
        Err(Error::temporarily_unavailable(format_args!(
            "there is no room for another idempotency key until older ones expire; the limits are {keys} keys and {} MiB{remedy}",
            bytes >> 20
        )))
    }

    /// Stores that a handler has begun.
    pub(crate) fn put_begun(&self, storage: Storage<'_>, key: &str, request: Request) -> Place {
        self.put(storage, key, request, None)
    }

    /// Stores a reply, or that it was too large.
    pub(crate) fn put_reply(&self, storage: Storage<'_>, key: &str, request: Request, reply: RawJson<'_>) {
        self.put(storage, key, request, Some(reply));
    }

    pub(crate) fn remove(&self, storage: Storage<'_>, Place { recent, retained }: Place) {
        self.recent(storage).remove(&recent);

        if let Some(place) = retained {
            self.retained(storage).remove(&place);
        }
    }

    /// Returns about how large the records of a reply are, at most.
    pub(crate) fn record_bytes(&self, key: &str, reply: RawJson<'_>) -> usize {
        const FRAME_BYTES: usize = 128;

        let tables = if self.ttl.get().is_zero() { 1 } else { 2 };
        let kept = Some(reply.get().len()).filter(|bytes| *bytes <= self.limits.get().reply_bytes);
        tables * (FRAME_BYTES + key.len() + kept.unwrap_or_default())
    }

    fn put(&self, storage: Storage<'_>, key: &str, request: Request, reply: Option<RawJson<'_>>) -> Place {
        let recent = self.recent(storage).put(self.period().number, key, request.digest, reply);
        let retained = request.is_retained.then(|| {
            let expiry = self.retention.borrow_mut().add_expiry(self.ttl.get());
            self.retained(storage).put(expiry, key, request.digest, reply)
        });

        self.save_time(storage);
        Place { recent, retained }
    }

    fn save_time(&self, storage: Storage<'_>) {
        self.period().save(storage.part(HEADER));
        self.retention.borrow_mut().save(storage.part(HEADER));
    }

    fn recent<'t>(&'t self, storage: Storage<'t>) -> Table<'t> {
        Table { entries: storage.part(ENTRIES), limits: self.limits.get(), large_entries: &self.large_recent }
    }

    fn retained<'t>(&'t self, storage: Storage<'t>) -> Table<'t> {
        Table {
            entries: storage.part(RETAINED),
            limits: self.limits.get(),
            large_entries: &self.large_retained,
        }
    }

    fn live_periods(&self) -> RangeInclusive<u64> {
        let current = self.period().number;
        current.saturating_sub(KEPT_PERIODS)..=current
    }

    fn period(&self) -> RefMut<'_, Period> {
        self.period.get().expect("the ledger is open").borrow_mut()
    }
}

//! [`State`], which applies a delta to a replica: merges it into the store, writes it to disk, appends it to
//! the log, and passes it to `on_change`.

mod disk;
mod erasure;
pub(crate) mod log;
pub(crate) mod replicated;
pub(crate) mod store;

use std::{
    collections::BTreeSet,
    hash::{Hash, Hasher},
    mem,
    rc::Rc,
};

use maelstrom::{Context, Result, driver_api::steps};

use self::{
    disk::Disk,
    log::{Entry, Log, Position},
    replicated::{Decoded, Replicated, WriteId},
    store::{Merged, Store},
};
use crate::gossip::{
    Replica,
    field::options::Options,
    gossiper::Gossiper,
    merge::delta::{Delta, Fidelity, stable_hash},
    repair::snapshot::Snapshot,
};

/// The number of different errors about unreadable deltas that are logged.
const MAX_LOGGED_ERRORS: usize = 64;
/// A snapshot is rebuilt once the changes since its creation exceed its size divided by this number.
const STALE_SHARE: usize = 16;

pub(crate) type OnChange = Box<dyn Fn(Vec<Decoded>)>;

#[derive(Hash)]
pub(crate) struct State {
    pub(crate) store: Store,
    pub(crate) log: Log,
    disk: Option<Disk>,
    cached: Option<CachedSnapshot>,
    owner: Owner,
}

/// A snapshot that the repairs of all peers share, since creating one takes a pass over the state.
#[derive(Hash)]
struct CachedSnapshot {
    snapshot: Rc<Snapshot>,
    changed_bytes: usize,
    is_in_use: bool,
}

/// The state of the notifications to the owning node. The protocol depends on none of it.
struct Owner {
    field: &'static str,
    on_change: Option<OnChange>,
    changes: Vec<Decoded>,
    /// The hashes of the errors that were logged.
    logged_errors: BTreeSet<u64>,
    /// The number of further changes after which the values that this version can't overwrite are counted again. `None` if there
    /// are no such values.
    changes_until_count: Option<usize>,
}

impl State {
    /// Creates the state from an empty `view`. If the field is durable, it merges the stored deltas into the view.
    pub(crate) fn load(
        ctx: &Context<Gossiper>,
        view: Rc<dyn Replicated>,
        options: &Options,
        on_change: Option<OnChange>,
    ) -> Result<Self> {
        let mut state = Self {
            store: Store::new(view),
            log: Log::new(options.buffer_bytes),
            disk: None,
            cached: None,
            owner: Owner {
                field: options.field,
                on_change,
                changes: Vec::new(),
                logged_errors: BTreeSet::new(),
                changes_until_count: None,
            },
        };
        if !options.durable {
            // The field stores only the names of peers.
            steps::mark_data_disposable(ctx);
            return Ok(state);
        }

        let (disk, loaded) = Disk::open(ctx.storage())?;
        let mut unknown_fields = BTreeSet::new();

        for delta in &loaded {
            if state.merge_or_keep(ctx, delta).fidelity == Fidelity::Lossy {
                unknown_fields.extend(state.store.view().read_foreign(delta).unknown_field);
            }
        }
        steps::declare_merge_fields(ctx, state.store.view().fields(), unknown_fields);

        if !loaded.is_empty() {
            state.log.skip_loaded_state();
        }

        state.disk = Some(disk);
        state.count_unwritable(ctx);
        state.owner.tell();
        Ok(state)
    }

    /// Merges a change that this node has made. Fails if the delta can't be deserialized again.
    pub(crate) fn write(&mut self, ctx: &Context<Gossiper>, delta: Delta) -> serde_json::Result<Merged> {
        let merged = self.store.merge(&delta, self.owner.changes())?;

        for declaration in if merged.is_new { self.store.declarations_for(&delta) } else { Vec::new() } {
            let merged = self.store.merge(&declaration, None)?;
            self.record(ctx, declaration, merged, None);
        }
        self.record(ctx, delta, merged, None);
        self.owner.tell();
        Ok(merged)
    }

    /// Merges the deltas of a peer. Returns whether any is new.
    pub(crate) fn receive(&mut self, ctx: &Context<Gossiper>, deltas: Vec<Delta>, peer: &Replica) -> bool {
        let before = self.log.head();

        for delta in deltas {
            let merged = self.merge_or_keep(ctx, &delta);
            self.record(ctx, delta, merged, Some(peer));
        }

        self.owner.tell();
        self.log.head() > before
    }

    /// Returns the compacted changes since a position, which the log must cover. Deltas that came from `peer` are left out, to
    /// avoid back-propagation (Enes and others).
    pub(crate) fn changes_since(&self, position: Position, peer: Option<&Replica>) -> Vec<Delta> {
        self.store.join(self.log.since(position).filter(|entry| !entry.is_from(peer)))
    }

    /// Returns the state at a recent position, which the log covers.
    pub(crate) fn snapshot(&mut self) -> Rc<Snapshot> {
        self.cached.take_if(|cached| {
            let is_stale = STALE_SHARE * cached.changed_bytes > cached.snapshot.bytes;
            is_stale || !self.log.covers(cached.snapshot.position)
        });

        let cached = self.cached.get_or_insert_with(|| {
            let snapshot = Rc::new(Snapshot::new(self.log.head(), self.store.compact()));
            CachedSnapshot { snapshot, changed_bytes: 0, is_in_use: true }
        });
        cached.is_in_use = true;
        Rc::clone(&cached.snapshot)
    }

    /// Returns whether all of these deltas are still part of the state, so that no change has replaced any. It checks the current
    /// state, so no later snapshot is older than the one that it has checked.
    pub(crate) fn has_all(&mut self, deltas: &[Delta]) -> bool {
        self.cached.take_if(|cached| cached.snapshot.position < self.log.head());

        let snapshot = self.snapshot();
        deltas.iter().all(|delta| snapshot.ids.binary_search(&delta.id()).is_ok())
    }

    /// Drops a snapshot that was not used in the last round.
    pub(crate) fn next_round(&mut self) {
        self.cached.take_if(|cached| !mem::take(&mut cached.is_in_use));
    }

    /// Whether the state has no pending work, and so needs no further round.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.cached.is_none()
    }

    fn merge_or_keep(&mut self, ctx: &Context<Gossiper>, delta: &Delta) -> Merged {
        let merged = self.store.merge(delta, self.owner.changes()).unwrap_or_else(|error| {
            self.owner.log_unreadable(ctx, &error);
            self.store.keep(delta)
        });

        if merged.fidelity == Fidelity::Lossy {
            steps::confirm_unwritable(ctx, &|id| self.store.is_partial_write(WriteId(id)));
        }
        merged
    }

    fn record(&mut self, ctx: &Context<Gossiper>, delta: Delta, merged: Merged, source: Option<&Replica>) {
        if !merged.is_new {
            return;
        }

        if let Some(disk) = &mut self.disk {
            disk.store(ctx.storage(), &delta, &mut self.store);
        }
        if let Some(cached) = &mut self.cached {
            cached.changed_bytes += delta.bytes();
        }
        self.log.push(Entry { delta, fidelity: merged.fidelity, source: source.cloned() });

        match &mut self.owner.changes_until_count {
            Some(0) => self.count_unwritable(ctx),
            Some(changes) => *changes -= 1,
            None => {}
        }
    }

    /// Reports the values that this version can't overwrite. The count takes a pass over the state, so a large state repeats it less often.
    fn count_unwritable(&mut self, ctx: &Context<Gossiper>) {
        const VALUES_PER_CHANGE: usize = 64;

        let (unwritable, values) = self.store.count_unwritable(self.owner.field);
        let had_any = self.owner.changes_until_count.is_some();
        self.owner.changes_until_count = (unwritable.entries > 0).then_some(values / VALUES_PER_CHANGE);

        if had_any || unwritable.entries > 0 {
            steps::note_unwritable(ctx, unwritable);
        }
    }
}

impl Owner {
    /// Returns the list that collects this step's changes for `on_change`, or `None` if the field has no such callback.
    fn changes(&mut self) -> Option<&mut Vec<Decoded>> {
        self.on_change.is_some().then_some(&mut self.changes)
    }

    fn tell(&mut self) {
        if let Some(on_change) = self.on_change.as_ref().filter(|_| !self.changes.is_empty()) {
            on_change(mem::take(&mut self.changes));
        }
    }

    /// Logs each kind of unreadable delta once. `docs/formats.md` lists the line, which tests of upgrades look for.
    fn log_unreadable(&mut self, ctx: &Context<Gossiper>, error: &serde_json::Error) {
        let kind = stable_hash(&error.to_string().replace(char::is_numeric, ""));

        if self.logged_errors.len() < MAX_LOGGED_ERRORS && self.logged_errors.insert(kind) {
            ctx.log(format_args!(
                "gossip of `{}`: a delta can't be read, and is kept for other versions: {:.500}",
                self.field,
                error.to_string()
            ));
        }
    }
}

impl Hash for Owner {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

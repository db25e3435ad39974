//! [`Store`], the full state of a replica, including the deltas that this version can't read. It guarantees
//! that deltas are forwarded without loss.
//!
//! Only deltas that this version fully understands are ever joined, superseded or encoded again. All others are kept, stored and
//! passed on verbatim, and the node sees of them what it can read. Within a set or a map with removal they are *sealed*: the
//! type itself keeps their text, until a removal covers them.
//!
//! To keep that rule in one place, all that gossip stores or sends comes from this module.

use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{Hash, Hasher},
    mem,
    rc::Rc,
};

use maelstrom::driver_api::steps::Unwritable;

use super::{
    erasure::ErasureCheck,
    log::Entry,
    replicated::{Decoded, Replicated, WriteId},
};
use crate::gossip::{
    merge::delta::{Delta, Fidelity, total_bytes},
    types::foreign::Foreign,
};

/// The minimum number of new originals between two passes that drop the superseded ones. Fewer are not worth
/// a pass over the state.
const MIN_ORIGINALS: usize = 256;

pub(crate) struct Store {
    /// The state that the node reads. The `Gossip` field shares it between the steps of the protocol.
    view: Rc<dyn Replicated>,
    /// A second state that merges only the deltas that this version decodes without loss, or that are sealed (see `has_sealed`).
    /// It is `None` until `view` contains other deltas too.
    understood: Option<Box<dyn Replicated>>,
    /// The deltas that are neither fully understood nor sealed, and are kept verbatim.
    verbatim: BTreeSet<Delta>,
    erasure: ErasureCheck,
    /// The original texts of deltas that this version would encode differently, by the id of this version's encoding. Keeping
    /// them lets two versions find their states equal.
    originals: BTreeMap<u64, Delta>,
    /// The number of originals at which the superseded ones are dropped.
    max_originals: usize,
    /// Whether the state has received a sealed delta: an update from another version that a set or a map keeps verbatim.
    has_sealed: bool,
}

/// The effect of a delta.
#[derive(Clone, Copy)]
pub(crate) struct Merged {
    /// Whether the delta is new to the replica, and so has to be stored and forwarded.
    pub(crate) is_new: bool,
    /// Whether the node sees a change.
    pub(crate) is_visible: bool,
    pub(crate) fidelity: Fidelity,
}

impl Store {
    pub(crate) fn new(view: Rc<dyn Replicated>) -> Self {
        Self {
            erasure: ErasureCheck::new(view.round_trip()),
            view,
            understood: None,
            verbatim: BTreeSet::new(),
            originals: BTreeMap::new(),
            max_originals: MIN_ORIGINALS,
            has_sealed: false,
        }
    }

    pub(crate) fn view(&self) -> &Rc<dyn Replicated> {
        &self.view
    }

    /// Merges a delta, and adds it to `changes` if the state that the node reads has changed. A delta that can't be decoded
    /// changes nothing.
    pub(crate) fn merge(
        &mut self,
        delta: &Delta,
        changes: Option<&mut Vec<Decoded>>,
    ) -> serde_json::Result<Merged> {
        let (decoded, copy) = match self.view.decode(delta) {
            Ok(decoded) => decoded,
            Err(_) if self.erasure.read_declaration(delta) => {
                let is_new = self.verbatim.insert(delta.clone());
                return Ok(Merged { is_new, is_visible: false, fidelity: Fidelity::Lossy });
            }
            Err(error) => return Err(error),
        };
        let fidelity = delta.fidelity(&copy);

        if fidelity == Fidelity::Lossy && !self.is_partial() {
            self.understood = Some(self.view.duplicate());
        }

        let is_visible = self.view_mut().merge_decoded(decoded, changes);

        let is_new = match &mut self.understood {
            None => is_visible,
            Some(_) if fidelity == Fidelity::Lossy => self.keep_foreign(delta),
            Some(understood) => understood.merge_again(delta),
        };

        if is_new && fidelity == Fidelity::Respelled {
            self.keep_original(delta, &copy);
        }
        Ok(Merged { is_new, is_visible, fidelity })
    }

    /// Keeps a delta that can't be decoded, for the versions that can.
    pub(crate) fn keep(&mut self, delta: &Delta) -> Merged {
        // The node's removals look for it in the view.
        if self.is_partial()
            && let Some((sealed, _)) = self.view.read_foreign(delta).sealed
        {
            self.view_mut().merge_decoded(sealed, None);
        }

        Merged { is_new: self.keep_foreign(delta), is_visible: false, fidelity: Fidelity::Lossy }
    }

    /// Returns a write that `delta` would overwrite although it has data that this version does not know, with the path of that
    /// data.
    pub(crate) fn erased_path(&self, delta: &Delta) -> Option<(WriteId, String)> {
        if !self.erasure.has_partial_writes() {
            return None;
        }

        let overwritten = self.view.overwritten(delta);
        overwritten.into_iter().find_map(|write| Some((write, self.erasure.unknown_in(write)?.path)))
    }

    /// Returns whether the node sees only a part of this write.
    pub(crate) fn is_partial_write(&self, write: WriteId) -> bool {
        self.erasure.unknown_in(write).is_some()
    }

    /// Counts the values that this version can't overwrite. Also returns the number of values that it has examined.
    pub(crate) fn count_unwritable(&self, field: &str) -> (Unwritable, usize) {
        let mut unwritable =
            Unwritable { field: field.to_owned(), is_gossiped: true, ..Unwritable::default() };
        let deltas = if self.erasure.has_partial_writes() { self.view.to_deltas() } else { Vec::new() };

        for delta in &deltas {
            let Foreign { path, write: Some((id, _)), .. } = self.view.read_foreign(delta) else { continue };

            if let Some(unknown) = self.erasure.unknown_in(WriteId::new(&path, id)) {
                unwritable.entries += 1;
                unwritable.name(&unknown.path);
            }
        }
        (unwritable, deltas.len())
    }

    /// Returns the deltas that declare the defaults in a new delta of this version, unless they are declared already.
    pub(crate) fn declarations_for(&self, delta: &Delta) -> Vec<Delta> {
        self.erasure.declarations_for(delta)
    }

    /// Returns the replica's whole state as deltas, and drops the original texts of the deltas that are superseded.
    pub(crate) fn compact(&mut self) -> Vec<Delta> {
        let mut deltas = self.understood.as_deref().unwrap_or(&*self.view).to_deltas();
        let mut originals = mem::take(&mut self.originals);

        if !originals.is_empty() {
            for delta in &mut deltas {
                if let Some((id, original)) = originals.remove_entry(&delta.id()) {
                    *delta = original.clone();
                    self.originals.insert(id, original);
                }
            }
        }
        self.max_originals = self.originals.len() + MIN_ORIGINALS.max(deltas.len());

        deltas.extend(self.verbatim.iter().cloned());
        deltas
    }

    /// Compacts log entries into deltas with the same effect. Of a hundred increments of a counter, only the
    /// last has to be sent.
    pub(crate) fn join<'e>(&self, entries: impl Iterator<Item = &'e Entry>) -> Vec<Delta> {
        let entries: Vec<&Entry> = entries.collect();
        let written: Vec<Delta> = entries.iter().map(|entry| entry.delta.clone()).collect();
        if written.len() < 2 {
            return written;
        }

        // Most deltas are exact, and need not be examined again.
        let mut exact = self.view.empty();
        for entry in entries.iter().filter(|entry| entry.fidelity == Fidelity::Exact) {
            exact.merge_again(&entry.delta);
        }

        let mut all = Self::new(exact.into());
        for entry in entries.iter().filter(|entry| entry.fidelity != Fidelity::Exact) {
            if all.merge(&entry.delta, None).is_err() {
                all.keep(&entry.delta);
            }
        }

        let joined = all.compact();
        if total_bytes(&joined) < total_bytes(&written) { joined } else { written }
    }

    /// Whether the view shows only a part of some deltas.
    pub(crate) fn is_partial(&self) -> bool {
        self.understood.is_some()
    }

    fn view_mut(&mut self) -> &mut dyn Replicated {
        Rc::get_mut(&mut self.view).expect("the field lends the state for each step")
    }

    /// Keeps a delta that is not fully understood. Returns whether it is new.
    fn keep_foreign(&mut self, delta: &Delta) -> bool {
        let Foreign { path, sealed, write, .. } = self.view.read_foreign(delta);
        if let Some((id, leaf)) = write {
            self.erasure.add_partial_write(WriteId::new(&path, id), delta, leaf);
        }

        let Some((sealed, copy)) = sealed else { return self.verbatim.insert(delta.clone()) };
        self.has_sealed = true;

        let is_new = match &mut self.understood {
            Some(understood) => understood.merge_decoded(sealed, None),
            None => self.view_mut().merge_decoded(sealed, None),
        };

        if is_new && copy != *delta {
            self.keep_original(delta, &copy);
        }
        is_new
    }

    fn keep_original(&mut self, original: &Delta, copy: &Delta) {
        self.originals.insert(copy.id(), original.clone());

        if self.originals.len() > self.max_originals {
            self.compact();
        }
    }
}

/// Hashes what the model checker can't see in the view.
impl Hash for Store {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        // `Debug` shows no sealed delta.
        let hidden = self.understood.as_deref().or(self.has_sealed.then_some(&*self.view));
        let understood = hidden.map(Replicated::to_deltas);

        (understood, &self.verbatim, &self.originals, self.max_originals).hash(hasher);
        self.erasure.hash(hasher);
    }
}

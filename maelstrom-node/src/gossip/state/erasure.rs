//! Prevents a write from overwriting a value that has a field or a variant which this version does not know.
//!
//! The rule is that of durable fields. The declared defaults travel as deltas of their own, which no type can decode. So an earlier release of
//! the runtime stores them and passes them on, like any delta that it does not understand.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    hash::{Hash, Hasher},
};

use maelstrom::driver_api::steps::{Comparison, Declaration, Defaults, RoundTrip, Schema, Unknown};

use super::replicated::WriteId;
use crate::gossip::merge::delta::Delta;

/// A declaration is sent as a string with this prefix, followed by its JSON.
const DECLARATION_PREFIX: &str = "$default ";

pub(crate) struct ErasureCheck {
    schema: RefCell<Schema>,
    defaults: Defaults,
    /// The writes that this version could decode only partly, so that the node's view lacks some of their data.
    partial_writes: BTreeMap<WriteId, PartialWrite>,
}

struct PartialWrite {
    delta: Delta,
    /// The text of the write within the delta.
    leaf: Box<str>,
}

impl ErasureCheck {
    pub(super) fn new(round_trip: RoundTrip) -> Self {
        Self {
            schema: Schema::new(round_trip).into(),
            defaults: Defaults::default(),
            partial_writes: BTreeMap::new(),
        }
    }

    pub(super) fn has_partial_writes(&self) -> bool {
        !self.partial_writes.is_empty()
    }

    pub(super) fn add_partial_write(&mut self, id: WriteId, delta: &Delta, leaf: Box<str>) {
        self.partial_writes.insert(id, PartialWrite { delta: delta.clone(), leaf });
    }

    /// Returns the data in a write that this version does not know, if any. This is computed on demand, since the declaration of
    /// a default may arrive after the write.
    pub(super) fn unknown_in(&self, write: WriteId) -> Option<Unknown> {
        let PartialWrite { delta, leaf } = self.partial_writes.get(&write)?;
        let mut schema = self.schema.borrow_mut();

        let given = delta.json().get();
        let own = schema.round_trip(given)?;
        let mut unknown =
            schema.unknown_within(Comparison { given, own: &own, defaults: &self.defaults }, leaf)?;

        // The path begins at the outermost object.
        unknown.path = unknown.path.split_once('.').map_or("value", |(_, path)| path).to_owned();
        Some(unknown)
    }

    /// Adds the declaration in a delta. Returns whether the delta is one.
    pub(super) fn read_declaration(&mut self, delta: &Delta) -> bool {
        let read =
            |text: String| serde_json::from_str::<Declaration>(text.strip_prefix(DECLARATION_PREFIX)?).ok();
        let declaration = delta.decode().ok().and_then(read);

        self.schema.get_mut().forget_defaults();
        declaration.map(|declaration| self.defaults.add(declaration)).is_some()
    }

    /// Returns the declarations that have to precede a delta which this version has written.
    pub(super) fn declarations_for(&self, delta: &Delta) -> Vec<Delta> {
        let mut schema = self.schema.borrow_mut();
        let undeclared = schema.undeclared_defaults(delta.json().get(), &self.defaults);

        let texts = undeclared.iter().filter_map(|declaration| serde_json::to_string(declaration).ok());
        let deltas = texts.map(|text| Delta::encode(&format!("{DECLARATION_PREFIX}{text}")));

        // A type that takes any string as a delta would merge a declaration into its state.
        deltas.filter(|delta| schema.round_trip(delta.json().get()).is_none()).collect()
    }
}

/// Hashes only the ids of the partial writes, since the declarations are among the deltas that the store
/// hashes.
impl Hash for ErasureCheck {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.partial_writes.keys().for_each(|write| write.hash(hasher));
    }
}

//! Keeps the writes of a durable field from erasing [unknown data](super::unknown_fields), and counts the records that have such data.

use std::{collections::BTreeSet, fmt};

use super::{
    Json, Storage,
    unknown_fields::{Comparison, Defaults, RoundTrip, Schema, Unknown, UnknownKind},
};
use crate::base::{
    error::{Error, Result},
    limits::shortened,
    plain_struct::serde_for_struct,
};

/// The part of the storage that has the declared [`Defaults`] of each durable field.
const DEFAULTS: &str = "$durable/defaults";

/// The number of unknown paths that are named for each field.
const MAX_NAMED_PATHS: usize = 3;

/// Checks either the keys or the values of one durable field.
pub(super) struct ErasureCheck {
    /// The prefix of each reported path.
    root: &'static str,
    schema: Schema,
    /// The key under which the declared defaults are stored in [`DEFAULTS`].
    defaults_key: String,
    /// The record of declared defaults as it was last read, and its decoded content. An undo may change the record.
    defaults: (Option<Json>, Defaults),
}

/// The records of a field that this program can read and remove, but not change.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Unwritable {
    /// The name of the field, after that of its part if it is in one.
    pub field: String,
    /// The number of records.
    pub entries: u64,
    /// The first few paths of their unknown data.
    pub unknown: BTreeSet<String>,
    /// Whether the field is gossiped.
    pub is_gossiped: bool,
}

serde_for_struct!(Unwritable { field, entries, unknown, is_gossiped });

impl ErasureCheck {
    pub(super) fn new(part: &str, name: &str, root: &'static str, round_trip: RoundTrip) -> Self {
        let defaults_key = format!("{part}/{name}/{root}");
        Self { root, schema: Schema::new(round_trip), defaults_key, defaults: Default::default() }
    }

    /// Returns up to `limit` distinct paths of unknown data in the stored text `given`. `own` is the text that this program
    /// writes for the same value.
    pub(super) fn unknown(
        &mut self,
        storage: Storage<'_>,
        given: &str,
        own: &str,
        limit: usize,
    ) -> Vec<Unknown> {
        self.read_defaults(storage);

        let mut unknown = self.schema.unknown(Comparison { given, own, defaults: &self.defaults.1 }, limit);
        for found in &mut unknown {
            found.path.insert_str(0, self.root);
        }
        unknown
    }

    pub(super) fn has_unknown(&mut self, storage: Storage<'_>, given: &str, own: &str) -> bool {
        self.read_defaults(storage);
        self.schema.has_unknown(Comparison { given, own, defaults: &self.defaults.1 })
    }

    /// Fails if replacing a stored text would erase unknown data. Without a `new` text, the value is written again unchanged.
    #[cold]
    pub(super) fn refuse_erasure(
        &mut self,
        storage: Storage<'_>,
        given: &str,
        new: Option<&str>,
    ) -> Result<()> {
        // A value that can't be written may still be replaced.
        let Some(own) = self.schema.round_trip(given) else { return Ok(()) };
        self.read_defaults(storage);

        let texts = Comparison { given, own: &own, defaults: &self.defaults.1 };
        let erased = match new {
            Some(new) => self.schema.erased_by(texts, new),
            None => self.schema.unknown(texts, 1).pop(),
        };
        let Some(Unknown { path, kind }) = erased else { return Ok(()) };

        let path = shortened(&format!("{}{path}", self.root));
        let cause = match kind {
            UnknownKind::Field { .. } => {
                format!("would erase `{path}`, a field that this program does not know")
            }
            UnknownKind::Variant => {
                format!("would erase `{path}`, a variant that this program does not know")
            }
            UnknownKind::Undecided => {
                format!("would erase `{path}`, which is too complex to check for unknown fields")
            }
        };
        Err(Error::crash(format_args!(
            "this change {cause}. This program can still read or remove the value. {}",
            Unwritable::DURABLE_ADVICE
        )))
    }

    /// Stores the defaults of the fields in a text that this program writes, for the programs that lack those fields.
    pub(super) fn declare_defaults(&mut self, storage: Storage<'_>, own: &str) -> Result<()> {
        self.read_defaults(storage);

        let undeclared = self.schema.undeclared_defaults(own, &self.defaults.1);
        if undeclared.is_empty() {
            return Ok(());
        }

        let mut defaults = self.defaults.1.clone();
        for declaration in undeclared {
            defaults.replace(declaration);
        }
        storage.part(DEFAULTS).put(&self.defaults_key, &defaults.declarations())
    }

    fn read_defaults(&mut self, storage: Storage<'_>) {
        let snapshot = storage.part(DEFAULTS).snapshot();
        let stored = snapshot.get(&self.defaults_key);

        if stored != self.defaults.0.as_ref() {
            // Without readable declarations, more writes are refused, and nothing is lost.
            let declarations: Vec<_> = stored.and_then(|stored| stored.read().ok()).unwrap_or_default();
            self.defaults = (stored.cloned(), declarations.into_iter().collect());
            self.schema.forget_defaults();
        }
    }
}

impl Unwritable {
    const DURABLE_ADVICE: &str = "After an upgrade, go back to the former program; then put that field or variant back into the new \
         one, or raise its `version` and let a migration put each entry. After a rollback, finish the rollback, and the entries become \
         writable again with the newer program";
    const GOSSIP_ADVICE: &str = "After an upgrade, go back to the former program, and put that field or variant back into the new one. \
         After a rollback, finish the rollback, and the entries become writable again with the newer program";

    /// Whether [`name`](Self::name) would keep another path.
    pub fn needs_names(&self) -> bool {
        self.unknown.len() < MAX_NAMED_PATHS
    }

    /// Adds the path of some unknown data, unless enough are named.
    pub fn name(&mut self, path: &str) {
        if self.needs_names() {
            self.unknown.insert(shortened(path));
        }
    }
}

/// Formats the problem as a sentence without its subject: "can't change 2 entries of …".
impl fmt::Display for Unwritable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { field, entries, unknown, is_gossiped } = self;
        let paths: Vec<String> = unknown.iter().map(|path| format!("`{path}`")).collect();

        write!(
            f,
            "can't change {entries} {} of `{field}`, because its program does not know {}",
            if *entries == 1 { "entry" } else { "entries" },
            paths.join(", ")
        )?;

        // A migration's error has its own advice.
        if f.alternate() {
            return Ok(());
        }
        write!(f, ". {}", if *is_gossiped { Self::GOSSIP_ADVICE } else { Self::DURABLE_ADVICE })
    }
}

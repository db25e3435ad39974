//! A report on the records that a node loads into its durable fields at startup. Only the check of an import
//! asks for it.

use std::{collections::BTreeMap, sync::Arc};

use super::unknown_fields::{Unknown, UnknownKind};
use crate::base::error::Error;

/// The maximum number of unread paths in a report. The keys of a map within a value are part of a path, so
/// there could be any number.
pub(super) const MAX_UNREAD_PATHS: usize = 1024;

#[derive(Default)]
pub(crate) struct LoadReport {
    /// The fields that the start has reached, in its order.
    pub(crate) fields: Vec<LoadedField>,
    /// The storage key of the record that is being decoded or indexed, in the last of `fields`. If the start fails meanwhile,
    /// that record is the cause.
    pub(crate) place: Option<Arc<str>>,
    /// Why the record at `place` is unreadable, without the record's location. `None` after a panic.
    pub(crate) cause: Option<Error>,
}

pub(crate) struct LoadedField {
    pub(crate) part: String,
    pub(crate) name: &'static str,
    pub(crate) is_map: bool,
    /// The map keys that this program serializes differently, each as its stored key and the storage key that this program would
    /// use. The latter is empty if the program can't serialize the key.
    pub(crate) spellings: Vec<(Arc<str>, Arc<str>)>,
    /// The JSON fields in the records that this program does not read, by their paths.
    pub(crate) unread: BTreeMap<String, UnreadPath>,
}

pub(crate) struct UnreadPath {
    /// The number of records that have this field.
    pub(crate) records: usize,
    /// The place of one such record.
    pub(crate) place: Arc<str>,
    /// A field that this record lacks, and whose name differs only in case or punctuation.
    pub(crate) meant: Option<String>,
}

impl LoadReport {
    pub(crate) fn begin_field(&mut self, part: &str, name: &'static str, is_map: bool) {
        self.fields.push(LoadedField {
            part: part.to_owned(),
            name,
            is_map,
            spellings: Vec::new(),
            unread: BTreeMap::new(),
        });
    }

    /// Records that this program would store the current map key under `own_place` instead. An undo also decodes entries, but
    /// those don't belong to the last field.
    pub(super) fn note_spelling(&mut self, own_place: &Arc<str>) {
        if let (Some(field), Some(place)) = (self.fields.last_mut(), &self.place) {
            field.spellings.push((Arc::clone(place), Arc::clone(own_place)));
        }
    }

    pub(super) fn note_unread(&mut self, unknown: Vec<Unknown>) {
        let (Some(field), Some(place)) = (self.fields.last_mut(), &self.place) else { return };

        for Unknown { path, kind } in unknown {
            let UnknownKind::Field { missing } = kind else { continue };

            if let Some(known) = field.unread.get_mut(&path) {
                known.records += 1;
            } else if field.unread.len() < MAX_UNREAD_PATHS {
                let meant = missing.iter().find_map(|name| meant_path(&path, name));
                field.unread.insert(path, UnreadPath { records: 1, place: Arc::clone(place), meant });
            }
        }
    }

    pub(super) fn note_failed_read(&mut self, error: &Error) {
        self.cause = self.place.is_some().then(|| error.clone());
    }
}

/// Returns `path` with its last segment replaced by `name`, if the two differ only in case and separators, as `zipCode`,
/// `zip_code` and `ZIP code` do.
fn meant_path(path: &str, name: &str) -> Option<String> {
    let folded = |name: &str| -> String {
        name.chars()
            .filter(|letter| !matches!(letter, '_' | '-' | ' '))
            .flat_map(char::to_lowercase)
            .collect()
    };

    let (object, given) = path.rsplit_once('.')?;
    (folded(given) == folded(name)).then(|| format!("{object}.{name}"))
}

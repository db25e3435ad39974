//! A checksum for each JSON field in the rows of a file. An import uses them to find the fields that are
//! unchanged since the export.

use std::collections::BTreeMap;

use maelstrom::driver_api::tables::{KEY_ROOT, Member, VALUE_ROOT, for_each_member};
use serde::{Deserialize, Serialize};

/// The maximum number of JSON paths that get a checksum. The keys of a map within a value are part of a path, so there may be any
/// number of paths, of any length.
const MAX_PATHS: usize = 256;
const MAX_PATH_BYTES: usize = 200;

#[derive(Default, Serialize, Deserialize)]
pub(super) struct MemberChecksums {
    /// For each JSON path, the sum of the checksums of its values. The order of the rows has no effect on a sum.
    sums: BTreeMap<String, u32>,
    /// Whether some paths are left out.
    is_partial: bool,
}

impl MemberChecksums {
    /// Returns a copy with the same paths and all sums zero, so that new paths in other rows can't displace these paths.
    pub(super) fn emptied(&self) -> Self {
        Self { sums: self.sums.keys().map(|path| (path.clone(), 0)).collect(), is_partial: false }
    }

    pub(super) fn add_row(&mut self, key: &str, value: &str) {
        for (root, json) in [(KEY_ROOT, key), (VALUE_ROOT, value)] {
            for_each_member(root, json, &mut |member| self.add(&member));
        }
    }

    /// Whether both have this JSON field, with the same values.
    pub(super) fn has_same(&self, other: &Self, path: &str) -> bool {
        self.sums.get(path).is_some_and(|sum| other.sums.get(path) == Some(sum))
    }

    /// Whether it is certain that no row has this JSON field.
    pub(super) fn lacks(&self, path: &str) -> bool {
        !self.is_partial && !self.sums.contains_key(path)
    }

    fn add(&mut self, Member { path, value, .. }: &Member<'_>) {
        // Tools add `null` for the fields that only other rows have.
        let checksum = || if *value == "null" { 0 } else { crc32fast::hash(value.as_bytes()) };

        if let Some(sum) = self.sums.get_mut(*path) {
            *sum = sum.wrapping_add(checksum());
        } else if self.sums.len() < MAX_PATHS && path.len() <= MAX_PATH_BYTES {
            self.sums.insert((*path).to_owned(), checksum());
        } else {
            self.is_partial = true;
        }
    }
}

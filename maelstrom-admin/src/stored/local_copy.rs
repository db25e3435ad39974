//! Reads the service's data from the disk of one member.
//!
//! A member learns of a commit later than the client does, so any entry of its log may have been acknowledged. The whole log therefore
//! counts, as it would if this member won the next election.

use maelstrom::{
    Error, Result,
    driver_api::wrapper::{REPLICATED, nested_snapshot},
    storage::{Json, Snapshot},
};
use serde::de::DeserializeOwned;

use super::{Cluster, Copies, Effect, Entry, Header, LOG, check_version, name_of_copy};
use crate::{BootstrapOptions, Extent};

/// A member's copy of the service's storage, with the end of its log.
#[derive(Debug)]
pub struct LocalCopy {
    pub data: Snapshot,
    pub options: Option<BootstrapOptions>,
    pub extent: Extent,
}

impl LocalCopy {
    /// Reads the storage of a member. Fails if that has no data, or only a part of a restoration.
    pub fn of(disk: &Snapshot) -> Result<Self> {
        check_version(value(disk, "version")?.ok_or_else(no_data)?)?;

        let Cluster { options, .. } = value(disk, "cluster")?.ok_or_else(no_data)?;
        let copies: Copies = value(disk, "copies")?.unwrap_or_default();
        let mut header: Header = value(disk, "header")?.unwrap_or_default();
        let mut has_diverged = value(disk, "diverged")?.unwrap_or_default();
        let mut data = nested_snapshot(disk, &name_of_copy(copies.current));
        let mut unconfirmed_batches = 0;

        for entry in unapplied(disk.part(LOG), &header) {
            let entry: Entry = entry.read().map_err(|error| error.context("reading the member's log"))?;

            match entry.apply_to(&mut header, None)? {
                Effect::Nothing => {}
                Effect::Write(batch) => {
                    data.apply(&batch);
                    unconfirmed_batches += 1;
                }
                Effect::Diverged => {
                    has_diverged = true;
                    break;
                }
            }
        }

        let last = header.applied.filter(|_| !data.is_empty()).ok_or_else(no_data)?;
        if header.loaded_chunks > 0 && !header.is_loaded {
            return Err(Error::precondition_failed(
                "this member has only a part of the backup that its cluster was restored from: use that backup, or another member",
            ));
        }

        let extent = Extent { term: last.term, index: last.index, unconfirmed_batches, has_diverged };
        Ok(Self { data, options, extent })
    }
}

/// Returns the entries that follow a header without a gap.
fn unapplied<'l>(log: &'l Snapshot, header: &Header) -> &'l [Json] {
    let next = header.applied.map_or(0, |applied| applied.index + 1);
    let position = next.checked_sub(log.first_index()).and_then(|position| usize::try_from(position).ok());

    position.and_then(|position| log.log().get(position..)).unwrap_or_default()
}

fn value<V: DeserializeOwned>(disk: &Snapshot, key: &str) -> Result<Option<V>> {
    let value = disk.part(REPLICATED).get(key).map(Json::read).transpose();
    value.map_err(|error| error.context(format_args!("reading the member's `{key}`")))
}

fn no_data() -> Error {
    Error::precondition_failed("this member has no data of the service yet")
}

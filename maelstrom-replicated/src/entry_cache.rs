//! A cache of the latest log entries, so that they are not parsed again for each follower and for applying
//! them.
//!
//! Every append passes through the cache, and the stored log alone decides which indices exist. So shortening the log at either end
//! needs no notice.

use std::{cell::RefCell, collections::VecDeque};

use maelstrom::{Result, storage::Storage};

use crate::format::Entry;

/// The maximum number of cached entries. One batch is in flight at a time, so only a member that has fallen
/// behind needs older entries.
const MAX_ENTRIES: usize = 4;

pub(crate) struct EntryCache {
    /// The cached entries, the newest first.
    entries: RefCell<VecDeque<Entry>>,
    max_entry_bytes: usize,
}

impl EntryCache {
    pub(crate) fn new(max_entry_bytes: usize) -> Self {
        Self { entries: RefCell::default(), max_entry_bytes }
    }

    pub(crate) fn append(&self, log: Storage<'_>, entry: Entry) -> Result<()> {
        log.append_verbatim(&entry)?;

        let mut entries = self.entries.borrow_mut();
        entries.retain(|earlier| earlier.at.index < entry.at.index);

        if entry.bytes() <= self.max_entry_bytes {
            entries.push_front(entry);
            entries.truncate(MAX_ENTRIES);
        }
        Ok(())
    }

    pub(crate) fn read(&self, log: Storage<'_>, index: u64) -> Result<Option<Entry>> {
        if !(log.first_index()..log.log_len()).contains(&index) {
            return Ok(None);
        }

        match self.entries.borrow().iter().find(|entry| entry.at.index == index) {
            Some(entry) => Ok(Some(entry.clone())),
            None => log.entry(index),
        }
    }
}

#[cfg(test)]
mod tests {
    use maelstrom::{engine::EngineOptions, rand::RngExt, testing::Participant};
    use serde_json::json;

    use super::*;
    use crate::{
        format::{Command, Content, LogId},
        wire::payload,
    };

    #[test]
    fn it_returns_what_is_stored_after_any_change() {
        let (_, node) = Participant::start(&"n0".into(), &[], EngineOptions::new(0));
        let log = node.storage();
        let cache = EntryCache::new(250);
        let below = |limit: u64| node.rng().random_range(0..limit);

        for term in 0..2_000 {
            match below(6) {
                0 => log.truncate(log.log_len().saturating_sub(below(5)).max(log.first_index())),
                1 => log.drop_prefix(log.first_index() + below(4)),
                _ => {
                    let at = LogId { term, leader: 0, index: log.log_len() };
                    let records = payload(&(0..below(35)).collect::<Vec<_>>());
                    let content = Content::Command(Command::Load { number: 0, records, is_last: false });

                    cache.append(log, Entry { at, content }).unwrap();
                }
            }

            for index in log.log_len().saturating_sub(6)..log.log_len() + 4 {
                assert_eq!(json!(cache.read(log, index).unwrap()), json!(log.entry::<Entry>(index).unwrap()));
            }
        }
    }
}
